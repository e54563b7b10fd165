/** A progress bar on standard error that is redrawn in place. Shown only on a terminal. */
import { writeErr } from './terminal.js';

const CLEAR = '\r\u001b[K';
const BAR_WIDTH = 24;

export class ProgressLine {
  readonly #isShown = Boolean(process.stderr.isTTY);
  #isThere = false;

  /** @example progress.show(3, 10, 'tasks finished') */
  show(done: number, all: number, what: string): void {
    if (!this.#isShown) return;
    const bar = '#'.repeat(Math.floor((BAR_WIDTH * done) / all)).padEnd(BAR_WIDTH, '-');
    writeErr(`${CLEAR}[${bar}] ${done} of ${all} ${what}`);
    this.#isThere = true;
  }

  /** Call before writing anything else. */
  clear(): void {
    if (this.#isThere) writeErr(CLEAR);
    this.#isThere = false;
  }
}
