/**
 * A container as a job, from the packed package in a new app. Without Docker, the emulator's tasks run nothing
 * and never end by themselves. It ignores client tokens, and misreads policies for ECS. So a success, a repeated launch and
 * the role's limits are left to the model of ECS.
 */
import { Election } from '../../../../lib/index.js';
import type { EcsInput } from '../../../support/account/services/ecs-tasks.js';
import { until } from '../../../support/until.js';
import type { Environment } from '../environment.js';
import { json } from '../signed.js';
import { deployPacked, logWith } from './job.js';

const STACK = 'Tenure-container-job';
/** A firing or a timeout comes within a minute. */
const LIMIT_MS = 150_000;

type Task = Pick<EcsInput, 'overrides'> & { readonly taskArn: string; readonly lastStatus: string };

export async function containerJob(world: Environment): Promise<void> {
  const { cloud, report } = world;
  const { stack, outputs, destroy } = await deployPacked(world, 'container-job', STACK);
  const ecs = <T>(operation: string, input: object) =>
    json<T>(cloud.account, 'ecs', `AmazonEC2ContainerServiceV20141113.${operation}`, {
      cluster: outputs.ClusterArn,
      ...input,
    });
  const describe = async (arn: string) => (await ecs<{ tasks: Task[] }>('DescribeTasks', { tasks: [arn] })).tasks[0]!;
  const running = async () => (await ecs<{ taskArns: string[] }>('ListTasks', { desiredStatus: 'RUNNING' })).taskArns;
  await using election = new Election({ name: 'export', tableName: outputs.Table!, client: cloud.dynamodb });
  const fn = stack.functions.find(({ name }) => name === outputs.Function)!;
  // Invokes the function besides its ticks, which come late here.
  const taskAfter = (earlier?: string) =>
    until(
      'a task',
      async () => {
        const { result } = await cloud.invoke(fn.name, {});
        const task = (await election.jobStatus())?.container?.task;
        if (task === undefined || task === earlier) throw new Error(`The function returned ${JSON.stringify(result)}.`);
        return task;
      },
      { limitMs: LIMIT_MS, everyMs: 3_000 },
    );

  const first = await taskAfter();
  const { state, runs } = (await election.jobStatus())!;
  report.equal('a firing starts a task, which the status shows', [state, await running()], ['running', [first]]);
  const given = JSON.stringify((await describe(first)).overrides);
  const expected = ['"--all"', new Date(runs[0]!.periodAt).toISOString(), `"TENURE_TERM","value":"${runs[0]!.term}"`];
  const isGiven = expected.every((text) => given.includes(text));
  report.check('it gets its command, its firing and its token', isGiven, given);

  const second = await taskAfter(first);
  const tasks = [(await describe(first)).lastStatus, await running()];
  report.equal('the next task starts once the first has been stopped at its timeout', tasks, ['STOPPED', [second]]);

  await election.pauseJob();
  await ecs('StopTask', { task: second });
  await cloud.invoke(fn.name, {});
  const ended = (await election.jobStatus())!.runs.flatMap(({ outcome }) => (outcome === 'missed' ? [] : outcome));
  report.equal('neither task has succeeded, although both exit with 0', ended, ['failed', 'timeout']);
  await logWith(world, fn, 'the metric of the alarm', (log) => log.includes('"JobFailed":1'));
  report.equal('a paused job starts no task', await running(), []);
  await destroy();
}
