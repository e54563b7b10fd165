/** The requests with which a semaphore reads its permits. */
import { DeleteItemCommand, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { expect } from 'vitest';
import { keyOf } from '../../../lib/dynamo/item.js';
import type { TenureError } from '../../../lib/index.js';
import { Semaphore, type SemaphoreOptions } from '../../../lib/recipes/index.js';
import { permitKeys } from '../../../lib/recipes/lock-keys.js';
import type { Scene } from '../../support/scene.js';
import { test } from '../../support/virtual-scene.js';

const LOCK = { name: 'x', key: 'tenant', permits: 12, leaseMs: 600_000 };
const DENIED = 'AccessDeniedException';

/** Each semaphore has a client of its own. `refuse` returns the name of the error with which a request fails. */
function processIn(scene: Scene, refuse: (operation: string) => string | false | undefined = () => false) {
  const table = scene.client();
  const sent: string[] = [];
  const errors: string[] = [];
  const send = async (command: object) => {
    const operation = command.constructor.name.replace(/^_|Command$/g, '');
    sent.push(operation);
    const name = refuse(operation);
    if (name) throw Object.assign(new Error('Refused.'), { name });
    return table.send(command as never);
  };
  const onError = ({ code }: TenureError) => void errors.push(code);
  const open = (options: Partial<SemaphoreOptions> = {}) =>
    new Semaphore({ ...LOCK, tableName: scene.table.tableName, client: { send } as never, onError, ...options });
  const count = (operation: string) => sent.filter((one) => one === operation).length;
  return { open, errors, reads: () => ({ queries: count('Query'), gets: count('GetItem') }) };
}

/** Takes permits until none is left, and returns how many it got. */
async function exhaust(scene: Scene, open: () => Semaphore): Promise<number> {
  for (let taken = 0; ; taken++) {
    const lease = await open().tryAcquire();
    if (lease === undefined) return taken;
    scene.afterwards(() => lease.release());
  }
}

test.for([
  { permits: 100, keyBytes: 8, queries: 1, gets: 0 },
  { permits: 100, keyBytes: 1_024, queries: 1, gets: 0 },
  { permits: 10, keyBytes: 8, queries: 1, gets: 0 },
  { permits: 10, keyBytes: 1_024, queries: 0, gets: 10 },
  { permits: 2, keyBytes: 8, queries: 0, gets: 2 },
])('$permits permits with a key of $keyBytes bytes', async ({ permits, keyBytes, ...expected }, { scene }) => {
  const { open, reads } = processIn(scene);
  await open({ permits, key: 'k'.repeat(keyBytes) }).run(() => {});
  expect(reads()).toEqual(expected);
});

test('a malformed permit is reported, and all others are granted', async ({ scene }) => {
  const { place } = permitKeys(LOCK, 10);
  await scene.client().send(new PutItemCommand({ TableName: scene.table.tableName, Item: keyOf(place, place.sk) }));
  const { open, errors, reads } = processIn(scene);
  expect(await exhaust(scene, open)).toBe(LOCK.permits - 1);
  expect(new Set(errors)).toEqual(new Set(['MalformedRecord']));
  expect(reads().gets).toBe(0);
});

test('a caller that finds the item of a held permit deleted reports it', async ({ scene }) => {
  await exhaust(scene, processIn(scene).open);
  const { open, errors } = processIn(scene);
  const semaphore = open();
  await semaphore.tryAcquire();
  const { place } = permitKeys(LOCK, 3);
  await scene.client().send(new DeleteItemCommand({ TableName: scene.table.tableName, Key: keyOf(place, place.sk) }));
  await semaphore.run(() => {});
  expect(errors).toEqual(['RecordVanished']);
});

test('a role without Query is denied once, and gets every permit', async ({ scene }) => {
  const { open, errors, reads } = processIn(scene, (operation) => operation === 'Query' && DENIED);
  expect(await exhaust(scene, open)).toBe(LOCK.permits);
  await open({ key: 'another' }).run(() => {});
  expect([reads().queries, errors]).toEqual([1, []]);
});

test('a lock that is denied altogether does not stop the queries of others', async ({ scene }) => {
  const denied = processIn(scene, () => DENIED).open({ name: 'forbidden' });
  await expect(denied.acquire()).rejects.toMatchObject({ code: 'AccessDenied' });
  const { open, reads } = processIn(scene);
  await open().run(() => {});
  expect(reads()).toEqual({ queries: 1, gets: 0 });
});

test('a throttled query is repeated, and not replaced by single reads', async ({ scene }) => {
  const failures = Array<string>(3).fill('ThrottlingException');
  const { open, errors, reads } = processIn(scene, () => failures.pop());
  await open().run(() => {});
  expect([reads(), errors]).toEqual([{ queries: 4, gets: 0 }, ['RequestFailed']]);
});
