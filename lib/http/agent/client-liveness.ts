/** The signs of life of a program beside the agent: one that has not asked for its time is taken for dead. */
import { type Clock, type Instant, sleep } from '../../base/clock.js';
import { isSet, type Once } from '../../base/latch.js';
import { elapsedForHolder } from '../../lease/timing.js';

export class Contact {
  #at: Instant;

  /** @param ms how long the program may be silent */
  constructor(
    private readonly clock: Clock,
    readonly ms: number,
  ) {
    this.#at = clock.now();
  }

  /** The program has asked: it lives. */
  touch(): void {
    this.#at = this.clock.now();
  }

  leftMs(): number {
    return this.ms - elapsedForHolder(this.#at, this.clock.now());
  }

  /** Resolves with true when the program was silent for its time, or with false as soon as `stop` is set. */
  async silence(stop: Once | AbortSignal): Promise<boolean> {
    for (let leftMs = this.ms; leftMs > 0; leftMs = this.leftMs()) {
      await sleep(this.clock, leftMs, stop);
      if (isSet(stop)) return false;
    }
    return true;
  }
}
