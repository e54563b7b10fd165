/**
 * Decides which standbys go first while terms keep failing.
 *
 * The standby nearest to the table wins every race, so hosts whose work always fails could take turns for ever. They
 * cannot be asked to give way, because a restarted process does not know that it has failed. So the standby that is kept
 * out speaks up: it stores since which term it has been waiting, in the record's `waiter`. If the current term fails too,
 * each standby that has waited for less time lets it go first. That depends on no clock, distance or priority.
 *
 * The hint is no part of the version, and an acquisition that has seen it removes it. It counts for its own term, and for
 * the next, which may have begun while it was in flight. A shutdown ignores it. If its writer has been killed, it delays
 * one failover by {@link headStartMs}.
 */
import type { LeaseRecord } from '../../lease/record.js';
import { MAX_LEASE_MS } from '../../lease/timing.js';

/** A term that has lasted this long ends a series of failures. It exceeds the 15 minutes in which TCP gives up. */
const LONG_TERM_MS = 1_800_000;

/** Both times come from the record. The leader's clock may have been set back between them. */
export const isLongTerm = ({ acquiredAt, renewedAt }: LeaseRecord): boolean =>
  Math.abs(renewedAt - acquiredAt) >= LONG_TERM_MS;

/** @param since the first term behind which the standby has waited */
export const formatWaiter = (since: number, term: number): string => `${since} ${term}`;

/** Since which term a standby has been waiting, according to a hint that still counts. */
export function waiterSince(record: LeaseRecord): number | undefined {
  if (typeof record.waiter !== 'string' || isLongTerm(record)) return undefined;
  const [, since, term] = /^(\d+) (\d+)$/.exec(record.waiter) ?? [];
  return [record.term, record.term - 1].includes(Number(term)) ? Number(since) : undefined;
}

/** Whether another standby has said that it has waited for longer than since this term. */
export const hasSenior = (record: LeaseRecord, since: number | undefined): boolean =>
  since !== undefined && (waiterSince(record) ?? since) < since;

/** A standby polls once for each heartbeat. It may have to end the stagger delay of an earlier version, and begin another. */
export const headStartMs = ({ renewMs }: LeaseRecord, maxStaggerMs: number): number =>
  Math.min(renewMs, MAX_LEASE_MS) + 2 * maxStaggerMs;
