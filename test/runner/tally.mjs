import { writeFileSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { COUNTS_CHILDREN, cpuSeconds } from './cpu.mjs';

/** Enough for an error's message and location. */
const MAX_LINES = 30;

/** The results and durations of a run's steps, for its summary. */
export class Tally {
  passed = 0;
  failed = 0;
  #skips = [];
  #times = [];
  #files = [];
  #parts = [];
  #failures = [];
  #allowsSkips;
  #budget;
  #startedAt = performance.now();
  #cpuAtLastStep = cpuSeconds();

  /**
   * @param {object} options
   * @param {boolean} options.allowsSkips whether the run may pass although a check lacked a program
   * @param {number} [options.budget] seconds of CPU time, which are only shown beside the total
   */
  constructor({ allowsSkips, budget }) {
    this.#allowsSkips = allowsSkips;
    this.#budget = budget;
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
    else this.fail(what, 'It was asked for, but did not run. test/README.md lists the programs that the tests need.');
  }

  /** Call it when the step's program has ended, which is when its CPU time is added to this process's. */
  took(title, seconds) {
    const before = this.#cpuAtLastStep;
    this.#cpuAtLastStep = cpuSeconds();
    this.#times.push({ title, seconds, cpuSeconds: this.#cpuAtLastStep - before });
    console.log(`   ${seconds.toFixed(0)} s: ${title}`);
  }

  /** @param {string} step @param {string} file @param {number} seconds @param {number} [cpu] without the engine's */
  fileTook(step, file, seconds, cpu = 0) {
    this.#files.push({ file, step, seconds, cpuSeconds: cpu });
  }

  /** @param {string} name a part of the long tier @param {number} seconds @param {boolean} hasPassed */
  partTook(name, seconds, hasPassed) {
    this.#parts.push({ name, seconds, hasPassed });
  }

  #printParts() {
    if (this.#parts.length === 0) return;
    const width = Math.max(...this.#parts.map(({ name }) => name.length));
    console.log('\nparts');
    for (const { name, seconds, hasPassed } of this.#parts)
      console.log(
        `  ${name.padEnd(width)}  ${(seconds / 60).toFixed(1).padStart(6)} min  ${hasPassed ? 'passed' : 'FAILED'}`,
      );
  }

  #total() {
    const cpu = this.#times.reduce((sum, step) => sum + step.cpuSeconds, 0);
    return { title: 'total', seconds: (performance.now() - this.#startedAt) / 1000, cpuSeconds: cpu };
  }

  /** Writes the times of all steps and test files as JSON. @param {string | URL} file */
  saveTimes(file) {
    const files = this.#files.toSorted((a, b) => b.cpuSeconds - a.cpuSeconds);
    const times = { total: this.#total(), budget: this.#budget, steps: this.#times, files };
    const rounded = (_key, value) => (typeof value === 'number' ? Number(value.toFixed(1)) : value);
    writeFileSync(file, `${JSON.stringify(times, rounded, 2)}\n`);
  }

  #printTimes() {
    const rows = [...this.#times, this.#total()];
    const width = Math.max(...rows.map(({ title }) => title.length));
    const column = (seconds) => `${seconds.toFixed(0).padStart(5)} s`;
    console.log('\ntook');
    for (const row of rows) {
      const cpu = COUNTS_CHILDREN ? `  ${column(row.cpuSeconds)} of CPU` : '';
      console.log(`  ${row.title.padEnd(width)}  ${column(row.seconds)}${cpu}`);
    }
    if (!COUNTS_CHILDREN || this.#budget === undefined) return;
    console.log(`  ${'budget'.padEnd(width + 9)}  ${column(this.#budget)} of CPU`);
  }

  /** Prints the summary, and returns the exit code. */
  close() {
    this.#printTimes();
    if (this.#skips.length > 0) console.log(['\nskipped', ...this.#skips].join('\n- '));
    if (this.#failures.length > 0) console.log('\nfailed');
    for (const { what, why } of this.#failures) {
      console.log([`- ${what}`, ...why.filter(Boolean).map((line) => `    ${line}`)].join('\n'));
    }
    this.#printParts();
    const skipped = this.#skips.length > 0 ? `, ${this.#skips.length} skipped` : '';
    console.log(`\n${this.passed} passed, ${this.failed} failed${skipped}`);
    return this.failed > 0 ? 1 : 0;
  }
}
