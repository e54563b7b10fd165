/** The recipe examples, on the test engine. */
import { once } from 'node:events';
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import { expect, test, vi } from 'vitest';
import * as examples from '../../../examples/recipes/recipes.js';
import { engineEnv } from '../../../lib/local/engine/client.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';

ignoreStalls();

test('each example behaves as documented', async () => {
  const { client, tableName, endpoint, item } = await freshTable();
  const tokenOf = async (election: string) => Number((await item(election))!.term!.N);
  for (const [name, value] of Object.entries(engineEnv(endpoint))) vi.stubEnv(name, value);
  const documents = DynamoDBDocumentClient.from(client);

  await examples.oneAtATime(tableName, documents, tableName);
  const Key = { pk: 'invoice#17', sk: 'x' };
  const { Item } = await documents.send(new GetCommand({ TableName: tableName, Key, ConsistentRead: true }));
  expect(Item).toEqual({ ...Key, total: 30, 'fence:mutex.invoices': await tokenOf('mutex.invoices') });

  let isAtWork = false;
  const end = new AbortController();
  const handler = examples.onceAtATime(tableName, async () => {
    isAtWork = true;
    await once(end.signal, 'abort');
  });
  const first = handler();
  await until('it is at work', () => isAtWork);
  expect(await handler()).toBe('another invocation does it');
  end.abort();
  expect(await first).toBe('done');

  expect(await examples.fiveAtATime(tableName, async () => 'an answer')).toBe('an answer');
  const tokens: number[] = [];
  const prices = { read: async () => tokens, write: async (token: number) => void tokens.push(token) };
  expect(await examples.pricesAsAWhole(tableName, prices)).toEqual([await tokenOf('lock.prices')]);

  await Promise.all([1, 2, 3].map((shard) => examples.together(tableName, shard)));
  expect(await examples.agreed(tableName, 'a')).toBe('a');
  expect(await examples.agreed(tableName, 'b')).toBe('a');

  const stop = new AbortController();
  const limitsSeen: number[] = [];
  const { limits, follow, double } = examples.limited(tableName, (limit) => limitsSeen.push(limit), stop.signal);
  await limits.set({ perSecond: 5 });
  const following = follow();
  expect(await double()).toBe(true);
  await examples.setByLeader(limits, { term: 3 });
  await until('the last limit is known', () => limitsSeen.at(-1) === 50);
  stop.abort();
  await following;
});
