/** Limits a closing worker's last acknowledgement in an outage, so that its wait is not added to that for outcomes. */
import type { Clock } from '../../../base/clock.js';
import { Latch, type ReadonlyLatch } from '../../../base/latch.js';
import { WakeUp } from '../../../base/wake-up.js';

export class CloseDeadline {
  readonly #reached = new WakeUp();
  /** Set when the table answers. Undefined unless an answer is awaited. */
  #answered: Latch | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly leaseMs: number,
  ) {}

  /** Set when the worker has been closing for a whole lease in which the table did not answer. */
  get reached(): ReadonlyLatch {
    return this.#reached;
  }

  /** Called before a request. The lease counts from the first unanswered one, or from `closing` if that is later. */
  awaitAnswer(closing: ReadonlyLatch): void {
    if (this.#answered !== undefined) return;
    const answered = new Latch();
    this.#answered = answered;
    const startTimer = () => answered.onceSet(this.clock.after(this.leaseMs, () => this.#reached.set()));
    answered.onceSet(closing.onceSet(startTimer));
  }

  /** Stops the count. A later outage gets a whole lease again. */
  reset(): void {
    this.#answered?.set();
    this.#answered = undefined;
    this.#reached.clear();
  }
}
