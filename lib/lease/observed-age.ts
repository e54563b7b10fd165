/** Since when a reader has seen something, by its own clock: so it finds out what has died, without comparing clocks. */
import type { Instant } from '../base/clock.js';
import { judgeWatch } from './timing.js';

/** Whether something has been seen for a whole lease, by the reader's own clock. */
export type Waited = (what: string, leaseMs: number) => boolean;

/** Since when something has been seen without a break. It counts from one's own first look, and so needs no word of another. */
export class Waits {
  #since: ReadonlyMap<string, Instant> = new Map();

  constructor(private readonly drift: number) {}

  /**
   * Begins a look: what is not asked for in it has ended.
   * @param now a moment after the read had returned
   */
  look(now: Instant): Waited {
    const before = this.#since;
    const since = new Map<string, Instant>();
    this.#since = since;
    return (what, leaseMs) => {
      const began = before.get(what) ?? now;
      const verdict = judgeWatch(began, now, leaseMs, this.drift);
      since.set(what, verdict === 'restart' ? now : began);
      return verdict === 'expired';
    };
  }
}
