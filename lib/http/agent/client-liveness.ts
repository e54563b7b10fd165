/** Tracks a client's liveness: a client that sends no request within its timeout is considered dead. */
import { type Clock, type Instant, sleep } from '../../base/clock.js';
import { isSet, type ReadonlyLatch } from '../../base/latch.js';
import { elapsedForHolder } from '../../lease/timing.js';

export class ClientLiveness {
  #at: Instant;

  /** @param ms the timeout */
  constructor(
    private readonly clock: Clock,
    readonly ms: number,
  ) {
    this.#at = clock.now();
  }

  /** Records a request from the client. */
  touch(): void {
    this.#at = this.clock.now();
  }

  leftMs(): number {
    return this.ms - elapsedForHolder(this.#at, this.clock.now());
  }

  /** Resolves with true when the client times out, or with false when `stop` is set. */
  async untilTimeout(stop: ReadonlyLatch | AbortSignal): Promise<boolean> {
    for (let leftMs = this.ms; leftMs > 0; leftMs = this.leftMs()) {
      await sleep(this.clock, leftMs, stop);
      if (isSet(stop)) return false;
    }
    return true;
  }
}
