/**
 * Claims one task. A task with a claim is taken over only if the plan, read after the claim was seen, no longer lists its
 * worker.
 */

import { takeoverDelay, withLoss } from '../blame/blame.js';
import { mayClaim } from '../lanes/claimants.js';
import type { WorkerSession } from '../lanes/session.js';
import type { PoolContext } from '../pool/context.js';
import { untilAnswered } from '../pool/requests.js';
import { currentClaimants } from '../store/plan.js';
import type { TaskRecord } from '../store/task-record.js';
import type { QueuedTask } from './task-queue.js';

/** After failed requests, workers that have outlived them get this head start to record their results. */
const HEAD_START_POLLS = 2;

/**
 * - `claimed`: this worker has the task.
 * - `released`: it has run the task, and left it open.
 * - `elsewhere`: another worker is running it.
 * - `gone`: it has ended or was rescheduled, and the index lags.
 * - `later`: this worker may not take it now.
 * - `yields`: it waits for another suspect in this process.
 */
export type Taken =
  | { readonly is: 'claimed'; readonly task: TaskRecord }
  | { readonly is: 'elsewhere'; readonly worker: string }
  | { readonly is: 'yields'; readonly next: TaskRecord }
  | { readonly is: 'released' | 'gone' | 'later' };

/** @param admit decides before each write whether the task, as it would be once claimed, may run in this process */
export async function take(
  context: PoolContext,
  me: WorkerSession,
  { lane, due, group, isOwn }: QueuedTask,
  admit: (next: TaskRecord) => boolean,
): Promise<Taken> {
  const { tasks, cluster } = context;
  const send = <T>(request: () => Promise<T>) => untilAnswered(context, me.lease.revoked, request);
  const inLane = group === undefined ? lane : undefined;
  const attempt = cluster.random.id();
  // Another worker's task is probably claimed already, and a read costs a fraction of a refused write.
  let isKnown = !isOwn;
  let task = isKnown ? await send(() => tasks.read(due.key)) : undefined;
  for (;;) {
    if (isKnown) {
      if (task === undefined) return { is: 'gone' };
      const { state, worker } = task;
      if (state !== 'open') return { is: 'gone' };
      // An earlier request of this worker may have succeeded without a response.
      if (worker === me.name) return { is: 'claimed', task };
      if (await isRunningElsewhere(context, me, task)) return { is: 'elsewhere', worker: worker! };
      if (!due.equals(task.due)) return { is: 'gone' };
    }
    if (me.lease.revoked.isSet || !mayClaim(me.plan, me.name, lane)) return { is: 'later' };
    const { token } = currentClaimants(me.plan)!;
    if (task !== undefined && task.token > token) return { is: 'later' };
    const now = Math.round(cluster.clock.now().wall);
    // A claim is no loss if the token has not risen since. The token rises whenever a worker ends without confirming that.
    const excuses = task?.worker !== undefined && task.token === token;
    const lost = task?.attempt === undefined || excuses ? undefined : task;
    const { delayMs = 0, savedMs } = lost ? takeoverDelay(lost, cluster.timings.leaseMs, now, me.plan) : {};
    if (lost !== undefined && mustWait(cluster, lost, delayMs, now)) {
      if (lost.lostAt === undefined) await send(() => tasks.noteLoss(lost, now));
      return { is: 'later' };
    }
    const losses = lost && withLoss(lost);
    const next = task && { ...task, claims: task.claims + (excuses ? 0 : 1), losses: losses ?? task.losses };
    if (next !== undefined && !admit(next)) return { is: 'yields', next };
    // Without a read, only a task that no worker has died with is claimed. A refusal returns the task.
    const held = { maxClaims: task?.claims ?? 0, replaces: task?.attempt, excuses, losses, savedMs };
    const write = { due, token, attempt, worker: me.name, inLane, ...held };
    const reply = await send(() => tasks.claim(due.key, write));
    if (reply === undefined || (!reply.applied && isSame(task, reply.task))) return { is: 'later' };
    isKnown = true;
    task = reply.task;
  }
}

/** Whether it is too early to take a lost claim over. Every wait counts from `lostAt`, so none can be extended. */
function mustWait(
  { outages, pollMs }: PoolContext['cluster'],
  lost: TaskRecord,
  delayMs: number,
  now: number,
): boolean {
  const isWithin = (ms: number, at: number) => Math.abs(now - at) < ms; // clocks differ, and may be set back
  const headStartMs = isWithin(HEAD_START_POLLS * pollMs, outages.endedAt) ? HEAD_START_POLLS * pollMs : 0;
  return isWithin(Math.max(headStartMs, delayMs), lost.lostAt ?? now);
}

/** Whether another worker has claimed the task and is still listed. Also true if the plan cannot be read to rule it out. */
export async function isRunningElsewhere(
  context: PoolContext,
  me: WorkerSession,
  { worker }: TaskRecord,
): Promise<boolean> {
  if (worker === undefined || worker === me.name) return false;
  const isListed = () => me.plan?.claimants?.workers.has(worker) === true;
  return (
    isListed() || (await untilAnswered(context, me.lease.revoked, () => me.readPlan())) === undefined || isListed()
  );
}

/** A refusal that shows nothing new would only be repeated. */
const isSame = (before: TaskRecord | undefined, after: TaskRecord | undefined): boolean =>
  before !== undefined && JSON.stringify(before) === JSON.stringify(after);
