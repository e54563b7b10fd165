/** Follows an election's record, and collects the leaders whose terms ended without proof that they have stopped. */

import type { LeaderStatus } from '../../candidate/leader-status.js';
import { isUnobservedEnd } from '../../lease/reasons.js';

type Sighting = Pick<LeaderStatus, 'term'> &
  Partial<Pick<LeaderStatus, 'holder' | 'previous' | 'reason' | 'dead' | 'renewedAt' | 'leaseMs'>>;

/** The last record alone does not tell, because a standby may lead for a moment after a leader that hangs. */
export class UnconfirmedStops {
  /** The leader of each such term. */
  readonly #leaders = new Map<number, string>();
  #last: Sighting | undefined;

  get leaders(): string[] {
    return [...new Set(this.#leaders.values())];
  }

  /** @param wall the time of the sighting, in epoch ms */
  see(record: Sighting, wall: number): void {
    const last = this.#last;
    this.#last = record;
    const { term, holder, previous, reason, dead } = record;
    const endedTerm = holder === undefined ? term : term - 1;
    // A short term between two reads has erased how the last one ended.
    if (last?.holder !== undefined && last.term < endedTerm && mayHaveExpired(last, wall))
      this.#leaders.set(last.term, last.holder);
    // The predecessor of a leader that was found at work is history, and may have been gone for months.
    const isKnownLeader = holder !== undefined && (last === undefined || last.term === term);
    if (isKnownLeader || previous === undefined || !isUnobservedEnd(reason)) return;
    if (dead) this.#leaders.delete(endedTerm);
    else if (holder === undefined || last?.term !== endedTerm || !last.dead) this.#leaders.set(endedTerm, previous);
  }
}

/** An expiry takes a whole lease. Half of it allows for the difference between two hosts' clocks. */
const mayHaveExpired = ({ renewedAt = 0, leaseMs = 0 }: Sighting, wall: number): boolean =>
  Math.abs(wall - renewedAt) > leaseMs / 2;
