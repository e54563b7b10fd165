/**
 * Claims one task. A task with a claim is taken over only if the plan, read after the claim was seen, no longer lists its
 * worker.
 */

import type { PoolContext } from '../context.js';
import { currentClaimants, mayClaim } from '../lanes/claimants.js';
import type { Enlistment } from '../lanes/enlistment.js';
import { retryWhileOwned } from './claim.js';
import { type IndexEntry, readDue, type TaskRecord } from './store.js';

/**
 * - `claimed`: this worker has the task.
 * - `elsewhere`: another worker is running it.
 * - `gone`: it has ended or was rescheduled, and the index lags.
 * - `suspect`: it may not run beside this worker's other suspects.
 * - `later`: this worker may not take it now.
 */
export type Taken =
  | { readonly is: 'claimed'; readonly task: TaskRecord }
  | { readonly is: 'elsewhere'; readonly worker: string }
  | { readonly is: 'gone' | 'suspect' | 'later' };

export interface TakeRequest extends IndexEntry {
  readonly lane: number;
  /** Whether it is probably claimed already. A read then costs a fraction of a refused write. */
  readonly readsFirst: boolean;
  /** Whether this worker can run a task that earlier workers have died with. */
  admits(task: TaskRecord): boolean;
}

export async function take(context: PoolContext, me: Enlistment, request: TakeRequest): Promise<Taken> {
  const { tasks, cluster } = context;
  const { lane, due } = request;
  const { key } = readDue(due);
  const send = <T>(request: () => Promise<T>) => retryWhileOwned(context, me.lease, request);
  const inLane = request.group === undefined ? lane : undefined;
  const attempt = cluster.chance.id();
  let isKnown = request.readsFirst;
  let task = isKnown ? await send(() => tasks.read(key)) : undefined;
  for (;;) {
    if (isKnown) {
      if (task === undefined) return { is: 'gone' };
      const { state, worker } = task;
      if (state !== 'open') return { is: 'gone' };
      // An earlier request of this worker may have succeeded without a response.
      if (worker === me.name) return { is: 'claimed', task };
      if (await isRunningElsewhere(context, me, task)) return { is: 'elsewhere', worker: worker! };
      if (task.due !== due) return { is: 'gone' };
    }
    if (me.lease.revoked.isSet || !mayClaim(me.plan, me.name, lane)) return { is: 'later' };
    const { token } = currentClaimants(me.plan)!;
    if (task !== undefined && task.token > token) return { is: 'later' };
    if (task !== undefined && !request.admits(task)) return { is: 'suspect' };
    // Without a read, only a task that no worker has died with is claimed. A refusal returns the task.
    const write = {
      due,
      token,
      attempt,
      worker: me.name,
      maxClaims: task?.claims ?? 0,
      replaces: task?.attempt,
      inLane,
    };
    const reply = await send(() => tasks.claim(key, write));
    if (reply === undefined || (!reply.applied && isSame(task, reply.task))) return { is: 'later' };
    isKnown = true;
    task = reply.task;
  }
}

/** Whether another worker has claimed the task and is still listed. Also true if the plan cannot be read to rule it out. */
export async function isRunningElsewhere(
  context: PoolContext,
  me: Enlistment,
  { worker }: TaskRecord,
): Promise<boolean> {
  if (worker === undefined || worker === me.name) return false;
  const isListed = () => me.plan?.claimants?.workers.has(worker) === true;
  return isListed() || (await retryWhileOwned(context, me.lease, () => me.readPlan())) === undefined || isListed();
}

/** A refusal that shows nothing new would only be repeated. */
const isSame = (before: TaskRecord | undefined, after: TaskRecord | undefined): boolean =>
  before !== undefined && JSON.stringify(before) === JSON.stringify(after);
