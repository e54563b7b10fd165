/** Creates the work's own table in the local engine. Run it with `tenure dev --work dev.ts`, and never deploy it. */
// #region own-table
import { DynamoDB } from '@aws-sdk/client-dynamodb';

export { lead } from './work.js';

const dynamo = new DynamoDB();
const { TableNames } = await dynamo.listTables();
if (!TableNames?.includes('orders')) {
  await dynamo.createTable({
    TableName: 'orders',
    BillingMode: 'PAY_PER_REQUEST',
    KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
    AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
  });
}
// #endregion
