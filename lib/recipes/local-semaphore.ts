import { type Clock, sleep } from '../base/clock.js';
import { anySet, Latch, type ReadonlyLatch } from '../base/latch.js';

/** Gives a limited number of slots, in order of arrival. Unlike a `Limiter`, it lets a caller stop waiting. */
export class LocalSemaphore {
  readonly #queue = new Set<Latch>();
  #free: number;

  constructor(count: number) {
    this.#free = count;
  }

  get isFree(): boolean {
    return this.#free > 0;
  }

  /** Resolves with an idempotent function that frees the slot, or with undefined if the wait ends first. */
  async take(clock: Clock, stop: ReadonlyLatch, timeoutMs: number): Promise<(() => void) | undefined> {
    const admitted = new Latch();
    this.#queue.add(admitted);
    this.#admit();
    if (Number.isFinite(timeoutMs)) await sleep(clock, timeoutMs, stop, admitted);
    else await anySet(stop, admitted);
    if (this.#queue.delete(admitted)) return undefined;
    const ended = new Latch();
    ended.onceSet(() => {
      this.#free += 1;
      this.#admit();
    });
    return () => ended.set();
  }

  #admit(): void {
    for (const admitted of this.#queue) {
      if (!this.isFree) return;
      this.#free -= 1;
      this.#queue.delete(admitted);
      admitted.set();
    }
  }
}
