/** Prints each check and measured time as it happens, then a summary. */

import { inspect } from 'node:util';
import { formatSeconds } from '../../../lib/base/durations.js';

/** One measured time, and its limit if it has one. */
interface Timed {
  readonly what: string;
  readonly ms: number;
  readonly limitMs: number | undefined;
}

export class Report {
  #passed = 0;
  readonly #failed: string[] = [];
  readonly #times: Timed[] = [];
  readonly #startedAt = performance.now();

  /** Prints a progress message. */
  log(line: string): void {
    const seconds = ((performance.now() - this.#startedAt) / 1000).toFixed(0).padStart(3);
    console.log(`${seconds} s  ${line}`);
  }

  /** Counts one check. `came` is shown where it fails. */
  check(what: string, passed: boolean, came?: unknown): boolean {
    if (passed) {
      this.#passed += 1;
      this.log(`  ok      ${what}`);
    } else {
      const failure = came === undefined ? what : `${what}\ncame: ${show(came)}`.replaceAll('\n', '\n    ');
      this.#failed.push(failure);
      this.log(`  FAILED  ${failure}`);
    }
    return passed;
  }

  /** Checks that two values are equal. */
  equal(what: string, came: unknown, expected: unknown): boolean {
    const same = JSON.stringify(came) === JSON.stringify(expected);
    return this.check(what, same, `${show(came)}, expected ${show(expected)}`);
  }

  /** Records a time. With a limit, it counts as a check. */
  time(what: string, ms: number, limitMs?: number): void {
    this.#times.push({ what, ms, limitMs });
    const limit = limitMs === undefined ? '' : ` (at most ${formatSeconds(limitMs, 2)})`;
    if (limitMs === undefined) this.log(`  time    ${what}: ${formatSeconds(ms, 2)}`);
    else this.check(`${what}: ${formatSeconds(ms, 2)}${limit}`, ms <= limitMs);
  }

  /** Runs a scenario. An exception fails it without stopping the others. */
  async scenario(title: string, run: () => Promise<void>): Promise<void> {
    this.log(`== ${title}`);
    try {
      await run();
    } catch (error) {
      this.check(`${title}: runs to completion`, false, error instanceof Error ? error.stack : error);
    }
  }

  get failed(): boolean {
    return this.#failed.length > 0;
  }

  /** Prints the times, the failures and the totals. */
  close(): void {
    if (this.#times.length > 0) {
      const width = Math.max(...this.#times.map(({ what }) => what.length));
      console.log(`\n${'time'.padEnd(width)}  measured     limit`);
      for (const { what, ms, limitMs } of this.#times) {
        const limit = limitMs === undefined ? '' : formatSeconds(limitMs, 2).padStart(10);
        console.log(`${what.padEnd(width)}  ${formatSeconds(ms, 2).padStart(8)}${limit}`);
      }
    }
    if (this.#failed.length > 0) console.log(`\nfailed:\n${this.#failed.map((what) => `- ${what}`).join('\n')}`);
    console.log(`\n${this.#passed} passed, ${this.#failed.length} failed`);
  }
}

function show(value: unknown): string {
  return typeof value === 'string' ? value : inspect(value, { depth: 6, breakLength: 110 });
}
