/** Starts the deadline enforcer, sends it deadlines, and restarts it if it is killed. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { programBeside } from '../../base/thread.js';
import { hostMs } from '../../local/process/host-clock.js';

const PROGRAM = programBeside(import.meta.url, 'deadline-enforcer');

/** The delay before a restart, which prevents a tight crash loop. */
const AGAIN_AFTER_MS = 200;

/** A message to the enforcer, as one line of JSON. The enforcer acknowledges it with `n`. */
export interface DeadlineOrder {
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
  readonly #orders = new Map<number, DeadlineOrder>();
  #waiting: { n: number; acknowledged: () => void }[] = [];
  #closed = false;

  /** Starts the enforcer ahead of its first use. */
  start(): void {
    // Detached, so that Ctrl-C in the terminal does not reach it.
    const enforcer = spawn(process.execPath, [...process.execArgv, PROGRAM], {
      detached: true,
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.#process = enforcer;
    const again = () => {
      if (this.#process !== enforcer || this.#closed) return;
      this.#process = undefined;
      setTimeout(() => this.#closed || this.start(), AGAIN_AFTER_MS).unref();
    };
    enforcer.on('exit', again);
    enforcer.on('error', again);
    enforcer.stdin.on('error', () => {}); // its exit is handled above
    createInterface({ input: enforcer.stdout }).on('line', (line) => this.#acknowledge(Number(line)));
    enforcer.unref();
    for (const stream of [enforcer.stdin, enforcer.stdout]) (stream as unknown as { unref(): void }).unref();
    for (const order of [...this.#orders.values()].sort((a, b) => a.n - b.n)) this.#send(order);
  }

  /** Schedules the group to be killed at the deadline. Resolves when the enforcer acknowledges it. */
  enforce(group: number, deadline: Deadline): Promise<void> {
    this.#sent += 1;
    const order = { n: this.#sent, group, deadline };
    this.#orders.set(group, order);
    const acknowledged = new Promise<void>((resolve) => this.#waiting.push({ n: order.n, acknowledged: resolve }));
    this.#send(order);
    return acknowledged;
  }

  /** Cancels the deadline of a group that has exited. */
  release(group: number): void {
    this.#sent += 1;
    this.#orders.delete(group);
    this.#send({ n: this.#sent, group });
  }

  close(): void {
    this.#closed = true;
    this.#process?.stdin?.end();
  }

  #send(order: DeadlineOrder): void {
    if (this.#process?.stdin?.writable) this.#process.stdin.write(`${JSON.stringify(order)}\n`);
  }

  #acknowledge(n: number): void {
    for (const waiting of this.#waiting) if (waiting.n <= n) waiting.acknowledged();
    this.#waiting = this.#waiting.filter((waiting) => waiting.n > n);
  }
}
