/** A worker in a child process, written as a user would write it. */
import { once } from 'node:events';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, TransactWriteCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb';
import { givenTask, SupervisorChannel } from '../../../../lib/local/process/supervisor-channel.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { type Handler, type LaneWork, Workforce } from '../../../../lib/tasks/workforce/index.js';

/** The configuration passed by the parent. */
export interface WorkerTask {
  readonly id: string;
  readonly cluster: string;
  readonly leases: string;
  readonly tasks: string;
  readonly leaseMs: number;
  /** Whether it owns lanes directly, without tasks. */
  readonly owns: boolean;
  /** Whether it has `guardian` and `wake`, and a poll that no test waits for. Its tasks then run until they are aborted. */
  readonly isGuarded?: boolean;
  /** Whether it has `guardian` and `wake`, with the ordinary poll and tasks. */
  readonly failsOverQuickly?: boolean;
}

/** An interval in which a process owned this lane, in ms on the host's monotonic clock. */
export interface Held {
  readonly lane: number;
  readonly token: number;
  readonly from: number;
  readonly to: number;
}

/** `ready` means that it now shuts down gracefully on request. */
export type WorkerReport =
  { readonly ready: true } | { readonly began: string } | { readonly held: Held } | { readonly error: string };

const { id, cluster: name, leases, tasks, leaseMs, owns, isGuarded, failsOverQuickly } = givenTask<WorkerTask>();
const channel = new SupervisorChannel<WorkerReport, never>();
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}));
const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const now = () => Number(process.hrtime.bigint()) / 1e6;

/**
 * Appends its token to one item by a stamped write, and increments another in the transaction that completes the task.
 */
const count: Handler = async ({ key, fence }) => {
  channel.report({ began: key });
  const effect = {
    TableName: tasks,
    Key: { pk: `effect#${key}`, sk: 'x' },
    UpdateExpression: 'ADD #times :one',
    ExpressionAttributeNames: { '#times': 'times' },
    ExpressionAttributeValues: { ':one': 1 },
  };
  const stamped = {
    TableName: tasks,
    Key: { pk: `stamped#${key}`, sk: 'x' },
    UpdateExpression: 'SET #tokens = list_append(if_not_exists(#tokens, :none), :tokens)',
    ExpressionAttributeNames: { '#tokens': 'tokens' },
    ExpressionAttributeValues: { ':none': [], ':tokens': [fence.token] },
  };
  const limit = () => ({ abortSignal: AbortSignal.timeout(leaseMs) }); // a hung handler would keep its task
  await documents.send(new UpdateCommand(fence.stamp(stamped, { attribute: 'token' })), limit());
  await pause(50);
  const ending = { TransactItems: [fence.complete(`by ${id}`), { Update: effect }] };
  await documents.send(new TransactWriteCommand(ending), limit());
};

/**
 * Reports the intervals in which it owns the lane. The time is taken before ownership is checked, so a pause at any
 * point cannot lengthen an interval.
 */
const claim: LaneWork = async ({ number: lane, token, signal, remainingMs }) => {
  let from = now();
  while (!signal.aborted) {
    const to = now();
    if (remainingMs() <= 0) return;
    if (to - from > 50) {
      channel.report({ held: { lane, token, from, to } });
      from = to;
    }
    await pause(5);
  }
};

const hold: Handler = ({ key, signal }) => {
  channel.report({ began: key });
  return once(signal, 'abort');
};

const cluster = new Cluster({ name, tableName: leases, leaseMs, pollMs: isGuarded ? 60_000 : undefined });
cluster.on('error', ({ message }) => channel.report({ error: message }));
const pool = new Workforce({ cluster, name: 'work', tableName: tasks, lanes: 16 });
const me = await cluster.join({ id, ...((isGuarded || failsOverQuickly) && { guardian: true, wake: {} }) });
if (owns) pool.own(me, claim);
else pool.work(me, isGuarded ? hold : count);
channel.onTerminate(async () => {
  await pool.close();
  await cluster.close();
  documents.destroy();
  channel.close();
});
channel.report({ ready: true });
