/** Finds the unknown outcomes of a name in the table's index, at a cost that does not depend on the number of results. */
import { QueryCommand } from '@aws-sdk/client-dynamodb';
import { advised } from '../../base/advised-command.js';
import { isUnreadable, show, TenureError } from '../../base/errors.js';
import { withClassifiedErrors } from '../../dynamo/failure.js';
import type { Item } from '../../dynamo/item.js';
import { pages } from '../../dynamo/paging.js';
import type { ScanTally } from '../../dynamo/scan.js';
import { sendCommand } from '../../dynamo/send.js';
import type { LeaseRecord } from '../../lease/record.js';
import { KEYED_LOCK_PREFIX, lockPartition } from '../../names/locks.js';
import { ONCE_INDEX } from '../../names/tables.js';
import type { RecipeContext } from '../context.js';
import type { OnceRecord } from '../once-store.js';
import { oncePart } from '../status.js';
import { parseOnce } from './dynamodb.js';
import { type OnceStatus, onceStatusOf } from './status.js';

/** A key and its last try. It is also the JSON form of a row of `tenure once ls`, so its field names are public. */
export interface OnceKey extends OnceStatus {
  /** The kind of work. */
  readonly name: string;
  /** The piece of work. */
  readonly key: string;
}

/** A key whose work has started, and has no result. */
export interface UnfinishedKey {
  /** Its state rests on a comparison of the runner's clock with the reader's. */
  readonly found: OnceKey;
  readonly lease: LeaseRecord;
}

/** Without a `name`, the keys of all names are read. */
export type IndexedTable = Pick<RecipeContext, 'client' | 'tableName' | 'tableTime'> & { readonly name?: string };

type OnMalformed = (error: TenureError) => void;

const PARTITION = /^election#lock#([^#]+)#(.+)$/s;

const recordIn = (item: Item, name: string, key: string): OnceRecord => parseOnce(oncePart({ name, key }).place, item);

export function onceKeyIn(item: Item, name: string, key: string): OnceKey | undefined {
  const status = onceStatusOf(recordIn(item, name, key), Date.now());
  return status && { name, key, ...status };
}

export async function* unknownKeys(
  table: IndexedTable,
  onMalformed: OnMalformed,
  tally?: ScanTally,
): AsyncGenerator<OnceKey> {
  for await (const { found } of unfinishedKeys(table, onMalformed, tally)) if (found.state === 'unknown') yield found;
}

export async function* unfinishedKeys(
  { client, tableName, name, tableTime }: IndexedTable,
  onMalformed: OnMalformed,
  tally: ScanTally = { items: 0, readUnits: 0 },
): AsyncGenerator<UnfinishedKey> {
  const prefix = name === undefined ? KEYED_LOCK_PREFIX : lockPartition(name, '');
  const query = (from: Item | undefined) =>
    new QueryCommand({
      TableName: tableName,
      IndexName: ONCE_INDEX.name,
      KeyConditionExpression: '#state = :started',
      FilterExpression: 'begins_with(pk, :prefix)',
      ExpressionAttributeNames: { '#state': 'state' },
      ExpressionAttributeValues: { ':started': { S: 'started' }, ':prefix': { S: prefix } },
      ReturnConsumedCapacity: 'TOTAL',
      ExclusiveStartKey: from,
    });
  const read = (from: Item | undefined) =>
    withClassifiedErrors(
      () => `The query of the index ${show(ONCE_INDEX.name)} of table ${show(tableName)}`,
      () => sendCommand(client, query(from)),
    ).catch(explainMissingIndex);
  for await (const page of pages(read)) {
    const wall = tableTime(); // not later, when a slow consumer would find every heartbeat old
    tally.items += page.ScannedCount ?? 0;
    tally.readUnits += page.ConsumedCapacity?.CapacityUnits ?? 0;
    for (const item of page.Items ?? []) {
      const unfinished = unfinishedIn(item, wall, onMalformed);
      if (unfinished !== undefined) yield unfinished;
    }
  }
}

function unfinishedIn(item: Item, wall: number, onMalformed: OnMalformed): UnfinishedKey | undefined {
  const [, name, key] = PARTITION.exec(item.pk!.S!) ?? [];
  if (name === undefined || key === undefined) return undefined;
  try {
    const record = recordIn(item, name, key);
    return { found: { name, key, ...onceStatusOf(record, wall)! }, lease: record.lease };
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    onMalformed(error);
    return undefined;
  }
}

function explainMissingIndex(error: TenureError): never {
  if (error.code !== 'RequestInvalid') throw error;
  const remedy =
    `If the table lacks the index, add it with \`onceIndex\` or ${advised('table create --once-index')}, or scan ` +
    `with ${advised('once ls NAME --unknown')}.`;
  throw new TenureError('RequestInvalid', `${error.message} ${remedy}`, { cause: error });
}
