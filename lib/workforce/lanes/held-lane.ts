/** One lane, for as long as this process has it under one token. */
import type { Clock, Instant } from '../../base/clock.js';
import { Latch } from '../../base/latch.js';

/** What all lanes of one worker have in common. */
export interface Holding {
  readonly clock: Clock;
  /** How long a lane is had that was last read at this moment, in ms. */
  leftMs(readAt: Instant): number;
  /** What is at work is stopped so long before the end. */
  readonly stepDownMs: number;
  /** Called when nothing is at work any more on a lane that was asked back. */
  stopped(): void;
}

export class HeldLane {
  /** It was asked back: nothing new is begun on it. */
  readonly askedBack = new Latch();
  /** This process has it no more, or will not in a moment: what goes on there has to stop. */
  readonly over = new Latch();
  #atWork = 0;
  #readAt: Instant;
  #cancel = () => {};

  /** @param readAt a moment before the read was sent that showed it */
  constructor(
    readonly number: number,
    readonly token: number,
    readAt: Instant,
    private readonly holding: Holding,
  ) {
    this.#readAt = readAt;
    this.#watch();
  }

  /** How long this process still has it, in ms. */
  remainingMs(): number {
    return this.over.isSet ? 0 : Math.max(0, this.holding.leftMs(this.#readAt));
  }

  get isAtWork(): boolean {
    return this.#atWork > 0;
  }

  /** The plan has shown it as this process's own once more. What has lapsed is not revived: it is begun anew. */
  extend(readAt: Instant): void {
    if (!this.#hasLapsed()) this.#readAt = readAt;
  }

  end(): void {
    this.#cancel();
    this.askedBack.set();
    this.over.set();
  }

  /** Does something on this lane, unless that was asked back. It is given on only after this has ended. */
  async work<T>(run: () => Promise<T>): Promise<T | undefined> {
    if (this.askedBack.isSet || this.#hasLapsed()) return;
    this.#atWork += 1;
    try {
      return await run();
    } finally {
      this.#atWork -= 1;
      if (this.#atWork === 0 && this.askedBack.isSet) this.holding.stopped();
    }
  }

  #hasLapsed(): boolean {
    if (this.#leftToWork() <= 0) this.end();
    return this.over.isSet;
  }

  #leftToWork(): number {
    return this.holding.leftMs(this.#readAt) - this.holding.stepDownMs;
  }

  #watch(): void {
    if (!this.#hasLapsed())
      this.#cancel = this.holding.clock.after(Math.max(1, this.#leftToWork()), () => this.#watch());
  }
}
