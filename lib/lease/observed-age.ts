/** Expiry detection by the reader's own clock, so that clocks of different machines are never compared. */
import type { Instant } from '../base/clock.js';
import { checkExpiry } from './timing.js';

/** Reports that `key` is present in this read, and returns whether it has been present for a full lease. */
export type HasExpired = (key: string, leaseMs: number) => boolean;

/** Tracks how long each key has been observed without interruption, from this reader's first observation of it. */
export class AgeTracker {
  #since: ReadonlyMap<string, Instant> = new Map();

  constructor(private readonly drift: number) {}

  /**
   * Starts processing a read. Keys that are not passed to the returned function are forgotten.
   * @param now a time after the read returned
   */
  beginRead(now: Instant): HasExpired {
    const before = this.#since;
    const since = new Map<string, Instant>();
    this.#since = since;
    return (key, leaseMs) => {
      const firstSeen = before.get(key) ?? now;
      const verdict = checkExpiry(firstSeen, now, leaseMs, this.drift);
      since.set(key, verdict === 'restart' ? now : firstSeen);
      return verdict === 'expired';
    };
  }
}
