/** The order to die, which the work of these elections looks for: an item beside the election's record. */
import { type DynamoDBClient, UpdateItemCommand } from '@aws-sdk/client-dynamodb';

/** Its key. A candidate may read it: IAM lets it at all items of its own election. */
export const orderOf = (election: string) => ({ pk: { S: `election#${election}` }, sk: { S: 'die' } });

/** Orders the leader of this term to die. */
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
