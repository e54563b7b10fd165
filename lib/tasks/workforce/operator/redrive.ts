/**
 * Explicit retries of failed and dead tasks. A retry gives the task a new `by`, and is conditional on the old one. So it
 * applies once however often it is delivered, and no claim or group entry of the earlier run matches the new one.
 */
import { TenureError } from '../../../base/errors.js';
import { tryParseJson } from '../../../base/json-text.js';
import { Limiter } from '../../../base/limiter.js';
import { isThrottled } from '../../../dynamo/failure.js';
import type { PoolContext } from '../pool/context.js';
import {
  forBulkCall,
  readEach,
  ringing,
  tryTogether,
  waitAfterRace,
  waitForHint,
  withRetries,
} from '../pool/requests.js';
import { batchesOf, settleAll } from '../store/batches.js';
import { Due } from '../store/due.js';
import { failureOf, type TaskFailure } from '../store/failure.js';
import {
  laneOf,
  MAX_SUBMIT_BATCH,
  type Reopening,
  type RetryableState,
  type TaskRecord,
} from '../store/task-record.js';
import { listedTasks } from './listed-tasks.js';

/** How a task had ended before it was retried. */
export interface EarlierOutcome {
  readonly state: RetryableState;
  readonly error?: string | undefined;
  readonly failure?: TaskFailure | undefined;
  /** How often its handler had thrown. */
  readonly tries: number;
  /** In epoch ms. Unknown if a worker of release 0.2 failed the task. */
  readonly endedAt?: number | undefined;
  /** In epoch ms. */
  readonly retriedAt: number;
}

/** Options of `Workforce.retry`. */
export interface RetryOptions {
  /**
   * Retry only if the task has been retried exactly this often, as `get()` reports. A repeated call then has no effect,
   * even if the task has failed again meanwhile. Default: any number.
   */
  readonly retries?: number;
  /**
   * The ordered group of a task that release 0.2 both submitted and ended, since that release does not record it.
   * Ignored for other tasks. Default: such a task is retried as an unordered one.
   */
  readonly orderedGroup?: string | undefined;
}

/** The result of `Workforce.retryAll`. */
export interface Retried {
  /** The number of tasks that were opened again. */
  readonly retried: number;
  /** One error per malformed task, which was left as it is. */
  readonly malformed: readonly TenureError[];
}

/** Every later write of the task pays for the size of its history. The latest outcome is always kept. */
const MAX_EARLIER = { outcomes: 5, bytes: 4096 };

export async function retryTask(context: PoolContext, key: string, options: RetryOptions): Promise<boolean> {
  return retryAsRead(context, placed(await withRetries(context, () => context.tasks.read(key)), options), options);
}

/** Starts to retry these tasks together, and returns their outcomes. Those of an ordered group keep the order of `keys`. */
export async function retryEach(
  context: PoolContext,
  keys: readonly string[],
  options: RetryOptions,
): Promise<Promise<boolean>[]> {
  const found = await readEach(context, keys);
  const lastOfGroup = new Map<string, Promise<boolean>>();
  // A small table throttles so many writes at once, so those that fail for that reason follow one at a time.
  const oneAtATime = new Limiter(1);
  return keys.map((key) => {
    const read = found.get(key);
    if (read instanceof TenureError) return Promise.reject(read);
    const task = placed(read, options);
    const send = () => retryAsRead(context, task, options);
    const retry = () => send().catch((error) => (isThrottled(error) ? oneAtATime.run(send) : Promise.reject(error)));
    if (!task?.ordered) return retry();
    const retried = lastOfGroup.get(task.group!)?.then(retry) ?? retry();
    lastOfGroup.set(task.group!, retried);
    return retried;
  });
}

function placed(task: TaskRecord | undefined, { orderedGroup: group }: RetryOptions): TaskRecord | undefined {
  return task === undefined || group === undefined || isPlaced(task) ? task : { ...task, group, ordered: true };
}

async function retryAsRead(
  context: PoolContext,
  task: TaskRecord | undefined,
  options: RetryOptions,
): Promise<boolean> {
  if (task?.state !== 'failed' && task?.state !== 'dead') return false;
  if (options.retries !== undefined && options.retries !== (task.retries ?? 0)) return false;
  return reopen(context, task, await reopeningOf(context, task));
}

/** Retries the tasks that are in this state now, oldest first, and each at most once. */
export async function retryAll(pool: PoolContext, state: RetryableState, signal?: AbortSignal): Promise<Retried> {
  const context = forBulkCall(pool, signal);
  const result = { retried: 0, malformed: [] as TenureError[] };
  const reopenInOrder = async (queue: readonly TaskRecord[]): Promise<void> => {
    for (const batch of batchesOf(queue, MAX_SUBMIT_BATCH)) {
      const reopenings = new Map<TaskRecord, Reopening>();
      for (const task of batch) reopenings.set(task, await reopeningOf(context, task));
      const areOpen = await reopenTogether(context, reopenings);
      for (const [task, reopening] of reopenings) {
        if (areOpen || (await reopen(context, task, reopening))) result.retried += 1;
      }
    }
  };
  for await (const { tasks, malformed } of listedTasks(context, state, signal)) {
    result.malformed.push(...malformed);
    // The tasks of an ordered group keep their order.
    const queues = Map.groupBy(tasks, (task) => (task.ordered ? task.group : task));
    await settleAll([...queues.values()].map(reopenInOrder));
  }
  return result;
}

async function reopeningOf(context: PoolContext, task: TaskRecord): Promise<Reopening> {
  const { clock, random } = context.cluster;
  const { key, group, ordered, priority = 2, retries = 0 } = task;
  const lane = await withRetries(context, () => homeOf(context, task));
  const now = Math.round(clock.now().wall);
  const by = random.id();
  const due = Due.of(priority, now, key);
  return { by, due, lane, home: lane, group, ordered, retries: retries + 1, earlier: historyOf(task, now) };
}

/**
 * Tries to open several tasks of one ordered group in one transaction.
 * @returns false if they must be opened one by one, which retries, and also recognises those that this has opened
 */
async function reopenTogether(context: PoolContext, tasks: ReadonlyMap<TaskRecord, Reopening>): Promise<boolean> {
  const [{ group, lane }] = [...tasks.values()] as [Reopening];
  if (tasks.size < 2 || group === undefined) return false;
  const send = () => ringing(context, [lane], () => context.groups.appendAllAgain(group, tasks));
  return tryTogether(context, tasks.size, send);
}

function reopen(context: PoolContext, task: TaskRecord, reopening: Reopening): Promise<boolean> {
  const { by, due, lane, group, ordered } = reopening;
  const send = async () => {
    if (ordered && group !== undefined)
      return context.groups.appendAgain(group, task, reopening, waitAfterRace(context));
    context.waker.readPlanAhead();
    const isReopened = (await context.tasks.reopen(task, reopening)).task?.by === by;
    if (isReopened) await waitForHint(context, context.waker.announce({ lane, due }));
    return isReopened;
  };
  return withRetries(context, () => ringing(context, [lane], send));
}

/** Whether the item records the task's group and lane. */
const isPlaced = ({ rings, home }: TaskRecord): boolean => rings === true || home !== undefined;

async function homeOf(context: PoolContext, task: TaskRecord): Promise<number> {
  return task.home ?? laneOf(task.ordered ? task.group! : task.key, await context.ensureLanes());
}

/** The outcomes before a task's latest retries, oldest first. */
export function earlierOutcomes({ earlier = '[]' }: TaskRecord): EarlierOutcome[] {
  const outcomes = tryParseJson(earlier);
  return Array.isArray(outcomes) ? outcomes.filter((one) => typeof one?.state === 'string') : [];
}

function historyOf(task: TaskRecord, retriedAt: number): string {
  const { state, error, tries, due } = task;
  const latest = { state, error, failure: failureOf(task), tries, endedAt: due?.at, retriedAt };
  const outcomes = [...earlierOutcomes(task), latest].slice(-MAX_EARLIER.outcomes);
  while (outcomes.length > 1 && Buffer.byteLength(JSON.stringify(outcomes)) > MAX_EARLIER.bytes) outcomes.shift();
  return JSON.stringify(outcomes);
}
