/** Runs a holder, and tells how it fared in a phase. */
import { createInterface } from 'node:readline';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { until } from '../../../support/until.js';
import { HOLDER_ENV, type Holder } from './holders.js';

/** A JVM compiles its holder first. */
const START_MS = 240_000;

export interface Outcome {
  /** `lost`: it reported that its lock or session is gone. `stalled`: it has had no success for the length of its lock. */
  readonly verdict: 'kept' | 'lost' | 'stalled';
  /** The longest time between two successful requests. */
  readonly gapMs: number;
}

export class RunningHolder {
  #process: Subprocess | undefined;
  #starts = 0;
  #lastMs = Number.NEGATIVE_INFINITY;
  #gapMs = 0;

  constructor(
    readonly holder: Holder,
    readonly lockS: number,
  ) {}

  get title(): string {
    return this.holder.isEureka ? this.holder.name : `${this.holder.name}, ${this.lockS} s`;
  }

  get lastOutput(): string {
    return this.#process!.lastOutput;
  }

  /** Starts it, unless it is working. */
  async prepare(): Promise<void> {
    if (this.outcome().verdict !== 'kept') {
      await this.#process?.end();
      const [beganMs, started] = [performance.now(), this.#start()];
      await until(this.holder.name, () => this.#lastMs > beganMs || !started.isAlive, { limitMs: START_MS });
      if (!started.isAlive) throw new Error(`${this.holder.name} did not start. ${started.lastOutput}`);
    }
  }

  beginPhase(): void {
    this.#gapMs = 0;
  }

  outcome(): Outcome {
    const silentMs = performance.now() - this.#lastMs;
    const verdict = !this.#process?.isAlive ? 'lost' : silentMs > 1_000 * this.lockS ? 'stalled' : 'kept';
    return { verdict, gapMs: Math.max(this.#gapMs, silentMs) };
  }

  #start(): Subprocess {
    const { name, command, progress = '^ok$' } = this.holder;
    const key = `${name.replace(/\W+/g, '-')}-${this.lockS}-${++this.#starts}`;
    const [file, ...args] = command.map((word) => (word === 'KEY' ? key : word));
    const env = { PATH: process.env.PATH, ...HOLDER_ENV, LOCK_SECONDS: `${this.lockS}` };
    this.#process = new Subprocess(file!, args, { env, stdin: 'pipe', group: true, maxOutputChars: 10_000 });
    createInterface(this.#process.child.stdout!).on('line', (line) => {
      if (!new RegExp(progress).test(line)) return;
      const nowMs = performance.now();
      [this.#gapMs, this.#lastMs] = [Math.max(this.#gapMs, nowMs - this.#lastMs), nowMs];
    });
    return this.#process;
  }
}
