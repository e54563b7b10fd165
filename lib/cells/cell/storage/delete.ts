/** Deletes a cell's items. The caller sees to it that no gateway serves the cell. */
import { Readable } from 'node:stream';
import { QueryCommand } from '@aws-sdk/client-dynamodb';
import { type Item, itemBytes, toItem } from '../../../dynamo/item.js';
import { pages } from '../../../dynamo/paging.js';
import { sendCommand } from '../../../dynamo/send.js';
import { UNIT_BYTES } from '../../../log/store.js';
import { removeRescue, rescuesIn } from '../recovery/rescue.js';
import { snapshotsOf } from '../snapshot/dynamodb.js';
import type { Pace } from '../writing/pace.js';
import { logPartitionOf, RING } from './dynamodb.js';
import { readOwnItems, writeIdentity } from './identity.js';
import { type CellPlace, deleteItem, keyIn, partitionOf, sent } from './place.js';

/** A gateway's role has no batch writes. */
const CONCURRENT_DELETES = 16;

/**
 * The identity is marked first and deleted last. So no gateway starts on a part of the cell, and an interrupted call can be repeated.
 * @param strays returns what only a scan finds: the logs of earlier cells of this name, and chunks that nothing lists
 */
export async function deleteCell(place: CellPlace, strays: () => AsyncIterable<Item>, pace: Pace): Promise<void> {
  const { items, stored, head = stored?.head } = await pace.run(() => readOwnItems(place));
  if (head !== undefined) {
    const marked = { head, table: place.tableName, ...stored, isRestoring: true, isDeleting: true };
    await pace.run(() => writeIdentity(place, marked), 1);
  }
  const rescues = rescuesIn(items);
  const incarnations = new Set(
    [head, stored?.head, stored?.continues, ...rescues].flatMap((of) => of?.incarnation ?? []),
  );
  for (const incarnation of incarnations)
    await deleteAll(place, itemsIn(place, logPartitionOf(place.name, incarnation), pace), pace);
  await deleteSnapshots(place, pace);
  for (const rescue of rescues) await removeRescue(place, rescue, pace);
  await deleteAll(place, strays(), pace);
  const rest = Readable.from(itemsIn(place, partitionOf(place.name), pace));
  await deleteAll(
    place,
    rest.filter(({ sk }: Item) => sk!.S !== 'identity'),
    pace,
  );
  await pace.run(() => deleteItem(place, keyIn(place, 'identity')), 1);
}

export async function deleteSnapshots(place: CellPlace, pace: Pace): Promise<void> {
  const snapshots = snapshotsOf(place, RING);
  const current = (await pace.run(() => readOwnItems(place))).items.snapshot?.id?.S;
  for (const snapshot of await pace.run(() => snapshots.attempts())) await snapshots.remove(snapshot, pace);
  if (current !== undefined) await snapshots.remove({ id: current }, pace); // its attempt item may be missing
  await pace.run(() => deleteItem(place, keyIn(place, 'snapshot')), 1);
}

function deleteAll(place: CellPlace, items: AsyncIterable<Item>, pace: Pace): Promise<void> {
  const remove = (item: Item) =>
    pace.run(() => deleteItem(place, { pk: item.pk!, sk: item.sk! }), Math.ceil(itemBytes(item) / UNIT_BYTES));
  return Readable.from(items).forEach(remove, { concurrency: CONCURRENT_DELETES });
}

async function* itemsIn(place: CellPlace, pk: string, pace: Pace): AsyncGenerator<Item> {
  const query = {
    TableName: place.tableName,
    KeyConditionExpression: '#pk = :pk',
    ExpressionAttributeNames: { '#pk': 'pk' },
    ExpressionAttributeValues: toItem({ ':pk': pk }),
    ConsistentRead: true,
  };
  const read = (from: Item | undefined) =>
    sent(place, () => sendCommand(place.client, new QueryCommand({ ...query, ExclusiveStartKey: from })));
  for await (const { Items = [] } of pages((from) => pace.run(() => read(from)))) yield* Items;
}
