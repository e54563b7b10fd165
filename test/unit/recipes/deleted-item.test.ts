/** An operator deletes the item of a lock that is held. */
import { DeleteItemCommand, QueryCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import type { TenureError } from '../../../lib/index.js';
import { type LockOptions, Mutex, ReadWriteLock, Semaphore } from '../../../lib/recipes/index.js';
import { type Scene, untilAborted } from '../../support/scene.js';
import { sleep } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const LOCKS = [
  ['mutex', 'mutex.x', (options: LockOptions) => new Mutex(options)],
  ['semaphore', 'semaphore.x.0', (options: LockOptions) => new Semaphore({ ...options, permits: 1 })],
  ['write lock', 'lock.x', (options: LockOptions) => new ReadWriteLock(options).writeLock],
  ['read lock', 'lock.x', (options: LockOptions) => new ReadWriteLock(options).readLock],
] as const;

describe.each(LOCKS)('%s', (kind, election, create) => {
  function processOf(scene: Scene) {
    const errors: string[] = [];
    const onError = ({ code }: TenureError) => void errors.push(code);
    return { errors, lock: create({ name: 'x', tableName: scene.table.tableName, client: scene.client(), onError }) };
  }

  async function deleteLease(scene: Scene) {
    const [client, TableName] = [scene.client(), scene.table.tableName];
    const ExpressionAttributeValues = { ':pk': { S: `election#${election}` } };
    const query = new QueryCommand({ TableName, KeyConditionExpression: 'pk = :pk', ExpressionAttributeValues });
    const { pk, sk } = (await client.send(query)).Items!.find(({ holder }) => holder)!;
    await client.send(new DeleteItemCommand({ TableName, Key: { pk: pk!, sk: sk! } }));
  }

  test('the holder stops, and reports it once', async ({ scene }) => {
    const { lock, errors } = processOf(scene);
    const lease = await lock.acquire();
    await deleteLease(scene);
    await untilAborted(lease);
    await lease.release();
    await lock.run(() => {});
    expect(errors).toEqual(['RecordVanished']);
  });

  test('a holder that releases before its next heartbeat reports it', async ({ scene }) => {
    const { lock, errors } = processOf(scene);
    await lock.run(() => deleteLease(scene));
    expect(errors).toEqual(['RecordVanished']);
  });

  if (kind !== 'read lock')
    test('a waiter that takes the lock before the holder notices reports it', async ({ scene }) => {
      const lease = await processOf(scene).lock.acquire();
      const { lock, errors } = processOf(scene);
      const waiting = lock.run(() => {});
      await sleep(600);
      await deleteLease(scene);
      await waiting;
      await lease.release();
      expect(errors).toEqual(['RecordVanished']);
    });
});
