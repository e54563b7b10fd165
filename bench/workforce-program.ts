/** A worker process whose tasks only report that they started, or wait. */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { givenTask, SupervisorChannel } from '../lib/local/process/supervisor-channel.js';
import { Cluster } from '../lib/tasks/cluster/index.js';
import { Workforce } from '../lib/tasks/workforce/index.js';

export interface WorkerTask {
  readonly leases: string;
  readonly tasks: string;
  readonly leaseMs: number;
}

/** A task's payload. */
export interface Duty {
  /** Report the start. */
  readonly says?: boolean;
  readonly takesMs?: number;
}

export type Said =
  | { readonly is: 'ready' }
  | { readonly is: 'begun'; readonly key: string; readonly at: number }
  /** The time from claim to completion of some tasks. */
  | { readonly is: 'done'; readonly claimedMs: readonly number[] };

/** How many samples are reported at a time. */
const REPORTED = 50;

const { leases, tasks, leaseMs } = givenTask<WorkerTask>();
const channel = new SupervisorChannel<Said, never>();
const client = new DynamoDBClient({});
timeClaims(client, (claimedMs) => channel.report({ is: 'done', claimedMs }));
const cluster = new Cluster({ name: 'bench', tableName: leases, leaseMs, client });
const pool = new Workforce({ cluster, name: 'work', tableName: tasks });
const me = await cluster.join();
const worker = pool.work(
  me,
  async ({ key, payload }) => {
    const { says, takesMs } = payload as Duty;
    if (says) channel.report({ is: 'begun', key, at: Date.now() });
    if (takesMs !== undefined) await new Promise((resolve) => setTimeout(resolve, takesMs));
  },
  { concurrency: 50 },
);
while (worker.lanes.length === 0) await new Promise((resolve) => setTimeout(resolve, 50));
channel.report({ is: 'ready' });
channel.onTerminate(async () => {
  await cluster.close();
  channel.close();
});

/** Measures each task from sending its first write, the claim, to the reply to its second, the completion. */
function timeClaims({ middlewareStack }: DynamoDBClient, report: (claimedMs: number[]) => void): void {
  const claimedAt = new Map<string, number>();
  let claimedMs: number[] = [];
  const time = async <T>(pk: string, write: () => Promise<T>): Promise<T> => {
    const began = claimedAt.get(pk);
    if (began === undefined) claimedAt.set(pk, performance.now());
    const answer = await write();
    if (began !== undefined) claimedMs.push(performance.now() - began);
    if (claimedMs.length === REPORTED) {
      report(claimedMs);
      claimedMs = [];
    }
    return answer;
  };
  middlewareStack.add(
    (next, { commandName }) =>
      (args) => {
        const { Key } = args.input as { Key?: { pk: { S: string } } };
        const isOfTask = commandName === 'UpdateItemCommand' && Key?.pk.S.startsWith('task#');
        return isOfTask ? time(Key!.pk.S, () => next(args)) : next(args);
      },
    { step: 'initialize' },
  );
}
