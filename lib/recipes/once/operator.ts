/** Replaces a try that an operator has looked into: with its result, or with nothing. */
import { Latch } from '../../base/latch.js';
import type { TermOwnership } from '../../lease/store.js';
import { isHeld } from '../permit.js';
import { type PollResult, Waiter } from '../waiting.js';
import type { OnceItem } from './item.js';
import type { OnceRecord, Outcome } from './store.js';

/**
 * Waits out the lease of a runner that looks dead, because only that shows that it has stopped renewing.
 * @returns false, and changes nothing, unless the record passes `isMeant`, or if its runner is alive
 */
export async function replaceTry(
  item: OnceItem,
  isMeant: (record: OnceRecord) => boolean,
  outcomeOf: (ownership: TermOwnership) => Outcome,
): Promise<boolean> {
  const waiting = new Waiter(item.context, new Latch(), 0);
  // Outside the loop, so that a poll after a failure can recognise a write that has landed.
  let ownership: TermOwnership | undefined;
  const isOwn = (record: OnceRecord | undefined): boolean =>
    ownership !== undefined && record?.lease.attempt === ownership.attempt;
  const wasReplaced = await waiting.pollUntil(async (): Promise<PollResult<boolean | undefined>> => {
    const record = await item.store.read();
    if (record === undefined || !isMeant(record)) return { do: 'return', value: isOwn(record) };
    const { lease } = record;
    if (isHeld(lease) && !item.permit.see(lease).hasExpired)
      return lease.holder === undefined ? { do: 'wait' } : waiting.waitOrGiveUp([[item, lease]]);
    ownership ??= item.ownershipAfter(lease);
    return isOwn(await item.replace(lease, ownership, outcomeOf(ownership)))
      ? { do: 'return', value: true }
      : { do: 'repeat' };
  });
  return wasReplaced === true;
}
