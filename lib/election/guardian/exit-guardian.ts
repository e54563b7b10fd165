/**
 * The guardian that needs no other process, because Lambda gives those no time once the runtime has ended. It releases in
 * the last listener of `exit`, after which the main thread runs no more JavaScript. Whenever the work might still go on,
 * it leaves the lease to expire and logs why.
 */
import { EventEmitter } from 'node:events';
import { Worker } from 'node:worker_threads';
import { isExceptionFatal, writeBeforeExit } from '../../base/exiting.js';
import { messageOf } from '../../base/thrown.js';
import { type CrashOrders, EXIT_STATE, type ExitOrders, type ReleaseSender } from './crash-orders.js';
import { EXIT_PROGRAM } from './exit-program.generated.js';
import { hasOtherProcess } from './other-processes.js';

/** The longest that the release delays the end of the process. A function of 128 MB needs over a second for it. */
const GIVE_UP_MS = 5_000;
/** Without this limit, work that crashes at once would cause a tight loop of elections. */
const MIN_TERM_MS = 10_000;

interface GuardedTerm {
  readonly orders: CrashOrders;
  /** On the monotonic clock. */
  readonly since: number;
}

export class ExitGuardian implements ReleaseSender {
  readonly #terms = new Map<number, GuardedTerm>();
  #lastKey = 0;
  #endedThreads = 0;
  #hasCrashed = false;

  constructor() {
    process.on('uncaughtExceptionMonitor', () => {
      this.#hasCrashed = isExceptionFatal();
    });
    process.on('worker', (thread) =>
      thread.once('exit', () => {
        this.#endedThreads += 1;
      }),
    );
  }

  register(): number {
    this.#lastKey += 1;
    return this.#lastKey;
  }

  async unregister(key: number): Promise<void> {
    this.setOrders(key, undefined);
  }

  setOrders(key: number, orders: CrashOrders | undefined): void {
    if (orders === undefined) this.#terms.delete(key);
    else this.#terms.set(key, { orders, since: this.#terms.get(key)?.since ?? performance.now() });
    process.off('exit', this.#onExit);
    if (this.#terms.size > 0) process.on('exit', this.#onExit); // the last listener again, with each heartbeat
  }

  readonly #onExit = (): void => {
    const whyUnsafe = this.#whyUnsafe();
    const due: CrashOrders[] = [];
    for (const { orders, since } of this.#terms.values()) {
      const isShort = performance.now() - since < MIN_TERM_MS;
      const why = whyUnsafe ?? (isShort ? `the term has lasted less than ${MIN_TERM_MS / 1_000} s` : undefined);
      if (why === undefined) due.push(orders);
      else log(orders, why);
    }
    if (due.length === 0) return;
    const failures = this.#release(due);
    for (const [index, orders] of due.entries()) log(orders, failures[index]);
  };

  #whyUnsafe(): string | undefined {
    if (process.emit !== EventEmitter.prototype.emit)
      return '`process.emit` is patched, so more code may run after the listeners of `exit`';
    if (!this.#hasCrashed && !isOnStack(process.exit)) return '`exit` was emitted, but the process may go on';
    if (process.listeners('exit').at(-1) !== this.#onExit) return 'a later listener of `exit` has yet to run';
    if (hasOtherProcess()) return 'a child process of the work may still be running';
    return undefined;
  }

  /** Blocks while a thread sends the requests. Returns, for each, why it has not released the lease. */
  #release(orders: readonly CrashOrders[]): (string | undefined)[] {
    const [state, statuses] = [sharedNumbers(1), sharedNumbers(orders.length)];
    const workerData: ExitOrders = { orders, endedThreads: this.#endedThreads, state, statuses };
    try {
      // Without the process's options and variables, which would load its instrumentation a second time.
      new Worker(EXIT_PROGRAM, { eval: true, execArgv: [], env: {}, workerData });
    } catch (error) {
      return orders.map(() => `no thread could send the release (${messageOf(error)})`);
    }
    Atomics.wait(state, 0, EXIT_STATE.sending, GIVE_UP_MS);
    if (Atomics.load(state, 0) === EXIT_STATE.otherThread) return orders.map(() => 'a thread may still be running');
    return orders.map((_, index) => failureOf(Atomics.load(statuses, index)));
  }
}

const sharedNumbers = (count: number): Int32Array => new Int32Array(new SharedArrayBuffer(4 * count));

function failureOf(status: number): string | undefined {
  if (status === 200) return undefined;
  if (status === 0) return `the table did not confirm the release within ${GIVE_UP_MS / 1_000} s`;
  return `the table refused the release with status ${status}`;
}

/** Whether a call of the function is in progress. A trace that starts below any other function is empty. */
function isOnStack(caller: (...given: never[]) => unknown): boolean {
  const traceBelow = (top: typeof caller): string => {
    const holder: { stack?: unknown } = {};
    Error.captureStackTrace(holder, top);
    return String(holder.stack);
  };
  return traceBelow(caller) !== traceBelow(() => {});
}

/** Not through the event `error`: no code of the user may run after a release, and a process warning would be lost. */
function log({ wake: { election } }: CrashOrders, whyNot: string | undefined): void {
  const message =
    whyNot === undefined
      ? 'The process is exiting, and its guardian has released the lease.'
      : `The process is exiting, and its lease is left to expire: ${whyNot}.`;
  const line = { election, level: 'WARN', message, timestamp: new Date().toISOString(), service: 'guardian' };
  writeBeforeExit(process.stderr, `${JSON.stringify(line)}\n`);
}
