import { stripVTControlCharacters } from 'node:util';

/** Enough for an error's message and location. */
const MAX_LINES = 30;

/** The results and durations of a run's steps, for its summary. */
export class Tally {
  passed = 0;
  failed = 0;
  #skips = [];
  #times = [];
  #failures = [];
  #allowsSkips;

  /** @param {{ allowsSkips: boolean }} options whether the run may pass although a check lacked a program */
  constructor({ allowsSkips }) {
    this.#allowsSkips = allowsSkips;
  }

  /** Counts one failure, which is named at the end of the run. @param {string} what @param {string} [why] its error */
  fail(what, why = '') {
    this.failed += 1;
    this.#failures.push({ what, why: stripVTControlCharacters(why).trim().split('\n').slice(0, MAX_LINES) });
    console.error(`FAILED: ${what}`);
  }

  /**
   * Records a check that did not run, which is named at the end of the run.
   * @param {string} what
   * @param {string} [excuse] why it does not apply to this system; without one, it fails a run that asked for it
   */
  skip(what, excuse) {
    if (excuse !== undefined) this.#skips.push(`${what} (${excuse})`);
    else if (this.#allowsSkips) this.#skips.push(what);
    else this.fail(what, 'It was asked for, but did not run. CONTRIBUTING.md lists the programs that the tests need.');
  }

  /** @param {string} title @param {number} seconds */
  took(title, seconds) {
    this.#times.push([title, seconds]);
    console.log(`   ${seconds.toFixed(0)} s: ${title}`);
  }

  /** Prints the summary, and returns the exit code. */
  close() {
    const width = Math.max(...this.#times.map(([title]) => title.length));
    console.log('\ntook');
    for (const [title, seconds] of this.#times)
      console.log(`  ${title.padEnd(width)}  ${seconds.toFixed(0).padStart(5)} s`);
    if (this.#skips.length > 0) console.log(['\nskipped', ...this.#skips].join('\n- '));
    if (this.#failures.length > 0) console.log('\nfailed');
    for (const { what, why } of this.#failures) {
      console.log([`- ${what}`, ...why.filter(Boolean).map((line) => `    ${line}`)].join('\n'));
    }
    const skipped = this.#skips.length > 0 ? `, ${this.#skips.length} skipped` : '';
    console.log(`\n${this.passed} passed, ${this.failed} failed${skipped}`);
    return this.failed > 0 ? 1 : 0;
  }
}
