/** Validates the options `tableName` and `client`, which elections, recipes, clusters and the lease API share. */
import { badOption } from '../base/option-checks.js';

/** Whether the value can send commands, as a client of the SDK does. */
export const isClient = (value: unknown): boolean => typeof (value as { send?: unknown } | null)?.send === 'function';

/**
 * @param client may be `undefined`, for the default client
 * @throws TenureError `BadOption`
 */
export function checkTableOptions(tableName: unknown, client: unknown): void {
  if (typeof tableName !== 'string' || tableName === '') {
    throw badOption('`tableName`', 'the name or ARN of a DynamoDB table', tableName);
  }
  if (client !== undefined && !isClient(client)) {
    throw badOption('`client`', 'a DynamoDBClient or DynamoDBDocumentClient', client);
  }
}
