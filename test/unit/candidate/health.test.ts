/**
 * The health check: what counts as a failure, its timeout, that it runs in the background, and that it reports once.
 */

import { describe, expect, test, vi } from 'vitest';
import type { TenureError } from '../../../lib/base/errors.js';
import { Latch } from '../../../lib/base/latch.js';
import type { Context } from '../../../lib/candidate/context.js';
import { Emitter } from '../../../lib/candidate/events.js';
import { Health } from '../../../lib/candidate/term/health.js';
import type { HealthCheck } from '../../../lib/election/options.js';
import { electionKeys } from '../../../lib/lease/key.js';
import { manualClock } from '../../support/manual-clock.js';

function setUp(check: HealthCheck['check'] | undefined) {
  const { clock, pass, timers } = manualClock();
  const emitter = new Emitter();
  const errors: TenureError[] = [];
  emitter.on('error', (error) => errors.push(error));
  const healthCheck = check && { check, periodMs: 3_000, timeoutMs: 1_000 };
  const timings = { requestTimeoutMs: 1_500 };
  const context = {
    place: electionKeys('billing'),
    clock,
    emitter,
    healthCheck,
    timings,
  } as Partial<Context> as Context;
  return { context, pass, timers, errors };
}

/** The error that `watch` reports for one check. */
async function failureOf(check: HealthCheck['check']): Promise<TenureError | undefined> {
  const { context, pass, timers, errors } = setUp(check);
  const over = new Latch();
  const watching = new Health(context).watch(over, () => {});
  await pass(3_000);
  over.set();
  await watching;
  expect(timers.size).toBe(0);
  return errors[0];
}

describe('one check', () => {
  test.each([true, undefined, null, 0, '', 'fine'])('that returns %o passes', async (answer) => {
    for (const check of [() => answer, async () => answer]) expect(await failureOf(check)).toBeUndefined();
  });

  const cause = new Error('database gone');
  test.each<[string, HealthCheck['check'], string, unknown]>([
    ['returns false', () => false, 'returned false', undefined],
    ['resolves to false', async () => false, 'returned false', undefined],
    [
      'throws',
      () => {
        throw cause;
      },
      'threw: database gone',
      cause,
    ],
    ['rejects', () => Promise.reject(cause), 'threw: database gone', cause],
    ['rejects with an unprintable value', () => Promise.reject(Object.create(null)), 'threw: {}', {}],
  ])('that %s has failed', async (_, check, words, because) => {
    const error = await failureOf(check);
    expect(error).toMatchObject({ code: 'HealthCheckFailed', message: expect.stringContaining(`"billing" ${words}`) });
    expect(error?.cause).toEqual(because);
  });

  test('that times out fails and aborts its signal, and a late result is ignored', async () => {
    let answer = (_: boolean) => {};
    let signal: AbortSignal | undefined;
    const { context, pass, errors } = setUp((given) => {
      signal = given;
      return new Promise<boolean>((resolve) => {
        answer = resolve;
      });
    });
    const onFailure = vi.fn();
    const watching = new Health(context).watch(new Latch(), onFailure);
    await pass(3_000);
    await pass(999);
    expect([signal?.aborted, onFailure.mock.calls.length]).toEqual([false, 0]);
    await pass(1);
    await watching;
    expect([signal?.aborted, onFailure.mock.calls.length]).toEqual([true, 1]);
    expect(errors).toEqual([expect.objectContaining({ message: expect.stringContaining('longer than its 1000 ms') })]);
    answer(true);
  });
});

describe('asking', () => {
  test('never waits: the check runs in the background and calls back when it passes', async () => {
    let answer = (_: boolean) => {};
    const check = vi.fn(
      () =>
        new Promise<boolean>((resolve) => {
          answer = resolve;
        }),
    );
    const { context, pass } = setUp(check);
    const health = new Health(context);
    const onHealthy = vi.fn();
    expect(health.isHealthy(onHealthy)).toBe(false);
    expect(health.isHealthy(onHealthy)).toBe(false);
    expect(check).toHaveBeenCalledOnce(); // one at a time
    answer(true);
    await pass(0);
    expect([onHealthy.mock.calls.length, health.isHealthy(onHealthy), check.mock.calls.length]).toEqual([1, true, 1]);
    await pass(3_000); // the result is a period old
    expect([health.isHealthy(onHealthy), check.mock.calls.length]).toEqual([false, 2]);
  });

  test('is false after a check fails or hangs, and checks again after a period', async () => {
    const check = vi.fn(() => false as unknown);
    const { context, pass } = setUp(check);
    const health = new Health(context);
    const onHealthy = vi.fn();
    health.isHealthy(onHealthy);
    await pass(0);
    expect([health.isHealthy(onHealthy), check.mock.calls.length]).toEqual([false, 1]);
    check.mockReturnValue(new Promise(() => {}));
    await pass(3_000);
    expect(health.isHealthy(onHealthy)).toBe(false);
    await pass(1_000);
    expect([health.isHealthy(onHealthy), check.mock.calls.length, onHealthy.mock.calls.length]).toEqual([false, 2, 0]);
  });

  test('is true if there is no check', () => {
    expect(new Health(setUp(undefined).context).isHealthy(() => {})).toBe(true);
  });
});

describe('watching', () => {
  test('checks a period after the previous check ended, and reports the first failure once', async () => {
    const answers = [true, true, false, false];
    const check = vi.fn(() => answers.shift());
    const { context, pass, errors } = setUp(check);
    const onFailure = vi.fn();
    const watching = new Health(context).watch(new Latch(), onFailure);
    await pass(2_999);
    expect(check).toHaveBeenCalledTimes(0);
    await pass(1);
    await pass(3_000);
    expect([check.mock.calls.length, onFailure.mock.calls.length]).toEqual([2, 0]);
    await pass(3_000);
    await watching;
    expect([check.mock.calls.length, onFailure.mock.calls.length]).toEqual([3, 1]);
    expect(errors).toEqual([expect.objectContaining({ code: 'HealthCheckFailed' })]);
  });

  test('ends silently with the leadership, even during a check', async () => {
    let fail = () => {};
    const { context, pass, errors, timers } = setUp(
      () =>
        new Promise((_, reject) => {
          fail = () => reject(new Error('too late'));
        }),
    );
    const over = new Latch();
    const onFailure = vi.fn();
    const watching = new Health(context).watch(over, onFailure);
    await pass(3_000);
    over.set();
    fail();
    await pass(0); // the failure arrived after the watch had stopped
    await watching;
    expect([onFailure.mock.calls.length, errors, timers.size]).toEqual([0, [], 0]);
  });

  test('ends while it waits for the next check', async () => {
    const check = vi.fn();
    const { context, timers } = setUp(check);
    const over = new Latch();
    const watching = new Health(context).watch(over, () => {});
    over.set();
    await watching;
    expect([check.mock.calls.length, timers.size]).toEqual([0, 0]);
  });

  test('ends at once if there is no check', async () => {
    await new Health(setUp(undefined).context).watch(new Latch(), () => {});
  });
});
