/** The recipe examples, on the test engine. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import { expect, inject, test, vi } from 'vitest';
import * as examples from '../../../examples/recipes/recipes.js';
import { engineEnv } from '../../../lib/local/engine/client.js';
import { stallFreeEnv } from '../../support/built.js';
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
  expect(Item).toEqual({ ...Key, total: 30 });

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

  await examples.forAMinute(tableName, async () => expect(await examples.importStatus(tableName)).toMatch(/^held by/));
  expect(await examples.importStatus(tableName)).toBe('free');

  const counter = { TableName: tableName, Key: { pk: 'transfers', sk: 'x' }, ConsistentRead: true };
  const count = async () => (await documents.send(new GetCommand(counter))).Item?.count ?? 0;
  const plan = async () => [{ Put: { TableName: tableName, Item: { ...counter.Key, count: (await count()) + 1 } } }];
  await Promise.all(['ab', 'ba', 'aa'].map((keys) => examples.transfer(tableName, documents, [...keys], plan)));
  expect(await count()).toBe(3);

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

test("the first program of the locks' page runs as plain JavaScript, twice at once", async () => {
  const { tableName, endpoint } = await freshTable();
  const source = readFileSync(new URL('../../../examples/recipes/order.ts', import.meta.url), 'utf8');
  const env = { ...process.env, ...engineEnv(endpoint), ...stallFreeEnv(endpoint), TENURE_TABLE: tableName };
  const run = () =>
    promisify(execFile)(process.execPath, ['--input-type=module', '-e', source], { env, cwd: inject('builtPackage') });
  const outputs = (await Promise.all([run(), run()])).map(({ stdout }) => stdout.trim());
  expect(outputs.sort()).toEqual(['The total is 30', 'The total is 60']);
});
