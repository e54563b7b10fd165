/** Tells a caller who held the lock when its wait ended. */

import { show, TenureError } from '../base/errors.js';
import type { LeaseRecord } from '../lease/record.js';
import type { LockId } from './lock-keys.js';

/** A holder of a lock, as last seen. */
export interface Holder {
  readonly id: string;
  /** Its fencing token. An error's details would hide a field of that name. */
  readonly term: number;
  /** An operator has revoked it, and its lease has yet to run out. */
  readonly revoked?: true;
}

/** A semaphore may have a hundred holders. `details.holders` has them all. */
const MAX_NAMED = 3;

export const holderOf = ({ holder, previous = 'unknown', term }: LeaseRecord): Holder =>
  holder === undefined ? { id: previous, term, revoked: true } : { id: holder, term };

export function busyError(title: string, { name, key }: LockId, holders: readonly Holder[]): TenureError {
  const named = holders
    .slice(0, MAX_NAMED)
    .map(({ id, term, revoked }) => `${show(id)} with token ${term}${revoked ? ' (revoked)' : ''}`);
  const more = holders.length > MAX_NAMED ? ` and ${holders.length - MAX_NAMED} more` : '';
  const message = `The wait for ${title} has ended. The lock was last seen held by ${named.join(', ')}${more}.`;
  return new TenureError('Busy', message, { details: { name, ...(key !== undefined && { key }), holders } });
}

/** The timeouts that have got their cause here, with the lock that it names. */
const explained = new WeakMap<DOMException, object>();

/**
 * Gives the error of `AbortSignal.timeout()` its cause, which logs show. A reason of the caller's own is left alone. If
 * the wait for another lock ends with the same error, the cause is removed again.
 */
export function explainTimeout(reason: unknown, lock: object, cause: TenureError | undefined): void {
  if (!(reason instanceof DOMException) || reason.name !== 'TimeoutError') return;
  if (explained.has(reason)) {
    if (explained.get(reason) !== lock) Reflect.deleteProperty(reason, 'cause');
  } else if (!('cause' in reason)) {
    explained.set(reason, lock);
    if (cause) Reflect.defineProperty(reason, 'cause', { value: cause, writable: true, configurable: true });
  }
}
