/**
 * Decides which standbys go first while terms keep failing.
 *
 * The standby nearest to the table wins every race, so hosts whose work always fails could alternate for ever. They
 * cannot be asked to give way, because a restarted process does not know that it has failed. So the standby that is kept
 * out speaks up: it stores since which term it has been waiting, in the record's `waiter`. When the current term ends,
 * each standby that has waited for less time gives it a head start. That depends on no clock.
 *
 * The hint is no part of the version, and an acquisition that has seen it removes it. It counts for its own term, and for
 * the next, which may have begun while it was in flight. If its writer has been killed, it delays one failover by that
 * head start.
 */
import { followsFailure } from '../../lease/reasons.js';
import type { LeaseRecord } from '../../lease/record.js';
import { MAX_LEASE_MS } from '../../lease/timing.js';

/** A hint ends with a term that has lasted this long. It exceeds the 15 minutes in which TCP gives up. */
export const LONG_TERM_MS = 1_800_000;
/** It makes up for a distance, and is less than one step of the default stagger delay. */
const SHORT_HEAD_START_MS = 200;

/** Both times come from the record. The leader's clock may have been set back between them. */
export const lastedMs = ({ acquiredAt, renewedAt }: LeaseRecord): number => Math.abs(renewedAt - acquiredAt);

/** @param since the first term behind which the standby has waited */
export const formatWaiter = (since: number, term: number): string => `${since} ${term}`;

/** Since which term a standby has been waiting, according to a hint that still counts. */
export function waiterSince(record: LeaseRecord): number | undefined {
  if (typeof record.waiter !== 'string' || lastedMs(record) >= LONG_TERM_MS) return undefined;
  const [, since, term] = /^(\d+) (\d+)$/.exec(record.waiter) ?? [];
  return [record.term, record.term - 1].includes(Number(term)) ? Number(since) : undefined;
}

/** Whether another standby has said that it has waited for longer than since this term. */
export const hasSenior = (record: LeaseRecord, since: number | undefined): boolean =>
  since !== undefined && (waiterSince(record) ?? since) < since;

/**
 * After a failure, the senior gets all the time that it may need. It polls once for each heartbeat, and may have to end
 * the stagger delay of an earlier version and begin another. Any other end may be a deployment, which must stay quick
 * and keep the order of priority.
 */
export function headStartMs(record: LeaseRecord, maxStaggerMs: number): number {
  const isFailure = record.holder !== undefined || followsFailure(record);
  return isFailure ? Math.min(record.renewMs, MAX_LEASE_MS) + 2 * maxStaggerMs : SHORT_HEAD_START_MS;
}
