/** The orders to a leader: an item beside the election's record, which the leader's work polls. */
import { type DynamoDBClient, UpdateItemCommand } from '@aws-sdk/client-dynamodb';

export const ORDER_POLL_MS = 500;

/** Its key. IAM lets a candidate read all items of its own election. */
export const orderOf = (election: string) => ({ pk: { S: `election#${election}` }, sk: { S: 'order' } });

/** Tells the leader of this term to kill itself, or to start saving checkpoints. */
export async function orderLeader(
  client: DynamoDBClient,
  table: string,
  election: string,
  term: number,
  order: 'die' | 'save',
): Promise<void> {
  await client.send(
    new UpdateItemCommand({
      TableName: table,
      Key: orderOf(election),
      UpdateExpression: 'SET #order = :term',
      ExpressionAttributeNames: { '#order': order },
      ExpressionAttributeValues: { ':term': { N: String(term) } },
    }),
  );
}
