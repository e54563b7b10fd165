/** Datagrams that wait for a time slice. Most are answered at once, but a large answer takes milliseconds. */
import type { Runnable, Scheduler } from '../../gateway/scheduler.js';

/** Further ones are dropped, and their clients ask again. */
export const MAX_WAITING_DATAGRAMS = 1_000;

export class Backlog implements Runnable {
  readonly isLight = false;
  readonly #waiting: (() => void)[] = [];

  constructor(private readonly scheduler: Scheduler) {}

  get isReady(): boolean {
    return this.#waiting.length > 0;
  }

  add(answer: () => void): void {
    if (this.#waiting.length < MAX_WAITING_DATAGRAMS) this.#waiting.push(answer);
    this.scheduler.wake(this);
  }

  step(): void {
    this.#waiting.shift()!();
  }

  clear(): void {
    this.#waiting.length = 0;
  }
}
