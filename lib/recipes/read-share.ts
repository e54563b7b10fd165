/** The readers of one lock in one process share one lease, which is released when the last of them has finished. */

import { AsyncLocalStorage } from 'node:async_hooks';
import { ContextAbortController } from '../base/async-context.js';
import { TenureError } from '../base/errors.js';
import { onceSet } from '../base/latch.js';
import { processWide } from '../base/process-wide.js';
import type { Grant, ReleaseOutcome } from './grant.js';

/** One reader's part in a shared lease. */
export class ReadShare implements Grant {
  readonly #stop = new ContextAbortController();
  #released: Promise<ReleaseOutcome> | undefined;
  /** Why this share no longer keeps the lease alive. */
  #ranOut: string | undefined;

  /** @param hasOvertaken whether the share was granted without regard to a waiting writer */
  constructor(
    readonly lease: Grant,
    readonly hasOvertaken = false,
    /** The shares of this lease that have not been released. */
    private readonly all = new Set<ReadShare>(),
  ) {
    all.add(this);
    if (all.size > 1) return;
    onceSet(lease.signal, () => {
      for (const share of all) share.#stop.abort(lease.signal.reason);
    });
  }

  /** Another share of the same lease, or undefined if that is ending. */
  join(hasOvertaken: boolean): ReadShare | undefined {
    return this.all.size === 0 || this.lease.signal.aborted
      ? undefined
      : new ReadShare(this.lease, hasOvertaken, this.all);
  }

  get signal(): AbortSignal {
    void this.lease.signal; // its getter checks the clock
    return this.#stop.signal;
  }

  remainingMs(): number {
    return this.all.has(this) ? this.lease.remainingMs() : 0;
  }

  assertHeld(): void {
    if (!this.all.has(this)) throw this.#stop.signal.reason;
    this.lease.assertHeld();
  }

  runOut(why: string): void {
    const details = { reason: 'expired' };
    this.#ranOut = why;
    this.#stop.abort(new TenureError('LeadershipLost', `The read lock must be released: ${why}.`, { details }));
    this.#runOutIfUnused();
  }

  /** The lease is renewed while any other reader needs it. */
  #runOutIfUnused(): void {
    let why: string | undefined;
    for (const share of this.all) {
      why = share.#ranOut;
      if (why === undefined) return;
    }
    if (why !== undefined) this.lease.runOut?.(why);
  }

  resign(): Promise<ReleaseOutcome> {
    if (this.all.delete(this)) {
      if (this.all.size === 0) this.#released = this.lease.resign();
      else this.#runOutIfUnused();
      const details = { reason: 'resigned' };
      this.#stop.abort(new TenureError('LeadershipLost', 'The read lock was released.', { details }));
    }
    return this.#released ?? Promise.resolve({ released: true });
  }
}

/** A call of `readLock.run()` whose work is running. */
interface EnclosingRead {
  /** The table and the name of the lock. */
  readonly lock: string;
  readonly grant: Grant;
}

/** The calls of `readLock.run()` that the current code runs in. */
export const enclosingReads = processWide('enclosing-reads', () => new AsyncLocalStorage<readonly EnclosingRead[]>());
