/** How the calls of submitters and operators send their requests: with a bounded number of retries. */
import { sleep } from '../../base/clock.js';
import { isTenureError, show, TenureError } from '../../base/errors.js';
import { backoffMs } from '../../base/retry.js';
import type { PoolContext } from '../context.js';
import { batchesOf } from './batches.js';
import { MAX_READ_BATCH, type TaskRecord } from './store.js';

const TRIES = 5;
/**
 * Submitters to one ordered group conflict with each other. That is not an outage, so it gets more and faster retries.
 */
const CONFLICTS = { tries: 30, longestPauseMs: 500 };

/** Retries a bounded number of times. The failure count resets whenever the table accepts one of this call's tasks. */
export async function withRetries<T>(
  { cluster }: PoolContext,
  send: () => Promise<T>,
  progress = { taken: 0 },
): Promise<T> {
  const { clock, chance, timings } = cluster;
  for (let failures = 0, conflicts = 0, { taken } = progress; ; ) {
    try {
      return await send();
    } catch (error) {
      if (!isTenureError(error, 'RequestFailed')) throw error;
      if (progress.taken > taken) [taken, failures] = [progress.taken, 0];
      const pauseMs = isConflict(error.cause)
        ? backoffMs(++conflicts, CONFLICTS.longestPauseMs, chance.unit())
        : backoffMs(++failures, timings.renewMs, chance.unit());
      if (failures === TRIES || conflicts === CONFLICTS.tries) throw error;
      await sleep(clock, pauseMs);
    }
  }
}

function isConflict(cause: unknown): boolean {
  const { CancellationReasons = [] } = (cause ?? {}) as { CancellationReasons?: { Code?: string }[] };
  return CancellationReasons.some(({ Code }) => Code === 'TransactionConflict');
}

/** Returns the pause after lost races for the end of an ordered group. */
export const waitAfterRace =
  ({ cluster: { clock, chance } }: PoolContext) =>
  (races: number): Promise<unknown> =>
    sleep(clock, backoffMs(races, CONFLICTS.longestPauseMs, chance.unit()));

/** Rings the doorbell beside a write, and waits for both, because Lambda freezes a process once its handler returns. */
export async function ringing<T>(
  { doorbell }: PoolContext,
  lanes: readonly number[],
  write: () => Promise<T>,
): Promise<T> {
  const rung = doorbell.ring(lanes);
  try {
    return await write();
  } finally {
    await rung;
  }
}

/** Reads every task, also those that a throttled batch omits. A value is a parse error, or undefined for no task. */
export async function readEach(
  context: PoolContext,
  keys: readonly string[],
): Promise<Map<string, TaskRecord | TenureError | undefined>> {
  const found = new Map<string, TaskRecord | TenureError | undefined>();
  const progress = { taken: 0 };
  for (const batch of batchesOf(keys, MAX_READ_BATCH)) {
    const read = async () => {
      for (const [key, task] of await context.tasks.readAll(batch.filter((key) => !found.has(key))))
        found.set(key, task);
      progress.taken = found.size;
      if (batch.every((key) => found.has(key))) return;
      throw new TenureError('RequestFailed', `Table ${show(context.tableName)} is throttling reads. Try again later.`);
    };
    await withRetries(context, read, progress);
  }
  return found;
}
