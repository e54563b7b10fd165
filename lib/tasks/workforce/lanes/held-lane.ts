/** A worker's ownership of one lane under one assignment, and the rules for how long it lasts. */
import type { Instant } from '../../../base/clock.js';
import { remainingLeaseMs, type Timings } from '../../../lease/timing.js';
import type { Lane } from '../store/plan.js';
import { type LeaseHost, WorkLease } from './work-lease.js';

/**
 * Interprets one lane of the plan for a worker.
 *
 * - `mine`: it owns the lane for another lease, counted from before the read was sent.
 * - `revoked`: it must finish within its current lease. This read does not extend that, because the assigner's timer
 *   starts at the revocation.
 */
export function laneStatus(me: string, { owner, drain }: Lane): 'mine' | 'revoked' | 'not mine' {
  if (owner !== me) return 'not mine';
  return drain === undefined ? 'mine' : 'revoked';
}

/**
 * For how many ms a worker still owns a lane; zero or less once it does not.
 *
 * @param readAt a time before the last read that returned `mine` was sent
 * @param memberMs the remainder of its membership lease
 */
export const laneRemainingMs = (
  readAt: Instant,
  now: Instant,
  timings: Pick<Timings, 'leaseMs' | 'drift'>,
  memberMs: number,
): number => Math.min(memberMs, remainingLeaseMs(readAt, now, timings));

export class HeldLane extends WorkLease {
  readonly #read: { at: Instant };
  /** Whether the work on it keeps failing, or has not returned long after its signal aborted. */
  trouble: () => 'failing' | 'hung' | undefined = () => undefined;

  /**
   * @param readAt a time before the read that showed the lane was sent
   * @param leftMs for how many ms a lane that was last read at a given time is still owned
   */
  constructor(
    readonly number: number,
    readonly token: number,
    readAt: Instant,
    host: LeaseHost,
    leftMs: (readAt: Instant) => number,
  ) {
    const read = { at: readAt };
    super(host, () => leftMs(read.at));
    this.#read = read;
  }

  /** Extends the lease after another read of the plan. A lapsed lease is not revived; the holder starts a new one. */
  extend(readAt: Instant): void {
    if (!this.hasLapsed()) this.#read.at = readAt;
  }
}
