/** A pool as people and metrics see it: which member has which lane, what waits there, and how a task stands. */

import { TenureError } from '../base/errors.js';
import { isLive } from '../cluster/member.js';
import type { PoolContext } from './context.js';
import { incarnationOf } from './lanes/plan.js';
import { batchesOf } from './tasks/batches.js';
import { MOST_READ, type Priority, readDue, type TaskRecord, type TaskState } from './tasks/store.js';

/** One lane, as it is now. */
export interface LaneView {
  readonly number: number;
  /** The id of the member that has it; undefined if none does. */
  readonly owner: string | undefined;
  /** Its owner was asked to give it back: it is about to move. */
  readonly isMoving: boolean;
  /** Its tasks that have not ended: waiting, delayed or running. */
  readonly open: number;
  /** There may be more open tasks: they were not counted. Of an ordered group, only the first is. */
  readonly isMore: boolean;
  /** For how long the oldest of them is due, in ms, also if it is running; 0 if none is due. */
  readonly oldestMs: number;
}

/** One task, as it is now. */
export interface TaskView {
  readonly key: string;
  readonly state: TaskState;
  /** Of an open one. */
  readonly priority?: Priority | undefined;
  /** Of an open one: from when on it may be begun, in epoch ms. */
  readonly dueAt?: number | undefined;
  /** The id of the member that runs it, or has ended it; its incarnation if it has left. */
  readonly worker?: string | undefined;
  /** How often its handler has thrown. */
  readonly tries: number;
  /** How many workers have died at it, or lost it. */
  readonly deaths: number;
  readonly payload: unknown;
  /** What its handler returned: of one that is `done`. */
  readonly value?: unknown;
  /** Why it failed last. */
  readonly error?: string | undefined;
}

/** How many lanes are looked at at a time. */
const AT_A_TIME = 16;

export async function lanesNow(context: PoolContext, most: number): Promise<LaneView[]> {
  const { plans, cluster, tasks } = context;
  const plan = await plans.read();
  if (plan === undefined) return [];
  const idOf = await memberIds(context);
  return inTurns([...plan.lanes.entries()], async ([number, { owner, drain }]): Promise<LaneView> => {
    const { open, isMore, oldestAt = Number.POSITIVE_INFINITY } = await tasks.backlog(number, most);
    const oldestMs = Math.max(0, cluster.clock.now().wall - oldestAt);
    return { number, owner: owner && idOf(owner), isMoving: drain !== undefined, open, isMore, oldestMs };
  });
}

/** @returns undefined if there is no such task, or it was removed a week after its end */
export async function taskNow(context: PoolContext, key: string): Promise<TaskView | undefined> {
  const [task, idOf] = await Promise.all([context.tasks.read(key), memberIds(context)]);
  return task && viewOf(task, idOf);
}

/** Tasks of one state: open ones in the order in which they are begun. */
export interface TaskList {
  readonly tasks: readonly TaskView[];
  /** There are more than were asked for. */
  readonly isMore: boolean;
  /** One for each task that cannot be read. */
  readonly malformed: readonly TenureError[];
}

/** @param most so many of them */
export async function openTasks(context: PoolContext, most: number): Promise<TaskList> {
  const plan = await context.plans.read();
  const found = await inTurns([...(plan?.lanes.keys() ?? [])], (lane) =>
    context.tasks.due(lane, Number.POSITIVE_INFINITY, most + 1),
  );
  const places = found.flat().map(({ due }) => due);
  return listed(context, 'open', places.sort(), most);
}

/** Those that are kept: a week. The last first. */
export async function deadTasks(context: PoolContext, most: number): Promise<TaskList> {
  return listed(context, 'dead', await context.tasks.dead(0, most + 1), most);
}

async function listed(
  context: PoolContext,
  wanted: TaskState,
  due: readonly string[],
  most: number,
): Promise<TaskList> {
  const idOf = await memberIds(context);
  const malformed: TenureError[] = [];
  const records: TaskRecord[] = [];
  let isMore = due.length > most;
  for (const batch of batchesOf(due.slice(0, most), MOST_READ)) {
    const found = await context.tasks.readAll(batch.map((one) => readDue(one).key));
    isMore ||= found.size < batch.length; // the table was busy
    for (const task of found.values()) {
      if (task instanceof TenureError) malformed.push(task);
      else if (task !== undefined) records.push(task);
    }
  }
  // The index is a little behind: what has ended since is left out.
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

/** What is no JSON is shown as it is: others have written it. */
export function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** By the names of workers, the ids of those that are members. */
async function memberIds({ cluster }: PoolContext): Promise<(worker: string) => string | undefined> {
  const { entries } = await cluster.store.list();
  const ids = new Map(entries.filter(isLive).map(({ incarnation, id }) => [incarnation, id]));
  return (worker) => ids.get(incarnationOf(worker));
}

async function inTurns<T, R>(all: readonly T[], ask: (one: T) => Promise<R>): Promise<R[]> {
  const answers: R[] = [];
  for (const batch of batchesOf(all, AT_A_TIME)) answers.push(...(await Promise.all(batch.map(ask))));
  return answers;
}
