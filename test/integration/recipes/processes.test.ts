/** A process is killed while it holds locks, and others acquire them without being notified. */
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { SupervisedProcess } from '../../../lib/local/process/supervised-process.js';
import { Mutex, ReadWriteLock, Semaphore } from '../../../lib/recipes/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import type { HolderTask } from './holder-program.js';

ignoreStalls();

const PROGRAM = fileURLToPath(new URL('holder-program.ts', import.meta.url));

/** Monotonic ms of the host. */
const now = () => Number(process.hrtime.bigint()) / 1e6;

test("a killed holder's locks are acquired after its lease, and not before", async () => {
  const { tableName, endpoint, client } = await freshTable();
  const task: HolderTask = { name: randomBytes(6).toString('hex'), tableName, leaseMs: 8_000 };
  let heldUntil = 0;
  const onReport = (said: { until: number }) => {
    heldUntil = said.until;
  };
  const holder = new SupervisedProcess({ program: PROGRAM, task, endpoint, output: 'show errors', onReport });
  await until('it holds all locks', () => heldUntil > now() + 1_000);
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
