/** Reads the tasks of a pool, and performs an operator's actions on them. It reads only when a page asks. */
import type { JsonText } from '../base/json-text.js';
import { escapeInvisible } from '../base/plain-text.js';
import type { TaskView, Workforce } from '../tasks/workforce/index.js';
import { reasonOf } from '../tasks/workforce/operator/explain.js';
import { laneNumbers, viewsOf } from '../tasks/workforce/operator/overview.js';
import { readWorkers } from '../tasks/workforce/operator/worker-liveness.js';
import { ActivityTracker } from './activity-tracker.js';
import { ImpossibleAction, type TaskAction } from './console-source.js';
import { readFailingLanes, runsShards } from './failing-lanes.js';
import { readPause } from './pause-view.js';
import { actOnPool, wasDismissed } from './pool-actions.js';
import {
  type DueTasks,
  findRunning,
  isClaimed,
  isLost,
  type PoolActivity,
  readActivity,
  readDue,
  readTasks,
} from './pool-activity.js';
import { detailsOf, rowOf, type TaskRow, type TasksQuery, type TasksView } from './tasks-view.js';
import { describeFailure } from './watched-election.js';

/** Requests within this time share one count, which takes a query per lane. */
const FRESH_MS = 1_000;
const ROWS_PER_PAGE = 25;
const MAX_RUNNING_ROWS = 100;
/** The activity is read again after this time for each 64 lanes, so that more lanes cost no more. */
const ACTIVITY_MS = 10_000;
/** An overview of more pools than `fullyRead` shares `queries` among their lanes, and reads each pool this often. */
const OVERVIEW = { fullyRead: 4, queries: 300, minPerPool: 10, everyMs: 20_000 };
/** A tracker is dropped if no overview has been open for this long. */
const TRACKED_FOR_MS = 60_000;

/** One reading of the activity, which all pages share. */
interface Survey {
  readonly due: DueTasks;
  readonly activity: PoolActivity;
  /** The keys of the running tasks, once a page has asked for them. */
  running?: Promise<string[]> | undefined;
}

export class WatchedPool {
  #counted: { readonly at: number; readonly counts: Promise<TasksView['counts']> } | undefined;
  #survey: { readonly read: Promise<Survey>; expiresAt: number } | undefined;
  #tracked: { readonly at: number; readonly tracker: ActivityTracker; readonly activity: PoolActivity } | undefined;
  /** The number of lanes that the tracker reads. A pool that is created anew can have another. */
  #lanes = 0;
  readonly #closed = new AbortController();

  constructor(readonly workforce: Workforce) {}

  /** @throws TenureError */
  async activity(): Promise<PoolActivity> {
    return (await this.#recentSurvey()).activity;
  }

  /**
   * The activity for an overview, whose calls never overlap.
   * @param pools the number of pools that it shows
   * @throws TenureError
   */
  async activityAmong(pools: number): Promise<PoolActivity> {
    const { context } = this.workforce;
    const queries = Math.max(OVERVIEW.minPerPool, Math.floor(OVERVIEW.queries / pools));
    if (pools <= OVERVIEW.fullyRead) return this.activity();
    const now = () => context.cluster.clock.now().mono;
    const last = this.#tracked;
    if (last !== undefined && now() - last.at < OVERVIEW.everyMs) return last.activity;
    const lanes = (await laneNumbers(context)).length;
    if (lanes === 0) return this.activity();
    const isRecent = last !== undefined && now() - last.at < TRACKED_FOR_MS && lanes === this.#lanes;
    const tracker = isRecent ? last.tracker : new ActivityTracker(context, lanes);
    this.#lanes = lanes;
    const activity = await tracker.read(queries);
    this.#tracked = { at: now(), tracker, activity };
    return activity;
  }

  /**
   * @param tableFlags the flags that choose the table in the commands that the page shows
   * @throws TenureError if the tasks cannot be listed
   */
  async read({ state, cursor, key, withData }: TasksQuery, tableFlags: string): Promise<TasksView> {
    const { wall, mono } = this.workforce.context.cluster.clock.now();
    if (this.#counted === undefined || mono - this.#counted.at >= FRESH_MS) {
      this.#counted = { at: mono, counts: this.workforce.counts() };
    }
    const [counts, paused, activity, failing, running, list, task] = await Promise.all([
      this.#counted.counts,
      readPause(this.workforce),
      this.activity(),
      readFailingLanes(this.workforce, tableFlags),
      state === 'open' && cursor === undefined ? this.#runningRows(withData) : [],
      this.workforce.list({ state, cursor, max: ROWS_PER_PAGE, raw: true }),
      key === undefined ? undefined : this.#task(key, withData),
    ]);
    const others = list.tasks.filter((listed) => !running.some((row) => row.key === listed.key));
    const isWaiting = (row: TaskRow) => Number(row.open?.worker === undefined);
    const rows = [...running, ...others.map((listed) => rowOf(listed, withData))];
    rows.sort((a, b) => isWaiting(a) - isWaiting(b));
    return {
      state,
      key,
      readAt: wall,
      counts,
      paused,
      activity,
      runsShards: runsShards(this.workforce),
      failing,
      rows,
      next: list.cursor,
      unreadable: list.malformed.length,
      task,
    };
  }

  /** @returns a description of the result. @throws ImpossibleAction, TenureError */
  async act(action: TaskAction): Promise<string> {
    try {
      return await actOnPool(this.workforce, action, this.#closed.signal);
    } finally {
      this.#counted = undefined;
      this.#survey = undefined;
      this.#tracked = undefined;
    }
  }

  close(): Promise<void> {
    this.#closed.abort(new ImpossibleAction('The console closed before it had retried or dismissed all tasks.'));
    return this.workforce.close();
  }

  #recentSurvey(): Promise<Survey> {
    const { context } = this.workforce;
    const now = () => context.cluster.clock.now().mono;
    const last = this.#survey;
    if (last !== undefined && now() < last.expiresAt) return last.read;
    const read = async (): Promise<Survey> => {
      try {
        const isRecent = last !== undefined && now() - last.expiresAt < 2 * ACTIVITY_MS;
        const earlier = isRecent ? await last.read.catch(() => undefined) : undefined;
        const due = await readDue(context);
        const activity = await readActivity(context, due, earlier?.due);
        survey.expiresAt = now() + ACTIVITY_MS * Math.ceil(due.lanes / 64);
        return { due, activity };
      } catch (error) {
        survey.expiresAt = now();
        throw error;
      }
    };
    const survey = { read: read(), expiresAt: Number.POSITIVE_INFINITY };
    this.#survey = survey;
    return survey.read;
  }

  /** The tasks that the last search found running, as far as they still are. */
  async #runningRows(withData: boolean): Promise<TaskRow[]> {
    const { context } = this.workforce;
    const survey = await this.#recentSurvey();
    survey.running ??= findRunning(context, survey.due).catch((error: unknown) => {
      survey.running = undefined;
      throw error;
    });
    const tasks = (await readTasks(context, (await survey.running).slice(0, MAX_RUNNING_ROWS))).filter(isClaimed);
    if (tasks.length === 0) return [];
    tasks.sort((a, b) => a.due!.priority - b.due!.priority || a.due!.at - b.due!.at);
    const [views, workers] = await Promise.all([viewsOf(context, tasks, true), readWorkers(context)]);
    return (views as TaskView<JsonText, JsonText>[]).map((view, n) => ({
      ...rowOf(view, withData),
      ...(isLost(tasks[n]!, workers) && { isLost: true }),
    }));
  }

  /** A mistyped key or a malformed task does not hide the list. */
  async #task(key: string, withData: boolean): Promise<TasksView['task']> {
    try {
      // A pasted key often has a space at its end, but a real one may have one too.
      const get = (wanted: string) => this.workforce.get(wanted, { raw: true });
      const trimmed = key.trim();
      const task = (await get(key)) ?? (trimmed === key || trimmed === '' ? undefined : await get(trimmed));
      if (task === undefined) return { problem: 'There is no such task. It may have expired.' };
      const reason = task.state === 'open' ? await reasonOf(this.workforce.context, task.key, false) : undefined;
      const isDismissed = ['failed', 'dead'].includes(task.state) && (await wasDismissed(this.workforce, task.key));
      return { ...detailsOf(task, withData), isDismissed, reason: reason && escapeInvisible(reason) };
    } catch (error) {
      return { problem: `The task cannot be read: ${describeFailure(error)}` };
    }
  }
}
