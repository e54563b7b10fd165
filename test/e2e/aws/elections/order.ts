/** The kill command: an item beside the election's record, which the leader's work polls. */
import { type DynamoDBClient, UpdateItemCommand } from '@aws-sdk/client-dynamodb';

/** Its key. IAM lets a candidate read all items of its own election. */
export const orderOf = (election: string) => ({ pk: { S: `election#${election}` }, sk: { S: 'die' } });

/** Tells the leader of this term to kill itself. */
export async function orderDeath(client: DynamoDBClient, table: string, election: string, term: number): Promise<void> {
  await client.send(
    new UpdateItemCommand({
      TableName: table,
      Key: orderOf(election),
      UpdateExpression: 'SET term = :term',
      ExpressionAttributeValues: { ':term': { N: String(term) } },
    }),
  );
}
