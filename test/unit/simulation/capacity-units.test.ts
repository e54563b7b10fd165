/** The bill of a transaction, as AWS documents it: twice the size of each item, whatever becomes of it. */
import { TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb';
import { expect, test } from 'vitest';
import { meter } from '../../support/capacity-units.js';
import { MemoryTable } from '../../support/memory-table/memory-table.js';

const partOf = (sk: string, ConditionExpression: string) => ({
  TableName: 'table',
  Key: { pk: { S: 'a' }, sk: { S: sk } },
  ConditionExpression,
  ExpressionAttributeNames: { '#text': 'text' },
});

test.each([
  ['commits', 'attribute_exists(#text)', 2],
  ['is cancelled', 'attribute_not_exists(#text)', 1],
])('a transaction that %s is billed for its update and its condition check', (_, condition, items) => {
  const table = new MemoryTable();
  const check = partOf('large', condition);
  table.items.set('a large', { ...check.Key, text: { S: 'x'.repeat(2_500) } });
  const units = meter(table);
  const setting = { UpdateExpression: 'SET #text = :text', ExpressionAttributeValues: { ':text': { S: 'x' } } };
  const TransactItems = [{ Update: { ...partOf('small', ''), ...setting } }, { ConditionCheck: check }];
  const send = () => table.serve(new TransactWriteItemsCommand({ TransactItems }));
  if (items === 1) expect(send).toThrow('cancelled');
  else send();
  expect([table.items.size, units.writes]).toEqual([items, 2 * (1 + 3)]);
});
