/** A waiter behind a dead holder with a long lease is told so once, and no other waiter is told anything. */
import { expect, vi } from 'vitest';
import type { TenureError } from '../../../lib/index.js';
import { DynamoLeaseStore } from '../../../lib/lease/dynamodb.js';
import { type LockOptions, MultiMutex, Mutex, ReadWriteLock, Semaphore } from '../../../lib/recipes/index.js';
import { type LockPart, mutexPart, permitPart, readerPart, writerPart } from '../../../lib/recipes/status.js';
import type { Scene } from '../../support/scene.js';
import { sleep } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const LOCK = { name: 'x', key: 'a' };
const TOKEN = 1_767_225_600_000;
const MINUTE = 60_000;
const LONG = 15 * MINUTE;

/** Stores the lease of a holder that sends no heartbeats. */
async function plant(scene: Scene, { place }: LockPart, leaseMs: number, ageMs: number) {
  const store = new DynamoLeaseStore(scene.client(), scene.table.tableName, place);
  const ownership = { term: TOKEN, attempt: scene.name, holder: 'ghost' };
  const declare = { leaseMs, renewMs: 0.3 * leaseMs, priority: 0 };
  const { record } = await store.create({ ownership, declare, at: Date.now() - ageMs });
  return { revoke: () => store.revoke({ seen: record!, dead: false, at: Date.now() }) };
}

function waiterOf(scene: Scene) {
  const told: TenureError[] = [];
  const quiet: LockOptions = { ...LOCK, tableName: scene.table.tableName, client: scene.client(), pollMs: 20_000 };
  return { told, quiet, options: { ...quiet, onError: (error: TenureError) => void told.push(error) } };
}

async function waitFor(lock: Pick<Mutex | MultiMutex, 'run'>, ms: number): Promise<void> {
  const stop = new AbortController();
  const running = (lock as Mutex).run(() => {}, { signal: stop.signal }).catch(() => {});
  await sleep(ms);
  stop.abort();
  await running;
}

const KINDS: Record<string, [LockPart, (options: LockOptions) => Pick<Mutex | MultiMutex, 'run'>]> = {
  'a mutex': [mutexPart(LOCK), (options) => new Mutex(options)],
  'a MultiMutex': [mutexPart(LOCK), ({ key, ...options }) => new MultiMutex({ ...options, keys: ['0', key!] })],
  'a semaphore': [permitPart(LOCK, 0), (options) => new Semaphore({ ...options, permits: 1 })],
  'a reader': [writerPart(LOCK), (options) => new ReadWriteLock(options).readLock as never],
  'a writer': [readerPart(LOCK, 3), (options) => new ReadWriteLock(options).writeLock],
};

test.for(Object.entries(KINDS))('%s is told once, however many calls wait', async ([, [part, open]], { scene }) => {
  await plant(scene, part, LONG, 10 * MINUTE);
  const { told, options } = waiterOf(scene);
  for (let call = 0; call < 2; call += 1) await waitFor(open(options), MINUTE);
  expect(told).toMatchObject([{ code: 'Busy', details: { holders: [{ id: 'ghost', term: TOKEN }] } }]);
  expect(told[0]!.message).toMatch(new RegExp(`another 15 ?m.* x a --token ${TOKEN} --part ${part.part} --dead`));
});

test.for([
  ['a right clock', 0],
  ["a clock that is behind the holder's", -60 * MINUTE],
] as const)('with %s, a waiter is told after two missed heartbeats', async ([, ageMs], { scene }) => {
  await plant(scene, mutexPart(LOCK), LONG, ageMs);
  const { told, options } = waiterOf(scene);
  await waitFor(new Mutex(options), 8.9 * MINUTE);
  expect(told).toEqual([]);
  await waitFor(new Mutex(options), MINUTE);
  expect(told).toMatchObject([{ message: expect.stringMatching(/another [56] ?m/) }]);
});

test('a revoked lease is reported at once, as a warning if there is no listener', async ({ scene }) => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  scene.afterwards(() => warn.mockRestore());
  await (await plant(scene, mutexPart(LOCK), LONG, 0)).revoke();
  await waitFor(new Mutex(waiterOf(scene).quiet), 1_000);
  expect(warn.mock.calls).toEqual([
    [expect.stringMatching(/revoked.*--dead/), { type: 'TenureWarning', code: 'Busy' }],
  ]);
});

test('nothing is said about a live holder with a long lease', async ({ scene }) => {
  await using _held = await new Mutex({ ...waiterOf(scene).options, leaseMs: LONG }).acquire();
  const { told, options } = waiterOf(scene);
  await waitFor(new Mutex(options), 2 * LONG);
  expect(told).toEqual([]);
});

test.for([10_000, MINUTE])('nothing is said about a dead holder with a lease of %d ms', async (leaseMs, { scene }) => {
  await plant(scene, mutexPart(LOCK), leaseMs, 10 * MINUTE);
  const { told, options } = waiterOf(scene);
  await new Mutex(options).run(() => {});
  expect(told).toEqual([]);
});
