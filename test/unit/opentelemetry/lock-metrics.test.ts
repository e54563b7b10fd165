/** The metrics of locks, as OpenTelemetry's SDK exports them. */
import type { Histogram } from '@opentelemetry/sdk-metrics';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { instrumentLocks } from '../../../lib/opentelemetry/index.js';
import { type TestCandidate, TestWorld } from '../../../lib/testing/index.js';
import { startSdk } from '../../support/metrics-sdk.js';

const name = 'orders';
const common = { name, onError: () => {} };
const keyed = { ...common, key: 'secret' };

const LOCKS = {
  mutex: (host: TestCandidate) => host.mutex(keyed),
  multi_mutex: (host: TestCandidate) => host.multiMutex({ ...common, keys: ['secret', 'secret-2'] }),
  semaphore: (host: TestCandidate) => host.semaphore({ ...keyed, permits: 1 }),
  read: (host: TestCandidate) => host.readWriteLock(keyed).readLock,
  write: (host: TestCandidate) => host.readWriteLock(keyed).writeLock,
};
const KINDS = Object.keys(LOCKS) as (keyof typeof LOCKS)[];

function instrumented() {
  const sdk = startSdk();
  const stop = instrumentLocks({ meterProvider: sdk.meterProvider });
  onTestFinished(stop);
  /** The series of both counters that are above zero, by the values of their attributes. */
  const counts = async () => {
    const points = (await sdk.exported()).flatMap(({ dataPoints }) => [...dataPoints]);
    const counted = points.filter(({ value }) => typeof value === 'number' && value > 0);
    return Object.fromEntries(counted.map(({ attributes, value }) => [Object.values(attributes).join(' '), value]));
  };
  const seconds = async (of: 'wait' | 'hold', outcome: string) =>
    ((await sdk.value(`tenure.lock.${of}.duration`, { 'tenure.lock.outcome': outcome })) as Histogram).sum;
  return { ...sdk, stop, counts, seconds };
}

function hosts() {
  const world = new TestWorld();
  return { world, ada: world.candidate('ada'), ben: world.candidate('ben') };
}

describe.each(KINDS)('a lock of the kind %s', (kind) => {
  const series = (outcome: string) => `${name} ${kind} ${outcome}`;

  /** A rival holds the lock from before the recording starts. */
  async function contended() {
    const { world, ada, ben } = hosts();
    const rival = await world.settle<{ release(): Promise<void> }>(
      LOCKS[kind === 'read' ? 'write' : kind](ben).acquire(),
    );
    return { world, ada, rival, lock: LOCKS[kind](ada), ...instrumented() };
  }

  test('has one wait and one hold for a call, without its key', async () => {
    const { world, ada, rival, lock, counts, seconds, exported, value } = await contended();
    const running = lock.run(() => ada.wait(7_000));
    await world.pass(3_000);
    expect(await value('tenure.lock.holds', { 'tenure.lock.outcome': 'lost' })).toBe(0);
    void rival.release();
    await world.settle(running);
    expect(await counts()).toEqual({ [series('acquired')]: 1, [series('released')]: 1 });
    expect(Math.floor((await seconds('wait', 'acquired'))!)).toBe(3);
    expect(await seconds('hold', 'released')).toBeCloseTo(7);
    expect(JSON.stringify(await exported())).not.toContain('secret');
  });

  test('tells apart the ways in which a wait ends without it', async () => {
    const { world, ada, lock, counts, seconds } = await contended();
    const ends = (call: Promise<unknown>) => world.settle(call.catch(() => {}));
    await ends(lock.tryAcquire());
    await ends(lock.acquire({ signal: ada.timeout(2_000) }));
    await ends(lock.acquire({ signal: AbortSignal.abort() }));
    await ends(lock.tryAcquire({ waitMs: -1 })); // a bad option starts no wait
    ada.cutOff();
    await ends(lock.tryAcquire());
    await ends(lock.acquire({ signal: ada.timeout(30_000) }));
    const once = ['busy', 'timeout', 'cancelled'].map((outcome) => [series(outcome), 1]);
    expect(await counts()).toEqual({ ...Object.fromEntries(once), [series('failed')]: 2 });
    expect(Math.floor((await seconds('wait', 'timeout'))!)).toBe(2);
  });

  test('counts a lost lease at its loss, and not again at its release', async () => {
    const { world, ada } = hosts();
    const { counts } = instrumented();
    const lease = await world.settle<{ release(): Promise<void> }>(LOCKS[kind](ada).acquire());
    ada.cutOff();
    await world.pass(15_000);
    const lost = { [series('acquired')]: 1, [series('lost')]: 1 };
    expect(await counts()).toEqual(lost);
    await world.settle(lease.release());
    expect(await counts()).toEqual(lost);
  });

  test('works although the meter throws', async () => {
    const fail = vi.fn(() => {
      throw new Error('broken');
    });
    const create = () => ({ add: fail, record: fail });
    const getMeter = () => ({ createCounter: create, createHistogram: create }) as never;
    onTestFinished(instrumentLocks({ meterProvider: { getMeter } }));
    const { world, ada, ben } = hosts();
    for (const host of [ada, ben]) expect(await world.settle(LOCKS[kind](host).run(() => 'done'))).toBe('done');
    expect(fail).toHaveBeenCalledTimes(6);
  });
});

describe('instrumentLocks()', () => {
  test('counts once however often it is called, and records nothing after it is undone', async () => {
    const { world, ada } = hosts();
    const { counts, stop, meterProvider } = instrumented();
    instrumentLocks({ meterProvider });
    const lease = await world.settle(LOCKS.mutex(ada).acquire());
    stop();
    await world.settle(lease.release());
    await world.settle(LOCKS.mutex(ada).run(() => {}));
    expect(await counts()).toEqual({ 'orders mutex acquired': 1 });
  });

  test('measures the locks of another copy of the library', async () => {
    const { counts } = instrumented();
    vi.resetModules();
    const copy = await import('../../../lib/testing/index.js');
    expect(copy.TestWorld).not.toBe(TestWorld);
    const world = new copy.TestWorld();
    await world.settle(LOCKS.multi_mutex(world.candidate('ada')).run(() => {}));
    expect(await counts()).toEqual({ 'orders multi_mutex acquired': 1, 'orders multi_mutex released': 1 });
  });

  test("names 390 locks, and keeps every wait's outcome within the SDK's limit of series", async () => {
    const { counts } = instrumented();
    const { world, ada } = hosts();
    const signal = AbortSignal.abort();
    const calls = Array.from({ length: 205 }, (_, n) => `lock-${n}`).flatMap((name) => [
      ada.mutex({ name }).acquire({ signal }),
      ada.semaphore({ name, permits: 1 }).acquire({ signal }),
    ]);
    await world.settle(Promise.allSettled([...calls, ...KINDS.map((kind) => LOCKS[kind](ada).acquire({ signal }))]));
    const series = Object.keys(await counts());
    expect(series.filter((one) => !one.endsWith(' cancelled'))).toEqual([]);
    expect(series.filter((one) => one.startsWith('lock-'))).toHaveLength(390);
    expect(series.filter((one) => one.startsWith('(other)'))).toHaveLength(KINDS.length);
  });

  test('warns if there is no provider, and rejects bad options', () => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    instrumentLocks()();
    expect(warn.mock.calls[0]![0]).toContain('instrumentLocks() has no effect');
    expect(() => instrumentLocks({ meter: {} } as never)).toThrow('Unknown option `meter`');
  });
});
