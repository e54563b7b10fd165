/** Finds the unknown outcomes of a name in the table's index, at a cost that does not depend on the number of results. */
import { QueryCommand } from '@aws-sdk/client-dynamodb';
import { isUnreadable, show, TenureError } from '../../base/errors.js';
import { withClassifiedErrors } from '../../dynamo/failure.js';
import type { Item } from '../../dynamo/item.js';
import { pages } from '../../dynamo/paging.js';
import type { ScanTally } from '../../dynamo/scan.js';
import { sendCommand } from '../../dynamo/send.js';
import { lockPartition } from '../../names/locks.js';
import { ONCE_INDEX } from '../../names/tables.js';
import type { RecipeContext } from '../context.js';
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

export function onceKeyIn(item: Item, name: string, key: string, wall = Date.now()): OnceKey | undefined {
  const status = onceStatusOf(parseOnce(oncePart({ name, key }).place, item), wall);
  return status && { name, key, ...status };
}

export async function* unknownKeys(
  { client, tableName, name, tableTime }: Pick<RecipeContext, 'client' | 'tableName' | 'name' | 'tableTime'>,
  onMalformed: (error: TenureError) => void,
  tally: ScanTally = { items: 0, readUnits: 0 },
): AsyncGenerator<OnceKey> {
  const prefix = lockPartition(name, '');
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
      let found: OnceKey | undefined;
      try {
        found = onceKeyIn(item, name, item.pk!.S!.slice(prefix.length), wall);
      } catch (error) {
        if (!isUnreadable(error)) throw error;
        onMalformed(error);
      }
      if (found?.state === 'unknown') yield found;
    }
  }
}

function explainMissingIndex(error: TenureError): never {
  if (error.code !== 'RequestInvalid') throw error;
  const remedy = 'If the table lacks the index, add it with `onceIndex`, or scan with `tenure once ls NAME --unknown`.';
  throw new TenureError('RequestInvalid', `${error.message} ${remedy}`, { cause: error });
}
