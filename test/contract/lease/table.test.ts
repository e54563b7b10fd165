/** `createTable` is idempotent, and rejects an existing table with a different key. */
import { randomBytes } from 'node:crypto';
import {
  CreateTableCommand,
  DescribeTableCommand,
  type DynamoDBClient,
  PutItemCommand,
} from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import { afterAll, beforeAll, expect, inject, test } from 'vitest';
import { createTable } from '../../../lib/dynamo/table.js';
import { engineClient } from '../../../lib/local/engine/engine.js';

let client: DynamoDBClient;
beforeAll(() => {
  client = engineClient(inject('engines').main.endpoint);
});
afterAll(() => client.destroy());

const fresh = () => `table-${randomBytes(6).toString('hex')}`;

test("has the protocol's key, and a stream of new and old images", async () => {
  const tableName = fresh();
  await createTable({ client, tableName });
  const { Table } = await client.send(new DescribeTableCommand({ TableName: tableName }));
  expect(Table).toMatchObject({
    TableStatus: 'ACTIVE',
    KeySchema: [
      { AttributeName: 'pk', KeyType: 'HASH' },
      { AttributeName: 'sk', KeyType: 'RANGE' },
    ],
    BillingModeSummary: { BillingMode: 'PAY_PER_REQUEST' },
    StreamSpecification: { StreamEnabled: true, StreamViewType: 'NEW_AND_OLD_IMAGES' },
  });
});

test('is unchanged if it already exists, also with a document client', async () => {
  const tableName = fresh();
  await createTable({ client, tableName });
  await client.send(
    new PutItemCommand({ TableName: tableName, Item: { pk: { S: 'p' }, sk: { S: 's' }, kept: { N: '1' } } }),
  );
  const documents = DynamoDBDocumentClient.from(client);
  await createTable({ client: documents, tableName });
  const { Item } = await documents.send(new GetCommand({ TableName: tableName, Key: { pk: 'p', sk: 's' } }));
  expect(Item).toMatchObject({ kept: 1 });
});

test('can be created concurrently', async () => {
  const tableName = fresh();
  await Promise.all(Array.from({ length: 5 }, () => createTable({ client, tableName })));
});

test.each([
  ['one attribute', [['pk', 'S']], 'pk HASH S'],
  [
    'a number',
    [
      ['pk', 'S'],
      ['sk', 'N'],
    ],
    'pk HASH S, sk RANGE N',
  ],
  [
    'other names',
    [
      ['PK', 'S'],
      ['SK', 'S'],
    ],
    'PK HASH S, SK RANGE S',
  ],
] as const)('with a key of %s is rejected', async (_, key, found) => {
  const tableName = fresh();
  await client.send(
    new CreateTableCommand({
      TableName: tableName,
      BillingMode: 'PAY_PER_REQUEST',
      AttributeDefinitions: key.map(([AttributeName, AttributeType]) => ({ AttributeName, AttributeType })),
      KeySchema: key.map(([AttributeName], n) => ({ AttributeName, KeyType: n === 0 ? 'HASH' : 'RANGE' })),
    }),
  );
  await expect(createTable({ client, tableName })).rejects.toMatchObject({
    code: 'BadOption',
    message: expect.stringContaining(`expected pk (HASH, S) and sk (RANGE, S), found ${found}`),
  });
});

test('with a keys-only stream is rejected, unless no stream is requested', async () => {
  const tableName = fresh();
  await client.send(
    new CreateTableCommand({
      TableName: tableName,
      BillingMode: 'PAY_PER_REQUEST',
      AttributeDefinitions: ['pk', 'sk'].map((AttributeName) => ({ AttributeName, AttributeType: 'S' })),
      KeySchema: ['pk', 'sk'].map((AttributeName, n) => ({ AttributeName, KeyType: n === 0 ? 'HASH' : 'RANGE' })),
      StreamSpecification: { StreamEnabled: true, StreamViewType: 'KEYS_ONLY' },
    }),
  );
  await expect(createTable({ client, tableName })).rejects.toMatchObject({
    code: 'BadOption',
    message: expect.stringContaining('a stream of KEYS_ONLY'),
  });
  await createTable({ client, tableName, stream: false });
});

test('any other failure is propagated', async () => {
  const refused = Object.assign(new Error('not for you'), { name: 'AccessDeniedException' });
  const closed = { send: () => Promise.reject(refused), config: {} } as unknown as DynamoDBClient;
  await expect(createTable({ client: closed, tableName: 'odd' })).rejects.toBe(refused);
});

test('a description without a key is not a lease table', async () => {
  const send = async (command: object) =>
    command instanceof DescribeTableCommand ? { Table: { TableStatus: 'ACTIVE' } } : {};
  const odd = { send, config: {} } as unknown as DynamoDBClient;
  await expect(createTable({ client: odd, tableName: 'odd' })).rejects.toMatchObject({ code: 'BadOption' });
});

const standIn = { send: () => Promise.reject(new Error('it was sent')) };
test.each<[string, unknown, RegExp]>([
  ['no options', undefined, /The options of createTable\(\) must be an object, but is undefined/],
  ['no client', { tableName: 'odd' }, /`client` of createTable\(\) must be a DynamoDBClient, but is undefined/],
  [
    'no name',
    { client: standIn, tableName: '' },
    /`tableName` of createTable\(\) must be the name of a table: 3 to 255 letters, .*, but is ""/,
  ],
  [
    'a value that is not a boolean',
    { client: standIn, tableName: 'odd', stream: 'yes' },
    /`stream` of createTable\(\) must be true or false/,
  ],
])('%s: rejected before anything is sent', async (_, options, message) => {
  await expect(createTable(options as Parameters<typeof createTable>[0])).rejects.toMatchObject({
    code: 'BadOption',
    message: expect.stringMatching(message),
  });
});
