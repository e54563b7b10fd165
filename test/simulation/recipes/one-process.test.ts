/** Callers of one lock in one process: they queue locally, and readers share a lease. */
import { expect, vi } from 'vitest';
import { Mutex, ReadWriteLock, Semaphore } from '../../../lib/recipes/index.js';
import type { Scene } from '../../support/scene.js';
import { sleep } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const LEASE_MS = 10_000;
const times = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make);

/** The options of a process, and the requests that it has sent. */
async function processIn(scene: Scene) {
  const proxy = await scene.proxy();
  const options = { name: 'x', tableName: scene.table.tableName, client: scene.client(proxy), leaseMs: LEASE_MS };
  return { options, proxy, reads: () => (proxy.requests.GetItem ?? 0) + (proxy.requests.Query ?? 0) };
}
type Options = Awaited<ReturnType<typeof processIn>>['options'];

const KINDS = {
  mutex: (options: Options) => new Mutex(options),
  semaphore: (options: Options) => new Semaphore({ ...options, permits: 1 }),
  'write lock': (options: Options) => new ReadWriteLock(options).writeLock,
};

for (const [kind, open] of Object.entries(KINDS)) {
  test(`50 callers of a ${kind}, each with its own object, acquire in order and do not poll`, async ({ scene }) => {
    const { options, reads } = await processIn(scene);
    const order: number[] = [];
    await Promise.all(
      times(50, () => open(options)).map((lock, n) => lock.run(() => sleep(14).then(() => order.push(n)))),
    );
    expect(order).toEqual([...Array(50).keys()]);
    expect(reads() / 50).toBeLessThan(4.1);
  });

  test(`a queued caller of a ${kind} can abort or time out, and the others keep their places`, async ({ scene }) => {
    const { options, reads } = await processIn(scene);
    const held = await open(options).acquire();
    const [before, began] = [reads(), performance.now()];
    const aborted = open(options).acquire({ signal: AbortSignal.timeout(1_000) });
    const timedOut = open(options).tryAcquire({ waitMs: 2_000 });
    const patient = open(options).run(() => 'ran');
    await expect(aborted).rejects.toMatchObject({ name: 'TimeoutError' });
    expect(await timedOut).toBeUndefined();
    expect(performance.now() - began).toBeLessThan(2_100);
    expect(reads()).toBe(before);
    await held.release();
    expect(await patient).toBe('ran');
  });
}

test('one caller polls while another process holds the permits', async ({ scene }) => {
  const [mine, theirs] = [await processIn(scene), await processIn(scene)];
  const open = (options: Options) => new Semaphore({ ...options, permits: 5 });
  const held = await Promise.all(times(5, () => open(theirs.options).acquire()));
  const waiting = times(50, () => open(mine.options).run(() => {}));
  await sleep(1_000);
  const before = mine.reads();
  await sleep(10_000);
  expect(mine.reads() - before).toBeLessThanOrEqual(5 * 40);
  await Promise.all([...held.map((lease) => lease.release()), ...waiting]);
});

test("a burst of a semaphore's callers shares its reads, and does not race for a permit", async ({ scene }) => {
  const { options, proxy, reads } = await processIn(scene);
  const leases = await Promise.all(times(40, () => new Semaphore({ ...options, permits: 40 }).acquire()));
  expect(proxy.requests.UpdateItem, 'one lease and one fence each').toBe(2 * 40);
  expect(reads(), 'unshared, each caller reads all 40').toBeLessThan((40 * 40) / 3);
  await Promise.all(leases.map((lease) => lease.release()));
});

test("a semaphore's caller neither waits for an earlier caller's slow read, nor gets its result", async ({ scene }) => {
  const [mine, theirs] = [await processIn(scene), await processIn(scene)];
  const open = (options: Options) => new Semaphore({ ...options, permits: 2 });
  const held = await Promise.all(times(2, () => open(theirs.options).acquire()));
  const stopDelaying = mine.proxy.on(() => ({ kind: 'delay', afterMs: 2_000 }));
  const first = open(mine.options).tryAcquire();
  await sleep(200);
  expect(mine.reads()).toBe(2);
  stopDelaying();
  await held[0]!.release();
  const began = performance.now();
  const second = await open(mine.options).tryAcquire();
  expect(second).toBeDefined();
  expect(performance.now() - began).toBeLessThan(200);
  await Promise.all([second, await first, held[1]].map((lease) => lease?.release()));
});

test('a lease that is lost and never released does not block the queue', async ({ scene }) => {
  const { options, proxy } = await processIn(scene);
  const lost = await new Mutex(options).acquire();
  const next = new Mutex(options).run(({ token }) => token);
  proxy.partition(true);
  await sleep(2 * LEASE_MS);
  proxy.partition(false);
  expect(await next).toBeGreaterThan(lost.token);
});

test('60 readers share one lease, and each holds it until its own release', async ({ scene }) => {
  const [mine, theirs] = [await processIn(scene), await processIn(scene)];
  const { writeLock } = new ReadWriteLock(theirs.options);
  const [last, ...others] = await Promise.all(times(60, () => new ReadWriteLock(mine.options).readLock.acquire()));
  expect(mine.reads()).toBeLessThan(10);
  await Promise.all(others.map((lease) => lease.release()));
  expect([others[0]!.signal.aborted, others[0]!.remainingMs(), last!.signal.aborted]).toEqual([true, 0, false]);
  expect(() => others[0]!.assertHeld()).toThrow(expect.objectContaining({ code: 'LeadershipLost' }));
  expect(await writeLock.tryAcquire()).toBeUndefined();
  await last!.release();
  await using writer = await writeLock.tryAcquire();
  expect(writer).toBeDefined();
});

test('a reader nested in acquire() is admitted after one lease, and one nested in that is reported', async ({
  scene,
}) => {
  const [mine, theirs] = [await processIn(scene), await processIn(scene)];
  const onError = vi.fn();
  const warning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  scene.afterwards(() => warning.mockRestore());
  const { readLock } = new ReadWriteLock({ ...mine.options, onError });
  const outer = await readLock.acquire();
  const writing = new ReadWriteLock(theirs.options).writeLock.run(() => 'written');
  await sleep(1_000);
  const inner = await readLock.acquire({ signal: AbortSignal.timeout(1.1 * LEASE_MS) });
  await outer.release();
  expect(await readLock.tryAcquire({ waitMs: 2 * LEASE_MS })).toBeUndefined();
  expect(onError.mock.calls).toMatchObject([[{ code: 'Busy' }]]);
  await inner.release();
  expect(await writing).toBe('written');
});

test("run() keeps a subclass's default timeout", async ({ scene }) => {
  class ImpatientMutex extends Mutex {
    override acquire(options = {}) {
      return super.acquire({ signal: AbortSignal.timeout(500), ...options });
    }
  }
  const held = await new Mutex((await processIn(scene)).options).acquire();
  void sleep(5_000).then(() => held.release());
  const mutex = new ImpatientMutex((await processIn(scene)).options);
  await expect(mutex.run(() => {})).rejects.toMatchObject({ name: 'TimeoutError' });
  expect(await mutex.run(() => 'ran', { signal: AbortSignal.timeout(LEASE_MS) })).toBe('ran');
});
