/** One line on a terminal that says how far something is. It is replaced, and leaves nothing behind; a file never gets it. */
import { writeErr } from './terminal.js';

const CLEAR = '\r\u001b[K';
const BAR_WIDTH = 24;

export class ProgressLine {
  readonly #isShown = Boolean(process.stderr.isTTY);
  #isThere = false;

  /** @example progress.show(3, 10, 'tasks have ended') */
  show(done: number, all: number, what: string): void {
    if (!this.#isShown) return;
    const bar = '#'.repeat(Math.floor((BAR_WIDTH * done) / all)).padEnd(BAR_WIDTH, '-');
    writeErr(`${CLEAR}[${bar}] ${done} of ${all} ${what}`);
    this.#isThere = true;
  }

  /** Before anything else is written. */
  clear(): void {
    if (this.#isThere) writeErr(CLEAR);
    this.#isThere = false;
  }
}
