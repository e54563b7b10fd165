/** What a worker may conclude from the plan: which lanes it has, and for how long. Pure. */
import type { Instant } from '../../base/clock.js';
import { leftOfLease, type Timings } from '../../lease/timing.js';
import type { Lane } from './plan.js';

/**
 * What a read of the plan says to a worker about one lane. `mine`: it has the lane for another lease, counted from before the read
 * was sent. `asked back`: it finishes what it does there, within the lease that it has; this read adds nothing to that, because the
 * leader counts from this word on.
 */
export function judgeLane(me: string, { owner, drain }: Lane): 'mine' | 'asked back' | 'not mine' {
  if (owner !== me) return 'not mine';
  return drain === undefined ? 'mine' : 'asked back';
}

/**
 * How long a worker still has a lane, in ms; zero or less once it has not.
 *
 * @param readAt a moment before the last read was sent that said `mine`
 * @param memberMs what is left of its lease as a member
 */
export const leftOfLane = (
  readAt: Instant,
  now: Instant,
  timings: Pick<Timings, 'leaseMs' | 'drift'>,
  memberMs: number,
): number => Math.min(memberMs, leftOfLease(readAt, now, timings));
