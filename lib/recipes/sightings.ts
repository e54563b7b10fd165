/**
 * When this process first saw the current version of each lease that kept it waiting. The memory outlasts the calls, so
 * that callers who each wait for less than a lease still see a crashed holder's lease expire. Versions never repeat, so
 * one that is read twice was not renewed in between, however long nobody read it.
 */

import { hash } from 'node:crypto';
import { BoundedMap } from '../base/bounded-map.js';
import type { Clock, Instant } from '../base/clock.js';
import { isFree } from '../candidate/watch/takeover-plan.js';
import type { LeaseKeys } from '../lease/key.js';
import { type LeaseRecord, versionKey } from '../lease/record.js';
import { checkExpiry } from '../lease/timing.js';

/** How many terms are remembered. Forgetting one only starts the wait for its expiry again. */
export const MAX_SIGHTINGS = 10_000;

/** A read of a lease, in the light of the earlier ones. */
export interface Sighting {
  readonly record: LeaseRecord | undefined;
  /** When this version was first seen. */
  readonly since: Instant;
  /** Whether it is held or revoked, and has been unchanged for a whole lease, or this process has given it up. */
  readonly hasExpired: boolean;
}

type IsMine = (nonce: string | undefined) => boolean;

/** The owner token tells tables apart, even if they have the same name. A lock's key may be long. */
const termKey = ({ pk, sk }: LeaseKeys, attempt: string): string =>
  hash('sha256', `${attempt} ${sk} ${pk}`, 'base64url');

export class Sightings {
  /** In order of their last read. */
  readonly #byTerm = new BoundedMap<string, { readonly version: string; readonly since: Instant }>(MAX_SIGHTINGS);
  /** The terms whose release has failed, each with a test of its write nonces. */
  readonly #abandoned = new BoundedMap<string, IsMine>(MAX_SIGHTINGS);
  /** The terms whose holder has been reported as dead. */
  readonly #reported = new BoundedMap<string, true>(MAX_SIGHTINGS);

  constructor(private readonly clock: Clock) {}

  /** Call it after the read has returned. */
  see(place: LeaseKeys, record: LeaseRecord | undefined, drift: number): Sighting {
    const now = this.clock.now();
    if (record === undefined || (isFree(record) && record.successor === undefined)) {
      return { record, since: now, hasExpired: false };
    }
    const term = termKey(place, record.attempt);
    const before = this.#byTerm.get(term);
    const version = versionKey(record);
    const first = before?.version === version ? before.since : now;
    const verdict = checkExpiry(first, now, record.leaseMs, drift);
    const since = verdict === 'restart' ? now : first;
    this.#byTerm.set(term, { version, since });
    const isAbandoned = record.holder !== undefined && this.#abandoned.get(term)?.(record.mark) === true;
    return { record, since, hasExpired: verdict === 'expired' || isAbandoned };
  }

  /** True for the first call for each term. */
  isFirstReport(place: LeaseKeys, attempt: string): boolean {
    const term = termKey(place, attempt);
    const isFirst = this.#reported.get(term) === undefined;
    this.#reported.set(term, true);
    return isFirst;
  }

  /** Nobody works under a version of this term that this process wrote. One that a clone wrote is waited out. */
  abandon(place: LeaseKeys, attempt: string, isMine: IsMine): void {
    this.#abandoned.set(termKey(place, attempt), isMine);
  }
}

const byClock = new WeakMap<Clock, Sightings>();

/** The memory of the process with this clock. All of its clients share it. */
export function sightingsOf(clock: Clock): Sightings {
  const sightings = byClock.get(clock) ?? new Sightings(clock);
  byClock.set(clock, sightings);
  return sightings;
}
