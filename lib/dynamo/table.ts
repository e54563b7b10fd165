/**
 * Creates the lease table for development and tests. In production the CDK constructs create it, with backups and
 * protection.
 */
import {
  CreateTableCommand,
  DescribeTableCommand,
  type DynamoDBClient,
  type TableDescription,
  UpdateTimeToLiveCommand,
  waitUntilTableExists,
} from '@aws-sdk/client-dynamodb';
import { show, TenureError } from '../base/errors.js';
import { warnOnce } from '../base/warnings.js';
import { TABLES, tableSchema } from '../names/tables.js';
import type { AnyDynamoDBClient } from './client.js';
import { type Command, type Sender, sendCommand } from './send.js';
import { isTableName } from './table-name.js';

const KEY = 'pk HASH S, sk RANGE S';

/**
 * Creates an on-demand lease table with the string keys `pk` and `sk`, and resolves when it is active. Its TTL
 * deletes unused locks and barriers. If the table exists, only its key and stream are checked. For development and tests.
 *
 * @param options.client determines the endpoint and Region
 * @param options.tableName the table's name
 * @param options.stream whether to enable the change stream, which `tenure watch`, `status`, `history` and the console
 * read. Default: true. Large test suites on DynamoDB Local run faster without it: writes slow down as streams grow, to
 * a third of their speed after 7,000 changes
 * @throws TenureError `BadOption` for an invalid option, or an existing table with a different key or stream type. SDK
 * errors pass through
 * @example
 * await createTable({ client: new DynamoDBClient({ endpoint: 'http://127.0.0.1:8000' }), tableName: 'tenure' });
 */
export async function createTable(options: {
  client: AnyDynamoDBClient;
  tableName: string;
  stream?: boolean | undefined;
}): Promise<void> {
  const { client, tableName, stream } = checkOptions(options);
  let isNew = true;
  try {
    await sendTableCommand(
      client,
      new CreateTableCommand({
        TableName: tableName,
        ...tableSchema(TABLES.elections),
        ...(stream && { StreamSpecification: { StreamEnabled: true, StreamViewType: 'NEW_AND_OLD_IMAGES' } }),
      }),
    );
  } catch (error) {
    if (!(error instanceof Error) || error.name !== 'ResourceInUseException') throw error;
    isNew = false;
  }
  const Table = await activeTable(client, tableName);
  if (isNew) await enableTtl(client, tableName, TABLES.elections.ttlAttribute);
  const key = describeKey(Table);
  if (key !== KEY) {
    throw new TenureError(
      'BadOption',
      `Table ${show(tableName)} exists with a different key: expected pk (HASH, S) and sk (RANGE, S), found ${key}. ` +
        'Choose another `tableName`; this one was left untouched.',
    );
  }
  const { StreamEnabled, StreamViewType } = Table?.StreamSpecification ?? {};
  if (stream && StreamEnabled && StreamViewType !== 'NEW_AND_OLD_IMAGES') {
    throw new TenureError(
      'BadOption',
      `Table ${show(tableName)} exists with a stream of ${StreamViewType}, but leadership changes require ` +
        'NEW_AND_OLD_IMAGES. If nothing reads that stream, re-enable it with new and old images; or pass ' +
        '`stream: false` to do without change events. The table was left untouched.',
    );
  }
}

/** The table works without a TTL, so a role that may only create tables gets a warning. */
async function enableTtl(client: Sender, TableName: string, AttributeName: string): Promise<void> {
  const command = new UpdateTimeToLiveCommand({ TableName, TimeToLiveSpecification: { Enabled: true, AttributeName } });
  await sendTableCommand(client, command).catch((error: Error) => {
    const failure = `The TTL of table ${show(TableName)} could not be enabled (${error.message})`;
    warnOnce(`${failure}, so unused locks and barriers will stay. Enable it on \`${AttributeName}\`.`, 'NoEffect');
  });
}

/** Sends a command that creates, changes or describes a table. These are slower than requests for items. */
export const sendTableCommand = <Output>(client: Sender, command: Command<Output>): Promise<Output> =>
  sendCommand(client, command, { timeoutMs: 30_000 });

/** Rejects with the client's error. */
export async function describeTable(client: Sender, tableName: string): Promise<TableDescription | undefined> {
  return (await sendTableCommand(client, new DescribeTableCommand({ TableName: tableName }))).Table;
}

/** Waits until the table is active, and describes it. */
export async function activeTable(client: DynamoDBClient, tableName: string): Promise<TableDescription | undefined> {
  const send = (command: DescribeTableCommand) => sendTableCommand(client, command);
  const waiter = {
    client: { config: client.config, send } as DynamoDBClient,
    maxWaitTime: 60,
    minDelay: 1,
    maxDelay: 2,
  };
  await waitUntilTableExists(waiter, { TableName: tableName });
  return describeTable(client, tableName);
}

/** Describes the table's key if it is not that of a lease table; otherwise returns undefined. */
export async function unexpectedKey(client: DynamoDBClient, tableName: string): Promise<string | undefined> {
  const key = describeKey(await describeTable(client, tableName));
  return key === KEY ? undefined : key;
}

function describeKey(table: TableDescription | undefined): string {
  const types = new Map(table?.AttributeDefinitions?.map((a) => [a.AttributeName, a.AttributeType]));
  return (table?.KeySchema ?? [])
    .map((k) => `${k.AttributeName} ${k.KeyType} ${types.get(k.AttributeName)}`)
    .join(', ');
}

function checkOptions(options: { client: AnyDynamoDBClient; tableName: string; stream?: boolean | undefined }) {
  const reject = (what: string, expected: string, found: unknown) => {
    throw new TenureError('BadOption', `${what} of createTable() must be ${expected}, but is ${show(found)}.`);
  };
  if (typeof options !== 'object' || options === null)
    reject('The options', 'an object { client, tableName }', options);
  const { client, tableName, stream = true, ...others } = options;
  if (Object.keys(others).length > 0) {
    warnOnce(
      `createTable() ignores the unknown options ${show(Object.keys(others))}. It accepts: client, tableName, stream.`,
    );
  }
  if (typeof (client as { send?: unknown } | null)?.send !== 'function') reject('`client`', 'a DynamoDBClient', client);
  if (typeof tableName !== 'string' || !isTableName(tableName)) {
    reject('`tableName`', 'the name of a table: 3 to 255 letters, digits, `.`, `_` or `-`', tableName);
  }
  if (typeof stream !== 'boolean') reject('`stream`', 'true or false', stream);
  return { client: client as DynamoDBClient, tableName, stream };
}
