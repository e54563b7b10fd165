/** What a worker may conclude from the plan: which lanes it has, and for how long. Pure. */
import type { Instant } from '../../base/clock.js';
import { leftOfLease, type Timings } from '../../lease/timing.js';
import type { Lane } from './plan.js';

/**
 * Interprets one lane of the plan for a worker.
 *
 * - `mine`: it owns the lane for another lease, counted from before the read was sent.
 * - `revoked`: it must finish within its current lease. This read does not extend that, because the assigner's timer
 *   starts at the revocation.
 */
export function judgeLane(me: string, { owner, drain }: Lane): 'mine' | 'revoked' | 'not mine' {
  if (owner !== me) return 'not mine';
  return drain === undefined ? 'mine' : 'revoked';
}

/**
 * For how many ms a worker still owns a lane; zero or less once it does not.
 *
 * @param readAt a time before the last read that returned `mine` was sent
 * @param memberMs the remainder of its membership lease
 */
export const leftOfLane = (
  readAt: Instant,
  now: Instant,
  timings: Pick<Timings, 'leaseMs' | 'drift'>,
  memberMs: number,
): number => Math.min(memberMs, leftOfLease(readAt, now, timings));
