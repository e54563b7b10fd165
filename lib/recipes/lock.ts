/** The base class of the mutex, the semaphore and both sides of the read-write lock. */

import { sleep } from '../base/clock.js';
import { firstOf } from '../base/latch.js';
import { badOption, checkMs } from '../base/option-checks.js';
import { checkSignal } from '../election/election-calls.js';
import type { Leadership } from '../election/term/leadership.js';
import type { RecipeContext } from './context.js';
import type { FencedLease, Lease } from './lease.js';
import { Waiter } from './waiting.js';

/** Options for waiting on a lock or a barrier. */
export interface AcquireOptions {
  /** Cancels the wait, but not an acquired lease. Default: wait indefinitely. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of {@link Lock.tryAcquire}. */
export interface TryAcquireOptions extends AcquireOptions {
  /** How long to wait while others hold the lock, in ms: 0 to 86,400,000. Default 0. */
  readonly waitMs?: number | undefined;
}

/** One day. */
const MAX_WAIT_MS = 86_400_000;
/** After holding a lock almost continuously for this long, a process backs off so that others can acquire it. */
const MAX_STREAK_MS = 2_000;

/** A distributed lock: a mutex, a semaphore, or one side of a read-write lock. */
export class Lock<L extends Lease = FencedLease> {
  readonly #context: RecipeContext;
  readonly #title: string;
  readonly #take: (waiting: Waiter) => Promise<Leadership | undefined>;
  readonly #Held: new (
    leadership: Leadership,
    released: () => void,
  ) => L;
  /** The monotonic times at which this process's current run of acquisitions began, and at which it last released. */
  #streak = { began: Number.NEGATIVE_INFINITY, ended: Number.NEGATIVE_INFINITY };

  /** @internal Created by the recipes. */
  constructor(
    context: RecipeContext,
    title: string,
    take: (waiting: Waiter) => Promise<Leadership | undefined>,
    Held: new (leadership: Leadership, released: () => void) => L,
  ) {
    this.#context = context;
    this.#title = title;
    this.#take = take;
    this.#Held = Held;
  }

  /**
   * Waits until the lock is free, and acquires it.
   *
   * @param options.signal cancels the wait, which then rejects with the signal's reason. If requests are failing, it
   * rejects with the last failure instead, and the signal's reason is in `details.reason`
   * @returns the lease, to be released explicitly or by `await using`
   * @throws TenureError `BadOption`, `MalformedRecord`, or a permanent failure such as `TableMissing` or `AccessDenied`
   * @example
   * await using lease = await mutex.acquire({ signal: AbortSignal.timeout(30_000) });
   */
  async acquire(options: AcquireOptions = {}): Promise<L> {
    const signal = checkSignal('acquire()', options, ['signal']);
    const { lease, waiting } = await this.#acquire(signal);
    if (lease !== undefined) return lease;
    throw waiting.ended(this.#title, signal!.reason);
  }

  /**
   * Acquires the lock unless others hold it for longer than `waitMs`. If the holder has crashed, waits for its lease to
   * expire. A process that has held the lock for two seconds first backs off for 1.5 times `pollMs`.
   *
   * @param options see {@link TryAcquireOptions}
   * @returns undefined if others hold the lock
   * @throws as {@link acquire}, and `RequestFailed` if the table is unreachable
   * @example
   * const lease = await mutex.tryAcquire();
   * if (lease === undefined) return; // another process holds it
   */
  async tryAcquire(options: TryAcquireOptions = {}): Promise<L | undefined> {
    const signal = checkSignal('tryAcquire()', options, ['signal', 'waitMs']);
    const { lease, waiting } = await this.#acquire(signal, checkMs('waitMs', options.waitMs ?? 0, 0, MAX_WAIT_MS));
    if (lease === undefined && signal?.aborted) throw waiting.ended(this.#title, signal.reason);
    if (lease === undefined && waiting.failure !== undefined) throw waiting.failure;
    return lease;
  }

  /**
   * Acquires the lock, runs `work`, and releases the lock when the work has ended.
   *
   * @param work receives the lease, and should stop when `lease.signal` aborts
   * @param options as for {@link acquire}
   * @returns the result of `work`
   * @throws as {@link acquire}, and any error from `work`
   * @example
   * const total = await mutex.run(({ signal }) => addUp(signal));
   */
  async run<T>(work: (lease: L) => T | Promise<T>, options: AcquireOptions = {}): Promise<T> {
    if (typeof work !== 'function') throw badOption('The work of run()', 'a function that receives the lease', work);
    const lease = await this.acquire(options);
    try {
      return await work(lease);
    } finally {
      await lease.release();
    }
  }

  async #acquire(signal: AbortSignal | undefined, waitMs?: number) {
    const { clock } = this.#context;
    const stop = firstOf(signal);
    const waiting = new Waiter(this.#context, stop, waitMs);
    try {
      await sleep(clock, this.#backoffMs(), stop);
      const leadership = stop.isSet ? undefined : await this.#take(waiting);
      const released = () => {
        this.#streak.ended = clock.now().mono;
      };
      return { lease: leadership && new this.#Held(leadership, released), waiting };
    } finally {
      stop.release();
    }
  }

  /**
   * Waiters only poll, so a process that reacquires immediately after each release would starve them without this
   * delay.
   */
  #backoffMs(): number {
    const now = this.#context.clock.now().mono;
    const restMs = 1.5 * this.#context.pollMs;
    const { began, ended } = this.#streak;
    if (now - ended >= restMs) this.#streak.began = now;
    else if (now - began >= MAX_STREAK_MS) {
      this.#streak.began = now + restMs;
      return restMs;
    }
    return 0;
  }
}
