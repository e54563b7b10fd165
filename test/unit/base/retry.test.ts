/** The retry loop: its backoff, and the ways in which it ends. */
import { expect, test, vi } from 'vitest';
import { Latch } from '../../../lib/base/latch.js';
import { type RetryPolicy, retry } from '../../../lib/base/retry.js';
import { manualClock } from '../../support/manual-clock.js';

const FAILURE = new Error('transient');

/** Retries an operation that fails `failures` times, without jitter. */
function start(failures: number, policy: Partial<RetryPolicy> = {}) {
  const { clock, timers, pass } = manualClock();
  const operation = vi.fn(async () => {
    if (operation.mock.calls.length <= failures) throw FAILURE;
    return 'done';
  });
  const random = { unit: () => 1, id: () => 'unused' };
  const result = retry({ clock, random }, operation, { maxDelayMs: 300, shouldRetry: () => true, ...policy });
  return { result, operation, timers, pass };
}

test('the delay doubles up to its maximum, until an attempt succeeds', async () => {
  const { result, operation, pass } = start(3);
  await pass(0);
  for (const [retries, delayMs] of [100, 200, 300].entries()) {
    await pass(delayMs - 1);
    expect(operation).toHaveBeenCalledTimes(retries + 1);
    await pass(1);
    expect(operation).toHaveBeenCalledTimes(retries + 2);
  }
  expect(await result).toBe('done');
});

test('a policy that counts failures itself decides the delay', async () => {
  const { result, operation, pass } = start(1, { backoffAfter: () => ({ failures: 4, maxDelayMs: 700 }) });
  await pass(0);
  await pass(699);
  expect(operation).toHaveBeenCalledTimes(1);
  await pass(1);
  expect(await result).toBe('done');
});

test('the policy can give up without a result, or fail the call', async () => {
  expect(await start(1, { shouldRetry: () => false }).result).toBeUndefined();
  const rethrow = (error: unknown) => {
    throw error;
  };
  await expect(start(1, { shouldRetry: rethrow }).result).rejects.toBe(FAILURE);
});

test.each([
  ['stop', undefined],
  ['wake', 'done'],
])('`%s` ends the delay early, with the result %s', async (option, expected) => {
  const latch = new Latch();
  const { result, timers, pass } = start(1, { [option]: latch });
  await pass(0);
  latch.set();
  expect(await result).toBe(expected);
  expect(timers.size).toBe(0);
});
