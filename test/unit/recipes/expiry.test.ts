/** The TTL of locks and barriers, under wrong clocks and beside release 0.2. */
import { DeleteItemCommand, GetItemCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { expect, vi } from 'vitest';
import { Barrier, Mutex } from '../../../lib/recipes/index.js';
import type { Scene } from '../../support/scene.js';
import { test } from '../../support/virtual-scene.js';

const DAY_MS = 86_400_000;
const ITEMS = ['leader', 'fence'].map((sk) => ({ pk: { S: 'election#mutex.x' }, sk: { S: sk } }));

function tableOf(scene: Scene) {
  const [client, TableName] = [scene.client(), scene.table.tableName];
  const ttlOf = async (Key: (typeof ITEMS)[0]) => {
    const ttl = (await client.send(new GetItemCommand({ TableName, Key }))).Item!.expiresAt;
    return ttl && Number(ttl.N) * 1000;
  };
  return {
    ...{ client, TableName, ttlOf },
    options: { name: 'x', tableName: TableName, client },
    ttls: () => Promise.all(ITEMS.map(ttlOf)),
    deleteAll: () => Promise.all(ITEMS.map((Key) => client.send(new DeleteItemCommand({ TableName, Key })))),
  };
}

/** A client of a table whose responses carry this time, whatever the local clock says. */
function clientAt(scene: Scene, now: number) {
  const client = scene.client();
  client.middlewareStack.add(
    (next) => async (args) => {
      const result = await next(args);
      (result.response as { headers: Record<string, string> }).headers.date = new Date(now).toUTCString();
      return result;
    },
    { step: 'deserialize', priority: 'low' },
  );
  return client;
}

test('a mutex that has expired is created again with a higher token, and no error', async ({ scene }) => {
  const { options, deleteAll } = tableOf(scene);
  const onError = vi.fn();
  const mutex = new Mutex({ ...options, onError });
  const first = await mutex.run(({ token }) => token);
  await deleteAll();
  expect(await mutex.run(({ token }) => token)).toBeGreaterThan(first);
  expect(onError).not.toHaveBeenCalled();
});

test('a token from a clock that was ahead is kept until that time has passed', async ({ scene }) => {
  const { options, ttls } = tableOf(scene);
  const now = Date.now();
  vi.setSystemTime(now + 365 * DAY_MS);
  await new Mutex(options).run(() => {});
  vi.setSystemTime(now);
  const token = await new Mutex(options).run((lease) => lease.token);
  for (const ttl of await ttls()) expect(ttl).toBeGreaterThanOrEqual(token + 30 * DAY_MS);
});

test("a clock that is a year behind is corrected by the table's responses", async ({ scene }) => {
  const { options, ttlOf } = tableOf(scene);
  const now = Date.now();
  vi.setSystemTime(now - 365 * DAY_MS);
  const token = await new Mutex({ ...options, client: clientAt(scene, now) }).run((lease) => lease.token);
  expect(token).toBeGreaterThan(now - DAY_MS);
  await new Barrier({ ...options, client: clientAt(scene, now), parties: 1 }).arrive('a');
  expect(await ttlOf({ pk: { S: 'barrier#x' }, sk: { S: 'arrivals' } })).toBeGreaterThan(now + 29 * DAY_MS);
});

test('a lock that counts from 1, as those of release 0.2 do, never expires', async ({ scene }) => {
  const { options, client, TableName, ttls } = tableOf(scene);
  await new Mutex(options).run(() => {});
  const update = {
    UpdateExpression: 'SET #term = :term REMOVE #ttl',
    ExpressionAttributeNames: { '#term': 'term', '#ttl': 'expiresAt' },
    ExpressionAttributeValues: { ':term': { N: '7' } },
  };
  for (const Key of ITEMS) await client.send(new UpdateItemCommand({ TableName, Key, ...update }));
  expect(await new Mutex(options).run(({ token }) => token)).toBe(8);
  expect(await ttls()).toEqual([undefined, undefined]);
});

test('a mutex that was last seen held, and has expired since, causes no error', async ({ scene }) => {
  const { options, deleteAll } = tableOf(scene);
  const onError = vi.fn();
  const mutex = new Mutex({ ...options, client: scene.client(), onError });
  expect(await new Mutex(options).run(() => mutex.tryAcquire())).toBeUndefined();
  vi.setSystemTime(Date.now() + 31 * DAY_MS);
  await deleteAll();
  await mutex.run(() => {});
  expect(onError).not.toHaveBeenCalled();
});
