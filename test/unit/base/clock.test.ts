/** The real clock and `sleep`: never early, interruptible, and free of leaks. */
import { getEventListeners } from 'node:events';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { type Clock, every, realClock, sleep } from '../../../lib/base/clock.js';
import { systemRandom } from '../../../lib/base/random.js';

/** A clock whose timers the test fires and counts. */
function manual() {
  const timers = new Set<() => void>();
  const clock: Clock = {
    now: () => ({ mono: 0, wall: 0 }),
    after(_ms, run) {
      const ring = () => {
        timers.delete(ring);
        run();
      };
      timers.add(ring);
      return () => timers.delete(ring);
    },
  };
  return { clock, timers, ring: () => [...timers][0]!() };
}

const listeners = (...signals: AbortSignal[]) => signals.flatMap((signal) => getEventListeners(signal, 'abort')).length;
const settled = (promise: Promise<void>) =>
  Promise.race([promise.then(() => true), new Promise((r) => setImmediate(r, false))]);

describe('sleep', () => {
  test('ends when the timer fires, and leaves no listener', async () => {
    const { clock, timers, ring } = manual();
    const [one, two] = [new AbortController(), new AbortController()];
    const sleeping = sleep(clock, 100, one.signal, two.signal);
    expect([timers.size, listeners(one.signal, two.signal), await settled(sleeping)]).toEqual([1, 2, false]);
    ring();
    await sleeping;
    expect([timers.size, listeners(one.signal, two.signal)]).toEqual([0, 0]);
  });

  test('ends when any signal aborts, and leaves no timer and no listener', async () => {
    const { clock, timers } = manual();
    const [one, two] = [new AbortController(), new AbortController()];
    const sleeping = sleep(clock, 100, one.signal, two.signal);
    two.abort();
    await sleeping;
    expect([timers.size, listeners(one.signal, two.signal)]).toEqual([0, 0]);
  });

  test('resolves immediately if a signal has already aborted', async () => {
    const { clock, timers } = manual();
    const other = new AbortController();
    await sleep(clock, 100, other.signal, AbortSignal.abort());
    expect([timers.size, listeners(other.signal)]).toEqual([0, 0]);
  });
});

describe('the real clock', () => {
  afterEach(() => {
    vi.useRealTimers();
  });

  test('is never early by the monotonic clock', async () => {
    const early = await Promise.all(
      Array.from({ length: 200 }, async (_, n) => {
        const { mono } = realClock.now();
        const ms = 1 + n / 10;
        await new Promise<void>((resolve) => realClock.after(ms, resolve));
        return realClock.now().mono - mono < ms;
      }),
    );
    expect(early.filter(Boolean)).toHaveLength(0);
  });

  test('re-arms a timer that fired early', async () => {
    let mono = 0;
    vi.spyOn(performance, 'now').mockImplementation(() => mono);
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const run = vi.fn();
    realClock.after(10, run);
    mono = 9.5;
    vi.advanceTimersByTime(10);
    expect(run).not.toHaveBeenCalled();
    mono = 10;
    vi.advanceTimersByTime(1);
    expect(run).toHaveBeenCalledOnce();
    vi.restoreAllMocks();
  });

  test("supports longer delays than Node's timers", () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    const run = vi.fn();
    realClock.after(40 * 86_400_000, run);
    vi.advanceTimersByTime(39 * 86_400_000);
    expect(run).not.toHaveBeenCalled();
    vi.advanceTimersByTime(86_400_000);
    expect(run).toHaveBeenCalledOnce();
  });

  test('fires promptly for a past deadline, and never once cancelled', () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    const run = vi.fn();
    realClock.after(-5, run);
    realClock.after(5, run)();
    vi.advanceTimersByTime(100);
    expect(run).toHaveBeenCalledOnce();
    expect(vi.getTimerCount()).toBe(0);
  });

  test('reports monotonic and wall-clock time', () => {
    const before = [performance.now(), Date.now()] as const;
    const { mono, wall } = realClock.now();
    expect(mono).toBeGreaterThanOrEqual(before[0]);
    expect(wall).toBeGreaterThanOrEqual(before[1]);
  });
});

test('random numbers are in range, and tokens are unique', () => {
  const units = Array.from({ length: 1_000 }, () => systemRandom.unit());
  expect(Math.min(...units)).toBeGreaterThanOrEqual(0);
  expect(Math.max(...units)).toBeLessThan(1);
  expect(new Set(units).size).toBeGreaterThan(990);
  const attempts = new Set(Array.from({ length: 1_000 }, () => systemRandom.id()));
  expect(attempts.size).toBe(1_000);
  expect([...attempts].every((attempt) => /^[\w-]{16}$/.test(attempt))).toBe(true);
});

test('a periodic callback can be stopped, also from within itself', () => {
  const { clock, timers, ring } = manual();
  let runs = 0;
  const end = every(clock, 100, () => {
    runs += 1;
    if (runs === 3) end();
  });
  ring();
  ring();
  expect([runs, timers.size]).toEqual([2, 1]);
  ring();
  expect([runs, timers.size]).toEqual([3, 0]);
});
