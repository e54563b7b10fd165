/** The work of one lane: it adds each payment of its partition to a total, exactly once. */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import type { OwnedLane } from 'tenure/workforce';
import type { NextPayment } from './feed.js';

const documents = DynamoDBDocumentClient.from(new DynamoDBClient());
const TableName = process.env.TENURE_WORK_TABLE ?? 'tenure-work'; // or any table of yours

// #region shards-poll
export async function poll({ number, checkpoint, signal }: OwnedLane, nextPayment: NextPayment): Promise<void> {
  while (!signal.aborted) {
    const cursor = (checkpoint.value as number | undefined) ?? 0; // as the lane's last save left it, in any process
    const { id, amount } = await nextPayment(number, cursor, signal);
    const Update = {
      TableName,
      Key: { pk: `total#${number}`, sk: 'v1' },
      UpdateExpression: 'ADD amount :amount',
      ExpressionAttributeValues: { ':amount': amount },
    };
    await checkpoint.save(id, { documents, items: [{ Update }] }); // both commit, or neither
  }
}
// #endregion
