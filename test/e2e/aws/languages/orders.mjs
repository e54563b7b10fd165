/** Adds a line to an order under its lock, as python/orders.py does. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { Mutex } from 'tenure/recipes';

const client = DynamoDBDocument.from(new DynamoDBClient());
const { LOCKS_TABLE: tableName, ORDERS_TABLE: TableName } = process.env;

export async function handler({ order: id, line, stops }) {
  await new Mutex({ name: 'orders', key: id, tableName, client }).run(async ({ fence }) => {
    const { Item } = await client.get({ TableName, Key: { id }, ConsistentRead: true });
    if (stops) process.kill(process.pid, 'SIGSTOP');
    await sleep(200);
    const write = { Put: { TableName, Item: { id, lines: [...(Item?.lines ?? []), line] } } };
    await client.transactWrite({ TransactItems: [fence.check(), write] });
  });
}
