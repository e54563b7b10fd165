/** The tries of one candidate to win the office that have failed: how long to wait after one, and when to give up. */

import { sleep } from '../../base/clock.js';
import { isTenureError, type TenureError } from '../../base/errors.js';
import type { Once } from '../../base/latch.js';
import { backoffMs } from '../../base/retry.js';
import type { Context } from '../context.js';

export class FailedTries {
  #inARow = 0;
  #last: TenureError | undefined;

  constructor(private readonly context: Context) {}

  /** Why the last one failed, unless it matters no more. */
  get last(): TenureError | undefined {
    return this.#last;
  }

  /** Another one; resolves when it is time for the next. */
  async add(failure: TenureError, stop: Once): Promise<void> {
    const { clock, chance, emitter, timings } = this.context;
    emitter.emit('error', failure);
    this.#last = failure;
    this.#inARow += 1;
    // After the first lost answer the record is read at once: the bid may have won.
    const isLost = isTenureError(failure, 'RequestFailed') && this.#inARow === 1;
    if (!isLost) await sleep(clock, backoffMs(this.#inARow, timings.renewMs, chance.unit()), stop);
  }

  /** It is not why the office was not won. */
  forgetLast(): void {
    this.#last = undefined;
  }

  /** A try was answered. */
  clear(): void {
    this.#last = undefined;
    this.#inARow = 0;
  }
}
