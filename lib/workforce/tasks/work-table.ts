/** Creates the work table. It is separate from the lease table, so that a flood of tasks cannot delay heartbeats. */
import { CreateTableCommand, type DynamoDBClient, UpdateTimeToLiveCommand } from '@aws-sdk/client-dynamodb';
import { show, TenureError } from '../../base/errors.js';
import { badOption, checkKeys } from '../../base/option-checks.js';
import type { AnyDynamoDBClient } from '../../dynamo/client.js';
import { activeTable, sendTableCommand } from '../../dynamo/table.js';
import { isTableName } from '../../dynamo/table-name.js';
import { TABLES, tableSchema } from '../../names/tables.js';
import { OPEN_INDEX } from './dynamodb.js';

/**
 * Creates a work table and its index for development and tests, and resolves when it is ready. An existing table is
 * left unchanged. docs/guides/tasks.md has the schema for production.
 *
 * @param options.client determines the endpoint and Region
 * @param options.tableName the table's name, which must differ from the lease table's
 * @throws TenureError `BadOption` for an invalid option or an existing table without the index; errors from the SDK
 * @example
 * await createWorkTable({ client: new DynamoDBClient({ endpoint: 'http://127.0.0.1:8000' }), tableName: 'tenure-work' });
 */
export async function createWorkTable(options: { client: AnyDynamoDBClient; tableName: string }): Promise<void> {
  checkKeys('createWorkTable()', options, ['client', 'tableName']);
  const { tableName } = options;
  const client = options.client as DynamoDBClient;
  if (typeof client?.send !== 'function') throw badOption('`client`', 'a DynamoDBClient', client);
  if (typeof tableName !== 'string' || !isTableName(tableName))
    throw badOption('`tableName`', 'the name of a table', tableName);
  const isNew = await create(client, tableName);
  const Table = await activeTable(client, tableName);
  if (!Table?.GlobalSecondaryIndexes?.some(({ IndexName }) => IndexName === OPEN_INDEX)) {
    throw new TenureError(
      'BadOption',
      `Table ${show(tableName)} exists without an index ${show(OPEN_INDEX)}, so it is not a table of tasks. ` +
        'Choose another `tableName`; this one was left untouched.',
    );
  }
  if (!isNew) return;
  const TimeToLiveSpecification = { Enabled: true, AttributeName: TABLES.tasks.ttlAttribute };
  await sendTableCommand(client, new UpdateTimeToLiveCommand({ TableName: tableName, TimeToLiveSpecification }));
}

/** Returns false if the table already exists. */
async function create(client: DynamoDBClient, tableName: string): Promise<boolean> {
  const command = new CreateTableCommand({
    TableName: tableName,
    ...tableSchema(TABLES.tasks),
  });
  try {
    await sendTableCommand(client, command);
    return true;
  } catch (error) {
    if (error instanceof Error && error.name === 'ResourceInUseException') return false;
    throw error;
  }
}
