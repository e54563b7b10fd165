/** Validates and submits tasks, retrying after transient failures. */

import { sleep } from '../../../base/clock.js';
import { isDenied, isTenureError, isTransient, REPEAT_ADVICE, show, TenureError } from '../../../base/errors.js';
import { nonFinite } from '../../../base/json-loss.js';
import { isSameJson } from '../../../base/json-text.js';
import { badOption, checkFlag, checkInteger, checkKeys } from '../../../base/option-checks.js';
import { isPlain, PLAIN_TEXT_RULE } from '../../../base/plain-text.js';
import { guarded } from '../../../base/thrown.js';
import type { PoolContext } from '../pool/context.js';
import { taskHooks } from '../pool/instrumentation.js';
import {
  forBulkCall,
  readEach,
  ringing,
  tryTogether,
  updateGroupOf,
  waitAfterRace,
  waitForHint,
  withRetries,
} from '../pool/requests.js';
import { batchesOf, checkList, settleAll } from '../store/batches.js';
import { Due, type Priority } from '../store/due.js';
import { type BackoffOptions, checkBackoff, checkDelayMs, checkRetention } from '../store/policy.js';
import { laneOf, MAX_SUBMIT_BATCH, type Submission, type TaskReads, type TaskRecord } from '../store/task-record.js';
import { jsonText, MAX_KEY_BYTES } from '../store/task-store.js';
import { checkTraceContext, type TraceContext } from '../store/trace-context.js';

/** Options of `Workforce.submit`. All are optional. */
export interface SubmitOptions extends TraceContext {
  /**
   * The idempotency key, 1 to 256 bytes. A key has one task and one result, until `retentionMs` after it ends. Default:
   * a random key.
   */
  readonly key?: string | undefined;
  /**
   * Replaces the task that has this key, if it has ended or is waiting. A running task is never replaced. Default `false`.
   */
  readonly replace?: boolean | undefined;
  /** Tasks of one group run concurrently, on any worker with a free task slot, unless they are `ordered`. Default: no group. */
  readonly group?: string | undefined;
  /**
   * Starts the task only after all earlier ordered tasks of its group have ended. Requires `group`, and cannot be
   * combined with `delayMs`. Default `false`.
   */
  readonly ordered?: boolean | undefined;
  /** 1, 2 or 3. Due tasks with a lower number start first. Default 2. */
  readonly priority?: Priority | undefined;
  /** The minimum delay before the task starts, in ms, up to a year. Default 0. */
  readonly delayMs?: number | undefined;
  /** The task is `failed` after this many failed tries, such as errors or timeouts: 1 to 100. Default 5. */
  readonly maxTries?: number | undefined;
  /**
   * The delays between tries. Default: 1, 3, 9 and 27 s, which outlasts an outage of 40 s; or, if `maxTries` is given, 1 s
   * doubling up to five minutes.
   */
  readonly backoff?: BackoffOptions | undefined;
  /** For how long the ended task and its key are kept, in ms, from a minute to a year. Default: the pool's. */
  readonly retentionMs?: number | undefined;
  /**
   * The task is `dead` once its worker has crashed or been blocked in this many starts: 2 to 100. Default 5. If another task
   * may be the cause, it gets up to twice as many. An outage of the table that the worker survives does not count.
   */
  readonly maxDeaths?: number | undefined;
}

/** Options of `Workforce.reschedule`. */
export interface RescheduleOptions {
  /** The new delay from now, in ms, up to a year. Default: the due time stays. */
  readonly delayMs?: number | undefined;
  /** Default: the priority stays. */
  readonly priority?: Priority | undefined;
}

/** The result of `Workforce.submit`. */
export interface Submitted {
  readonly key: string;
  /** False if the key has another task, which is unchanged. */
  readonly created: boolean;
  /** Present if the existing task has a different payload. Spacing and the order of keys make no difference. */
  readonly conflict?: true;
}

/**
 * An internal option that replaces the random id by which a call recognises the task that it has stored. The agent sets it,
 * because a client's call can span several requests.
 */
export const SUBMISSION_ID = Symbol('submissionId');

/** An element of the list passed to `scatter()`. */
export type ListedTask = { payload: unknown } & SubmitOptions;

/** The state shared by the requests of one call. */
interface SubmitProgress {
  /** The last submission in flight for each ordered group. */
  readonly appending: PoolContext['appending'];
  /** The number of tasks accepted so far. While it rises, the table is throttling rather than unreachable. */
  taken: number;
}

/**
 * Resolves to whether all of a batch's ordered tasks of one group are stored. Only the first call sends anything.
 * @param followsExisting whether the group's previous task was already there
 */
type TryTogether = (followsExisting: boolean) => Promise<boolean>;

/** The number of batches in flight. */
const CONCURRENT_BATCHES = 4;
/** Workers get hints for the first batches. A longer list would flood them with datagrams, and keeps them polling anyway. */
const ANNOUNCED_BATCHES = 4;
const CHECKED_AT_ONCE = 1_000;
const OPTION_NAMES = [
  'key',
  'replace',
  'group',
  'ordered',
  'priority',
  'delayMs',
  'maxTries',
  'maxDeaths',
  'backoff',
  'retentionMs',
  'traceparent',
  'tracestate',
];
/** The handler of a cancelled task is aborted within this many polls. */
const ABORT_POLLS = 3;
/** Five tries that double would all fall within one short outage. */
const DEFAULT_BACKOFF = { factor: 3 };

/** @throws TenureError `BadOption` */
export function checkTaskKey(option: string, key: unknown): string {
  if (typeof key === 'string' && key !== '' && Buffer.byteLength(key) <= MAX_KEY_BYTES && isPlain(key)) return key;
  throw badOption(`\`${option}\``, `a string of 1 to ${MAX_KEY_BYTES} bytes ${PLAIN_TEXT_RULE}`, key);
}

export function submit(context: PoolContext, payload: unknown, options: SubmitOptions): Promise<Submitted> {
  const task = resolve(context, payload, options);
  const { appending } = context;
  const progress = { appending, taken: 0 };
  const { key } = task;
  const giveUp = (error: unknown): never => {
    const advice = task.replace
      ? `Check with get(${show(key)}): another submission with \`replace\` can run it twice.`
      : `It is safe to submit it again with the key ${show(key)}.`;
    throw withAdvice(error, `The task may or may not be stored. ${advice}`, { key });
  };
  if (!task.submission.ordered) return store(context, progress, task).catch(giveUp);
  const appended = append(context, progress, task);
  return appended.finally(() => appending.get(task.group) === appended && appending.delete(task.group)).catch(giveUp);
}

/** Tells the caller what to do about a transient failure that is no longer retried. */
function withAdvice(error: unknown, advice: string, details: object = {}): unknown {
  if (!isTenureError(error) || !isTransient(error)) return error;
  // Only the last try is known to have had no effect. An earlier one may have stored the task.
  const failure = error.message.replace(` ${REPEAT_ADVICE}`, '').replace(' The write had no effect.', '');
  const message = `${failure} ${advice}`;
  return new TenureError(error.code, message, { cause: error.cause, details: { ...error.details, ...details } });
}

/** Stores one task, unless its key has another that must stay. @param found the key's task, if it is known to have one */
async function store(
  context: PoolContext,
  progress: SubmitProgress,
  task: ResolvedTask,
  found?: TaskRecord,
): Promise<Submitted> {
  const { tasks, groups, waker, cluster } = context;
  const { key, group, replace, submission: wanted } = task;
  const placed = await inLane(context, task);
  const { lane, ordered } = placed;
  let replaced: TaskRecord | undefined;
  while (found?.by !== wanted.by) {
    const now = cluster.clock.now().wall;
    if (found !== undefined && !isReplaceable(found, replace, now))
      return { key, created: false, ...(!isSameJson(found.payload, wanted.payload) && { conflict: true }) };
    // The handler of a cancelled task may not know it yet, and its group waits for it only while the task is there.
    const abortMs = found?.state === 'cancelled' && found.attempt ? ABORT_POLLS * cluster.pollMs : 0;
    if (abortMs > 0 && (ordered || found?.ordered)) await sleep(cluster.clock, abortMs);
    const isEarly = abortMs > 0 && !ordered && now + abortMs > placed.due.at;
    let { due } = placed;
    if (isEarly) due = Due.of(due.priority, now + abortMs, key, '!');
    // A group may still show an earlier position of this key, at which a worker would start the new task out of turn.
    if (ordered && found !== undefined) due = Due.of(due.priority, now, key);
    const submission = { ...placed, due: due.distinctFrom(found?.due) };
    const write = async (): Promise<TaskRecord | 'created' | undefined> => {
      if (ordered)
        return (await groups.append(group, key, submission, waitAfterRace(context), found))
          ? 'created'
          : tasks.read(key);
      if (due.isImmediate) waker.readPlanAhead();
      const { task } = await tasks.submit(key, submission, found);
      if (task?.by === wanted.by && due.isImmediate)
        await waitForHint(context, waker.announce({ lane, due: submission.due }));
      return task;
    };
    const reply = await withRetries(context, () => ringing(context, [lane], write), progress);
    progress.taken += 1;
    replaced = found;
    if (reply === 'created') break;
    found = reply;
  }
  // A client of the agent may have used its id again for another payload.
  if (found?.by === wanted.by && !isSameJson(found.payload, wanted.payload))
    return { key, created: false, conflict: true };
  if (replaced?.state === 'open' || replaced?.state === 'cancelled') await updateGroupOf(context, replaced);
  return { key, created: true };
}

function isReplaceable({ state, attempt, expiresAt }: TaskRecord, replace: boolean, now: number): boolean {
  if (state === 'open') return replace && attempt === undefined;
  return replace || (expiresAt !== undefined && 1000 * (expiresAt + 1) <= now);
}

/**
 * Submits in concurrent batches. On failure, it rejects only after all requests have settled.
 * @param isStrict whether to reject if a key has a task that cannot be read. Otherwise that task stays
 */
export async function submitAll(
  pool: PoolContext,
  tasks: Iterable<ListedTask>,
  isStrict: boolean,
): Promise<Submitted[]> {
  const context = forBulkCall(pool);
  const reports: Submitted[][] = [];
  const replacing = new Map<string, Promise<Submitted>>();
  const progress = { appending: new Map(context.appending), taken: 0 };
  const resolved = resolveEach(context, tasks);
  // An array is already in memory. Another iterable may be too large for that, so it is validated as it is sent.
  const batches = batchesOf(Array.isArray(tasks) ? await collect(context, resolved) : resolved, MAX_SUBMIT_BATCH);
  const sendBatches = async () => {
    // The senders share one iterator. A failure closes it, so the others start no further batch.
    for (const batch of batches) {
      const position = reports.push([]) - 1;
      const existing = submitUnordered(context, progress, batch, position < ANNOUNCED_BATCHES);
      const together = triesTogether(context, progress, batch);
      const outcomes = batch.map(async (task): Promise<Submitted> => {
        if (task.submission.ordered) return append(context, progress, task, together.get(task.group));
        const { key } = task;
        if (task.replace) {
          // Of several with one key, the last must win.
          const stored = Promise.resolve(replacing.get(key)).then(() => store(context, progress, task));
          replacing.set(key, stored);
          return stored.finally(() => replacing.get(key) === stored && replacing.delete(key));
        }
        const found = await existing;
        const other = found.get(key);
        if (!(other instanceof TenureError))
          return found.has(key) ? store(context, progress, task, other) : { key, created: true };
        if (isStrict) throw other;
        return { key, created: false };
      });
      await settleAll([existing, ...outcomes]);
      reports[position] = await Promise.all(outcomes);
    }
  };
  await settleAll(Array.from({ length: CONCURRENT_BATCHES }, sendBatches)).catch((error) => {
    const advice = 'It is safe to submit again those that have a `key` and no `replace`; others can then run twice.';
    throw withAdvice(error, `Some of the tasks may be stored. ${advice}`);
  });
  return reports.flat();
}

export function* resolveEach(
  context: PoolContext,
  tasks: Iterable<ListedTask>,
): Generator<ResolvedTask, void, undefined> {
  let index = 0;
  for (const task of checkList('`tasks`', tasks)) {
    try {
      if (typeof task !== 'object' || task === null) throw badOption('Each task', 'an object with a `payload`', task);
      const { payload, ...options } = task;
      yield resolve(context, payload, options);
    } catch (error) {
      if (!isTenureError(error)) throw error;
      const details = { ...error.details, index };
      throw new TenureError(error.code, `Task ${index} of the list: ${error.message}`, { details });
    }
    index += 1;
  }
}

/** Yields to the event loop, because validating a million tasks takes seconds and heartbeats must continue. */
async function collect({ cluster }: PoolContext, tasks: Iterable<ResolvedTask>): Promise<ResolvedTask[]> {
  const all: ResolvedTask[] = [];
  for (const task of tasks) if (all.push(task) % CHECKED_AT_ONCE === 0) await sleep(cluster.clock, 0);
  return all;
}

/** Returns the tasks of the keys that were taken. */
async function submitUnordered(
  context: PoolContext,
  progress: SubmitProgress,
  batch: readonly ResolvedTask[],
  isAnnounced: boolean,
): Promise<TaskReads> {
  const existing = new Set<string>();
  const left = new Map<string, Submission>();
  for (const one of batch) {
    if (one.submission.ordered || one.replace) continue;
    if (left.has(one.key)) existing.add(one.key);
    else left.set(one.key, await inLane(context, one));
  }
  const send = () => {
    const before = left.size;
    const lanes = [...left.values()].map(({ lane }) => lane);
    return ringing(context, lanes, () => context.tasks.submitAll(left, existing)).finally(() => {
      progress.taken += before - left.size;
    });
  };
  const announced = isAnnounced ? [...left].filter(([, { due }]) => due.isImmediate) : [];
  if (announced.length > 0) context.waker.readPlanAhead();
  if (left.size > 0) await withRetries(context, send, progress);
  const hints = announced.flatMap(([key, { lane, due }]) => (existing.has(key) ? [] : { lane, due }));
  if (hints.length > 0) await waitForHint(context, context.waker.notify(hints));
  return readEach(context, [...existing]).catch((error) => {
    if (!isDenied(error)) throw error;
    return new Map([...existing].map((key) => [key, error]));
  });
}

/**
 * Appends after the group's previous submission, and fails if that one fails, because resubmitting it would reorder the
 * two.
 */
function append(
  context: PoolContext,
  progress: SubmitProgress,
  task: ResolvedTask,
  together?: TryTogether,
): Promise<Submitted> {
  const { appending } = progress;
  const { group } = task;
  const appended = Promise.resolve(appending.get(group)).then(async (previous) => {
    try {
      if (await together?.(previous?.created === false)) return { key: task.key, created: true };
      return await store(context, progress, task);
    } catch (error) {
      // Later calls start a new chain, or their retries would pass this failure around forever. A list stays failed.
      if (appending === context.appending) appending.delete(group);
      throw error;
    }
  });
  appending.set(group, appended);
  return appended;
}

/** Returns one {@link TryTogether} for each group that has ordered tasks in the batch. */
function triesTogether(
  context: PoolContext,
  progress: SubmitProgress,
  batch: readonly ResolvedTask[],
): Map<string, TryTogether> {
  const ordered = batch.filter(({ submission }) => submission.ordered);
  const tries = new Map<string, TryTogether>();
  for (const group of new Set(ordered.map((task) => task.group))) {
    const tasks = ordered.filter((task) => task.group === group);
    let tried: Promise<boolean> | undefined;
    tries.set(group, (followsExisting) => {
      tried ??= appendTogether(context, progress, tasks, followsExisting);
      return tried;
    });
  }
  return tries;
}

/**
 * Tries to store ordered tasks of one group in one transaction. DynamoDB bills a cancelled transaction in full, so none
 * is sent if a key is likely to be taken.
 * @returns false if the tasks must be stored one by one
 */
async function appendTogether(
  context: PoolContext,
  progress: SubmitProgress,
  tasks: readonly ResolvedTask[],
  followsExisting: boolean,
): Promise<boolean> {
  if (tasks.length < 2 || followsExisting || tasks.some(({ replace }) => replace)) return false;
  const placed = new Map<string, Submission>();
  for (const task of tasks) placed.set(task.key, await inLane(context, task));
  if (placed.size < tasks.length) return false; // a transaction cannot write a key twice
  const { group, key } = tasks[0]!;
  const send = () => ringing(context, [placed.get(key)!.lane], () => context.groups.appendAll(group, placed));
  if (!(await tryTogether(context, tasks.length, send))) return false;
  progress.taken += tasks.length;
  return true;
}

export async function inLane(context: PoolContext, { key, group, submission }: ResolvedTask): Promise<Submission> {
  const lanes = await withRetries(context, context.ensureLanes);
  return { ...submission, lane: laneOf(submission.ordered ? group : key, lanes) };
}

export interface ResolvedTask {
  readonly key: string;
  readonly group: string;
  readonly replace: boolean;
  readonly submission: Omit<Submission, 'lane'>;
}

function resolve(
  { cluster: { clock, random }, retentionMs }: PoolContext,
  payload: unknown,
  options: SubmitOptions & { readonly [SUBMISSION_ID]?: string },
): ResolvedTask {
  checkKeys('submit()', options, OPTION_NAMES);
  const { priority = 2, delayMs = 0, maxTries = 5, maxDeaths = 5 } = options;
  const key = checkTaskKey('key', options.key ?? random.id());
  const now = clock.now().wall;
  const due = dueAfter(now, key, options);
  const ordered = checkFlag('ordered', options.ordered);
  if (ordered && !options.group) throw badOption('`group`', 'set for an ordered task', options.group);
  if (ordered && delayMs > 0)
    throw badOption('`delayMs`', '0 for an ordered task (its whole group would wait)', delayMs);
  const submission = {
    by: options[SUBMISSION_ID] ?? random.id(),
    payload: jsonText('The payload', payload, nonFinite) ?? 'null',
    maxTries: checkInteger('maxTries', maxTries, 1, 100),
    maxDeaths: checkInteger('maxDeaths', maxDeaths, 2, 100),
    due,
    at: Math.round(now),
    priority: priority === 2 ? undefined : priority,
    group: options.group ?? undefined,
    ordered: ordered || undefined,
    ...checkBackoff(options.backoff ?? (options.maxTries === undefined ? DEFAULT_BACKOFF : {})),
    retentionMs: checkRetention(options.retentionMs) ?? retentionMs,
    ...checkTraceContext(options.traceparent === undefined ? activeTraceContext() : options),
  };
  return {
    key,
    group: checkTaskKey('group', options.group ?? key),
    replace: checkFlag('replace', options.replace),
    submission,
  };
}

export function dueAfter(now: number, key: string, { priority = 2, delayMs = 0 }: RescheduleOptions): Due {
  checkInteger('priority', priority, 1, 3);
  checkDelayMs(delayMs);
  return Due.of(priority, now + delayMs, key, delayMs > 0 ? '!' : '#');
}

function activeTraceContext(): TraceContext {
  for (const hooks of taskHooks.all) {
    const active = guarded(() => hooks.traceContext?.());
    if (active !== undefined) return active;
  }
  return {};
}
