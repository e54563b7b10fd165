/** How a pool retries its requests: a bounded number of times for a caller, and for as long as it takes in the background. */
import { sleep } from '../../../base/clock.js';
import { isTenureError, isTransient, show, TenureError } from '../../../base/errors.js';
import { Latch, type ReadonlyLatch } from '../../../base/latch.js';
import { backoffMs, retry } from '../../../base/retry.js';
import { isThrottled } from '../../../dynamo/failure.js';
import { cancellationCodes } from '../../../dynamo/transaction.js';
import { outageWarningOf } from '../../cluster/context.js';
import { batchesOf } from '../store/batches.js';
import { expiresAt } from '../store/policy.js';
import { laneOf, MAX_READ_BATCH, type Placement, type TaskReads } from '../store/task-record.js';
import type { PoolContext } from './context.js';

const TRIES = 5;
/** A request that has failed for this long is reported. */
const REPORT_AFTER_MS = 5_000;
/** For how long a call whose task is stored waits for a hint to be sent. */
const HINT_WAIT_MS = 250;
/**
 * Submitters to one ordered group conflict with each other. That is not an outage, so it gets more and faster retries.
 */
const CONFLICTS = { tries: 30, longestPauseMs: 500 };

/** About as long as the tries of one request take. */
const THROTTLED_PER_TASK_MS = 2_000;

/**
 * Makes one try of a transaction that writes several tasks. DynamoDB admits such a request beyond the table's capacity,
 * and then throttles until that is paid off. So a bulk call may wait as long as those tasks could have one by one.
 * @returns false if the tasks must be written one by one, which retries, and recognises those that this has written
 */
export async function tryTogether(context: PoolContext, tasks: number, send: () => Promise<unknown>): Promise<boolean> {
  try {
    await send();
  } catch {
    return false;
  }
  const { overdraft, cluster } = context;
  overdraft.untilMs = Math.max(overdraft.untilMs, cluster.clock.now().mono + tasks * THROTTLED_PER_TASK_MS);
  return true;
}

/** The context for a call on many tasks. Any other call fails quickly, because its caller may have a short timeout. */
export const forBulkCall = (context: PoolContext, signal?: AbortSignal): PoolContext => ({
  ...context,
  bulk: { signal },
});

/** Retries a bounded number of times. The failure count resets whenever the table accepts one of this call's tasks. */
export function withRetries<T>(context: PoolContext, send: () => Promise<T>, progress = { taken: 0 }): Promise<T> {
  const { cluster, overdraft, bulk, ended } = context;
  const outage = { failures: 0, tries: TRIES, maxDelayMs: cluster.timings.renewMs };
  const conflicts = { failures: 0, tries: CONFLICTS.tries, maxDelayMs: CONFLICTS.longestPauseMs };
  const countOf = (error: unknown) => (isConflict((error as TenureError).cause) ? conflicts : outage);
  let { taken } = progress;
  const shouldRetry = (error: unknown) => {
    if (!isTenureError(error) || !isTransient(error)) throw error;
    if (progress.taken > taken) {
      taken = progress.taken;
      outage.failures = 0;
    }
    const count = countOf(error);
    count.failures += 1;
    if (count.failures < count.tries) return true;
    const isOverdrawn = isOverCapacity(error) && cluster.clock.now().mono < overdraft.untilMs;
    if (!isOverdrawn || bulk === undefined || ended.isSet) throw error;
    bulk.signal?.throwIfAborted();
    count.failures -= 1; // the pauses grow no further
    return true;
  };
  return retry(cluster, send, { backoffAfter: countOf, shouldRetry }) as Promise<T>;
}

/**
 * Retries until there is a response. A request that keeps failing is reported.
 * @param giveUp allows one more try
 * @param isRetried selects the errors to retry
 * @returns undefined if it gave up
 */
export async function untilAnswered<T>(
  { cluster }: PoolContext,
  giveUp: ReadonlyLatch,
  send: () => Promise<T>,
  maxDelayMs = cluster.timings.renewMs,
  isRetried: (error: TenureError) => boolean = isTransient,
): Promise<T | undefined> {
  const { clock, emitter } = cluster;
  const reportAt = clock.now().mono + REPORT_AFTER_MS;
  const outage = outageWarningOf(cluster, 'the pools of cluster');
  const shouldRetry = (error: unknown) => {
    if (!isTenureError(error) || !isRetried(error)) throw error;
    outage.onFailure(error);
    if (clock.now().mono >= reportAt) emitter.emit('error', error);
    return !giveUp.isSet;
  };
  const answer = await retry(cluster, send, { maxDelayMs, wake: giveUp, shouldRetry });
  if (!giveUp.isSet) outage.onSuccess();
  return answer;
}

const isOverCapacity = (error: TenureError): boolean =>
  cancellationCodes(error.cause).some(
    (code) => code === 'ThrottlingError' || code === 'ProvisionedThroughputExceeded',
  ) || isThrottled(error);

function isConflict(cause: unknown): boolean {
  return cancellationCodes(cause).includes('TransactionConflict');
}

/** Returns the pause after lost races for the end of an ordered group. */
export const waitAfterRace =
  ({ cluster: { clock, random } }: PoolContext) =>
  (races: number): Promise<unknown> =>
    sleep(clock, backoffMs(races, CONFLICTS.longestPauseMs, random.unit()));

/** Waits for a hint to be sent, because Lambda freezes a process once its handler returns; but not for a slow one. */
export async function waitForHint({ cluster }: PoolContext, sending: Promise<unknown>): Promise<void> {
  const sent = new Latch();
  void sending.then(() => sent.set());
  await sleep(cluster.clock, HINT_WAIT_MS, sent);
}

/** Rings the doorbell beside a write. */
export function ringing<T>(context: PoolContext, lanes: readonly number[], write: () => Promise<T>): Promise<T> {
  const rung = context.doorbell.ring(lanes);
  return write().finally(() => waitForHint(context, rung));
}

/**
 * Brings the position of an ordered task's group up to date, after the task has changed outside a worker. No worker would
 * look at the group before its old position is due.
 * @param cancelled its key, if the caller has just cancelled it
 */
export async function updateGroupOf(context: PoolContext, task: Placement, cancelled?: string): Promise<void> {
  const { group, ordered } = task;
  if (!ordered || group === undefined) return;
  const { groups, cluster, doorbell } = context;
  let tries = 0;
  // A try that failed may have moved the group, and then the doorbell must ring.
  const due = await withRetries(context, () =>
    groups.catchUp(group, expiresAt(cluster.clock.now().wall), ++tries === 1 ? cancelled : undefined),
  );
  if (due === undefined) return;
  await waitForHint(context, doorbell.ring([laneOf(group, await withRetries(context, context.ensureLanes))]));
}

/** Reads every task, also those that a throttled batch omits. */
export async function readEach(context: PoolContext, keys: readonly string[]): Promise<TaskReads> {
  const found: TaskReads = new Map();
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
