/**
 * Tells an operator which workers of a pool are alive. A dead worker stays listed until another process notices, and the
 * time of its last heartbeat comes from its own clock. So a worker counts as dead only once this process has also watched
 * it miss a heartbeat.
 */
import { isMissing } from '../../../base/brake.js';
import { sleep } from '../../../base/clock.js';
import { hasCrashed } from '../../cluster/member.js';
import { isCrashing, pauseLeftMs } from '../lanes/takeovers.js';
import type { PoolContext } from '../pool/context.js';
import { withRetries } from '../pool/requests.js';
import { currentClaimants, incarnationOf, isInPlan, STOPPED } from '../store/plan.js';

const WATCH = { everyMs: 1_000, maxMs: 20_000 };

interface Liveness {
  /**
   * - `unconfirmed`: its last heartbeat seems a lease old, but it has not been watched for long enough.
   * - `dead`: it is still registered, and sends no heartbeats.
   * - `gone`: its registration has ended.
   * - `unknown`: its item may be one that is malformed.
   */
  readonly is: 'live' | 'unconfirmed' | 'dead' | 'gone' | 'unknown';
  /** The id of its member. */
  readonly id?: string;
  /** The age of its last heartbeat. */
  readonly silentMs?: number;
  /** Whether its member's status is `up`. */
  readonly isUp?: boolean;
  /** For how much longer its work waits, because the pool has just taken over from another crash. */
  readonly pausedMs?: number;
}

/** `ready` counts the live workers that take new work. */
export type WorkerCounts = Readonly<Record<'live' | 'ready' | 'unconfirmed' | 'dead', number>>;

export interface PoolWorkers {
  readonly counts: WorkerCounts;
  /** The state of a worker whose claim was read before these workers were. */
  of(worker: string): Liveness;
  /** The pool's last takeover from a lost worker. */
  readonly takeover: { readonly savedMs: number; readonly isCrashing: boolean };
}

/** @throws TenureError `AccessDenied` for a submitter's role */
export async function readWorkers(context: PoolContext): Promise<PoolWorkers> {
  const { plans, heartbeats } = context;
  const { clock, store, timings } = context.cluster;
  // The members are read last, because a worker registers before it announces itself.
  const { plan, acks } = await withRetries(context, () => plans.readWithAcks());
  const listedAt = clock.now();
  const { entries, malformed } = await withRetries(context, () => store.list());
  heartbeats.observe(entries, clock.now());
  const members = new Map(entries.map((entry) => [entry.incarnation, entry]));
  const livenessOf = (worker: string): Liveness => {
    const entry = members.get(incarnationOf(worker));
    if (entry === undefined) return { is: malformed.length > 0 ? 'unknown' : 'gone' };
    const { id, member, record } = entry;
    if (member === undefined) {
      const awaitsTakeover = plan !== undefined && hasCrashed(entry) && isInPlan(plan, worker);
      return { is: 'gone', id, pausedMs: awaitsTakeover ? pauseLeftMs(plan, listedAt.wall, timings) : 0 };
    }
    if (!heartbeats.isOverdue(entry, listedAt)) return { is: 'live', id, isUp: member.status === 'up' };
    const watchedMs = heartbeats.unchangedMs(entry, listedAt);
    const silentMs = Math.max(watchedMs, listedAt.wall - record.renewedAt);
    return { is: isMissing(watchedMs, record.leaseMs) ? 'dead' : 'unconfirmed', id, silentMs };
  };
  const counts = { live: 0, ready: 0, unconfirmed: 0, dead: 0 };
  for (const [worker, { ackedRevision, hasTasks, busyLanes }] of acks) {
    const isClosing = ackedRevision === STOPPED;
    const { is, isUp } = livenessOf(worker);
    if (is === 'gone' || (isClosing && !hasTasks && busyLanes.length === 0)) continue;
    counts[is === 'unknown' ? 'unconfirmed' : is] += 1;
    if (isUp && !isClosing) counts.ready += 1;
  }
  const claimants = currentClaimants(plan);
  const hasLostClaims = (worker: string) => claimants?.workers.has(worker) === false;
  const of = (worker: string): Liveness => ({ ...livenessOf(worker), ...(hasLostClaims(worker) && { is: 'gone' }) });
  const takeover = { savedMs: plan?.savedMs ?? 0, isCrashing: isCrashing(plan ?? {}, listedAt.wall, timings) };
  return { counts, of, takeover };
}

/** Reads the workers until there is no doubt, or for a limited time. */
export async function watchWorkers(
  context: PoolContext,
  isInDoubt: (workers: PoolWorkers) => boolean,
  maxMs: number = WATCH.maxMs,
): Promise<PoolWorkers> {
  const { clock } = context.cluster;
  const deadline = clock.now().mono + maxMs;
  for (;;) {
    const workers = await readWorkers(context);
    if (!isInDoubt(workers) || clock.now().mono >= deadline) return workers;
    await sleep(clock, WATCH.everyMs);
  }
}
