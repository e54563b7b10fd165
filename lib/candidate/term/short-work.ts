/** Slows down and reports work that keeps ending as soon as it has started, so that leadership keeps moving. */
import { warnOnce } from '../../base/warnings.js';
import type { Context } from '../context.js';
import type { WorkEnd } from './work.js';

/** Work has ended at once if it took less than this, and less than a heartbeat period. */
const SHORT_MS = 3_000;
const TERMS_IN_A_ROW = 3;
const TERMS_BEFORE_PAUSE = 2;

export class ShortWork {
  #inARow = 0;
  #withinHeartbeat = 0;

  constructor(private readonly context: Context) {}

  /**
   * Returns how long to wait before the next campaign. A rival's term ends the usual hold-off, so candidates that wake
   * each other would otherwise alternate without a pause.
   * @param end undefined if the work was told to stop, or has resigned
   */
  record(end: WorkEnd | undefined): number {
    const { renewMs } = this.context.timings;
    this.#warnIfUnnoticed(end);
    this.#withinHeartbeat = end !== undefined && end.afterMs < renewMs ? this.#withinHeartbeat + 1 : 0;
    return this.#withinHeartbeat >= TERMS_BEFORE_PAUSE ? renewMs : 0;
  }

  #warnIfUnnoticed(end: WorkEnd | undefined): void {
    const { election, emitter, timings } = this.context;
    const isShort = end !== undefined && end.afterMs < Math.min(SHORT_MS, timings.renewMs);
    const isUnnoticed = isShort && (end.thrown === undefined || !emitter.hasErrorListener);
    this.#inARow = isUnnoticed ? this.#inARow + 1 : 0;
    if (this.#inARow !== TERMS_IN_A_ROW) return;
    const what = `The work of election "${election}" has ended at once in ${TERMS_IN_A_ROW} terms in a row`;
    const advice =
      end?.thrown === undefined
        ? 'by returning, which gives up the lease. If it starts something that keeps running, wait until ' +
          '`leadership.signal` aborts, and then stop that. For periodic work, use `schedule()`.'
        : `by throwing ${end.thrown}. Fix that, and add a listener with \`election.on('error', ...)\` to see each failure.`;
    warnOnce(`${what}, ${advice}`, 'WorkEndsAtOnce', what);
  }
}
