/** Paginated reads. */
import { QueryCommand } from '@aws-sdk/client-dynamodb';
import type { CallOptions } from '../base/call-options.js';
import { type Item, toItem } from './item.js';
import { type Sender, sendCommand } from './send.js';

/**
 * Yields each page of a `Query` or `Scan`. The SDK's paginators require a `DynamoDBClient`, and cannot wrap each request.
 * @param read sends the request with this `ExclusiveStartKey`
 */
export async function* pages<Page extends { readonly LastEvaluatedKey?: Item | undefined }>(
  read: (from: Item | undefined) => Promise<Page>,
): AsyncGenerator<Page> {
  let from: Item | undefined;
  do {
    const page = await read(from);
    yield page;
    from = page.LastEvaluatedKey;
  } while (from !== undefined);
}

/** Reads all items of a partition whose sort keys begin with `prefix`, if it is given, strongly consistent. Rejects with the client's error. */
export async function itemsWithPrefix(
  client: Sender,
  tableName: string,
  { pk, prefix }: { readonly pk: string; readonly prefix?: string },
  options?: CallOptions,
): Promise<Item[]> {
  const query = {
    TableName: tableName,
    KeyConditionExpression: prefix === undefined ? '#pk = :pk' : '#pk = :pk AND begins_with(#sk, :sk)',
    ExpressionAttributeNames: { '#pk': 'pk', ...(prefix !== undefined && { '#sk': 'sk' }) },
    ExpressionAttributeValues: toItem({ ':pk': pk, ...(prefix !== undefined && { ':sk': prefix }) }),
    ConsistentRead: true,
  };
  const items: Item[] = [];
  for await (const page of pages((from) =>
    sendCommand(client, new QueryCommand({ ...query, ExclusiveStartKey: from }), options),
  )) {
    items.push(...(page.Items ?? []));
  }
  return items;
}
