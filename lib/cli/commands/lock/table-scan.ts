/** Finds the held leases of locks with a paged scan of the whole table. */

import { isUnreadable, type TenureError } from '../../../base/errors.js';
import { parseRecord } from '../../../lease/attributes.js';
import { partitionKey } from '../../../lease/key.js';
import { isLockName, KEYED_LOCK_PREFIX, lockPartition } from '../../../names/locks.js';
import type { LockId } from '../../../recipes/lock-keys.js';
import { type LockPart, mutexParts, onceParts, permitPart, readerPart, writerParts } from '../../../recipes/status.js';
import type { Connection } from '../../connection.js';
import { type ScanCondition, type ScanTally, scanItems } from '../../scan.js';
import { type LeaseView, viewOf } from './leases.js';

/** The JSON form of a row of `tenure lock ls`. Its field names are public: see docs/reference/cli.md. */
export interface HeldLease extends LockId, LeaseView {
  /** The time since the acquisition, which compares two hosts' clocks. */
  readonly heldMs: number;
}

/** Most items are fences and free leases, which need not be downloaded. */
const HELD_OR_REVOKED: ScanCondition = {
  expression: '(attribute_exists(#holder) OR #reason = :revoked)',
  names: { '#holder': 'holder', '#reason': 'reason' },
  values: { ':revoked': { S: 'revoked' } },
};

const LOCK_PARTITIONS = [
  /^election#lock#(?<name>[^#]+)#(?<key>.+)$/s,
  /^election#(?:mutex|lock)\.(?<name>.+)$/,
  /^election#semaphore\.(?<name>.+)\.(?<number>\d\d?)$/,
];

/** @param name default: all names */
export async function* heldLeases(
  { client, tableName }: Connection,
  name: string | undefined,
  tally: ScanTally,
  onMalformed: (error: TenureError) => void,
): AsyncGenerator<HeldLease> {
  const prefix = [
    name === undefined ? KEYED_LOCK_PREFIX : lockPartition(name, ''),
    ...['mutex', 'semaphore', 'lock'].map((kind) => partitionKey(`${kind}.${name ?? ''}`)),
  ];
  for await (const item of scanItems(client, tableName, { prefix, where: HELD_OR_REVOKED }, tally)) {
    const found = leaseAt(item.pk?.S ?? '', item.sk?.S ?? '');
    if (found === undefined || (name !== undefined && found.lock.name !== name)) continue;
    try {
      const record = parseRecord(found.part.place, item);
      const view = viewOf({ ...found.part, record });
      if (view.state !== 'free') yield { ...found.lock, ...view, heldMs: Math.max(0, Date.now() - record.acquiredAt) };
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      onMalformed(error);
    }
  }
}

/** The lease that is stored under these keys, if any is. */
function leaseAt(pk: string, sk: string): { lock: LockId; part: LockPart } | undefined {
  const groups = LOCK_PARTITIONS.map((pattern) => pattern.exec(pk)?.groups).find(Boolean);
  if (groups === undefined || !isLockName(groups.name)) return undefined;
  const lock = { name: groups.name, key: groups.key };
  const number = Number(groups.number ?? /\d+$/.exec(sk)?.[0] ?? 0);
  const parts = [
    ...mutexParts(lock),
    ...onceParts(lock),
    ...writerParts(lock),
    permitPart(lock, number),
    readerPart(lock, number),
  ];
  const part = parts.find(({ place }) => place.pk === pk && place.sk === sk);
  return part && { lock, part };
}
