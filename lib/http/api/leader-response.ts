/** The leader's status in API responses, with two tags that let a stateless client detect changes. */
import { hash } from 'node:crypto';
import { type Challenger, leaderStatusOf } from '../../candidate/leader-status.js';
import type { LeaseRecord } from '../../lease/record.js';
import { waitMs } from '../../lease/timing.js';
import type { ResponseOf } from './routes.js';

/** @param wall this host's wall clock, in epoch ms */
export function leaderBody(
  election: string,
  record: LeaseRecord | undefined,
  { wall, drift }: { readonly wall: number; readonly drift: number },
): ResponseOf<'LeaderState'> {
  const { challenger, ...status } = leaderStatusOf(election, record, wall);
  return {
    ...status,
    version: versionOf(record),
    change: changeOf(record),
    challenger: challengerBody(challenger),
    takeoverMs: record && waitMs(record.leaseMs, drift),
  };
}

export function challengerBody(challenger: Challenger | undefined): ResponseOf<'LeaderState'>['challenger'] {
  return challenger && { id: challenger.id, rank: challenger.rank, why: challenger.why, to: challenger.to };
}

/**
 * A tag that changes with every heartbeat and leadership change, but not with a challenge. `none` if there is no
 * record.
 */
export function versionOf(record: LeaseRecord | undefined): string {
  return record === undefined ? 'none' : `${record.term}.${record.beat}.${tagOf(record.attempt)}`;
}

/** A tag that changes with every leadership change, but not with heartbeats or challenges. */
function changeOf(record: LeaseRecord | undefined): string {
  if (record === undefined) return 'none';
  const { term, attempt, holder, reason, dead, successor, value } = record;
  return `${term}.${tagOf(attempt, holder, reason, dead, successor, value)}`;
}

/**
 * A restored table can repeat terms, so both tags include the owner token. It is hashed because it is the holder's
 * secret.
 */
const tagOf = (...parts: readonly unknown[]): string => hash('sha256', JSON.stringify(parts)).slice(0, 8);
