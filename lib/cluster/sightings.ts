/** Since when each member's item has been at the same version, by the reader's own clock: so silence is found, without comparing clocks. */
import type { Instant } from '../lease/clock.js';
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

  /**
   * How long to wait for the next look, in ms. While a member's lease is about to run out, or just has, it is a fifth of a poll: tasks
   * wait for that. In a large cluster each look costs more, so it is longer, and a whole poll from a thousand members on.
   */
  pauseMs(now: Instant, pollMs: number): number {
    const isNearItsEnd = ({ since, entry: { record } }: Sighting) => {
      const leftMs = waitMs(record.leaseMs, this.drift) - (now.mono - since.mono);
      return record.holder !== undefined && leftMs < pollMs && leftMs > -2 * pollMs;
    };
    const share = Math.min(1, Math.max(1 / 5, this.#seen.size / 1_000));
    return [...this.#seen.values()].some(isNearItsEnd) ? share * pollMs : pollMs;
  }

  #judge({ since, entry }: Sighting, now: Instant) {
    return judgeWatch(since, now, entry.record.leaseMs, this.drift);
  }
}
