/** The calls of one connection, as one job of the gateway's scheduler, and the memory that they hold together. */
import { ResponseBudget } from '../../gateway/response-budget.js';
import type { Runnable, Scheduler } from '../../gateway/scheduler.js';
import type { Connection } from './calls.js';
import { CONNECTION_BYTES } from './limits.js';

const CAUGHT_UP_BYTES = 64 << 10;

/** A call, as its connection sees it. */
export interface Task {
  /** Its index in the connection's calls. Only the connection sets this and `isQueued`. */
  place: number;
  isQueued: boolean;
  readonly isReady: boolean;
  /** Whether it overtakes the other calls of its connection. */
  readonly isLight: boolean;
  /** Whether its next step is short, so that its connection may overtake busy ones. */
  readonly isCheap: boolean;
  step(): void;
  /** Fails the call because the gateway has stopped serving. */
  hangUp(hasLostTable: boolean): void;
  /** Drops the call because its connection is gone. */
  closed(): void;
}

export class ClientConnection implements Connection, Runnable {
  /** In no order. A long-lived `Set` would keep its outgrown tables, and the calls in them, until a major garbage collection. */
  readonly calls: Task[] = [];
  /** The size of the requests that are incomplete or wait for a time slice. */
  receivedBytes = 0;
  /** The number of its calls with a large response in progress. */
  largeResponses = 0;
  readonly #scheduler: Scheduler;
  /** The calls that have work. A keep-alive must not wait behind the same client's lists. */
  readonly #light: Task[] = [];
  readonly #heavy: Task[] = [];
  /** The number of those, including the one whose step is running. */
  #queued = 0;
  /** The unsent responses, and the calls that wait for the client to read them. */
  readonly #unsent = new ResponseBudget<Task>(CONNECTION_BYTES);
  #onIdle: (() => void) | undefined;

  /** @param commonName that of the client's verified certificate */
  constructor(
    readonly address: string,
    scheduler: Scheduler,
    readonly commonName?: string,
  ) {
    this.#scheduler = scheduler;
  }

  get isReady(): boolean {
    return this.#queued > 0;
  }

  get isLight(): boolean {
    return this.#light.length > 0 || this.#heavy[0]?.isCheap === true;
  }

  /** Whether the client has read nearly all of its responses. */
  get isCaughtUp(): boolean {
    return this.#unsent.usedBytes < CAUGHT_UP_BYTES;
  }

  step(): void {
    const task = (this.#light.shift() ?? this.#heavy.shift())!;
    try {
      task.step();
    } finally {
      task.isQueued = false;
      this.#queued -= 1;
      this.#enqueue(task);
    }
  }

  wake(task: Task): void {
    if (this.#enqueue(task)) this.#scheduler.wake(this);
  }

  /** Whether another large response may be encoded. If not, the task is woken later. */
  hasRoomFor(task: Task): boolean {
    return this.#unsent.hasRoomFor(task);
  }

  addUnsent(bytes: number): void {
    this.#unsent.add(bytes);
    if (!this.#unsent.hasWaiters || this.#unsent.freeBytes <= 0) return;
    for (const task of this.#unsent.takeWaiters()) this.#enqueue(task);
    this.#scheduler.wake(this);
  }

  add(task: Task): void {
    task.place = this.calls.push(task) - 1;
  }

  remove(task: Task): void {
    const last = this.calls.pop()!;
    if (last !== task) this.calls[task.place] = last;
    last.place = task.place;
    this.#unsent.forget(task);
    if (this.calls.length === 0) this.#onIdle?.();
  }

  /** Calls `listener` as soon as no call is open. */
  whenIdle(listener: () => void): void {
    this.#onIdle = listener;
    if (this.calls.length === 0) listener();
  }

  #enqueue(task: Task): boolean {
    if (task.isQueued || !task.isReady) return false;
    task.isQueued = true;
    this.#queued += 1;
    (task.isLight ? this.#light : this.#heavy).push(task);
    return true;
  }
}
