/** A separate table for a test file. */

import { randomBytes } from 'node:crypto';
import type { DynamoDBClient, DynamoDBClientConfig } from '@aws-sdk/client-dynamodb';
import {
  CreateTableCommand,
  GetItemCommand,
  PutItemCommand,
  QueryCommand,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb';
import { inject } from 'vitest';
import type { Item } from '../../lib/dynamo/item.js';
import { createTable } from '../../lib/dynamo/table.js';
import { rosterKey } from '../../lib/election/roster/roster-store.js';
import { partitionKey } from '../../lib/lease/key.js';
import { engineClient } from '../../lib/local/engine/engine.js';

export interface TestTable {
  readonly endpoint: string;
  readonly client: DynamoDBClient;
  readonly tableName: string;
  /** Another client, e.g. through a fault proxy (`endpoint`) or with other settings. */
  clientAt(endpoint: string, overrides?: DynamoDBClientConfig): DynamoDBClient;
  /** Reads the raw item, strongly consistent. */
  item(election: string, sk?: string): Promise<Item | undefined>;
  /** The raw items of the election's roster. */
  roster(election: string): Promise<readonly Item[]>;
  /** Puts an item directly, bypassing the protocol. */
  put(election: string, item: Item, sk?: string): Promise<void>;
  /** Sets one attribute unconditionally. */
  set(election: string, attribute: string, value: Item[string], sk?: string): Promise<void>;
}

/**
 * @param endpoint defaults to the main engine's
 * @param stream whether to enable the stream. Each streamed change slows DynamoDB Local for all later tests
 */
export async function freshTable(
  endpoint: string = inject('engines').main.endpoint,
  { stream = false }: { stream?: boolean } = {},
): Promise<TestTable> {
  return tableAt(endpoint, engineClient, stream);
}

/** A new table on the engine that `clientAt` reaches at `endpoint`. */
export async function tableAt(endpoint: string, clientAt: TestTable['clientAt'], stream = false): Promise<TestTable> {
  const client = clientAt(endpoint);
  const tableName = `tenure-${randomBytes(6).toString('hex')}`;
  await createTable({ client, tableName, stream });
  const key = (election: string, sk: string) => ({ pk: { S: partitionKey(election) }, sk: { S: sk } });
  return {
    endpoint,
    client,
    tableName,
    clientAt,
    async item(election, sk = 'leader') {
      const command = new GetItemCommand({ TableName: tableName, Key: key(election, sk), ConsistentRead: true });
      return (await client.send(command)).Item;
    },
    async roster(election) {
      const command = new QueryCommand({
        TableName: tableName,
        KeyConditionExpression: 'pk = :pk',
        ExpressionAttributeValues: { ':pk': { S: rosterKey(election) } },
        ConsistentRead: true,
      });
      return (await client.send(command)).Items ?? [];
    },
    async put(election, item, sk = 'leader') {
      await client.send(new PutItemCommand({ TableName: tableName, Item: { ...item, ...key(election, sk) } }));
    },
    async set(election, attribute, value, sk = 'leader') {
      await client.send(
        new UpdateItemCommand({
          TableName: tableName,
          Key: key(election, sk),
          UpdateExpression: 'SET #a = :v',
          ExpressionAttributeNames: { '#a': attribute },
          ExpressionAttributeValues: { ':v': value },
        }),
      );
    },
  };
}

/** Creates a table for a leader's own writes, with the key `id`. @returns its name */
export async function workTableOf({ client, tableName }: TestTable): Promise<string> {
  const TableName = `${tableName}-work`;
  await client.send(
    new CreateTableCommand({
      TableName,
      KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
      BillingMode: 'PAY_PER_REQUEST',
    }),
  );
  return TableName;
}
