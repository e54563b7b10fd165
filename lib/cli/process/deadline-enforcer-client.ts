/** Starts the deadline enforcer, sends it the deadlines, and starts another one if it was killed. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { programBeside } from '../../base/thread.js';
import { hostMs } from '../../local/process/host-clock.js';

const PROGRAM = programBeside(import.meta.url, 'deadline-enforcer');

/** Where it cannot run, it is not started again and again without a pause. */
const AGAIN_AFTER_MS = 200;

/** A message to the enforcer, in a line of JSON. It answers with `n`. */
export interface DeadlineOrder {
  readonly n: number;
  /** The process group. */
  readonly group: number;
  /** When it has to be dead. Without one, it has ended: its number may soon be that of another. */
  readonly deadline?: Deadline;
}

/**
 * Until when a group may run, by the host's monotonic clock and by its wall clock, in ms: whichever comes first. The monotonic one
 * stands still while the machine is suspended.
 */
export interface Deadline {
  readonly mono: number;
  readonly wall: number;
}

export const deadlineIn = (ms: number): Deadline => ({ mono: hostMs() + ms, wall: Date.now() + ms });
/** What is left until then, by the clock that is further on. */
export const leftUntil = ({ mono, wall }: Deadline): number => Math.min(mono - hostMs(), wall - Date.now());

export class DeadlineEnforcerClient {
  #process: ChildProcess | undefined;
  #sent = 0;
  /** By group, the last one. */
  readonly #orders = new Map<number, DeadlineOrder>();
  #waiting: { n: number; acknowledged: () => void }[] = [];
  #closed = false;

  /** Starts the process, so that it is there before it is needed. */
  start(): void {
    // Detached: Ctrl-C in the terminal is for this process.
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

  /** Has the group killed at the deadline. Resolves when the process has acknowledged it. */
  enforce(group: number, deadline: Deadline): Promise<void> {
    this.#sent += 1;
    const order = { n: this.#sent, group, deadline };
    this.#orders.set(group, order);
    const acknowledged = new Promise<void>((resolve) => this.#waiting.push({ n: order.n, acknowledged: resolve }));
    this.#send(order);
    return acknowledged;
  }

  /** The group has ended. */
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
