/**
 * Paces the takeovers from workers that a guardian has released. Without a limit, a lane or a task that crashes its worker
 * would crash all workers within a second. So a pool takes over from one crash at once, and from the next no sooner than
 * 30 s later, or a lease if that is shorter.
 *
 * The plan stores the time of the last takeover, because the assigner may be the next to crash. That compares wall
 * clocks, but only to delay: with any clock, the work moves once the member's item has been unchanged for a lease.
 */
import type { Timings } from '../../../lease/timing.js';
import { isInPlan, type LanePlan, type Takeover } from './plan.js';

const MAX_PAUSE_MS = 30_000;

/** The upper bound of the assigner's lease. No lane moves while there is no assigner. */
const ASSIGNER_LEASE_MS = 10_000;

export const assignerLeaseMs = ({ leaseMs }: Pick<Timings, 'leaseMs'>): number => Math.min(ASSIGNER_LEASE_MS, leaseMs);

/** For how much longer the work of a crashed worker stays where it is. */
export function pauseLeftMs({ retakenAt }: Takeover, now: number, { leaseMs }: Pick<Timings, 'leaseMs'>): number {
  const pauseMs = Math.min(MAX_PAUSE_MS, leaseMs);
  return retakenAt !== undefined && Math.abs(now - retakenAt) < pauseMs ? retakenAt + pauseMs - now : 0;
}

/** A worker whose membership has ended, and which has not confirmed that its work has stopped. */
export interface LostWorker {
  readonly name: string;
  /** The time that its lease had left, as far as the assigner has observed it. Undefined unless a guardian released it. */
  readonly leaseLeftMs: number | undefined;
}

/**
 * The takeover to record in the next plan.
 * @param now in epoch ms
 */
export function takeoverOf(
  plan: LanePlan,
  next: LanePlan,
  lost: readonly LostWorker[],
  now: number,
  timings: Pick<Timings, 'leaseMs'>,
): Takeover {
  const { retakenAt, savedMs } = plan;
  const dropped = lost.filter(({ name }) => isInPlan(plan, name) && !isInPlan(next, name));
  if (dropped.length === 0) return { retakenAt, savedMs };
  const leasesLeft = dropped.flatMap(({ leaseLeftMs }) => leaseLeftMs ?? []);
  if (leasesLeft.length === 0) return { retakenAt, savedMs: savedMs && 0 };
  // Without a guardian, the worker may also have been the assigner, whose successor would first have waited for that lease.
  return { retakenAt: Math.round(now), savedMs: Math.ceil(Math.max(0, ...leasesLeft) + assignerLeaseMs(timings)) };
}
