/**
 * Writes to an item that transactions use. A transaction occupies even an item that it only checks, and DynamoDB
 * refuses plain writes to it meanwhile. A deposed holder that keeps writing leaves only short gaps, which a backoff
 * would miss. The SDK does not retry this refusal.
 *
 * After exactly this refusal, a write is sent again in 2 ms, without an `error` event. Throttling and outages keep
 * their backoff. No transaction includes a lease's record, so heartbeats never conflict.
 *
 * - raising the fence of an election or a lock. Repeated for: one lease. Then: `FenceBlocked`; the lease is released.
 * - the same in the HTTP API. Repeated for: the deadline of one request to the table, or the lease if that is shorter.
 *   Then: `RequestFailed`; the client asks again.
 * - raising a lane's fence. Repeated for: one lease. Then: an `error` event; the owner starts again.
 * - an operator's change of a lane's checkpoint. Repeated for: 5 s. Then: it counts as one failed request.
 * - setting the TTL of a released lock's fence. Repeated for: 100 ms. Then: the release succeeds, and the fence stays
 *   until the next release.
 * - any plain write to a task or an ordered group. Repeated for: 5 s. Then: it counts as one failed request.
 */
import { type Clock, realClock, sleep } from '../base/clock.js';
import { isTenureError } from '../base/errors.js';
import type { ReadonlyLatch } from '../base/latch.js';
import { DEFAULT_TIMEOUT_MS } from './send.js';

/** The delay before a write to an occupied item is sent again. */
export const OCCUPIED_PAUSE_MS = 2;

/** Whether a transaction occupied the item, so the write had no effect. The SDK's error may have been classified. */
export function wasOccupied(error: unknown): boolean {
  const cause = isTenureError(error) ? error.cause : error;
  return cause instanceof Error && cause.name === 'TransactionConflictException';
}

interface RetryLimits {
  readonly clock: Clock | undefined;
  /** Default: the deadline of one request. */
  readonly limitMs?: number;
  readonly stop?: ReadonlyLatch;
}

/** Repeats a write while its item is occupied. Rejects with any other failure at once, or with the last refusal. */
export async function retryWhileOccupied<T>(
  { clock = realClock, limitMs = DEFAULT_TIMEOUT_MS, stop }: RetryLimits,
  write: () => Promise<T>,
): Promise<T> {
  const until = clock.now().mono + limitMs;
  for (;;) {
    try {
      return await write();
    } catch (error) {
      if (!wasOccupied(error)) throw error;
      await sleep(clock, OCCUPIED_PAUSE_MS);
      if (stop?.isSet || clock.now().mono >= until) throw error;
    }
  }
}
