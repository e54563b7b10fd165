/** The base class of the mutex, the semaphore and both sides of the read-write lock. */

import { sleep } from '../base/clock.js';
import { TenureError } from '../base/errors.js';
import { firstOf, onceSet } from '../base/latch.js';
import { badOption, checkFlag, checkMs } from '../base/option-checks.js';
import { checkSignal } from '../election/election-calls.js';
import type { Leadership } from '../election/term/leadership.js';
import type { LockContext } from './context.js';
import { busyError, explainTimeout } from './holders.js';
import { type FencedLease, type Grant, type Lease, refusedReleases } from './lease.js';
import { type LocalLock, localLock } from './local-lock.js';
import { ReadShare } from './read-share.js';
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

/** Options of {@link Lock.run}. */
export interface RunOptions extends AcquireOptions {
  /**
   * Rejects with `LeadershipLost` if the lock was lost or revoked during the work, although the work has returned. Of
   * the readers in one process, only the last learns of a revocation since the last heartbeat. Default `false`.
   */
  readonly throwIfLost?: boolean | undefined;
}

/** One day. */
const MAX_WAIT_MS = 86_400_000;

const grants = new WeakMap<Lease, Grant>();

/** How the callers in one process share a lock. */
interface Sharing {
  /** How many may hold it at a time. Infinite for a read lock. */
  readonly permits: number;
  /** Calls the work of `run()`. */
  readonly enclose?: <T>(grant: Grant, work: () => T) => T;
}

/**
 * A distributed lock: a mutex, a semaphore, or one side of a read-write lock. Callers in one process that use the same
 * name, key, table and client wait in one queue.
 */
export class Lock<L extends Lease = FencedLease> {
  readonly #context: LockContext;
  readonly #title: string;
  readonly #take: (waiting: Waiter, local: LocalLock) => Promise<Grant | undefined>;
  readonly #Held: new (
    leadership: Leadership,
    released: () => void,
  ) => L;
  readonly #sharing: Sharing;

  /** @internal Created by the recipes. `take` must return a `Leadership` if `Held` needs one. */
  constructor(
    context: LockContext,
    title: string,
    take: (waiting: Waiter, local: LocalLock) => Promise<Grant | undefined>,
    Held: new (leadership: Leadership, released: () => void) => L,
    sharing: Sharing = { permits: 1 },
  ) {
    this.#context = context;
    this.#title = title;
    this.#take = take;
    this.#Held = Held;
    this.#sharing = sharing;
  }

  /**
   * Waits until the lock is free, and acquires it.
   *
   * @param options.signal cancels the wait, which then rejects with the signal's reason. The `cause` of a timeout names
   * the holder, unless it also ends the wait for another lock. If requests are failing, it rejects with the last failure
   * instead, and the signal's reason is in `details.reason`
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
   * @param options see {@link RunOptions}
   * @returns the result of `work`
   * @throws as {@link acquire}, any error from `work`, and with `throwIfLost` TenureError `LeadershipLost`
   * @example
   * const total = await mutex.run(({ signal }) => addUp(signal));
   */
  async run<T>(work: (lease: L) => T | Promise<T>, options: RunOptions = {}): Promise<T> {
    if (typeof work !== 'function') throw badOption('The work of run()', 'a function that receives the lease', work);
    if (typeof options !== 'object' || options === null) throw badOption('The options of run()', 'an object', options);
    const { throwIfLost } = options;
    checkFlag('throwIfLost', throwIfLost);
    const lease = await this.acquire(acquireOptionsOf(options));
    const grant = grants.get(lease)!;
    let result: T;
    let lost: string | undefined;
    try {
      const { enclose = (_grant, call) => call() } = this.#sharing;
      result = await enclose(grant, () => work(lease));
      if (throwIfLost) lost = lossOf(lease);
    } finally {
      await lease.release();
    }
    const wasRefused = refusedReleases.has(grant instanceof ReadShare ? grant.lease : grant);
    if (throwIfLost && (lost !== undefined || wasRefused)) throw lostError(this.#title, lost);
    return result;
  }

  /** Reports who held the lock when a wait ended without it. */
  #reportHolders(local: LocalLock, signal: AbortSignal | undefined): void {
    const own = local.isFull ? ([...local.held] as Leadership[]) : [];
    const holders = local.holders?.length ? local.holders : own.map(({ id, term }) => ({ id, term }));
    const error = holders.length === 0 ? undefined : busyError(this.#title, this.#context, holders);
    explainTimeout(signal?.reason, local, error);
    if (error !== undefined) this.#context.onBusy?.(error);
  }

  async #acquire(signal: AbortSignal | undefined, waitMs?: number): Promise<{ lease?: L; waiting: Waiter }> {
    const { clock, pollMs, key } = this.#context;
    const local = localLock(this.#context, this.#title, this.#sharing.permits);
    const restMs = Number.isFinite(local.count) ? 1.5 * pollMs : 0; // readers keep nobody from asking
    const stop = firstOf(signal);
    const waiting = new Waiter(this.#context, stop, waitMs, local);
    local.waiters.add(waiting);
    // Without a turn at its deadline, a caller asks the table: those ahead may be waiting for a crashed holder.
    const endTurn = await local.permits.take(clock, stop, waiting.leftMs());
    let grant: Grant | undefined;
    try {
      if (endTurn === undefined && local.isFull) {
        this.#reportHolders(local, signal);
        return { waiting };
      }
      const backoffMs = local.backoffMs(clock.now().mono, restMs);
      if (backoffMs > 0) await sleep(clock, backoffMs, stop); // even a timer of 0 ms takes 1 ms
      // The pause saves writes if many processes start together. Keyed locks and a process's next use prefer speed.
      waiting.staggers =
        key === undefined && clock.now().mono - (local.releasedAt ?? Number.NEGATIVE_INFINITY) > restMs;
      grant = stop.isSet ? undefined : await this.#take(waiting, local);
      if (grant === undefined) {
        // A queued caller has sent no request, so it reports the failure of those ahead.
        if (stop.isSet) waiting.failure ??= [...local.waiters].find(({ failure }) => failure)?.failure;
        if (waiting.failure === undefined) this.#reportHolders(local, signal);
        return { waiting };
      }
      const held = grant;
      local.holders = undefined;
      local.held.add(held);
      const ended = () => {
        local.releasedAt = clock.now().mono;
        local.released(held, local.releasedAt, restMs);
        endTurn?.();
      };
      // A lost lease may never be released. After a release, the next caller waits until that is stored.
      onceSet(held.signal, () => (held.signal.reason as TenureError).details.reason === 'resigned' || ended());
      const lease = new this.#Held(held as Leadership, ended);
      grants.set(lease, held);
      return { lease, waiting };
    } finally {
      if (grant === undefined) endTurn?.();
      waiting.turn?.end();
      local.waiters.delete(waiting);
      if (local.waiters.size === 0) local.holders = undefined;
      stop.release();
    }
  }
}

/** A subclass may have added options to `acquire()`. A copy loses inherited ones, so one is made only if it must be. */
function acquireOptionsOf(options: RunOptions): AcquireOptions {
  if (!Object.hasOwn(options, 'throwIfLost')) return options;
  const { throwIfLost: _, signal, ...others } = options;
  return signal === undefined ? others : { ...others, signal };
}

/** Why a lease has ended or is ending, unless its holder released it. */
function lossOf({ signal }: Lease): string | undefined {
  const reason = signal.aborted ? ((signal.reason as TenureError).details.reason as string) : undefined;
  return reason === 'resigned' ? undefined : reason;
}

/** @param reason undefined if only the release has shown the loss */
function lostError(title: string, reason: string | undefined): TenureError {
  const what =
    reason === undefined
      ? 'had already ended at its release. Unless the response to an earlier try was lost, it was revoked or deleted during the work'
      : `was lost during the work (${reason})`;
  return new TenureError(
    'LeadershipLost',
    `The lease of ${title} ${what}. Another holder may have run beside it, so check the work's result.`,
    { details: { reason: reason ?? 'superseded' } },
  );
}
