/** Locks as request handlers use them: their keys, their requests, and what a caller learns when things go wrong. */
import { DeleteItemCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { expect, vi } from 'vitest';
import { realClock } from '../../../lib/base/clock.js';
import { Election, type TenureError } from '../../../lib/index.js';
import { DynamoLeaseStore } from '../../../lib/lease/dynamodb.js';
import { leasesAt } from '../../../lib/recipes/dynamodb.js';
import { type FencedLease, Mutex, ReadWriteLock, Semaphore } from '../../../lib/recipes/index.js';
import { readerKeys, readersPlace } from '../../../lib/recipes/lock-keys.js';
import { MAX_SIGHTINGS, Sightings } from '../../../lib/recipes/sightings.js';
import type { Scene } from '../../support/scene.js';
import { OPTIONS, RecipeSimulation } from '../../support/simulation/recipes/simulation.js';
import { sleep } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const LEASE_MS = 10_000;

async function processIn(scene: Scene, id: string) {
  const proxy = await scene.proxy();
  const options = { name: scene.name, tableName: scene.table.tableName, client: scene.client(proxy), id };
  const count = () => ({ reads: proxy.requests.GetItem ?? 0, writes: proxy.requests.UpdateItem ?? 0 });
  return { options, proxy, count };
}

test('a key that is no text, or too long, is refused', () => {
  for (const key of ['', 17, null, undefined, 'é'.repeat(513), '\ud83d']) {
    expect(() => new Mutex({ name: 'x', tableName: 'x', key: key as string })).toThrow(/`key` must be/);
  }
});

test('names, keys and kinds of lock never keep each other waiting', async ({ scene }) => {
  const { options } = await processIn(scene, 'ada');
  const ids = [
    { name: 'a', key: '0' },
    { name: 'a.0' },
    { name: 'a' },
    { name: 'a', key: '1' },
    { name: 'b', key: '0' },
  ];
  const locks = ids
    .map((id) => ({ ...options, ...id }))
    .flatMap((one) => [new Mutex(one), new Semaphore({ ...one, permits: 1 }), new ReadWriteLock(one).writeLock]);
  const held = await Promise.all(locks.map((lock) => lock.tryAcquire()));
  expect(held).not.toContain(undefined);
  // One item can carry the stamps of several locks, whose tokens are not comparable.
  const stamped = held.reduce((input, lease) => lease!.fence.stamp(input), { Item: {} });
  expect(Object.keys(stamped.Item)).toHaveLength(locks.length);
  await Promise.all(held.map((lease) => lease!.release()));
});

test("a read lock inside that of another key waits for its own key's writer", async ({ scene }) => {
  const [ada, ben] = [await processIn(scene, 'ada'), await processIn(scene, 'ben')];
  await using _writing = await new ReadWriteLock({ ...ben.options, key: 'b' }).writeLock.acquire();
  const read = (key: string) => new ReadWriteLock({ ...ada.options, key }).readLock;
  expect(await read('a').run(() => read('b').tryAcquire())).toBeUndefined();
});

test("a free mutex takes one read and two writes, and a held one only the waiter's hint", async ({ scene }) => {
  for (const id of ['the first holder', 'the next']) {
    const { options, count } = await processIn(scene, id);
    expect(await new Mutex({ ...options, key: 'a' }).run(count)).toEqual({ reads: 1, writes: 2 });
  }
  const [ada, ben] = [await processIn(scene, 'ada'), await processIn(scene, 'ben')];
  const held = await new Mutex({ ...ada.options, key: 'a' }).acquire();
  await new Mutex({ ...ben.options, key: 'a' }).tryAcquire({ waitMs: 1_900 });
  expect(ben.count().writes).toBe(0);
  await new Mutex({ ...ben.options, key: 'a' }).tryAcquire({ waitMs: 2 * LEASE_MS });
  await held.release();
  expect(ben.count().writes).toBe(2); // the hint and its withdrawal
});

test('processes that want a lock without a key at the same moment do not all write', async () => {
  const sim = new RecipeSimulation(1);
  const serve = vi.spyOn(sim.table, 'serve');
  const locks = Array.from({ length: 50 }, () => new Mutex(OPTIONS, sim.start().effects));
  await sim.answer(Promise.all(locks.map((lock) => lock.tryAcquire())));
  expect(serve.mock.calls.filter(([command]) => command instanceof UpdateItemCommand).length).toBeLessThan(25);
});

test('neither a keyed lock nor one that the process has just released pauses before its first request', async () => {
  const sim = new RecipeSimulation(1);
  const { effects } = sim.start();
  await sim.answer(new Mutex(OPTIONS, effects).run(() => {}));
  const send = vi.spyOn(effects.client, 'send');
  for (const keyed of [{}, { key: 'a' }]) void new Mutex({ ...OPTIONS, ...keyed }, effects).acquire();
  await sim.pass(0.001);
  expect(send).toHaveBeenCalledTimes(2);
});

test('a process remembers the terms that it has read last, up to a limit, also in two tables of one name', () => {
  let mono = 0;
  const sightings = new Sightings({ ...realClock, now: () => ({ mono, wall: mono }) });
  const isKnown = (n: number) => {
    mono += 1;
    const record = { term: 1, beat: 0, attempt: `${n}`, holder: 'ada', leaseMs: LEASE_MS };
    return sightings.see({ title: '', pk: 'x', sk: 'x' }, record as never, 0.01).since.mono < mono;
  };
  for (let n = 0; n < MAX_SIGHTINGS; n += 1) isKnown(n);
  expect([isKnown(0), isKnown(MAX_SIGHTINGS), isKnown(0), isKnown(1)]).toEqual([true, false, true, false]);
});

test('a wait that ends names the holder, and rejects with the reason of its signal', async ({ scene }) => {
  const [ada, ben] = [await processIn(scene, 'ada'), await processIn(scene, 'ben')];
  const reports: TenureError[] = [];
  const errors: TenureError[] = [];
  const listeners = { onBusy: reports.push.bind(reports), onError: errors.push.bind(errors) };
  const open = ({ options }: typeof ada) => new Mutex({ ...options, key: 'order\n17', ...listeners });
  await using held = await open(ada).acquire();
  // The second caller ends its wait in the queue behind the first, and the third behind a holder of its own process.
  const signals = [2_000, 1_000, 1_000].map((ms) => AbortSignal.timeout(ms));
  const waits = [ben, ben, ada].map((who, n) => open(who).acquire({ signal: signals[n] }));
  for (const [n, error] of (await Promise.all(waits.map((wait) => wait.catch((error) => error)))).entries()) {
    expect(error).toBe(signals[n]!.reason);
    expect(error.cause.message).toContain(
      `for key "order\\n17" has ended. The lock was last seen held by "ada" with token`,
    );
  }
  const own = new AbortController();
  const cancelled = open(ben).acquire({ signal: own.signal });
  await sleep(100);
  own.abort(new Error('shutting down'));
  await expect(cancelled).rejects.not.toHaveProperty('cause');
  expect(await open(ben).tryAcquire()).toBeUndefined();
  const details = { name: scene.name, key: 'order\n17', holders: [{ id: 'ada', term: held.token }] };
  expect(reports.map(({ code, details }) => ({ code, details }))).toEqual(Array(5).fill({ code: 'Busy', details }));
  expect(errors).toEqual([]);
});

test('a wait that saw no holder names none', async ({ scene }) => {
  const [ada, ben] = [await processIn(scene, 'ada'), await processIn(scene, 'ben')];
  const reports: TenureError[] = [];
  const mutex = new Mutex({ ...ben.options, onBusy: (error) => reports.push(error) });
  await new Mutex(ada.options).run(() => mutex.tryAcquire());
  await expect(mutex.acquire({ signal: AbortSignal.abort() })).rejects.toMatchObject({ name: 'AbortError' });
  await mutex.run(() => {});
  expect(reports).toHaveLength(1);
});

test('a timeout that several locks share names none of their holders', async ({ scene }) => {
  const [ada, ben] = [await processIn(scene, 'ada'), await processIn(scene, 'ben')];
  const held = await Promise.all(['a', 'b'].map((key) => new Mutex({ ...ada.options, key }).acquire()));
  const signal = AbortSignal.timeout(1_000);
  const wait = (key: string) => new Mutex({ ...ben.options, key }).acquire({ signal: AbortSignal.any([signal]) });
  await Promise.allSettled(['a', 'b'].map(wait));
  expect(signal.reason).not.toHaveProperty('cause');
  await Promise.all(held.map((lease) => lease.release()));
});

test('a slow table is not reported as a holder', async ({ scene }) => {
  const { options, proxy } = await processIn(scene, 'ada');
  const onBusy = vi.fn();
  const semaphore = new Semaphore({ ...options, permits: 2, onBusy });
  await using _held = await semaphore.acquire();
  proxy.next(() => true, { kind: 'delay', beforeMs: 400 }, { times: 2 });
  await expect(semaphore.acquire({ signal: AbortSignal.timeout(200) })).rejects.toThrow();
  expect(onBusy).not.toHaveBeenCalled();
});

type Trouble = (scene: Scene, ada: Awaited<ReturnType<typeof processIn>>, lease: FencedLease) => Promise<unknown>;

const revoke: Trouble = async (scene, { options: { name, tableName } }, { token }) => {
  await using election = new Election({ name: `mutex.${name}`, tableName, client: scene.table.client });
  await election.revoke({ term: token, holder: 'ada', dead: true });
};

const LOSSES: Record<string, Trouble> = {
  'an outage outlasts the lease': async (_scene, { proxy }) => {
    proxy.partition(true);
    await sleep(2 * LEASE_MS);
    proxy.partition(false);
  },
  'it is revoked after the last heartbeat': revoke,
  'it is revoked, and the release is throttled': async (scene, ada, lease) => {
    await revoke(scene, ada, lease);
    ada.proxy.next(({ op }) => op === 'UpdateItem', { kind: 'throttle' }, { times: 2 });
  },
  'another has held it since the last heartbeat': async (scene, ada, lease) => {
    await revoke(scene, ada, lease);
    await new Mutex((await processIn(scene, 'ben')).options).run(() => {});
  },
  'its item is deleted': ({ table: { client, tableName }, name }) =>
    client.send(
      new DeleteItemCommand({
        TableName: tableName,
        Key: { pk: { S: `election#mutex.${name}` }, sk: { S: 'leader' } },
      }),
    ),
};

for (const [when, trouble] of Object.entries(LOSSES)) {
  test(`throwIfLost reports a loss that the default accepts, if ${when}`, async ({ scene }) => {
    const ada = await processIn(scene, 'ada');
    const work = (lease: FencedLease) => trouble(scene, ada, lease).then(() => 'done');
    expect(await new Mutex(ada.options).run(work)).toBe('done');
    await expect(new Mutex(ada.options).run(work, { throwIfLost: true })).rejects.toMatchObject({
      code: 'LeadershipLost',
    });
  });
}

const NO_LOSSES: Record<string, Trouble> = {
  'the work outlasts the lease': () => sleep(3 * LEASE_MS),
  'the work releases it': (_scene, _ada, lease) => lease.release(),
  'the release fails': async (_scene, { proxy }) => proxy.partition(true),
  'the response to the release is lost': async (_scene, { proxy }) =>
    proxy.next(({ op }) => op === 'UpdateItem', { kind: 'lose-reply', by: 'reset' }, { times: 2 }),
};

for (const [when, trouble] of Object.entries(NO_LOSSES)) {
  test(`throwIfLost reports nothing if ${when}`, async ({ scene }) => {
    const ada = await processIn(scene, 'ada');
    const work = (lease: FencedLease) => trouble(scene, ada, lease).then(() => 'done');
    expect(await new Mutex(ada.options).run(work, { throwIfLost: true })).toBe('done');
  });
}

test("a writer whose wait ends while it frees a revoked reader's lease does not start", async ({ scene }) => {
  const [ada, ben] = [await processIn(scene, 'ada'), await processIn(scene, 'ben')];
  await new ReadWriteLock(ada.options).readLock.acquire();
  const { client, tableName } = scene.table;
  const [{ number, record }] = await leasesAt(client, tableName, readersPlace(ada.options));
  const store = new DynamoLeaseStore(client, tableName, readerKeys(ada.options, number).place);
  await store.revoke({ seen: record, dead: false, at: Date.now() });
  const isReadersWrite = (request: { op: string }) =>
    request.op === 'UpdateItem' && JSON.stringify(request).includes('reader#');
  ben.proxy.next(isReadersWrite, { kind: 'throttle' }, { times: 1_000 });
  const work = vi.fn();
  const signal = AbortSignal.timeout(2 * LEASE_MS);
  await expect(new ReadWriteLock(ben.options).writeLock.run(work, { signal })).rejects.toThrow();
  expect(work).not.toHaveBeenCalled();
});
