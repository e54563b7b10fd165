/** What mutex, semaphore and read-write lock have in common. */

import { sleep } from '../base/clock.js';
import { firstOf } from '../base/latch.js';
import { bad, wholeMs } from '../base/option-checks.js';
import { checkSignal } from '../election/election-calls.js';
import type { Leadership } from '../election/term/leadership.js';
import type { RecipeContext } from './context.js';
import type { FencedLease, Lease } from './lease.js';
import { Waiting } from './waiting.js';

/** How to wait for a lease. */
export interface AcquireOptions {
  /** Ends the waiting, not the lease. Default: none, it waits for as long as it takes. */
  readonly signal?: AbortSignal | undefined;
}

/** How to try for a lease. */
export interface TryAcquireOptions extends AcquireOptions {
  /** How long to wait while others hold it, in ms: 0 to 86 400 000. Default 0. */
  readonly waitMs?: number | undefined;
}

/** The longest time to wait, in ms: a day. */
const MAX_WAIT_MS = 86_400_000;
/** A process that has held a lock for so long, with short breaks, leaves it to others for a moment, in ms. */
const TURN_MS = 2_000;

/** Something that is acquired and released: a mutex, a semaphore, or one side of a read-write lock. */
export class Lock<L extends Lease = FencedLease> {
  readonly #context: RecipeContext;
  readonly #title: string;
  readonly #take: (waiting: Waiting) => Promise<Leadership | undefined>;
  readonly #Held: new (
    leadership: Leadership,
    released: () => void,
  ) => L;
  /** Since when this process has held it with short breaks, and when it was last released: monotonic ms. */
  #turn = { began: Number.NEGATIVE_INFINITY, ended: Number.NEGATIVE_INFINITY };

  /** @internal Made by the recipes alone. */
  constructor(
    context: RecipeContext,
    title: string,
    take: (waiting: Waiting) => Promise<Leadership | undefined>,
    Held: new (leadership: Leadership, released: () => void) => L,
  ) {
    this.#context = context;
    this.#title = title;
    this.#take = take;
    this.#Held = Held;
  }

  /**
   * Waits until it is free, and takes it.
   *
   * @param options.signal ends the waiting: then this rejects with the signal's reason; or, where requests fail, with the last failure
   *   and the signal's reason in `details.reason`
   * @returns the lease: release it, or let `await using` do so
   * @throws TenureError `BadOption`, `MalformedRecord`; a permanent failure such as `TableMissing` or `AccessDenied`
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
   * Takes it, unless others hold it for longer than `waitMs`. If the holder has died, this waits until its lease has run out.
   * After two seconds with the lock, this process first leaves it to others for 1.5 `pollMs`.
   *
   * @param options see {@link TryAcquireOptions}
   * @returns undefined if others hold it
   * @throws as {@link acquire}, and `RequestFailed` if the table cannot be reached
   * @example
   * const lease = await mutex.tryAcquire();
   * if (lease === undefined) return; // another process does it
   */
  async tryAcquire(options: TryAcquireOptions = {}): Promise<L | undefined> {
    const signal = checkSignal('tryAcquire()', options, ['signal', 'waitMs']);
    const { lease, waiting } = await this.#acquire(signal, wholeMs('waitMs', options.waitMs ?? 0, 0, MAX_WAIT_MS));
    if (lease === undefined && signal?.aborted) throw waiting.ended(this.#title, signal.reason);
    if (lease === undefined && waiting.failure !== undefined) throw waiting.failure;
    return lease;
  }

  /**
   * Acquires it, calls `work`, and releases it when that has ended.
   *
   * @param work is given the lease; it should stop when `lease.signal` aborts
   * @param options as for {@link acquire}
   * @returns what `work` returns
   * @throws as {@link acquire}, and what `work` throws
   * @example
   * const total = await mutex.run(({ signal }) => addUp(signal));
   */
  async run<T>(work: (lease: L) => T | Promise<T>, options: AcquireOptions = {}): Promise<T> {
    if (typeof work !== 'function') throw bad('The work of run()', 'a function that is given the lease', work);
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
    const waiting = new Waiting(this.#context, stop, waitMs);
    try {
      await sleep(clock, this.#courtesyMs(), stop);
      const leadership = stop.isSet ? undefined : await this.#take(waiting);
      const released = () => {
        this.#turn.ended = clock.now().mono;
      };
      return { lease: leadership && new this.#Held(leadership, released), waiting };
    } finally {
      stop.release();
    }
  }

  /** Others look only now and then: one that takes a lock again as soon as it has released it would keep them from it for ever. */
  #courtesyMs(): number {
    const now = this.#context.clock.now().mono;
    const restMs = 1.5 * this.#context.pollMs;
    const { began, ended } = this.#turn;
    if (now - ended >= restMs) this.#turn.began = now;
    else if (now - began >= TURN_MS) {
      this.#turn.began = now + restMs;
      return restMs;
    }
    return 0;
  }
}
