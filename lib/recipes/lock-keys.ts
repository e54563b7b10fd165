/** The leases that make up a lock, and the keys of their items. */

import { hash } from 'node:crypto';
import { show } from '../base/errors.js';
import { badOption } from '../base/option-checks.js';
import { electionKeys, type LeaseKeys } from '../lease/key.js';
import { lockPartition, MAX_LOCK_KEY_BYTES } from '../names/locks.js';

/** Identifies a lock among those of its kind. */
export interface LockId {
  readonly name: string;
  readonly key?: string | undefined;
}

/** One lease of a lock. */
export interface PermitKeys {
  /** The election that it is, or would be without a key. */
  readonly election: string;
  readonly place: LeaseKeys;
}

/** The maximum number of permits of a semaphore. */
export const MAX_PERMITS = 100;

/** The start of the sort keys of a keyed semaphore's permits. */
export const PERMIT_PREFIX = 'permit#';

/** DynamoDB stores UTF-8, in which all unpaired surrogates would become the same character. */
const UNPAIRED_SURROGATE = /\p{Surrogate}/u;

/** @throws TenureError `BadOption` */
export function checkLockKey(key: unknown): string {
  if (typeof key !== 'string' || key === '') throw badOption('`key`', 'a non-empty string', key);
  if (Buffer.byteLength(key) > MAX_LOCK_KEY_BYTES) {
    throw badOption('`key`', `at most ${MAX_LOCK_KEY_BYTES} bytes of UTF-8 (pass a hash of a longer one)`, key);
  }
  if (UNPAIRED_SURROGATE.test(key)) throw badOption('`key`', 'text without half of a surrogate pair', key);
  return key;
}

/** The lock's name in messages: `mutex "orders" for key "17"`. */
export const lockTitle = (kind: string, { name, key }: LockId): string =>
  key === undefined ? `${kind} ${show(name)}` : `${kind} ${show(name)} for key ${show(key)}`;

export const mutexKeys = (lock: LockId): PermitKeys => fencedKeys(lock, `mutex.${lock.name}`, 'mutex', 'mutex');

/** Its one item is the lease, the fence and the result. */
export function onceKeys(lock: LockId): PermitKeys {
  const { election, place } = fencedKeys(lock, `once.${lock.name}`, 'once', 'once');
  return { election, place: { ...place, fenceSk: place.sk } };
}

export const permitKeys = (lock: LockId, number: number): PermitKeys =>
  fencedKeys(lock, `semaphore.${lock.name}.${number}`, `${PERMIT_PREFIX}${number}`, `permit ${number} of semaphore`);

export const writerKeys = (lock: LockId): PermitKeys =>
  fencedKeys(lock, `lock.${lock.name}`, 'writer', 'read-write lock');

/** The readers' leases share the writer's partition. Their sort keys are this one, `#` and a number. */
export const readersPlace = (lock: LockId): LeaseKeys => ({
  title: `readers of ${lockTitle('read-write lock', lock)}`,
  pk: writerKeys(lock).place.pk,
  sk: 'reader',
});

export function readerKeys(lock: LockId, number: number): PermitKeys {
  const place = readersPlace(lock);
  return { election: `lock.${lock.name}`, place: { ...place, sk: `${place.sk}#${number}` } };
}

function fencedKeys(lock: LockId, election: string, sk: string, kind: string): PermitKeys {
  const { name, key } = lock;
  if (key === undefined) return { election, place: electionKeys(election) };
  // Tokens of different keys are not comparable, so each key stamps an attribute of its own.
  const stamp = `fence:${election}#${hash('sha256', key, 'base64url').slice(0, 16)}`;
  const place = { title: lockTitle(kind, lock), pk: lockPartition(name, key), sk, fenceSk: `fence#${sk}`, stamp };
  return { election, place };
}
