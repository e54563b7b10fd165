/** Reading items that stand next to each other in a partition. */
import type { QueryCommandOutput } from '@aws-sdk/client-dynamodb';
import { QueryCommand } from '#dynamodb';
import type { Sender } from './client.js';
import { type Item, toItem } from './item.js';

/** All items of a partition whose sort keys begin with `prefix`, by strongly consistent reads. Rejects with what the client threw. */
export async function itemsWithPrefix(
  client: Sender,
  tableName: string,
  { pk, prefix }: { readonly pk: string; readonly prefix: string },
): Promise<Item[]> {
  const items: Item[] = [];
  let from: Item | undefined;
  do {
    const command = new QueryCommand({
      TableName: tableName,
      KeyConditionExpression: '#pk = :pk AND begins_with(#sk, :sk)',
      ExpressionAttributeNames: { '#pk': 'pk', '#sk': 'sk' },
      ExpressionAttributeValues: toItem({ ':pk': pk, ':sk': prefix }),
      ConsistentRead: true,
      ExclusiveStartKey: from,
    });
    const page: QueryCommandOutput = await client.send(command);
    items.push(...(page.Items ?? []));
    from = page.LastEvaluatedKey;
  } while (from !== undefined);
  return items;
}
