/** One lost lock is one report, with the measured cause. */
import { describe, expect, test, vi } from 'vitest';
import type { TenureError } from '../../../lib/base/errors.js';
import type { Lease } from '../../../lib/recipes/index.js';
import { type TestCandidate, TestWorld } from '../../../lib/testing/index.js';
import { untilAborted } from '../../support/scene.js';

const NAME = { name: 'import' };
const LOCKS = {
  mutex: (ada: TestCandidate, options: object) => ada.mutex({ ...NAME, ...options }),
  semaphore: (ada: TestCandidate, options: object) => ada.semaphore({ ...NAME, permits: 2, ...options }),
  multiMutex: (ada: TestCandidate, options: object) => ada.multiMutex({ ...NAME, keys: ['a', 'b'], ...options }),
  writeLock: (ada: TestCandidate, options: object) => ada.readWriteLock({ ...NAME, ...options }).writeLock,
  readLock: (ada: TestCandidate, options: object) => ada.readWriteLock({ ...NAME, ...options }).readLock,
};

function stage() {
  const world = new TestWorld();
  const losses: TenureError[] = [];
  const onError = (error: TenureError) => error.code === 'LeadershipLost' && losses.push(error);
  return { world, ada: world.candidate('ada'), losses, onError };
}

const IN_A_PARTITION = [{ message: expect.stringContaining('Failed heartbeats'), details: { stalledMs: 0 } }];

describe.each(Object.entries(LOCKS))('a %s', (_, lockOf) => {
  test('reports a loss after acquire() without a release, and no release as a loss', async () => {
    const { world, ada, losses, onError } = stage();
    const lock = lockOf(ada, { onError });
    await world.settle(lock.acquire().then((lease) => lease.release()));
    await world.settle<Lease>(lock.acquire());
    ada.cutOff();
    await world.pass(30_000);
    expect(losses).toMatchObject(IN_A_PARTITION);
  });

  test('warns once without `onError`', async () => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    const { world, ada } = stage();
    await world.settle<Lease>(lockOf(ada, {}).acquire());
    ada.stepClock(60_000);
    await world.pass(30_000);
    expect(warn.mock.calls).toMatchObject([[expect.stringContaining('clock jumped'), { code: 'LeadershipLost' }]]);
  });

  describe.each([undefined, true, false])('under run() with throwIfLost %s', (throwIfLost) => {
    test.each<[string, (lease: Lease, ada: TestCandidate) => Promise<unknown>]>([
      ['stops in time', untilAborted],
      ['is late', (_, ada) => ada.wait(20_000)],
      ['throws the loss', (lease, ada) => ada.wait(20_000).then(() => lease.assertHeld())],
      ['throws its own error', (lease) => untilAborted(lease).then(() => Promise.reject(new Error('its own')))],
    ])('reports once if the work %s', async (_, work) => {
      const { world, ada, losses, onError } = stage();
      const inPartition = (lease: Lease) => {
        ada.cutOff();
        return work(lease, ada);
      };
      await world.settle(lockOf(ada, { onError }).run(inPartition, { throwIfLost })).catch(onError);
      expect(losses).toMatchObject(IN_A_PARTITION);
    });
  });
});

test('the readers of one process report their shared lease once', async () => {
  const { world, ada, losses, onError } = stage();
  const lock = LOCKS.readLock(ada, { onError });
  await world.settle(Promise.all([lock.acquire(), lock.acquire()]));
  ada.cutOff();
  await world.pass(30_000);
  expect(losses).toMatchObject(IN_A_PARTITION);
});

test('the loss of an inner lock does not hide that of the outer one', async () => {
  const { world, ada, losses, onError } = stage();
  const [outer, inner] = ['a', 'b'].map((key) => ada.mutex({ ...NAME, key, onError }));
  const work = () => {
    ada.cutOff();
    return ada.wait(20_000);
  };
  await world.settle(outer!.run(() => inner!.run(work))).catch(onError);
  expect(losses).toHaveLength(2);
});

test('a MultiMutex reports no key that it loses while it waits for another', async () => {
  const { world, ada, losses, onError } = stage();
  const rival = await world.settle(
    world
      .candidate('ben')
      .mutex({ ...NAME, key: 'b' })
      .acquire(),
  );
  const acquiring = LOCKS.multiMutex(ada, { onError }).acquire();
  await world.pass(1_000);
  ada.stepClock(60_000);
  await world.pass(5_000);
  await world.settle(Promise.all([rival.release(), acquiring]));
  expect(losses).toEqual([]);
});
