/** Reads and revokes the leases of all locks that have one name and key. */

import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { realClock } from '../../base/clock.js';
import { systemRandom } from '../../base/random.js';
import { defaultId } from '../../candidate/candidate-id.js';
import { candidateContext } from '../../candidate/context.js';
import { leaderStatusOf } from '../../candidate/leader-status.js';
import { leaseLeftMs } from '../../candidate/lease-left.js';
import { revoke } from '../../candidate/revoke.js';
import type { LeaseRecord } from '../../lease/record.js';
import { OBSERVER_TIMINGS, resolveTimings } from '../../lease/timing.js';
import { ExpiringLeaseStore } from '../expiry.js';
import { type LockId, MAX_PERMITS } from '../lock-keys.js';
import { DynamoOnceStore } from '../once/dynamodb.js';
import { type LockLease, leaseStateOf, mutexParts, onceParts, permitParts, readParts, writerParts } from '../status.js';

export interface Table {
  readonly client: DynamoDBClient;
  readonly tableName: string;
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
  const now = Date.now();
  const status = leaderStatusOf(election, record, now);
  const { holder, previous, reason, dead, acquiredAt } = status;
  return {
    part,
    state: leaseStateOf(record, now),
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

export function stateText({ state, reason = 'no reason given', dead }: LeaseView): string {
  if (state === 'silent') return 'looks dead';
  return state === 'free' ? `free (${reason}${dead ? ', dead' : ''})` : state;
}

/** Reads every possible permit too, because the number of permits is not stored. */
export const readLeases = (table: Table, lock: LockId): ReturnType<typeof readParts> =>
  readParts(table, lock, [
    ...mutexParts(lock),
    ...onceParts(lock),
    ...permitParts(lock, MAX_PERMITS),
    ...writerParts(lock),
  ]);

/** Revokes the token that was read, as an election's term is revoked. The store of a lock also sets the item's TTL. */
export async function revokeLease(
  { client, tableName }: Table,
  { election, place, part, record }: LockLease,
  dead: boolean,
): Promise<{ revoked: boolean; record: LeaseRecord | undefined }> {
  const tableTime = (): number => Date.now() + client.config.systemClockOffset;
  // The item of a Once also records an unknown outcome, which must not expire.
  const store =
    part === 'once'
      ? new DynamoOnceStore({ client, tableName, clock: realClock }, place).leases
      : new ExpiringLeaseStore({ client, tableName, tableTime }, place);
  const lease = { election, tableName, place, store, id: defaultId(), timings: resolveTimings(OBSERVER_TIMINGS) };
  const context = candidateContext({ ...lease, clock: realClock, random: systemRandom });
  // A waiter may take a freed lease before the read that would confirm the revocation.
  let wasApplied = false;
  context.emitter.on('request', ({ operation, outcome }) => {
    wasApplied ||= operation === 'revoke' && outcome === 'applied';
  });
  const result = await revoke(context, { term: record.term, holder: lastHolder(record), dead });
  return { ...result, revoked: result.revoked || wasApplied };
}

/** The process that has, or last had, the record's token. */
export const lastHolder = ({ holder, previous }: Pick<LeaseRecord, 'holder' | 'previous'>): string =>
  holder ?? previous ?? 'unknown';

/** The confirmation of a death may follow an earlier revoke, which has already cleared the holder. */
export const isRevocable = ({ record }: LockLease, dead: boolean): boolean =>
  record.holder !== undefined || (dead && record.reason === 'revoked');

/** The lease that an operator has seen. The token keeps a later holder from being removed by mistake. */
export interface SeenLease {
  readonly token: number;
  readonly part?: string | undefined;
  readonly holder?: string | undefined;
}

/** Ended leases count too: the operator may mean one whose holder has just released it. */
export const leasesMatching = (leases: readonly LockLease[], seen: SeenLease): LockLease[] =>
  leases
    .filter(({ record }) => record.term === seen.token)
    .filter(({ part }) => seen.part === undefined || part === seen.part)
    .filter(({ record }) => seen.holder === undefined || lastHolder(record) === seen.holder);

/** Unlike an error message, it has the whole key, because long keys may differ only at the end. */
export const titleOf = ({ name, key }: LockId): string =>
  key === undefined ? `lock ${name} without a key` : `lock ${name} for key ${JSON.stringify(key)}`;

export const PLAIN_EFFECT =
  'A live holder stops at its next heartbeat. A waiter gets the lock when it has watched it for one whole lease, ' +
  "which counts from now or from that waiter's start, whichever is later.";
export const DEAD_EFFECT =
  'Waiters get the lock at once. If the process is in fact running, it works beside them until its next heartbeat, ' +
  'and only fencing protects your data.';

const ONCE_EFFECT =
  'A live runner is told to stop at its next heartbeat. The outcome of its work is then unknown, and callers that do not ' +
  'allow a repeat are refused until you resolve or forget the key.';

/** The effect of revoking this lease. */
export const effectOf = ({ part }: Pick<LockLease, 'part'>, dead: boolean): string =>
  part === 'once' ? ONCE_EFFECT : dead ? DEAD_EFFECT : PLAIN_EFFECT;
