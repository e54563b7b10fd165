/**
 * The state that a semaphore's callers in one process share, so that they neither repeat reads nor race each other.
 *
 * If the table is 15 ms away and each hold takes 100 ms, 50 permits admit a burst at about 235 callers a second, and a
 * steady load at about 205. The price is fairness, because a rival usually has to wait in the queue. In a simulation in
 * which 24 callers of one process kept 12 permits busy with holds of 500 ms, a second process waited for a median of
 * 2.3 s, and at most 2.6 s. Four equally busy processes got between 15 and 48 % of the acquisitions each.
 */
import { onceSet } from '../base/latch.js';
import type { Limiter } from '../base/limiter.js';
import type { LeaseKeys } from '../lease/key.js';
import type { Grant } from './grant.js';
import type { LocalLock } from './local-lock.js';
import type { Sighting } from './sightings.js';

/** One read for each permit, in the order of their numbers. */
type Reads = readonly Promise<Sighting>[];

/** Only for a semaphore without a key, each of whose permits has its own partition. */
export class SharedPermits {
  /** The partition keys of the permits that a caller is taking or holds. They only guide the choice of the others. */
  readonly #chosen = new Set<string>();
  #nextReads: Promise<Reads> | undefined;

  /**
   * Joins the next read of all permits, which begins after this call, as soon as the limiter has room. So no caller
   * gets an older state than it would read itself, or waits for the reply to an earlier read.
   */
  read(limiter: Limiter, start: () => Reads): Promise<Reads> {
    this.#nextReads ??= limiter.acquire(1).then((leave) => {
      this.#nextReads = undefined;
      leave();
      return start();
    });
    return this.#nextReads;
  }

  isChosen({ pk }: LeaseKeys): boolean {
    return this.#chosen.has(pk);
  }

  /** Marks a permit until its acquisition has failed, or its lease has ended. */
  choose({ pk }: LeaseKeys, taking: Promise<Grant | undefined>): void {
    if (this.#chosen.has(pk)) return;
    this.#chosen.add(pk);
    const unmark = (): void => void this.#chosen.delete(pk);
    taking.then((held) => (held === undefined ? unmark() : onceSet(held.signal, unmark)), unmark);
  }
}

/** Not a field of `LocalLock`, because that may have been created by another copy of the library. */
const byLock = new WeakMap<LocalLock, SharedPermits>();

export function sharedPermitsOf(local: LocalLock): SharedPermits {
  const shared = byLock.get(local) ?? new SharedPermits();
  byLock.set(local, shared);
  return shared;
}
