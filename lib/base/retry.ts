/** Retries with exponential backoff and jitter. */
import { type Clock, sleep } from './clock.js';
import type { ReadonlyLatch } from './latch.js';
import type { Random } from './random.js';

/**
 * The delay after `failures` consecutive failures. It doubles from 100 ms up to `maxMs`, and jitter takes off up to half, so that
 * clients that failed together do not retry together.
 * @param jitter a random number in [0, 1)
 */
export function backoffMs(failures: number, maxMs: number, jitter: number): number {
  return Math.min(maxMs, 50 * 2 ** Math.min(10, failures)) * (0.5 + jitter / 2);
}

/** The maximum delay. A caller that counts failures in its own way gives that and the count for each error. */
type Backoff =
  | { readonly maxDelayMs: number }
  | { backoffAfter(error: unknown): { readonly failures: number; readonly maxDelayMs: number } };

export type RetryPolicy = Backoff & {
  /** Called after each failure. Returns true to retry, or false to give up without a result; throws to fail the call. */
  shouldRetry(error: unknown, failures: number): boolean;
  /** Ends the delay early, and prevents further attempts. */
  readonly stop?: ReadonlyLatch;
  /** Ends the delay early, but the next attempt is still made. */
  readonly wake?: ReadonlyLatch;
};

/** Calls `operation` until it succeeds. Resolves with undefined if the policy stops it or gives up first. */
export async function retry<T>(
  { clock, random }: { readonly clock: Clock; readonly random: Random },
  operation: () => Promise<T>,
  policy: RetryPolicy,
): Promise<T | undefined> {
  const { shouldRetry, stop, wake } = policy;
  const interrupts = [stop, wake].filter((latch) => latch !== undefined);
  for (let failures = 1; !stop?.isSet; failures += 1) {
    try {
      return await operation();
    } catch (error) {
      if (!shouldRetry(error, failures)) break;
      const backoff =
        'backoffAfter' in policy ? policy.backoffAfter(error) : { failures, maxDelayMs: policy.maxDelayMs };
      await sleep(clock, backoffMs(backoff.failures, backoff.maxDelayMs, random.unit()), ...interrupts);
    }
  }
  return undefined;
}
