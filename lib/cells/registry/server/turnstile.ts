/** Spreads many small steps over time slices. It counts them, because their cost is in what they lead to. */
import type { Clock } from '../../../base/clock.js';

export class Turnstile {
  readonly #waiting = new Set<() => void>();
  #passed = 0;

  constructor(
    private readonly clock: Clock,
    private readonly perTimeSlice: number,
  ) {}

  /** Calls `step` now if this time slice has room, and otherwise in order. A step that already waits keeps its place. */
  enter(step: () => void): void {
    if (this.#passed >= this.perTimeSlice) return void this.#waiting.add(step);
    if (this.#passed++ === 0) this.clock.after(0, () => this.#nextTimeSlice());
    this.#waiting.delete(step);
    step();
  }

  pass(): Promise<void> {
    return new Promise((resolve) => this.enter(resolve));
  }

  withdraw(step: () => void): void {
    this.#waiting.delete(step);
  }

  #nextTimeSlice(): void {
    this.#passed = 0;
    for (const step of this.#waiting) {
      if (this.#passed >= this.perTimeSlice) return;
      this.enter(step);
    }
  }
}
