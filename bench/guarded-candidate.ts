/** A candidate with `guardian` and `wake`, as a process. It reports its events with the host's monotonic time. */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { Election, leaseClientConfig } from '../lib/index.js';
import { hostMs } from '../lib/local/process/host-clock.js';
import { givenTask, SupervisorChannel } from '../lib/local/process/supervisor-channel.js';

export interface GuardedTask {
  readonly name: string;
  readonly tableName: string;
  readonly id: string;
  readonly leaseMs: number;
}

export type GuardedReport =
  | { readonly is: 'elected'; readonly at: number; readonly term: number }
  /** The candidates on its roster. */
  | { readonly is: 'roster'; readonly line: readonly string[] };

const task = givenTask<GuardedTask>();
const channel = new SupervisorChannel<GuardedReport, never>();
const client = new DynamoDBClient(leaseClientConfig(task.leaseMs * 0.15));
const election = new Election({ ...task, client, guardian: true, wake: {} });
election.on('elected', ({ term }) => channel.report({ is: 'elected', at: hostMs(), term }));
election.on('roster', ({ line }) => channel.report({ is: 'roster', line }));
channel.onTerminate(() => process.exit());
await election.run(
  ({ signal }) =>
    new Promise<void>((resolve) => {
      signal.addEventListener('abort', () => resolve());
    }),
);
