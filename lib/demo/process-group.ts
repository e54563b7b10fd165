/**
 * Processes on this machine that make up one thing: what may be done to each, what they report, and a way to wait for it.
 * Waiting is for a condition, with a limit, and ends at once when anything is wrong.
 */
import { EventEmitter, once } from 'node:events';
import { realClock } from '../base/clock.js';
import { anySignal } from '../base/latch.js';
import type { SupervisedProcess } from '../local/process/supervised-process.js';

const NAMES = ['ada', 'ben', 'cleo', 'dora', 'emil', 'fay', 'gus', 'hal', 'ida'];
/** A process on a busy machine answers within this time. */
export const PATIENCE_MS = 20_000;

/** One process of a group, as its parent sees it. */
export interface GroupedProcess {
  readonly id: string;
  /** What it does, in a word, as people see it. */
  readonly status: string;
  readonly process: Pick<
    SupervisedProcess<never, never>,
    'exit' | 'endRequested' | 'lastOutput' | 'isAlive' | 'isPaused' | 'end' | 'pause' | 'resume'
  >;
}

export interface ProcessGroupOptions {
  /** Ends every waiting. */
  readonly signal?: AbortSignal;
  /** Whether processes may be ended from outside, as people do from another terminal. Default: that is a failure. */
  readonly strangersMayKill?: boolean;
}

/** Each report as it came in, and each end of a process. */
interface GroupEvents<P, Report> {
  report: [P, Report];
  ended: [P];
  /** Anything changed that a view may show. */
  change: [];
}

export abstract class ProcessGroup<
  P extends GroupedProcess,
  Report,
  Options extends ProcessGroupOptions,
> extends EventEmitter<GroupEvents<P, Report>> {
  /** In the order of their start, also those that have ended. */
  readonly all: P[] = [];
  readonly #closed = new AbortController();
  #crash: string | undefined;

  constructor(readonly options: Options) {
    super();
    this.setMaxListeners(0);
  }

  /** What is wrong, in a sentence; nothing while all is well. */
  get failure(): string | undefined {
    return this.#crash;
  }

  /** Nothing is waited for any more. */
  get isClosed(): boolean {
    return this.#closed.signal.aborted;
  }

  get alive(): P[] {
    return this.all.filter(({ process }) => process.isAlive);
  }

  /** SIGKILL. Resolves when it has ended. */
  async kill(one: P): Promise<void> {
    await one.process.end('SIGKILL');
  }

  /** SIGTERM: it closes in order, and ends. */
  async stop(one: P): Promise<void> {
    const ended = one.process.end('SIGTERM');
    this.emit('change'); // a paused one was continued for it
    await ended;
  }

  /** SIGSTOP: it stands still, as under a long garbage collection. */
  async pause(one: P): Promise<void> {
    one.process.pause();
    this.emit('change');
  }

  /** SIGCONT: it continues where it was. */
  resume(one: P): void {
    one.process.resume();
    this.emit('change');
  }

  /**
   * Waits until `probe` gives something, asking again with everything that happens.
   * @throws Error naming `what`, after `limitMs`; or what is wrong, as soon as anything is
   */
  async when<T>(what: string, probe: () => T, limitMs = PATIENCE_MS): Promise<NonNullable<T>> {
    const { signal } = this.options;
    const limit = new AbortController();
    const cancel = realClock.after(limitMs, () => limit.abort());
    const until = anySignal(signal, limit.signal, this.#closed.signal);
    try {
      for (;;) {
        signal?.throwIfAborted();
        this.#closed.signal.throwIfAborted();
        if (this.failure !== undefined) throw new Error(this.failure);
        const found = probe();
        if (found) return found;
        if (limit.signal.aborted) {
          const states = this.all.map(({ id, status }) => `${id} ${status}`).join(', ');
          throw new Error(`Waited ${limitMs} ms for ${what}, which did not happen; the processes: ${states}.`);
        }
        await once(this, 'change', { signal: until.signal }).catch(() => {});
      }
    } finally {
      cancel();
      until.release();
    }
  }

  /** Kills all of them, and ends all waiting. */
  async close(): Promise<void> {
    this.#closed.abort();
    await Promise.all(this.alive.map((one) => this.kill(one)));
  }

  /** A name for the next process. */
  protected nextId(): string {
    const round = Math.floor(this.all.length / NAMES.length);
    return `${NAMES[this.all.length % NAMES.length]}${round === 0 ? '' : round + 1}`;
  }

  protected joined(one: P): void {
    this.all.push(one);
    this.emit('change');
  }

  protected reported(one: P, report: Report): void {
    this.emit('report', one, report);
    this.emit('change');
  }

  protected ended(one: P): void {
    const { exit, endRequested, lastOutput } = one.process;
    const mayEnd = endRequested || this.options.strangersMayKill === true;
    const isOrderly = mayEnd && (exit?.signal === 'SIGKILL' || exit?.code === 0);
    if (!isOrderly) {
      this.crashed(`${one.id} ended by itself (${exit?.signal ?? `exit code ${exit?.code}`}). ${lastOutput}`);
    }
    this.emit('ended', one);
    this.emit('change');
  }

  protected crashed(sentence: string): void {
    this.#crash ??= sentence;
    this.emit('change');
  }
}
