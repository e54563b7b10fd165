/**
 * A slot for a candidate process, with an id, elections, a proxy and a clock. It usually has one process, and has two
 * while a stopped one resumes beside its replacement.
 */
import { hostMs } from '../../../lib/local/process/host-clock.js';
import { SupervisedProcess } from '../../../lib/local/process/supervised-process.js';
import { type Fake, sweep } from './clocks.js';
import type { Crash, Order, Report, Task } from './messages.js';

/** A small heap, so that an out-of-memory fault happens quickly. */
const MOST_MB = 256;
/** The time allowed for a process to exit on a busy machine. */
const END_LIMIT_MS = 60_000;

/** One candidate process. */
export class Runner {
  /** Its id and its number among the processes with that id, for reports. */
  readonly name: string;
  readonly process: SupervisedProcess<readonly Report[], Order>;
  /** Resolves on its first report, or when it exits. */
  readonly ready: Promise<void>;
  #isToCrash = false;

  constructor(
    readonly slot: Slot,
    nth: number,
  ) {
    const { program, endpoint, task, fake, onReport, onUnexpectedExit, onFailure } = slot.options;
    this.name = `${task.id}/${nth}`;
    const settings: Task = { ...task, clock: fake.task, seed: task.seed + nth };
    const began = hostMs();
    let beReady = () => {};
    this.ready = new Promise((resolve) => {
      beReady = resolve;
    });
    this.process = new SupervisedProcess({
      program,
      task: settings,
      endpoint,
      env: { ...fake.env, NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --max-old-space-size=${MOST_MB}` },
      onReport: (reports) => {
        for (const report of reports) {
          if (report.is === 'ready') {
            this.#compareClocks(report.at, began);
            beReady();
          } else onReport(this, report);
        }
      },
      onExit: ({ code, signal }) => {
        beReady();
        const { pid, endRequested, lastOutput } = this.process;
        if (pid === 0) return; // it could not be started
        sweep(pid);
        const how = signal ?? `exit code ${code}`;
        if (!endRequested && !this.#isToCrash)
          onUnexpectedExit(this, `${this.name} ended by itself (${how}). ${lastOutput}`);
      },
      onError: ({ message }) => onFailure(`${this.name} could not be started: ${message}`),
    });
  }

  /** Ends it by a signal. */
  async end(signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
    await this.#within(END_LIMIT_MS, signal, this.process.end(signal));
  }

  /** Makes it crash itself. */
  async crash(how: Crash): Promise<void> {
    this.#isToCrash = true;
    this.process.send({ do: 'crash', how });
    await this.#within(END_LIMIT_MS, how, this.process.exited);
  }

  /** A process that does not exit in time fails the run. */
  async #within(limitMs: number, of: string, ended: Promise<unknown>): Promise<void> {
    const late = AbortSignal.timeout(limitMs);
    const tooLate = new Promise<'late'>((resolve) => late.addEventListener('abort', () => resolve('late')));
    if ((await Promise.race([ended, tooLate])) !== 'late') return;
    this.slot.options.onFailure(`${this.name} did not end within ${limitMs} ms of ${of}.`);
  }

  /** If its clock differed from the host's, no timestamp could be compared. */
  #compareClocks({ min, max }: { min: number; max: number }, began: number): void {
    const now = hostMs();
    if (min <= now && max >= began) return;
    this.slot.options.onFailure(`the clock of ${this.name} is not the host's: ${min} to ${max}, and it is ${now}.`);
  }
}

export interface SlotOptions {
  readonly program: string;
  readonly endpoint: string;
  readonly task: Omit<Task, 'clock'>;
  readonly fake: Fake;
  readonly onReport: (runner: Runner, report: Report) => void;
  /** Called when a process exits unexpectedly. */
  readonly onUnexpectedExit: (runner: Runner, sentence: string) => void;
  readonly onFailure: (sentence: string) => void;
}

export class Slot {
  runner: Runner;
  /** Every process that has run in this slot. */
  readonly pids = new Set<number>();
  readonly #all = new Set<Runner>();
  #nth = 0;

  constructor(readonly options: SlotOptions) {
    this.runner = this.startAnother();
  }

  /** Starts another process with the same id, whether or not the previous one has exited. */
  startAnother(): Runner {
    for (const old of this.#all) if (!old.process.isAlive) this.#all.delete(old);
    this.#nth += 1;
    this.runner = new Runner(this, this.#nth);
    this.#all.add(this.runner);
    this.pids.add(this.runner.process.pid);
    return this.runner;
  }

  /** Kills all processes of this slot. */
  async end(): Promise<void> {
    await Promise.all([...this.#all].map((runner) => runner.end()));
  }
}
