/** The write with which a lock's waiter names itself. */
import { expect } from 'vitest';
import { ExpiringLeaseStore } from '../../../lib/recipes/expiry.js';
import { Mutex } from '../../../lib/recipes/index.js';
import { mutexKeys } from '../../../lib/recipes/lock-keys.js';
import { test } from '../../support/scene.js';

test('a hint creates no item, replaces only the one that was read, and keeps the TTL', async ({ scene }) => {
  const { client, tableName } = scene.table;
  const lock = { name: scene.name, client, tableName };
  const store = new ExpiringLeaseStore({ ...lock, tableTime: Date.now }, mutexKeys(lock).place);
  const name = async (waiter, seen) => (await store.nameWaiter({ waiter, seen })).applied;
  const item = () => scene.table.item(`mutex.${scene.name}`, 'leader');
  expect([await name('a', undefined), await name(undefined, 'a'), await item()]).toEqual([false, false, undefined]);

  await new Mutex(lock).run(() => {});
  const { transition, ...released } = await item();
  expect(released).toHaveProperty('expiresAt');
  expect([await name('a', undefined), await name('b', undefined), await name('b', 'a')]).toEqual([true, false, true]);
  expect(await name(undefined, 'a')).toBe(false);
  expect(await item()).toEqual({ ...released, waiter: { S: 'b' } });

  await new Mutex(lock).run(() => {}); // it ignores a hint that it cannot parse
  expect(await item()).not.toHaveProperty('waiter');
});
