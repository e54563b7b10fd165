/**
 * The version in which this process last saw a mutex free. An acquisition's write compares the version, so a memory that
 * is out of date costs a refused write, and is never unsafe.
 */
import { isFree } from '../candidate/watch/takeover-plan.js';
import type { LeaseRecord } from '../lease/record.js';
import type { LocalLock } from './local-lock.js';

interface FreeLease {
  /** Undefined if the lock has no item. */
  readonly record: LeaseRecord | undefined;
  /** When it was seen, in monotonic ms. */
  readonly seenMono: number;
}

class KnownVersion {
  #free: FreeLease | undefined;
  #releasedTerm: number | undefined;

  /** Remembers the lease if anyone may take it now, and otherwise forgets the last one. */
  see(record: LeaseRecord | undefined, now: number): void {
    const isOpen = record === undefined || (isFree(record) && (record.waiter ?? record.successor) === undefined);
    this.#free = isOpen ? { record, seenMono: now } : undefined;
  }

  /** A refused write costs five reads, so a release counts only if this process has also had the term before. */
  released(term: number, record: LeaseRecord, now: number): void {
    if (this.#releasedTerm === term - 1) this.see(record, now);
    else this.#free = undefined;
    this.#releasedTerm = term;
  }

  /** Returns the free lease once, if it was seen after `since`, in monotonic ms. */
  take(since: number): FreeLease | undefined {
    const free = this.#free;
    this.#free = undefined;
    return free !== undefined && free.seenMono > since ? free : undefined;
  }
}

/** Not a field of `LocalLock`, which a copy of another release in this process may have created. */
const byLock = new WeakMap<LocalLock, KnownVersion>();

export function knownVersionOf(local: LocalLock): KnownVersion {
  const known = byLock.get(local) ?? new KnownVersion();
  byLock.set(local, known);
  return known;
}
