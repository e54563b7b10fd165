/** Creates the work table. It is separate from the lease table, so that a flood of tasks cannot delay heartbeats. */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { show } from '../../../base/errors.js';
import { badOption, checkKeys } from '../../../base/option-checks.js';
import { warnOnce } from '../../../base/warnings.js';
import type { AnyDynamoDBClient } from '../../../dynamo/client.js';
import { enableTtl, ensureTable, otherTtl, ttlAttributeOf } from '../../../dynamo/table.js';
import { isTableName } from '../../../dynamo/table-name.js';
import { isClient } from '../../../dynamo/table-options.js';
import { TABLES } from '../../../names/tables.js';

/**
 * Creates a work table and its index for development and tests, and resolves when it is ready. An existing table is
 * checked, and its TTL is enabled if it is off. docs/tasks/guide.md has the schema for production.
 *
 * @param options.client determines the endpoint and Region
 * @param options.tableName the table's name, which must differ from the lease table's
 * @throws TenureError `BadOption` for an invalid option, an existing table without the index, or an eventually
 * consistent global table; errors from the SDK
 * @example
 * await createWorkTable({ client: new DynamoDBClient({ endpoint: 'http://127.0.0.1:8000' }), tableName: 'tenure-work' });
 */
export async function createWorkTable(options: { client: AnyDynamoDBClient; tableName: string }): Promise<void> {
  checkKeys('createWorkTable()', options, ['client', 'tableName']);
  const { tableName } = options;
  const client = options.client as DynamoDBClient;
  if (!isClient(client)) throw badOption('`client`', 'a DynamoDBClient', client);
  if (typeof tableName !== 'string' || !isTableName(tableName))
    throw badOption('`tableName`', 'the name of a table', tableName);
  const warning = await ensureWorkTable(client, tableName);
  if (warning !== undefined) warnOnce(warning, 'NoEffect');
}

/**
 * Does the work of {@link createWorkTable}, and completes that of an earlier call that failed.
 * @returns what may be wrong with the TTL of an existing table
 */
export async function ensureWorkTable(client: DynamoDBClient, tableName: string): Promise<string | undefined> {
  const { ttlAttribute } = TABLES.tasks;
  const { table, isNew } = await ensureTable(client, tableName, TABLES.tasks);
  if (table.MultiRegionConsistency === 'STRONG') return undefined; // it cannot have a TTL
  const found = isNew ? undefined : await ttlAttributeOf(client, tableName).catch((error: Error) => error);
  if (typeof found === 'string') return found === ttlAttribute ? undefined : otherTtl(tableName, found, ttlAttribute);
  try {
    await enableTtl(client, tableName, ttlAttribute);
    return undefined;
  } catch (error) {
    if (found === undefined) throw error;
    // The table may be complete, and the role may only lack these two actions.
    return (
      `The TTL of table ${show(tableName)} could neither be checked nor enabled (${found.message}). Unless it is on ` +
      `\`${ttlAttribute}\`, finished tasks will stay.`
    );
  }
}
