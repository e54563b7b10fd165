/** The billing examples, with and without the fence. The runs without it show that the double charge really occurs. */
import { DynamoDBDocumentClient, QueryCommand } from '@aws-sdk/lib-dynamodb';
import { afterAll, expect, test } from 'vitest';
import { stallFreeEnv } from '../../support/built.js';
import { freshTable } from '../../support/table.js';
import { endPrograms, Program } from './program.js';

const SUBSCRIBERS = ['ann', 'bob', 'cat', 'dan', 'eve', 'fay', 'gus'];
/** Long enough to outlast a stall. */
const LEASE_MS = '8000';

afterAll(endPrograms); // concurrent, because they mostly wait for leases

test.concurrent('story.ts: eve is charged twice without the fence, and every customer once with it', async () => {
  const table = await freshTable();
  const story = new Program('billing/story.ts', table.endpoint, { TENURE_TABLE: table.tableName, LEASE_MS });
  expect(await story.closed, story.output).toEqual({ code: 0, signal: null });

  const documents = DynamoDBDocumentClient.from(table.client);
  const [unfenced, fenced] = await Promise.all(
    ['unfenced', 'fenced'].map(async (which) => {
      const ledger = new RegExp(`^ *the ledger (\\S+-${which}):$`, 'm').exec(story.output)?.[1];
      const query = new QueryCommand({
        TableName: table.tableName,
        KeyConditionExpression: 'pk = :ledger',
        ExpressionAttributeValues: { ':ledger': `ledger#${ledger}` },
        ConsistentRead: true,
      });
      return (await documents.send(query)).Items ?? [];
    }),
  );
  const charged = (payments: Record<string, unknown>[] | undefined) => payments?.map(({ subscriber }) => subscriber);
  expect(charged(fenced)).toEqual(SUBSCRIBERS);
  expect(charged(unfenced)).toEqual(['ann', 'bob', 'cat', 'dan', 'eve', 'eve', 'fay', 'gus']);

  const eve = unfenced!.filter(({ subscriber }) => subscriber === 'eve');
  expect(eve.map(({ by }) => by)).toEqual(['ben', 'cleo']);
  expect(eve[0]!.term).toBeLessThan(eve[1]!.term);
  expect(fenced!.map(({ by }) => by)).toEqual(['ada', 'ada', 'ben', 'ben', 'cleo', 'cleo', 'cleo']);

  expect(story.output).toContain('the payment of eve is ACCEPTED');
  expect(story.output).toContain('the payment of eve is REFUSED');
  expect(story.output).toContain('7 subscribers, 8 payments, 80 charged');
  expect(story.output).toContain('7 subscribers, 7 payments, 70 charged');
});

test.concurrent('thousand.ts: when workers fail, some customers are charged twice without the fence, and none with it', async () => {
  const { endpoint } = await freshTable();
  const story = new Program('billing/thousand.ts', endpoint, {
    SUBSCRIBERS: '300',
    LEASE_MS,
    ...stallFreeEnv(endpoint),
  });
  expect(await story.closed, story.output).toEqual({ code: 0, signal: null });
  expect(story.output).toMatch(/Without the fence.+ 300 subscribers are charged, [1-9]\d* of them twice/s);
  expect(story.output).toMatch(/With the fence.+ 300 subscribers are charged, 0 of them twice/s);
});
