/** Read-only views of a pool for operators and metrics: lane owners, backlogs and tasks. */

import { TenureError } from '../base/errors.js';
import { isLive } from '../cluster/member.js';
import type { PoolContext } from './context.js';
import { incarnationOf } from './lanes/plan.js';
import { batchesOf } from './tasks/batches.js';
import { MAX_READ_BATCH, type Priority, readDue, type TaskRecord, type TaskState } from './tasks/store.js';

/** The current state of a lane. */
export interface LaneView {
  readonly number: number;
  /** The id of the member that owns it, if any. */
  readonly owner: string | undefined;
  /** Whether it has been revoked from its owner and is about to move. */
  readonly isMoving: boolean;
  /** The number of its unfinished tasks: waiting, delayed or running. */
  readonly open: number;
  /** Whether `open` may be an undercount. Only the first task of an ordered group is counted. */
  readonly isMore: boolean;
  /** For how many ms the oldest open task has been due, even if it is running; 0 if none is due. */
  readonly oldestMs: number;
}

/** The current state of a task. */
export interface TaskView {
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
  readonly payload: unknown;
  /** The handler's return value, if the task is `done`. */
  readonly value?: unknown;
  /** The message of the last failure. */
  readonly error?: string | undefined;
}

/** The number of lanes queried concurrently. */
const CONCURRENT_LANES = 16;

export async function describeLanes(context: PoolContext, max: number): Promise<LaneView[]> {
  const { plans, cluster, tasks } = context;
  const plan = await plans.read();
  if (plan === undefined) return [];
  const idOf = await memberIds(context);
  return mapInBatches([...plan.lanes.entries()], async ([number, { owner, drain }]): Promise<LaneView> => {
    const { open, isMore, oldestAt = Number.POSITIVE_INFINITY } = await tasks.backlog(number, max);
    const oldestMs = Math.max(0, cluster.clock.now().wall - oldestAt);
    return { number, owner: owner && idOf(owner), isMoving: drain !== undefined, open, isMore, oldestMs };
  });
}

/** @returns undefined if the task does not exist, or expired a week after it ended */
export async function describeTask(context: PoolContext, key: string): Promise<TaskView | undefined> {
  const [task, idOf] = await Promise.all([context.tasks.read(key), memberIds(context)]);
  return task && viewOf(task, idOf);
}

/** Tasks in one state. Open tasks are in the order in which they will start. */
export interface TaskList {
  readonly tasks: readonly TaskView[];
  /** Whether there are more than requested. */
  readonly isMore: boolean;
  /** One error per malformed task. */
  readonly malformed: readonly TenureError[];
}

export async function openTasks(context: PoolContext, max: number): Promise<TaskList> {
  const plan = await context.plans.read();
  const found = await mapInBatches([...(plan?.lanes.keys() ?? [])], (lane) =>
    context.tasks.due(lane, Number.POSITIVE_INFINITY, max + 1),
  );
  const dueKeys = found.flat().map(({ due }) => due);
  return listTasks(context, 'open', dueKeys.sort(), max);
}

/** The tasks that died within the last week, newest first. */
export async function deadTasks(context: PoolContext, max: number): Promise<TaskList> {
  return listTasks(context, 'dead', await context.tasks.dead(0, max + 1), max);
}

async function listTasks(
  context: PoolContext,
  wanted: TaskState,
  due: readonly string[],
  max: number,
): Promise<TaskList> {
  const idOf = await memberIds(context);
  const malformed: TenureError[] = [];
  const records: TaskRecord[] = [];
  let isMore = due.length > max;
  for (const batch of batchesOf(due.slice(0, max), MAX_READ_BATCH)) {
    const found = await context.tasks.readAll(batch.map((one) => readDue(one).key));
    isMore ||= found.size < batch.length; // the read was throttled
    for (const task of found.values()) {
      if (task instanceof TenureError) malformed.push(task);
      else if (task !== undefined) records.push(task);
    }
  }
  // The index lags, so drop tasks whose state has changed since.
  const tasks = records.filter(({ state }) => state === wanted).map((task) => viewOf(task, idOf));
  return { tasks, isMore, malformed };
}

function viewOf(task: TaskRecord, idOf: (worker: string) => string | undefined): TaskView {
  const { key, state, worker, tries, claims, payload, result, error, due } = task;
  const { priority, at: dueAt } = due === undefined || state !== 'open' ? {} : readDue(due);
  const view = { key, state, priority, dueAt, tries, error, payload: parsed(payload) };
  return {
    ...view,
    worker: worker && (idOf(worker) ?? incarnationOf(worker)),
    deaths: Math.max(0, claims - (worker === undefined ? 0 : 1)),
    ...(result !== undefined && { value: parsed(result) }),
  };
}

/** Parses JSON. Anything else was written by another program, and is returned as it is. */
export function parsed(text: string): unknown {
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

async function mapInBatches<T, R>(all: readonly T[], query: (one: T) => Promise<R>): Promise<R[]> {
  const answers: R[] = [];
  for (const batch of batchesOf(all, CONCURRENT_LANES)) answers.push(...(await Promise.all(batch.map(query))));
  return answers;
}
