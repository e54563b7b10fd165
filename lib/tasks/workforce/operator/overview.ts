/** Read-only views of a pool for operators and metrics: lane owners, backlogs and tasks. */

import { sleep } from '../../../base/clock.js';
import { isDenied, TenureError } from '../../../base/errors.js';
import { JsonText, tryParseJson } from '../../../base/json-text.js';
import type { ReadonlyLatch } from '../../../base/latch.js';
import { badOption } from '../../../base/option-checks.js';
import { isLive } from '../../cluster/member.js';
import type { PoolContext } from '../pool/context.js';
import { taskHooks } from '../pool/instrumentation.js';
import { readEach, withRetries } from '../pool/requests.js';
import { batchesOf } from '../store/batches.js';
import { Due, type Priority } from '../store/due.js';
import { failureOf, stackOf, type TaskFailure } from '../store/failure.js';
import { hasOwnerStopped, incarnationOf } from '../store/plan.js';
import { isDismissed, type RetryableState, type TaskRecord, type TaskState } from '../store/task-record.js';
import { type EarlierOutcome, earlierOutcomes } from './redrive.js';

/** The current state of a lane. */
export interface LaneView {
  readonly number: number;
  /** The id of the member that owns it. Undefined if there is none, or if that member's worker has released it. */
  readonly owner: string | undefined;
  /** Whether it has been revoked from its owner and is about to move. */
  readonly isMoving: boolean;
  /** Whether its shard stands still, because the work has failed three times in a row without progress, or hangs. */
  readonly isFailing: boolean;
  /** Whether its owner waits for a call that has not returned long after its signal aborted. The lane is then also failing. */
  readonly isHung: boolean;
  /** The number of its unfinished tasks: waiting, delayed or running. */
  readonly open: number;
  /** Whether `open` may be an undercount. Only the first task of an ordered group is counted. */
  readonly isMore: boolean;
  /** For how many ms the oldest open task has been due, even if it is running; 0 if none is due. */
  readonly oldestMs: number;
}

/** The current state of a task. */
export interface TaskView<Payload = unknown, Result = unknown> {
  readonly key: string;
  readonly state: TaskState;
  /** Only for an open task. */
  readonly priority?: Priority | undefined;
  /** The earliest start of an open task, in epoch ms. */
  readonly dueAt?: number | undefined;
  /** The id of the member that runs or ended the task, or its incarnation if it has left. */
  readonly worker?: string | undefined;
  /** How often its handler has thrown. */
  readonly tries: number;
  /** How many workers crashed or lost the task while running it. */
  readonly deaths: number;
  readonly payload: Payload;
  /** The handler's return value, if the task is `done`. */
  readonly value?: Result;
  /** The message of the last failure, or why the value of a `done` task could not be stored. */
  readonly error?: string | undefined;
  /** The error that the handler last threw, with its causes. */
  readonly failure?: TaskFailure;
  /** The stack of the error that ended a `failed` task: up to 2 KB of frames, one per line. */
  readonly stack?: string;
  /** The value that the handler last passed to `task.progress()`, if it is running or has not succeeded. */
  readonly progress?: unknown;
  /** The submitter's W3C trace context. */
  readonly traceparent?: string;
  /** When it failed or died, in epoch ms. */
  readonly endedAt?: number;
  readonly group?: string;
  /** How often it has been retried explicitly, if at all. Each such retry resets `tries` and `deaths`. */
  readonly retries?: number;
  /** The outcomes before the latest explicit retries, oldest first: up to five, or fewer if their errors are long. */
  readonly earlier?: readonly EarlierOutcome[];
}

/** The number of lanes queried concurrently. */
const CONCURRENT_LANES = 16;
const MIN_COUNTED_PER_LANE = 100;
const COUNT_EVERY_MS = 60_000;

export async function describeLanes(context: PoolContext, max: number): Promise<LaneView[]> {
  const { plans, cluster, tasks } = context;
  const { plan, acks } = await plans.readWithAcks();
  if (plan === undefined) return [];
  const idOf = await memberIds(context);
  return mapInBatches([...plan.lanes.entries()], async ([number, lane]): Promise<LaneView> => {
    // After the last worker has closed, no assigner is left to take its lanes out of the plan.
    const owner = lane.owner && !hasOwnerStopped(lane, number, acks.get(lane.owner)) ? idOf(lane.owner) : undefined;
    const { open, isMore, oldestAt = Number.POSITIVE_INFINITY } = await tasks.backlog(number, max);
    const oldestMs = Math.max(0, cluster.clock.now().wall - oldestAt);
    const ack = owner === undefined ? undefined : acks.get(lane.owner!);
    const isHung = ack?.hungLanes?.includes(number) === true;
    const isFailing = isHung || ack?.failingLanes?.includes(number) === true;
    return { number, owner, isMoving: lane.drain !== undefined, isFailing, isHung, open, isMore, oldestMs };
  });
}

/** @returns undefined if the task does not exist, or has expired */
export async function describeTask(context: PoolContext, key: string, raw = false): Promise<TaskView | undefined> {
  const task = await withRetries(context, () => context.tasks.read(key));
  return task && (await viewsOf(context, [task], raw))[0];
}

/** The states whose tasks are in the index. */
export type ListedState = 'open' | RetryableState;

/** One page of the tasks in a state. */
export interface TaskList<Payload = unknown, Result = unknown> {
  /** It may be shorter than requested, or empty, although there are more. */
  readonly tasks: readonly TaskView<Payload, Result>[];
  /** Whether there is another page. */
  readonly isMore: boolean;
  /** Pass it to `list()` for the next page. Undefined on the last. */
  readonly cursor: string | undefined;
  /** One error per malformed task. */
  readonly malformed: readonly TenureError[];
}

/** Lists open tasks by priority and due time, and others newest first. */
export async function listTasks(
  context: PoolContext,
  options: { state: ListedState; max: number; cursor?: string | undefined; raw?: boolean },
): Promise<TaskList> {
  const { state, max, cursor, raw = false } = options;
  const after = cursor === undefined ? undefined : positionOf(cursor, state);
  const pageOf = (partition: number | RetryableState) =>
    withRetries(context, () => context.tasks.page(partition, { after, max: max + 1, lastFirst: state !== 'open' }));
  const found =
    state === 'open'
      ? (await mapInBatches(await laneNumbers(context), pageOf)).flat().sort(byUtf8)
      : await pageOf(state);
  const keys = [...new Set(found.slice(0, max).map(({ key }) => key))];
  const read = await readEach(context, keys);
  const all = keys.map((key) => read.get(key));
  // The index lags, so drop tasks that have changed their state or been dismissed since.
  const records = all.filter(
    (task): task is TaskRecord => !(task instanceof TenureError) && task?.state === state && !isDismissed(task),
  );
  const isMore = found.length > max;
  return {
    tasks: await viewsOf(context, records, raw),
    isMore,
    cursor: isMore ? Buffer.from(`${state} ${found[max - 1]!.sortKey}`).toString('base64url') : undefined,
    malformed: all.filter((task) => task instanceof TenureError),
  };
}

/** The order of DynamoDB's sort keys. */
const byUtf8 = (a: Due, b: Due): number => Buffer.compare(Buffer.from(a.sortKey), Buffer.from(b.sortKey));

function positionOf(cursor: unknown, state: ListedState): Due {
  const text = typeof cursor === 'string' ? Buffer.from(cursor, 'base64url').toString() : '';
  const [, ofState, due] = /^(\w+) ([123]#\d{14}.{2,257})$/su.exec(text) ?? [];
  if (ofState === state && Buffer.byteLength(due!) < 1000) return new Due(due!);
  throw badOption('`cursor`', `the cursor of a list of ${state} tasks`, cursor);
}

/** The numbers of a pool's tasks. */
export interface TaskCounts {
  /** Waiting, delayed or running. Only the first task of an ordered group is counted. */
  readonly open: number;
  readonly failed: number;
  readonly dead: number;
  /** Which of the numbers are only lower bounds. */
  readonly isMore: Readonly<Record<ListedState, boolean>>;
}

export async function countTasks(context: PoolContext, max: number): Promise<TaskCounts> {
  const { tasks } = context;
  const lanes = await laneNumbers(context);
  // Tasks spread evenly unless they have groups, so twice a lane's share is usually enough.
  const perLane = Math.min(max, Math.max(MIN_COUNTED_PER_LANE, Math.ceil((2 * max) / lanes.length)));
  const [backlogs, failures] = await Promise.all([
    mapInBatches(lanes, (lane) => withRetries(context, () => tasks.backlog(lane, perLane))),
    countFailures(context, max),
  ]);
  return {
    open: backlogs.reduce((sum, { open }) => sum + open, 0),
    ...failures,
    isMore: { open: backlogs.some(({ isMore }) => isMore), ...failures.isMore },
  };
}

/** The part of {@link TaskCounts} that needs no query per lane. */
export type FailureCounts = Pick<TaskCounts, RetryableState> & { readonly isMore: Record<RetryableState, boolean> };

export async function countFailures(context: PoolContext, max = 1000): Promise<FailureCounts> {
  const count = async (state: RetryableState) =>
    (await withRetries(context, () => context.tasks.page(state, { max: max + 1 }))).length;
  const [failed, dead] = await Promise.all([count('failed'), count('dead')]);
  return {
    failed: Math.min(failed, max),
    dead: Math.min(dead, max),
    isMore: { failed: failed > max, dead: dead > max },
  };
}

/** The state of a paused pool. */
export interface Paused {
  /** In epoch ms. */
  readonly pausedAt: number;
}

/** A submitter may not list the members or the workers, and an observer may not read tasks. */
export function unlessDenied(error: unknown): undefined {
  if (!isDenied(error)) throw error;
}

/** Counts the tasks for the metrics, as long as any are recorded. */
export async function reportCounts(context: PoolContext, stop: ReadonlyLatch): Promise<void> {
  while (!stop.isSet && taskHooks.all.some(({ counted }) => counted !== undefined)) {
    const counts = await countTasks(context, 1000).catch(() => undefined); // polling reports a persistent failure
    if (counts !== undefined) taskHooks.notify((hooks) => hooks.counted?.(context.fullName, counts));
    await sleep(context.cluster.clock, COUNT_EVERY_MS, stop);
  }
}

/** Unlike `context.ensureLanes()`, this does not create the plan. */
export async function laneNumbers(context: PoolContext): Promise<number[]> {
  const plan = (await withRetries(context, () => context.plans.read())) ?? context.plans.lastSeen;
  return [...(plan?.lanes.keys() ?? [])];
}

export async function viewsOf(context: PoolContext, tasks: readonly TaskRecord[], raw: boolean): Promise<TaskView[]> {
  const hasWorkers = tasks.some(({ worker }) => worker !== undefined);
  const idOf =
    (hasWorkers && (await withRetries(context, () => memberIds(context)).catch(unlessDenied))) || (() => undefined);
  return tasks.map((task) => viewOf(task, idOf, raw ? unparsed : parsed));
}

function viewOf(task: TaskRecord, idOf: (worker: string) => string | undefined, decode: typeof parsed): TaskView {
  const { key, state, worker, tries, claims, payload, result, error, due, group, retries, progress, traceparent } =
    task;
  const failure = failureOf(task);
  const stack = stackOf(task);
  const { priority, at: dueAt } = due === undefined || state !== 'open' ? {} : due;
  const view = { key, state, priority, dueAt, tries, error, payload: decode(payload) };
  return {
    ...view,
    worker: worker && (idOf(worker) ?? incarnationOf(worker)),
    deaths: Math.max(0, claims - (worker === undefined ? 0 : 1)),
    ...(result !== undefined && { value: decode(result) }),
    ...(due !== undefined && state !== 'open' && { endedAt: due.at }),
    ...(failure !== undefined && { failure }),
    ...(stack !== undefined && { stack }),
    ...(progress !== undefined && state !== 'done' && { progress: decode(progress) }),
    ...(traceparent !== undefined && { traceparent }),
    ...(group !== undefined && { group }),
    ...(retries !== undefined && { retries, earlier: earlierOutcomes(task) }),
  };
}

export const unparsed = (text: string): JsonText =>
  new JsonText(tryParseJson(text) === undefined ? JSON.stringify(text) : text);

/** Parses JSON. Anything else was written by another program, and is returned as it is. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** Returns a lookup from a worker's name to its member's id. */
async function memberIds({ cluster }: PoolContext): Promise<(worker: string) => string | undefined> {
  const { entries } = await cluster.store.list();
  const ids = new Map(entries.filter(isLive).map(({ incarnation, id }) => [incarnation, id]));
  return (worker) => ids.get(incarnationOf(worker));
}

export async function mapInBatches<T, R>(
  all: readonly T[],
  query: (one: T) => Promise<R>,
  size = CONCURRENT_LANES,
): Promise<R[]> {
  const answers: R[] = [];
  for (const batch of batchesOf(all, size)) answers.push(...(await Promise.all(batch.map(query))));
  return answers;
}
