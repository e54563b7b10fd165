/** Work that ends after its lock is reported once, and no other work is. */
import { expect, test, vi } from 'vitest';
import type { TenureError } from '../../../lib/base/errors.js';
import type { Lease } from '../../../lib/recipes/index.js';
import { type TestCandidate, TestWorld } from '../../../lib/testing/index.js';
import { untilAborted } from '../../support/scene.js';

type Work = (lease: Lease, ada: TestCandidate) => Promise<unknown>;
const migrate: Work = (_, ada) => ada.wait(30_000, 'done');

const LOCKS = {
  mutex: (ada: TestCandidate, options: object) => ada.mutex({ name: 'migrate', ...options }),
  multiMutex: (ada: TestCandidate, options: object) =>
    ada.multiMutex({ name: 'migrate', keys: ['a', 'b'], ...options }),
  readLock: (ada: TestCandidate, options: object) => ada.readWriteLock({ name: 'migrate', ...options }).readLock,
};

/** The table is unreachable from the start of the work. */
async function inOutage(
  work: Work,
  { kind = 'mutex' as keyof typeof LOCKS, listens = true, throwIfLost = false } = {},
) {
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const world = new TestWorld();
  const ada = world.candidate('ada');
  const errors: TenureError[] = [];
  const lock = LOCKS[kind](ada, listens ? { onError: (error: TenureError) => errors.push(error) } : {});
  const start = (lease: Lease) => {
    world.outage = true;
    return work(lease, ada);
  };
  const outcome = await world.settle(lock.run(start, { throwIfLost })).catch((error) => error.code ?? error.message);
  const isLoss = (message: unknown) => String(message).includes('was lost during the work');
  const count = (messages: unknown[]) => messages.filter(isLoss).length;
  return { outcome, errors: count(errors), warnings: count(warn.mock.calls.map(([message]) => message)) };
}

test.each(Object.keys(LOCKS) as (keyof typeof LOCKS)[])('a %s tells `onError`, and run() resolves', async (kind) => {
  expect(await inOutage(migrate, { kind })).toEqual({ outcome: 'done', errors: 1, warnings: 0 });
});

test('without `onError` it is a warning', async () => {
  expect(await inOutage(migrate, { listens: false })).toEqual({ outcome: 'done', errors: 0, warnings: 1 });
});

test('work that throws is reported too, and keeps its error', async () => {
  const failing: Work = (lease, ada) => migrate(lease, ada).then(() => Promise.reject(new Error('its own')));
  expect(await inOutage(failing)).toEqual({ outcome: 'its own', errors: 1, warnings: 0 });
});

test('with `throwIfLost`, the rejection is the report', async () => {
  expect(await inOutage(migrate, { throwIfLost: true })).toEqual({ outcome: 'LeadershipLost', errors: 0, warnings: 0 });
});

test.each<[string, Work]>([
  ['stops on its signal', (lease) => untilAborted(lease)],
  [
    'has released the lock itself',
    async (lease, ada) => void (await Promise.all([lease.release(), migrate(lease, ada)])),
  ],
])('work that %s is not reported', async (_, work) => {
  expect(await inOutage(work)).toEqual({ outcome: undefined, errors: 0, warnings: 0 });
});

test.each(Object.values(LOCKS))('work that outlasts `maxHoldMs` is reported once', async (lockOf) => {
  const world = new TestWorld();
  const ada = world.candidate('ada');
  const onError = vi.fn();
  await world.settle(lockOf(ada, { maxHoldMs: 1_000, onError }).run((lease) => migrate(lease, ada)));
  expect(onError.mock.calls).toMatchObject([[{ code: 'LeadershipLost' }]]);
});
