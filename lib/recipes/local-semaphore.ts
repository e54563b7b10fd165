import { type Clock, sleep } from '../base/clock.js';
import { anySet, Latch, type ReadonlyLatch } from '../base/latch.js';

/** Gives a limited number of turns, in order of arrival. Unlike a `Limiter`, it lets a caller stop waiting. */
export class LocalSemaphore {
  readonly #queue = new Set<Latch>();
  #free: number;

  constructor(count: number) {
    this.#free = count;
  }

  get isFree(): boolean {
    return this.#free > 0;
  }

  /** Resolves with an idempotent function that ends the turn, or with undefined if the wait ends first. */
  async take(clock: Clock, stop: ReadonlyLatch, timeoutMs: number): Promise<(() => void) | undefined> {
    const turn = new Latch();
    this.#queue.add(turn);
    this.#admit();
    if (Number.isFinite(timeoutMs)) await sleep(clock, timeoutMs, stop, turn);
    else await anySet(stop, turn);
    if (this.#queue.delete(turn)) return undefined;
    const ended = new Latch();
    ended.onceSet(() => {
      this.#free += 1;
      this.#admit();
    });
    return () => ended.set();
  }

  #admit(): void {
    for (const turn of this.#queue) {
      if (!this.isFree) return;
      this.#free -= 1;
      this.#queue.delete(turn);
      turn.set();
    }
  }
}
