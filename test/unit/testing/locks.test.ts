/** The locks of `tenure/testing`, under each of its faults. */
import { expect, test } from 'vitest';
import type { TenureError } from '../../../lib/base/errors.js';
import { type TestCandidate, TestWorld } from '../../../lib/testing/index.js';

const ORDER = { name: 'orders', key: 'user:42' };

function scene() {
  const world = new TestWorld();
  return { world, ada: world.candidate('ada'), ben: world.candidate('ben'), cy: world.candidate('cy') };
}

test('a mutex excludes only callers with the same name and key in the same world', async () => {
  const { world, ada, ben } = scene();
  await world.settle(ada.mutex(ORDER).acquire());
  expect(await world.settle(ben.mutex(ORDER).tryAcquire())).toBeUndefined();
  for (const other of [{ ...ORDER, key: 'user:43' }, { ...ORDER, name: 'users' }, { name: 'orders' }]) {
    expect(await world.settle(ben.mutex(other).tryAcquire())).toBeDefined();
  }
  const second = scene();
  expect(await second.world.settle(second.ada.mutex(ORDER).tryAcquire())).toBeDefined();
});

test.each([2, 12])('a semaphore admits as many holders as it has permits: %i', async (permits) => {
  const { world, ada, ben, cy } = scene();
  const take = (one: TestCandidate) => world.settle(one.semaphore({ ...ORDER, permits }).tryAcquire());
  const first = await take(ada);
  for (let taken = 1; taken < permits; taken++) expect(await take(ben)).toBeDefined();
  expect(await take(cy)).toBeUndefined();
  await world.settle(first!.release());
  expect(await take(cy)).toBeDefined();
});

test('a writer waits for every reader, and for a killed one until its lease expires', async () => {
  const { world, ada, ben, cy } = scene();
  await world.settle(ada.readWriteLock(ORDER).readLock.acquire());
  const second = await world.settle(ben.readWriteLock(ORDER).readLock.acquire());
  await world.settle(second.release());
  expect(await world.settle(cy.readWriteLock(ORDER).writeLock.tryAcquire({ waitMs: 30_000 }))).toBeUndefined();
  ada.kill();
  const killedAt = world.nowMs;
  await world.settle(cy.readWriteLock(ORDER).writeLock.acquire(), 12_000);
  expect(world.nowMs - killedAt).toBeGreaterThan(6_000);
});

test.each(['kill', 'pause', 'cutOff'] as const)('after %s(), short waits get the lock in one lease', async (fault) => {
  const { world, ada, ben } = scene();
  const first = await world.settle(ada.mutex(ORDER).acquire());
  ada[fault]();
  const faultAt = world.nowMs;
  const attempt = () => ben.mutex(ORDER).acquire({ signal: ben.timeout(1_000) });
  let token: number | undefined;
  while (token === undefined && world.nowMs - faultAt < 13_000) {
    token = (await world.settle(attempt()).catch(() => undefined))?.token;
  }
  expect(token).toBe(first.token + 1);
  expect(world.nowMs - faultAt).toBeGreaterThan(10_000);
  expect(first.remainingMs()).toBe(0);
});

test('an outage ends a held lease, and also affects keys that are first used during it', async () => {
  const { world, ada, ben } = scene();
  const lease = await world.settle(ada.mutex(ORDER).acquire());
  world.outage = true;
  const fresh = ben.mutex({ ...ORDER, key: 'new' });
  await expect(world.settle(fresh.tryAcquire())).rejects.toMatchObject({ code: 'RequestFailed' });
  await world.pass(10_000);
  expect(lease.signal.aborted).toBe(true);
  world.outage = false;
  expect(await world.settle(fresh.tryAcquire())).toBeDefined();
});

test("loseReply() drops the reply to one of a lock's writes", async () => {
  const { world, ada } = scene();
  const errors: string[] = [];
  const lease = await world.settle(ada.mutex({ ...ORDER, onError: ({ code }) => errors.push(code) }).acquire());
  ada.loseReply();
  await world.pass(30_000);
  expect(errors).toEqual(['RequestFailed']);
  expect(lease.signal.aborted).toBe(false);
});

test('timeout() ends a wait in virtual time with the error of AbortSignal.timeout(), which names the holder', async () => {
  const { world, ada, ben } = scene();
  const { token } = await world.settle(ada.mutex(ORDER).acquire());
  const startedAt = world.nowMs;
  const waiting = ben.mutex(ORDER).acquire({ signal: ben.timeout(90_000) });
  const error = await world.settle(waiting).catch((reason) => reason);
  expect(error.name).toBe('TimeoutError');
  expect((error.cause as TenureError).details.holders).toEqual([{ id: 'ada', term: token }]);
  expect(world.nowMs - startedAt).toBeCloseTo(90_000, -2);
});

test('the callers of one candidate get the lock in the order of their calls', async () => {
  const { world, ada } = scene();
  const order: number[] = [];
  const callers = [0, 1, 2, 3, 4, 5, 6, 7];
  await world.settle(Promise.all(callers.map((n) => ada.mutex(ORDER).run(() => order.push(n)))));
  expect(order).toEqual(callers);
});

test('settle() rejects if the promise stays pending', async () => {
  await expect(new TestWorld().settle(new Promise(() => {}), 1_000)).rejects.toThrow('Timed out after 1000 virtual ms');
});

test('holders() lists who holds each kind of lock, and which of them look dead', async () => {
  const { world, ada, ben, cy } = scene();
  const seats = { ...ORDER, permits: 2 };
  const holders = (lock) => world.settle(lock.holders());
  await world.settle(ada.mutex(ORDER).run(() => {}));
  await world.settle(ben.readWriteLock(ORDER).readLock.acquire());
  for (const one of [ada, ben]) await world.settle(one.semaphore(seats).acquire());
  expect(await holders(cy.mutex(ORDER))).toEqual([]);
  const { token } = await world.settle(ada.mutex(ORDER).acquire());
  ben.kill();
  await world.pass(11_000);
  expect(await holders(cy.mutex(ORDER))).toMatchObject([{ id: 'ada', token, part: 'mutex', state: 'held' }]);
  expect((await holders(cy.semaphore(seats))).map(({ id }) => id).sort()).toEqual(['ada', 'ben']);
  expect(await holders(cy.readWriteLock(ORDER).writeLock)).toMatchObject([{ id: 'ben', state: 'silent' }]);
  cy.cutOff();
  await expect(holders(cy.mutex(ORDER))).rejects.toMatchObject({ code: 'RequestFailed' });
});

test.each([
  ['a mutex', (one, options) => one.mutex({ ...ORDER, ...options }), (one) => one.mutex(ORDER)],
  [
    'a read lock',
    (one, options) => one.readWriteLock({ ...ORDER, ...options }).readLock,
    (one) => one.readWriteLock(ORDER).writeLock,
  ],
  [
    'several keys',
    (one, options) => one.multiMutex({ name: 'orders', keys: ['a', ORDER.key], ...options }),
    (one) => one.mutex(ORDER),
  ],
])('hung work loses %s after maxHoldMs, but only once its lease has run out', async (_, open, openRival) => {
  const { world, ada, ben } = scene();
  const errors = [];
  const lock = open(ada, { maxHoldMs: 15_000, onError: ({ message }) => errors.push(message) });
  await world.settle(lock.run(() => ada.wait(14_000), { throwIfLost: true }));
  const lease = await world.settle(lock.acquire());
  const rival = openRival(ben).run(() => lease.remainingMs());
  await world.pass(14_900);
  expect(lease.signal.aborted).toBe(false);
  await world.pass(200);
  expect([lease.signal.aborted, lease.remainingMs() > 0]).toEqual([true, true]);
  expect(await world.settle(rival, 12_000)).toBe(0);
  expect(errors).toEqual([expect.stringContaining('`maxHoldMs`, which is 15000')]);
});

test("a reader's maxHoldMs does not end another reader of its process", async () => {
  const { world, ada, ben } = scene();
  await world.settle(ada.readWriteLock({ ...ORDER, maxHoldMs: 1_000 }).readLock.acquire());
  await world.settle(ada.readWriteLock(ORDER).readLock.run(() => ada.wait(20_000), { throwIfLost: true }));
  expect(await world.settle(ben.readWriteLock(ORDER).writeLock.acquire(), 12_000)).toBeDefined();
});

test('a call for several keys holds all of them or none', async () => {
  const { world, ada, ben } = scene();
  const both = ada.multiMutex({ name: 'orders', keys: [ORDER.key, 'a', 'a'], maxHoldMs: 1_000 });
  const holdersOfFirst = () => world.settle(ben.mutex({ ...ORDER, key: 'a' }).holders());
  const second = await world.settle(ben.mutex(ORDER).acquire());
  expect(await world.settle(both.tryAcquire({ waitMs: 500 }))).toBeUndefined();
  expect(await holdersOfFirst()).toEqual([]);
  const timeout = await world.settle(both.acquire({ signal: ada.timeout(500) })).catch((error) => error);
  expect([timeout.name, timeout.cause.details.holders[0].id]).toEqual(['TimeoutError', 'ben']);
  expect(await holdersOfFirst()).toEqual([]);

  // It loses the first key while it waits for the second.
  const waiting = both.acquire();
  await world.pass(2_000);
  ada.pause();
  const { token } = await world.settle(ben.mutex({ ...ORDER, key: 'a' }).run((lease) => lease));
  await world.settle(second.release());
  ada.resume();
  const lease = await world.settle(waiting);
  expect([lease.signal.aborted, ...lease.fences.keys()]).toEqual([false, 'a', ORDER.key]);
  expect(lease.fences.get('a').term).toBeGreaterThan(token);
});

test('too many keys, none, and a bare string are refused', () => {
  for (const keys of [Array.from({ length: 26 }, (_, n) => `${n}`), [], 'ann'])
    expect(() => scene().ada.multiMutex({ name: 'orders', keys })).toThrow(/`keys` must be an array of 1 to 25/);
});

test('a crashed holder of several keys costs about one lease in all', async () => {
  const { world, ada, ben } = scene();
  const options = { name: 'orders', keys: ['a', 'b', 'c'] };
  await world.settle(ada.multiMutex(options).acquire());
  const waiting = ben.multiMutex(options).acquire();
  await world.pass(7_000);
  ada.kill();
  expect((await world.settle(waiting, 15_000)).fences.size).toBe(3);
});

test.for([
  ['alive', ['ben', 'cy']],
  ['killed', ['cy']],
])('a caller that has waited 2 s and is %s: the lock goes to %j', async ([fate, expected]) => {
  const { world, ada, ben, cy } = scene();
  const order = [];
  const use = (one) => one.mutex(ORDER).run(() => order.push(one.id));
  const lease = await world.settle(ada.mutex(ORDER).acquire());
  void use(ben);
  await world.settle(ada.wait(5_000));
  if (fate === 'killed') ben.kill();
  void lease.release().then(() => use(cy));
  await world.settle(ada.wait(1_300));
  expect(order).toEqual(expected);
});

test('listUnknown() has the keys of a name that have thrown or crashed, until they are settled', async () => {
  const { world, ada, ben, cy } = scene();
  const never = { safeToRepeat: false };
  const fail = () => Promise.reject(new Error('no answer'));
  const once = (key: string, by = ada, name = 'charges') => by.once({ name, key });
  const keys = () => cy.listUnknown('charges').map(({ key }) => key);
  await world.settle(once('paid').run(() => 1, never));
  for (const one of [once('threw'), once('other', ada, 'charges.old')])
    await expect(world.settle(one.run(fail, never))).rejects.toThrow('no answer');
  void once('crashed', ben).run(() => new Promise(() => {}), never);
  await world.pass(30_000);
  expect(keys()).toEqual(['threw']);
  ben.kill();
  await world.pass(11_000);
  expect(keys()).toEqual(['threw', 'crashed']);
  await world.settle(once('threw').resolve(cy.listUnknown('charges')[0]!, 1));
  expect(keys()).toEqual(['crashed']);
  expect(() => cy.listUnknown('a#b')).toThrow('must be the name of a Once');
});
