/** Since when each member's item has been at the same version, by the reader's own clock: so silence is found, without comparing clocks. */
import type { Instant } from '../base/clock.js';
import { versionKey } from '../lease/record.js';
import { judgeWatch, waitMs } from '../lease/timing.js';
import type { Entry } from './member.js';

interface Sighting {
  readonly version: string;
  readonly since: Instant;
  readonly entry: Entry;
}

export class Sightings {
  #seen = new Map<string, Sighting>();

  constructor(private readonly drift: number) {}

  /** @param at a moment after the read had returned */
  look(entries: readonly Entry[], at: Instant): void {
    this.#seen = new Map(
      entries.map((entry) => {
        const version = versionKey(entry.record);
        const last = this.#seen.get(entry.incarnation);
        const isSame = last?.version === version && this.#judge(last, at) !== 'restart';
        return [entry.incarnation, { version, since: isSame ? last.since : at, entry }];
      }),
    );
  }

  /** Nothing was seen to change for a whole lease of that member. */
  isStill({ incarnation }: Entry, now: Instant): boolean {
    const sighting = this.#seen.get(incarnation);
    return sighting !== undefined && this.#judge(sighting, now) === 'expired';
  }

  /** For how long nothing was seen to change, in ms. */
  stillMs({ incarnation }: Entry, now: Instant): number {
    const sighting = this.#seen.get(incarnation);
    return sighting === undefined ? 0 : now.mono - sighting.since.mono;
  }

  /** The lease of this member is held, and runs out within `beforeMs`, or has within the last `afterMs`. */
  isExpiring(incarnation: string, now: Instant, beforeMs: number, afterMs = beforeMs): boolean {
    const sighting = this.#seen.get(incarnation);
    if (sighting?.entry.record.holder === undefined) return false;
    const leftMs = waitMs(sighting.entry.record.leaseMs, this.drift) - (now.mono - sighting.since.mono);
    return leftMs < beforeMs && leftMs > -afterMs;
  }

  /**
   * How long to wait for the next look, in ms. While a member's lease is about to run out, or just has, it is a tenth of a poll: tasks
   * wait for that. In a large cluster each look costs more, so it is longer, and a whole poll from a thousand members on.
   */
  pauseMs(now: Instant, pollMs: number): number {
    const isUrgent = [...this.#seen.keys()].some((member) => this.isExpiring(member, now, pollMs, 2 * pollMs));
    const share = Math.min(1, Math.max(1 / 10, this.#seen.size / 1_000));
    return isUrgent ? share * pollMs : pollMs;
  }

  #judge({ since, entry }: Sighting, now: Instant) {
    return judgeWatch(since, now, entry.record.leaseMs, this.drift);
  }
}
