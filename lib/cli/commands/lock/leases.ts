/** Reads and revokes the leases of all locks that have one name and key. */

import { isTenureError, show, type TenureError } from '../../../base/errors.js';
import { withClassifiedErrors } from '../../../dynamo/failure.js';
import type { Item } from '../../../dynamo/item.js';
import { itemsWithPrefix } from '../../../dynamo/paging.js';
import { contextOf } from '../../../election/context.js';
import { leaderStatusOf } from '../../../election/leader-status.js';
import { revoke } from '../../../election/operator.js';
import { OBSERVER_TIMINGS } from '../../../election/options.js';
import { parseRecord } from '../../../lease/attributes.js';
import type { LeaseRecord } from '../../../lease/record.js';
import { endingOf } from '../../../names/reasons.js';
import { ExpiringLeaseStore } from '../../../recipes/expiry.js';
import {
  type LockId,
  MAX_PERMITS,
  mutexKeys,
  type PermitKeys,
  permitKeys,
  readerKeys,
  writerKeys,
} from '../../../recipes/lock-keys.js';
import type { Connection } from '../../connection.js';
import { leaseLeftMs, stateOf } from '../election/leader-state.js';

/** The place of one lease in a lock. */
interface LockPart extends PermitKeys {
  /** `mutex`, `permit-<number>`, `writer` or `reader-<number>`. */
  readonly part: string;
}

export interface LockLease extends LockPart {
  readonly record: LeaseRecord;
}

/** The JSON form of a lease. Its field names are public: see docs/reference/cli.md. */
export interface LeaseView {
  readonly part: string;
  /** `silent` compares two hosts' clocks, so it is only a hint. A `revoked` lease has yet to be waited out. */
  readonly state: 'held' | 'silent' | 'revoked' | 'free';
  readonly token: number;
  readonly holder: string | undefined;
  readonly previous: string | undefined;
  readonly reason: string | undefined;
  readonly dead: boolean;
  readonly acquiredAt: number | undefined;
  readonly renewedAt: number;
  readonly ageMs: number;
  readonly leaseMs: number;
  readonly leaseLeftMs: number | undefined;
}

export function viewOf({ part, election, record }: LockLease): LeaseView {
  const status = leaderStatusOf(election, record, Date.now());
  const { holder, previous, reason, dead, acquiredAt } = status;
  const withHolder = stateOf(status) === 'led' ? 'held' : 'silent';
  const withoutHolder = endingOf(status).isFree ? 'free' : 'revoked';
  return {
    part,
    state: holder === undefined ? withoutHolder : withHolder,
    token: record.term,
    holder,
    previous,
    reason,
    dead,
    acquiredAt,
    renewedAt: record.renewedAt,
    ageMs: status.ageMs!,
    leaseMs: record.leaseMs,
    leaseLeftMs: leaseLeftMs(status),
  };
}

/**
 * Queries each partition that may have a lease: one for a key, and otherwise one for each possible permit too, because
 * the number of permits is not stored. A malformed lease does not hide the others.
 */
export async function readLeases(
  { client, tableName }: Connection,
  lock: LockId,
): Promise<{ leases: LockLease[]; malformed: TenureError[] }> {
  const fenced: LockPart[] = [
    { part: 'mutex', ...mutexKeys(lock) },
    ...Array.from({ length: MAX_PERMITS }, (_, n) => ({ part: `permit-${n}`, ...permitKeys(lock, n) })),
    { part: 'writer', ...writerKeys(lock) },
  ];
  const partitions = [...new Set(fenced.map(({ place }) => place.pk))];
  const items = await withClassifiedErrors(
    () => `The request to table ${show(tableName)} for the lock ${show(lock.name)}`,
    async () => (await Promise.all(partitions.map((pk) => itemsWithPrefix(client, tableName, { pk })))).flat(),
  );
  const leases: LockLease[] = [];
  const malformed: TenureError[] = [];
  for (const part of [...fenced, ...readersAmong(items, lock)]) {
    const item = items.find(({ pk, sk }) => pk?.S === part.place.pk && sk?.S === part.place.sk);
    try {
      if (item !== undefined) leases.push({ ...part, record: parseRecord(part.place, item) });
    } catch (error) {
      if (!isTenureError(error)) throw error;
      malformed.push(error);
    }
  }
  return { leases, malformed };
}

function readersAmong(items: readonly Item[], lock: LockId): LockPart[] {
  const numbers = items.flatMap(({ sk }) => /^reader#(\d+)$/.exec(sk?.S ?? '')?.[1] ?? []).map(Number);
  return numbers.sort((a, b) => a - b).map((n) => ({ part: `reader-${n}`, ...readerKeys(lock, n) }));
}

/** Revokes the token that was read, as an election's term is revoked. The store also sets the item's TTL. */
export async function revokeLease(
  { client, tableName }: Connection,
  { election, place, record }: LockLease,
  dead: boolean,
): Promise<{ revoked: boolean; record: LeaseRecord | undefined }> {
  const tableTime = (): number => Date.now() + client.config.systemClockOffset;
  const store = new ExpiringLeaseStore({ client, tableName, tableTime }, place);
  const context = contextOf({ name: election, tableName, ...OBSERVER_TIMINGS }, { store });
  // A waiter may take a freed lease before the read that would confirm the revocation.
  let wasApplied = false;
  context.emitter.on('request', ({ operation, outcome }) => {
    wasApplied ||= operation === 'revoke' && outcome === 'applied';
  });
  const result = await revoke({ ...context, place }, { term: record.term, holder: lastHolder(record), dead });
  return { ...result, revoked: result.revoked || wasApplied };
}

/** The process that has, or last had, the record's token. */
export const lastHolder = ({ holder, previous }: Pick<LeaseRecord, 'holder' | 'previous'>): string =>
  holder ?? previous ?? 'unknown';
