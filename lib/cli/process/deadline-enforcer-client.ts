/** Starts the deadline enforcer, sends it deadlines, and restarts it if it is killed. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { realClock, sleep } from '../../base/clock.js';
import { helperEnvironment, reap, unrefChild } from '../../base/helper-process.js';
import { Latch } from '../../base/latch.js';
import { programBeside } from '../../base/thread.js';
import { hostMs } from '../../local/process/host-clock.js';
import { isShutdownSignal, type ShutdownSignal } from './shutdown-signals.js';

const PROGRAM = programBeside(import.meta.url, 'deadline-enforcer');

/** TypeScript source, and a package in one of Yarn's archives, can be read only through this process's loaders. */
const NEEDS_LOADERS = PROGRAM.endsWith('.ts') || process.versions.pnp !== undefined;

/** The delay before a restart, which prevents a tight crash loop. */
const RESTART_DELAY_MS = 200;
/** How long an enforcer that hangs can delay a command's result. */
const REPLY_TIMEOUT_MS = 5_000;

/** A message to the enforcer, as one line of JSON. The enforcer acknowledges it with `n`. */
export interface DeadlineMessage {
  readonly n: number;
  /** The process group. */
  readonly group: number;
  /** When to kill the group. Omitted once the group has exited, because its id can be reused. */
  readonly deadline?: Deadline;
}

/**
 * A deadline on the host's monotonic clock and on its wall clock, in ms. The earlier one applies, because the monotonic
 * clock stops while the machine is suspended.
 */
export interface Deadline {
  readonly mono: number;
  readonly wall: number;
}

export const deadlineIn = (ms: number): Deadline => ({ mono: hostMs() + ms, wall: Date.now() + ms });
/** The time until the earlier of the two deadlines. */
export const leftUntil = ({ mono, wall }: Deadline): number => Math.min(mono - hostMs(), wall - Date.now());

export class DeadlineEnforcerClient {
  #process: ChildProcess | undefined;
  #sent = 0;
  /** The latest message per group, resent after a restart. */
  readonly #messages = new Map<number, DeadlineMessage>();
  #waiting: { n: number; acknowledged: () => void }[] = [];
  /** By group, the shutdown signal that the enforcer received while the group had a deadline. */
  readonly #signals = new Map<number, ShutdownSignal>();
  #closed = false;

  /** Starts the enforcer ahead of its first use. */
  start(): void {
    const env = helperEnvironment();
    const enforcer = spawn(process.execPath, [...(NEEDS_LOADERS ? process.execArgv : []), PROGRAM], {
      detached: true, // so that Ctrl-C in the terminal does not reach it
      stdio: ['pipe', 'pipe', 'inherit'],
      // Bun would load the `.env` file and the preloads of the current folder.
      ...(NEEDS_LOADERS ? { env: { ...env, NODE_OPTIONS: process.env.NODE_OPTIONS } } : { env, cwd: '/' }),
    });
    this.#process = enforcer;
    const restart = () => {
      if (this.#process !== enforcer || this.#closed) return;
      this.#process = undefined;
      setTimeout(() => this.#closed || this.start(), RESTART_DELAY_MS).unref();
    };
    enforcer.on('exit', (_code, signal) => {
      if (isShutdownSignal(signal)) this.#recordSignal(signal); // it was still starting, and had no handlers
      restart();
    });
    enforcer.on('error', restart);
    enforcer.stdin.on('error', () => {}); // its exit is handled above
    createInterface({ input: enforcer.stdout }).on('line', (line) => {
      if (isShutdownSignal(line)) this.#recordSignal(line);
      else this.#acknowledge(Number(line));
    });
    unrefChild(enforcer);
    for (const message of [...this.#messages.values()].sort((a, b) => a.n - b.n)) this.#send(message);
  }

  /** Schedules the group to be killed at the deadline. Resolves when the enforcer acknowledges it. */
  enforce(group: number, deadline: Deadline): Promise<void> {
    this.#sent += 1;
    const message = { n: this.#sent, group, deadline };
    this.#messages.set(group, message);
    const acknowledged = new Promise<void>((resolve) => this.#waiting.push({ n: message.n, acknowledged: resolve }));
    this.#send(message);
    return acknowledged;
  }

  /**
   * The shutdown signal that a supervisor has sent to all processes while the group ran, if any. The enforcer has its
   * own session, as the command does, so a signal to this process or to its group reaches neither. A stop by name can
   * reach the enforcer without the command. An enforcer that does not answer within 5 s counts as not signalled.
   */
  async signalToAll(group: number): Promise<ShutdownSignal | undefined> {
    const deadline = this.#messages.get(group)?.deadline;
    if (deadline === undefined) return undefined;
    // The enforcer reports all earlier signals before it acknowledges a message, so repeat the last one.
    const acknowledged = new Latch();
    void this.enforce(group, deadline).then(() => acknowledged.set());
    await sleep(realClock, REPLY_TIMEOUT_MS, acknowledged);
    return this.#signals.get(group);
  }

  /** Cancels the deadline of a group that has exited. */
  release(group: number): void {
    this.#sent += 1;
    this.#messages.delete(group);
    this.#signals.delete(group);
    this.#send({ n: this.#sent, group });
  }

  /** Ends the enforcer. It first kills any group that still has a deadline. */
  close(): void {
    this.#closed = true;
    this.#process?.stdin?.end();
    if (this.#messages.size === 0) void reap(this.#process);
    else this.#process?.ref();
  }

  #send(message: DeadlineMessage): void {
    if (this.#process?.stdin?.writable) this.#process.stdin.write(`${JSON.stringify(message)}\n`);
  }

  #recordSignal(signal: ShutdownSignal): void {
    for (const group of this.#messages.keys()) this.#signals.set(group, signal);
  }

  #acknowledge(n: number): void {
    for (const waiting of this.#waiting) if (waiting.n <= n) waiting.acknowledged();
    this.#waiting = this.#waiting.filter((waiting) => waiting.n > n);
  }
}
