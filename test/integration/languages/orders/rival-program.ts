/** Adds lines to an order under its lock, until it is killed. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { Mutex } from 'tenure/recipes';

const client = DynamoDBDocument.from(new DynamoDBClient());
const TableName = process.env.ORDERS_TABLE!;
const id = process.argv[2]!;
const mutex = new Mutex({ name: 'orders', key: id, tableName: process.env.LOCKS_TABLE!, client });

for (let count = 0; ; count++) {
  const line = `node-${process.pid}-${count}`;
  await mutex.run(async ({ fence }) => {
    const { Item } = await client.get({ TableName, Key: { id }, ConsistentRead: true });
    await sleep(100);
    const write = { Put: { TableName, Item: { id, lines: [...(Item?.lines ?? []), line] } } };
    await client.transactWrite({ TransactItems: [fence.check(), write] });
  });
  console.log('added', line);
}
