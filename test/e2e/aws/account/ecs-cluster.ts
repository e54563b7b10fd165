/** Removes a cluster whose tasks would block the deletion of its stack. */
import { type Call, settle } from './checking.js';

/** A task gets 30 s after SIGTERM, and then its network interface is detached. */
const LIMIT_MS = 5 * 60_000;

/**
 * Stopping the tasks is not enough, because a tick may start another before CloudFormation has deleted the job. ECS
 * refuses to delete a cluster with a task, and starts none in a deleted one. CloudFormation accepts that it is gone.
 */
export async function deleteCluster(call: Call, cluster: string): Promise<void> {
  const ecs = <T>(operation: string, input: object = {}) => call<T>('ecs', operation, { cluster, ...input });
  const list = async (desiredStatus: string) =>
    (await ecs<{ taskArns?: string[] }>('ListTasks', { desiredStatus })).taskArns ?? [];
  const tryOnce = async (): Promise<boolean> => {
    const { clusters = [] } = await call<{ clusters?: { status: string }[] }>('ecs', 'DescribeClusters', {
      clusters: [cluster],
    });
    if (clusters.every(({ status }) => status === 'INACTIVE')) return true;
    const running = await list('RUNNING');
    for (const task of running) await ecs('StopTask', { task, reason: 'The test has ended.' });
    const all = [...new Set([...running, ...(await list('STOPPED'))])];
    if (all.length > 0) {
      const { tasks } = await ecs<{ tasks: { lastStatus: string }[] }>('DescribeTasks', { tasks: all });
      if (tasks.some(({ lastStatus }) => lastStatus !== 'STOPPED')) return false;
    }
    await ecs('DeleteCluster');
    return true;
  };
  if (!(await settle(tryOnce, Boolean, LIMIT_MS))) throw new Error(`The tasks of ${cluster} have not stopped.`);
}
