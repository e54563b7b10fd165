import { stripVTControlCharacters } from 'node:util';

/** Enough for an error's message and location. */
const MAX_LINES = 30;

/** The results and durations of a run's steps, for its summary. */
export class Tally {
  passed = 0;
  failed = 0;
  skipped = 0;
  #times = [];
  #failures = [];

  /** Counts one failure, which is named at the end of the run. @param {string} what @param {string} [why] its error */
  fail(what, why = '') {
    this.failed += 1;
    this.#failures.push({ what, why: stripVTControlCharacters(why).trim().split('\n').slice(0, MAX_LINES) });
    console.error(`FAILED: ${what}`);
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
    if (this.#failures.length > 0) console.log('\nfailed');
    for (const { what, why } of this.#failures) {
      console.log([`- ${what}`, ...why.filter(Boolean).map((line) => `    ${line}`)].join('\n'));
    }
    const skipped = this.skipped > 0 ? `, ${this.skipped} skipped` : '';
    console.log(`\n${this.passed} passed, ${this.failed} failed${skipped}`);
    return this.failed > 0 ? 1 : 0;
  }
}
