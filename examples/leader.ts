/**
 * Start any number of this program, and only the leader works: `npx tsx examples/leader.ts`. It needs a table
 * (TENURE_TABLE), and AWS credentials and a Region or AWS_ENDPOINT_URL_DYNAMODB. Besides a candidate's permissions, it
 * needs UpdateItem on its own item, `work#billing`.
 */
// #region leader
import { setTimeout as wait } from 'node:timers/promises';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { Election } from 'tenure';

const tableName = process.env.TENURE_TABLE ?? 'tenure';
const documents = DynamoDBDocument.from(new DynamoDBClient({}));

const election = new Election({ name: 'billing', tableName });
election.on('elected', ({ term }) => console.log(`leading term ${term}`));
election.on('lost', ({ term, reason }) => console.log(`term ${term} is over: ${reason}`));
election.on('error', (error) => console.error(error.message));
process.once('SIGTERM', () => election.close()); // a deploy: hand over to a standby, then exit

await election.run(async (leadership) => {
  while (!leadership.signal.aborted) {
    const charge = {
      TableName: tableName,
      Key: { pk: 'work#billing', sk: 'invoices' },
      UpdateExpression: 'ADD charged :one',
      ExpressionAttributeValues: { ':one': 1 },
    };
    // If the leader is paused just here, the fence rejects its write once its successor has started.
    await leadership.fence.write(documents, [{ Update: charge }]);
    await wait(200);
  }
});
// #endregion
