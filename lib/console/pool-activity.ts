/**
 * Finds out whether a pool's tasks are being worked off, with a number of reads that does not grow with its backlog. The
 * index does not say whether a task is running, so some of the due tasks are read.
 */
import { TenureError } from '../base/errors.js';
import { laneNumbers, mapInBatches, unlessDenied } from '../tasks/workforce/operator/overview.js';
import { type PoolWorkers, readWorkers, type WorkerCounts } from '../tasks/workforce/operator/worker-liveness.js';
import type { PoolContext } from '../tasks/workforce/pool/context.js';
import { withRetries } from '../tasks/workforce/pool/requests.js';
import { batchesOf } from '../tasks/workforce/store/batches.js';
import type { Due } from '../tasks/workforce/store/due.js';
import { type IndexEntry, MAX_READ_BATCH, type TaskRecord } from '../tasks/workforce/store/task-record.js';

/** The index entries that are read of each priority: in the whole pool, and at least in each lane. */
const ENTRIES = { perPool: 1_000, perLane: 10 };
/** This many tasks are read of each kind: the oldest, the most urgent, and evenly spaced others. */
const SAMPLED = 20;
const MAX_SEARCHED = 500;
/** A Lambda worker is invoked once a minute, and needs some time to start. */
const UNATTENDED_MS = 120_000;
/** As for the alarm `oldestTask`. */
const BEHIND_MS = 900_000;

/** The first due tasks of each lane and priority, including running ones. */
export interface DueTasks {
  readonly lanes: number;
  /** `rank` is the position within the lane and priority. */
  readonly entries: readonly { readonly due: Due; readonly rank: number }[];
  readonly isMore: boolean;
}

export interface PoolActivity {
  readonly workers: WorkerCounts;
  /** The number of due tasks, including running ones. */
  readonly due: number;
  /** Whether that is a lower bound. */
  readonly isMore: boolean;
  /** For how many ms the oldest task that no worker is running has been due, if one was found. */
  readonly oldestMs: number | undefined;
  /** Why the pool needs attention, unless it is paused. */
  readonly problem: 'noWorker' | 'deadWorkers' | 'stalled' | 'behind' | undefined;
}

/** The first entries of each priority of one lane, due or not. Each page has taken one query. */
export type LanePages = readonly { readonly page: readonly IndexEntry[]; readonly isCut: boolean }[];

/** The state of some due tasks. A task in neither list has ended or moved. */
export interface TaskSample {
  readonly workers: WorkerCounts;
  readonly waiting: readonly Due[];
  readonly running: readonly Due[];
  /** False if the role may not read tasks, so that all count as waiting. */
  readonly isRead: boolean;
}

export async function readDue(context: PoolContext): Promise<DueTasks> {
  const lanes = await laneNumbers(context);
  const now = context.cluster.clock.now().wall;
  return dueOf(await mapInBatches(lanes, (lane) => readLane(context, lane, lanes.length)), now);
}

/** @param lanes the number of the pool's lanes */
export async function readLane(context: PoolContext, lane: number, lanes: number): Promise<LanePages> {
  const max = Math.max(ENTRIES.perLane, Math.ceil(ENTRIES.perPool / lanes));
  const pages: LanePages[number][] = [];
  for (let priority = 1; priority <= 3;) {
    const found = await withRetries(context, () => context.tasks.entries(lane, `${priority}#`, max));
    pages.push(found);
    if (!found.isCut) break;
    priority = found.page.at(-1)!.due.priority + 1;
  }
  return pages;
}

export function dueOf(lanes: readonly LanePages[], now: number): DueTasks {
  const entries: { due: Due; rank: number }[] = [];
  let isMore = false;
  for (const { page, isCut } of lanes.flat()) {
    const reached = page.filter(({ due }) => due.isReached(now));
    for (const [n, { due, group }] of reached.entries()) {
      entries.push({ due, rank: n - reached.findIndex((first) => first.due.priority === due.priority) });
      isMore ||= group !== undefined; // only a group's first task is in the index
    }
    isMore ||= isCut && page.at(-1)?.due.isReached(now) !== false;
  }
  return { lanes: lanes.length, entries, isMore };
}

/** @param earlier the previous reading, if it is recent */
export async function readActivity(context: PoolContext, found: DueTasks, earlier?: DueTasks): Promise<PoolActivity> {
  const all = found.entries.map(({ due }) => due);
  const chosen = sampleOf(all);
  const sample = await readSample(context, chosen);
  const listed = new Set(all.map(({ sortKey }) => sortKey));
  const hasMoved = earlier?.entries.some(({ due, rank }) => rank === 0 && !listed.has(due.sortKey)) === true;
  return activityOf(found, sample, sample.waiting.length < chosen.length || hasMoved, context.cluster.clock.now().wall);
}

export async function readSample(context: PoolContext, chosen: readonly Due[]): Promise<TaskSample> {
  const tasks = await readTasks(context, keysOf(chosen)).catch(unlessDenied);
  const workers = await readWorkers(context);
  const byKey = new Map(tasks?.map((task) => [task.key, task]));
  const waiting: Due[] = [];
  const running: Due[] = [];
  for (const due of chosen) {
    const task = byKey.get(due.key);
    if (task !== undefined && isRunning(task, workers)) running.push(due);
    else if (task === undefined || (task.state === 'open' && due.equals(task.due))) waiting.push(due);
  }
  return { workers: workers.counts, waiting, running, isRead: tasks !== undefined };
}

/** @param isWorking whether a task was seen to run, or to have ended lately */
export function activityOf(found: DueTasks, sample: TaskSample, isWorking: boolean, now: number): PoolActivity {
  const { workers, waiting, isRead } = sample;
  const oldestAt = Math.min(...waiting.map(({ at }) => at));
  const oldestMs = waiting.length === 0 ? undefined : Math.max(0, now - oldestAt);
  const problem = oldestMs === undefined ? undefined : problemOf(workers, oldestMs, isRead ? isWorking : undefined);
  return { workers, due: found.entries.length, isMore: found.isMore, oldestMs, problem };
}

/** @param isWorking undefined if the role may not read tasks, so that the oldest may be running */
function problemOf(workers: WorkerCounts, oldestMs: number, isWorking: boolean | undefined): PoolActivity['problem'] {
  const hasWorkers = workers.live + workers.unconfirmed > 0;
  if (!hasWorkers && workers.dead > 0) return 'deadWorkers';
  if (oldestMs < UNATTENDED_MS) return undefined;
  if (!hasWorkers && !isWorking) return 'noWorker';
  if (isWorking === false) return 'stalled';
  return isWorking && oldestMs >= BEHIND_MS ? 'behind' : undefined;
}

/** The keys of running tasks. Workers take tasks from the front of each lane and priority, so those are searched. */
export async function findRunning(context: PoolContext, { entries }: DueTasks): Promise<string[]> {
  const first = entries.toSorted((a, b) => a.rank - b.rank).slice(0, MAX_SEARCHED);
  const tasks = await readTasks(context, keysOf(first.map(({ due }) => due)));
  return tasks.filter(isClaimed).map(({ key }) => key);
}

export const isClaimed = ({ state, worker }: TaskRecord): boolean => state === 'open' && worker !== undefined;

/** Whether the worker that claimed a task is known to have died or left. */
export const isLost = ({ worker }: TaskRecord, workers: PoolWorkers): boolean =>
  worker !== undefined && ['dead', 'gone'].includes(workers.of(worker).is);

const isRunning = (task: TaskRecord, workers: PoolWorkers): boolean => isClaimed(task) && !isLost(task, workers);

const keysOf = (dues: readonly Due[]): string[] => [...new Set(dues.map(({ key }) => key))];

export function sampleOf(all: readonly Due[]): Due[] {
  const byAge = all.toSorted((a, b) => a.at - b.at);
  const byUrgency = byAge.toSorted((a, b) => a.priority - b.priority);
  const step = Math.ceil(all.length / SAMPLED);
  const spaced = byAge.toReversed().filter((_, n) => n % step === 0);
  return [...new Set([...byAge.slice(0, SAMPLED), ...byUrgency.slice(0, SAMPLED), ...spaced])];
}

/** Eventually consistent. It omits tasks that are missing, malformed or throttled. */
export async function readTasks(context: PoolContext, keys: readonly string[]): Promise<TaskRecord[]> {
  const read = (batch: string[]) => withRetries(context, () => context.tasks.readAll(batch, { eventual: true }));
  const batches = await Promise.all([...batchesOf(keys, MAX_READ_BATCH)].map(read));
  const found = batches.flatMap((batch) => [...batch.values()]);
  return found.filter((task): task is TaskRecord => task !== undefined && !(task instanceof TenureError));
}
