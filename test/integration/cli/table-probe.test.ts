/** The check with which an agent starts if it names no election. */
import { CreateTableCommand, DeleteTableCommand, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { expect } from 'vitest';
import { probeTable } from '../../../lib/dynamo/scan.js';
import { test } from './cli.js';

test.for([
  ['sk', 0, undefined],
  ['sk', 3, undefined],
  ['other', 0, 'WrongKey'],
  ['other', 3, 'WrongKey'],
] as const)(
  'the sort key %s with %i items gives the error %s, from one item',
  async ([sortKey, size, code], { scene }) => {
    const { client } = scene.table;
    const TableName = `probe-${scene.name}`;
    await client.send(
      new CreateTableCommand({
        TableName,
        BillingMode: 'PAY_PER_REQUEST',
        AttributeDefinitions: ['pk', sortKey].map((AttributeName) => ({ AttributeName, AttributeType: 'S' })),
        KeySchema: [
          { AttributeName: 'pk', KeyType: 'HASH' },
          { AttributeName: sortKey, KeyType: 'RANGE' },
        ],
      }),
    );
    for (let n = 0; n < size; n++)
      await client.send(
        new PutItemCommand({ TableName, Item: { pk: { S: `${n}` }, sk: { S: 'a' }, other: { S: 'a' } } }),
      );
    let scanned = 0;
    const counting = Object.create(client);
    counting.send = async (command) => {
      const reply = await client.send(command);
      scanned += reply.ScannedCount ?? 0;
      return reply;
    };
    expect(await probeTable(counting, TableName).catch((error) => error.code)).toBe(code);
    expect(scanned).toBe(Math.min(size, 1));
    await client.send(new DeleteTableCommand({ TableName }));
  },
);
