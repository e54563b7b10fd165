/** Prints each check and measured time as it happens, then a summary. */

import { inspect } from 'node:util';
import { formatSeconds } from '../../../lib/base/durations.js';

/** One measured time, and its limit if it has one. */
export interface Timed {
  readonly what: string;
  readonly ms: number;
  readonly limitMs: number | undefined;
}

/** The result of one check. */
export interface Line {
  readonly outcome: 'passed' | 'failed' | 'unchecked';
  readonly what: string;
  /** The actual result, or the reason why the check did not run. */
  readonly detail?: string | undefined;
}

export class Report {
  readonly lines: Line[] = [];
  readonly times: Timed[] = [];
  /** The titles of the scenarios that have run to their end. */
  readonly #ended = new Set<string>();
  readonly #startedAt = performance.now();

  /** @param print receives each line as it happens */
  constructor(private readonly print: (line: string) => void = console.log) {}

  /** Prints a progress message. */
  log(line: string): void {
    const seconds = ((performance.now() - this.#startedAt) / 1000).toFixed(0).padStart(3);
    this.print(`${seconds} s  ${line}`);
  }

  /** Counts one check. `came` is shown where it fails. */
  check(what: string, passed: boolean, came?: unknown): boolean {
    const detail = passed || came === undefined ? undefined : show(came);
    const line: Line = { outcome: passed ? 'passed' : 'failed', what, detail };
    this.lines.push(line);
    this.log(passed ? `  ok      ${what}` : `  FAILED  ${failureOf(line)}`);
    return passed;
  }

  /** Records a check that could not run, and so has neither passed nor failed. */
  unchecked(what: string, why: string): void {
    this.lines.push({ outcome: 'unchecked', what, detail: why });
    this.log(`  unchecked  ${what}: ${why}`);
  }

  /** Whether a check has this name, or a scenario with this title has ended. */
  has(name: string): boolean {
    return this.#ended.has(name) || this.lines.some(({ what }) => what === name);
  }

  /** Checks that two values are equal. */
  equal(what: string, came: unknown, expected: unknown): boolean {
    const same = JSON.stringify(came) === JSON.stringify(expected);
    return this.check(what, same, `${show(came)}, expected ${show(expected)}`);
  }

  /** Records a time. With a limit, it counts as a check. */
  time(what: string, ms: number, limitMs?: number): void {
    this.times.push({ what, ms, limitMs });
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
    this.#ended.add(title);
  }

  get failed(): boolean {
    return this.lines.some(({ outcome }) => outcome === 'failed');
  }

  /** Prints the times, the failures and the totals. */
  close(): void {
    if (this.times.length > 0) {
      const width = Math.max(...this.times.map(({ what }) => what.length));
      console.log(`\n${'time'.padEnd(width)}  measured     limit`);
      for (const { what, ms, limitMs } of this.times) {
        const limit = limitMs === undefined ? '' : formatSeconds(limitMs, 2).padStart(10);
        console.log(`${what.padEnd(width)}  ${formatSeconds(ms, 2).padStart(8)}${limit}`);
      }
    }
    const failed = this.lines.filter(({ outcome }) => outcome === 'failed');
    if (failed.length > 0) console.log(`\nfailed:\n${failed.map((line) => `- ${failureOf(line)}`).join('\n')}`);
    console.log(`\n${totalsOf(this.lines)}`);
  }
}

/** Such as `3 passed, 0 failed, 1 unchecked`. */
export function totalsOf(lines: readonly Line[]): string {
  const count = (wanted: Line['outcome']) => lines.filter(({ outcome }) => outcome === wanted).length;
  const unchecked = count('unchecked') === 0 ? '' : `, ${count('unchecked')} unchecked`;
  return `${count('passed')} passed, ${count('failed')} failed${unchecked}`;
}

function failureOf({ what, detail }: Line): string {
  return detail === undefined ? what : `${what}\ncame: ${detail}`.replaceAll('\n', '\n    ');
}

function show(value: unknown): string {
  return typeof value === 'string' ? value : inspect(value, { depth: 6, breakLength: 110 });
}
