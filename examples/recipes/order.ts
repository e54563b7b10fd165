/** Adds to an order's total under its lock. It is also plain JavaScript. */
// #region locks-first
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { Mutex } from 'tenure/recipes';

const documents = DynamoDBDocument.from(new DynamoDBClient({}));
const TableName = process.env.TENURE_TABLE ?? 'tenure';
const Key = { pk: 'order#17', sk: 'total' };

const mutex = new Mutex({ name: 'orders', key: 'order-17', tableName: TableName });
await mutex.run(
  async ({ fence }) => {
    const { Item } = await documents.get({ TableName, Key, ConsistentRead: true });
    const total = (Item?.total ?? 0) + 30;
    const write = { Put: { TableName, Item: { ...Key, total } } };
    await fence.write(documents, [write]);
    console.log(`The total is ${total}`);
  },
  { signal: AbortSignal.timeout(30_000) },
);
// #endregion
