/** A process that holds locks is killed: nothing tells the others, and they get them all the same. */
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { SupervisedProcess } from '../../../lib/local/process/supervised-process.js';
import { Mutex, ReadWriteLock, Semaphore } from '../../../lib/recipes/index.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import type { HolderTask } from './holder-program.js';

const PROGRAM = fileURLToPath(new URL('holder-program.ts', import.meta.url));

/** Monotonic ms of the host. */
const now = () => Number(process.hrtime.bigint()) / 1e6;

test('a holder is killed: the next one has the lock after the lease, and not before', async () => {
  const { tableName, endpoint, client } = await freshTable();
  const task: HolderTask = { name: randomBytes(6).toString('hex'), tableName, leaseMs: 4_000 };
  let heldUntil = 0;
  const onReport = (said: { until: number }) => {
    heldUntil = said.until;
  };
  const holder = new SupervisedProcess({ program: PROGRAM, task, endpoint, output: 'show errors', onReport });
  await until('it surely holds all for a while', () => heldUntil > now() + 1_000);
  await holder.end('SIGKILL');
  const options = { ...task, client };
  const locks = {
    mutex: new Mutex(options),
    semaphore: new Semaphore({ ...options, permits: 1 }),
    'write lock': new ReadWriteLock(options).writeLock,
  };
  const next = Object.entries(locks).map(async ([name, lock]) => {
    const lease = await lock.acquire();
    expect(now(), name).toBeGreaterThan(heldUntil);
    await lease.release();
  });
  await Promise.all(next);
});
