/** The rule for transaction conflicts, while the test keeps one transaction in progress. */
import { EventEmitter, once } from 'node:events';
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { expect, inject, onTestFinished, test } from 'vitest';
import { startConflictProxy } from '../../support/dynamo-rules/conflict-proxy.js';
import { freshTable, workTableOf } from '../../support/table.js';

/** Starts a transaction that writes the item `written`, and checks `condition` on the item `checked`. */
async function inProgress(condition = 'attribute_not_exists(id)') {
  const events = new EventEmitter();
  // Only the first transaction finds a listener, and waits.
  const whileOccupied = async () => events.emit('occupied') && once(events, 'finish');
  const { endpoint, seen, stop } = await startConflictProxy(inject('engines').main.endpoint, { whileOccupied });
  onTestFinished(stop);
  const table = await freshTable();
  const TableName = await workTableOf(table);
  const { region, credentials } = table.client.config;
  const db = new DynamoDB({ endpoint, region, credentials, maxAttempts: 1, defaultsMode: 'legacy' });
  const key = (id: string) => ({ TableName, Key: { id: { S: id } } });
  const item = (id: string) => ({ TableName, Item: { id: { S: id } } });
  const check = (id: string) => ({ ConditionCheck: { ...key(id), ConditionExpression: condition } });
  const input = {
    TransactItems: [{ Put: item('written') }, check('checked')],
    ClientRequestToken: crypto.randomUUID(),
  };
  const sent = db.transactWriteItems(input);
  await once(events, 'occupied');
  const finish = () => {
    events.emit('finish');
    return sent;
  };
  return { db, key, item, check, input, seen, finish };
}

test.each(['written', 'checked'])('the %s item is occupied until the transaction ends', async (id) => {
  const { db, key, item, check, seen, finish } = await inProgress();
  const refused = { name: 'TransactionConflictException' };
  await expect(db.putItem(item(id))).rejects.toMatchObject(refused);
  await expect(db.updateItem(key(id))).rejects.toMatchObject(refused);
  await expect(db.deleteItem(key(id))).rejects.toMatchObject(refused);
  const cancelled = { CancellationReasons: [{ Code: 'None' }, { Code: 'TransactionConflict' }] };
  const [writes, reads] = [
    [{ Put: item('other') }, check(id)],
    [{ Get: key('other') }, { Get: key(id) }],
  ];
  await expect(db.transactWriteItems({ TransactItems: writes })).rejects.toMatchObject(cancelled);
  await expect(db.transactGetItems({ TransactItems: reads })).rejects.toMatchObject(cancelled);
  await finish();
  await db.putItem(item(id));
  expect(seen).toEqual({ transactions: 1, cancelled: 2, refused: 3 });
});

test('plain reads and other items are not affected', async () => {
  const { db, key, item, seen, finish } = await inProgress();
  expect((await db.getItem(key('written'))).Item).toBeUndefined();
  await db.putItem(item('other'));
  await db.transactWriteItems({ TransactItems: [{ Put: item('other') }] });
  await finish();
  expect(seen).toEqual({ transactions: 2, cancelled: 0, refused: 0 });
});

test('a copy with the same token is in progress, not cancelled', async () => {
  const { db, input, finish } = await inProgress();
  await expect(db.transactWriteItems(input)).rejects.toMatchObject({ name: 'TransactionInProgressException' });
  await finish();
});

test('a transaction whose condition fails frees its items', async () => {
  const { db, item, finish } = await inProgress('attribute_exists(id)');
  await expect(finish()).rejects.toMatchObject({ name: 'TransactionCanceledException' });
  await db.putItem(item('checked'));
});
