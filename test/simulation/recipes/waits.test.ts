/** How long a caller waits: for a lock that its own process uses, and for a table that fails. */
import { GetItemCommand, QueryCommand } from '@aws-sdk/client-dynamodb';
import { expect, test, vi } from 'vitest';
import { sleep } from '../../../lib/base/clock.js';
import { Mutex, ReadWriteLock, Semaphore } from '../../../lib/recipes/index.js';
import { OPTIONS, RecipeSimulation } from '../../support/simulation/recipes/simulation.js';

const KEYED = { ...OPTIONS, key: 'a' };
const KINDS = {
  mutex: ({ effects }) => new Mutex(KEYED, effects),
  semaphore: ({ effects }) => new Semaphore({ ...KEYED, permits: 1 }, effects),
  writer: ({ effects }) => new ReadWriteLock(KEYED, effects).writeLock,
  reader: ({ effects }) => new ReadWriteLock(KEYED, effects).readLock,
};

function scene() {
  const sim = new RecipeSimulation(1);
  const timed = (promise) => {
    const beganAt = sim.world.now;
    const end = (result) => ({ result, ms: sim.world.now - beganAt });
    return sim.answer(promise.then(end, end));
  };
  return { sim, timed, a: sim.start(), b: sim.start() };
}

function throttleWrites({ effects: { client } }) {
  const { send } = client;
  const error = Object.assign(new Error('Rate exceeded'), { name: 'ProvisionedThroughputExceededException' });
  const isRead = (command) => command instanceof GetItemCommand || command instanceof QueryCommand;
  return vi
    .spyOn(client, 'send')
    .mockImplementation((command) => (isRead(command) ? send(command) : Promise.reject(error)));
}

test('a lock that is mostly free is granted without a backoff, also after a long wait for it', async () => {
  const { sim, timed, a, b } = scene();
  void sim.hold(b, await sim.answer(KINDS.mutex(b).acquire()), 5_000);
  await sim.answer(KINDS.mutex(a).run(() => {}));
  for (let call = 0; call < 12; call += 1) {
    expect((await timed(KINDS.mutex(a).run(() => {}))).ms).toBeLessThan(300);
    await sim.pass(450);
  }
});

test.each([
  [0, 0],
  [200, 10],
  [900, 20],
])('holds of %d ms with gaps of %d ms let another process in', async (holdMs, gapMs) => {
  const { sim, timed, a, b } = scene();
  void (async () => {
    for (;;) {
      await sim.hold(a, await KINDS.mutex(a).acquire(), holdMs);
      await sleep(a.machine.clock, gapMs);
    }
  })();
  for (let call = 0; call < 5; call += 1) {
    await sim.pass(1_000);
    expect((await timed(KINDS.mutex(b).run(() => {}))).ms).toBeLessThan(4_000);
  }
});

test.each([
  [10_000, 1_100, true],
  [900, 20, true],
  [1_100, 4_000, false],
])('with a long `pollMs`, holds of %d ms with gaps of %d ms back off: %s', async (holdMs, gapMs, backsOff) => {
  const { sim, timed, a } = scene();
  const mutex = new Mutex({ ...KEYED, pollMs: 5_000 }, a.effects);
  const waits = [];
  for (let call = 0; call < 4; call += 1) {
    waits.push((await timed(mutex.run(() => sleep(a.machine.clock, holdMs)))).ms - holdMs);
    await sim.pass(gapMs);
  }
  expect(waits.some((ms) => ms >= 7_500)).toBe(backsOff);
});

test.each(Object.entries(KINDS))(
  'a %s fails its try while writes are throttled, but outlasts a short spell',
  async (_, open) => {
    const { sim, timed, a } = scene();
    await sim.answer(open(a).run(() => {}));
    const throttling = throttleWrites(a);
    const { result, ms } = await timed(open(a).tryAcquire({ waitMs: 200 }));
    expect(result).toMatchObject({ code: 'RequestFailed' });
    expect(ms).toBeLessThan(5_000);
    a.machine.clock.after(500, () => throttling.mockRestore());
    expect(await sim.answer(open(a).tryAcquire())).toBeDefined();
  },
);

test.each([
  ['mutex', 'mutex', false],
  ['writer', 'reader', false],
  ['reader', 'writer', false],
  ['mutex', 'mutex', true],
])(
  'after the failed release of its %s, a %s waits only if a clone has renewed it: %s',
  async (first, next, isCloned) => {
    const { sim, timed, a } = scene();
    const lease = await sim.answer(KINDS[first](a).acquire());
    const throttling = throttleWrites(a);
    await sim.answer(lease.release());
    throttling.mockRestore();
    if (isCloned)
      Object.assign(sim.table.items.get('election#lock#x#a mutex'), { mark: { S: 'clone' }, beat: { N: '1' } });
    const { result, ms } = await timed(KINDS[next](a).run(() => 'done'));
    expect([result, Math.floor(ms / OPTIONS.leaseMs)]).toEqual(['done', isCloned ? 1 : 0]);
  },
);

test('run() refuses an unknown option, also in a subclass, and says how to limit the wait', async () => {
  class LenientMutex extends Mutex {
    override acquire() {
      return super.acquire();
    }
  }
  const { sim, a } = scene();
  const running = new LenientMutex(OPTIONS, a.effects).run(() => {}, { waitMs: 5 });
  await expect(sim.answer(running)).rejects.toThrow(
    /`waitMs`\. run\(\) accepts: signal, throwIfLost.*AbortSignal\.timeout/,
  );
});

test('a semaphore with spare permits is granted without a backoff', async () => {
  const { timed, a } = scene();
  const semaphore = new Semaphore({ ...KEYED, permits: 3 }, a.effects);
  for (let call = 0; call < 8; call += 1)
    expect((await timed(semaphore.run(() => sleep(a.machine.clock, 500)))).ms).toBeLessThan(800);
});

test.each([1, 3])('%d processes that fill a semaphore let another in', async (count) => {
  const { sim, timed, b } = scene();
  const open = ({ effects }) => new Semaphore({ ...KEYED, permits: 3 }, effects);
  const busy = Array.from({ length: count }, () => sim.start());
  const use = async (process) => {
    for (;;) await sim.hold(process, await open(process).acquire(), 900);
  };
  for (let n = 0; n < 3; n += 1) void use(busy[n % count]);
  for (let call = 0; call < 5; call += 1) {
    await sim.pass(2_000);
    expect((await timed(open(b).run(() => {}))).ms).toBeLessThan(5_000);
  }
});

test("a mutex's holders() is one GetItem, which each of its roles allows", async () => {
  const { sim, a, b } = scene();
  await sim.answer(new Mutex({ ...OPTIONS, id: 'ada' }, a.effects).acquire());
  const send = vi.spyOn(b.effects.client, 'send');
  expect(await sim.answer(new Mutex(OPTIONS, b.effects).holders())).toMatchObject([{ id: 'ada' }]);
  expect(send.mock.calls.map(([command]) => command)).toEqual([expect.any(GetItemCommand)]);
});
