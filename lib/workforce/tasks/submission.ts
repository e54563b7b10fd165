/** Validates and submits tasks, retrying after transient failures. */

import { hash } from 'node:crypto';
import { sleep } from '../../base/clock.js';
import { isTenureError, TenureError } from '../../base/errors.js';
import { isSameJson } from '../../base/json-text.js';
import { badOption, checkFlag, checkInteger, checkKeys } from '../../base/option-checks.js';
import { isPlain, PLAIN_TEXT_RULE } from '../../base/plain-text.js';
import type { PoolContext } from '../context.js';
import { batchesOf, checkList, settleAll } from './batches.js';
import { jsonText, MAX_KEY_BYTES } from './dynamodb.js';
import { instrumentations } from './instrumentation.js';
import { type BackoffOptions, checkBackoff, checkRetention, YEAR_MS } from './policy.js';
import { readEach, ringing, waitAfterRace, withRetries } from './requests.js';
import { dueOf, MAX_SUBMIT_BATCH, type Priority, readDue, type Submission, type TaskRecord } from './store.js';
import { checkTraceContext, type TraceContext } from './trace-context.js';

/** Options of `Workforce.submit`. All are optional. */
export interface SubmitOptions extends TraceContext {
  /**
   * The idempotency key, 1 to 256 bytes. A key has one task and one result, until `retentionMs` after it ends. Default:
   * a random key.
   */
  readonly key?: string | undefined;
  /**
   * Tasks of one group share a lane. They run concurrently, on any worker with a free slot, unless they are `ordered`.
   * Default: no group.
   */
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
  /** The task is `failed` once its handler has thrown this many times: 1 to 100. Default 5. */
  readonly maxTries?: number | undefined;
  /**
   * The delays between tries. Default: 1, 3, 9 and 27 s, which outlasts an outage of 40 s; or, if `maxTries` is given, 1 s
   * doubling up to five minutes.
   */
  readonly backoff?: BackoffOptions | undefined;
  /** For how long the ended task and its key are kept, in ms, from a minute to a year. Default: the pool's. */
  readonly retentionMs?: number | undefined;
  /**
   * The task is `dead` once this many workers have crashed or lost it: 2 to 100. On its last try, it shares its
   * worker with no other task that a worker has died with. Default 5.
   */
  readonly maxDeaths?: number | undefined;
}

/** The result of `Workforce.submit`. */
export interface Submitted {
  readonly key: string;
  /** False if a task with this key already existed, in which case it is unchanged. */
  readonly created: boolean;
  /** Present if the existing task has a different payload. Spacing and the order of keys make no difference. */
  readonly conflict?: true;
}

/** An element of the list passed to `scatter()`. */
type ListedTask = { payload: unknown } & SubmitOptions;

/** The state shared by the requests of one call. */
interface SubmitProgress {
  /** The last submission in flight for each ordered group. */
  readonly appending: PoolContext['appending'];
  /** The number of tasks accepted so far. While it rises, the table is throttling rather than unreachable. */
  taken: number;
  isFirstBatch?: boolean;
}

/** The number of batches in flight. */
const CONCURRENT_BATCHES = 4;
const CHECKED_AT_ONCE = 1_000;
const OPTION_NAMES = [
  'key',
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
/** Five tries that double would all fall within one short outage. */
const DEFAULT_BACKOFF = { factor: 3 };

/** @throws TenureError `BadOption` */
export function checkTaskKey(option: string, key: unknown): string {
  if (typeof key === 'string' && key !== '' && Buffer.byteLength(key) <= MAX_KEY_BYTES && isPlain(key)) return key;
  throw badOption(`\`${option}\``, `a string of 1 to ${MAX_KEY_BYTES} bytes ${PLAIN_TEXT_RULE}`, key);
}

/** Hashes a group or key to its lane. */
export const laneOf = (group: string, lanes: number): number => hash('sha256', group, 'buffer').readUInt32BE() % lanes;

export async function submit(context: PoolContext, payload: unknown, options: SubmitOptions): Promise<Submitted> {
  const resolved = resolve(context, payload, options);
  const { key, group } = resolved;
  if (resolved.ordered) {
    const { appending } = context;
    const appended = append(context, { appending, taken: 0 }, resolved);
    const created = await appended.finally(() => appending.get(group) === appended && appending.delete(group));
    return created ? { key, created } : verdictOn(resolved, await withRetries(context, () => context.tasks.read(key)));
  }
  const submission = await inLane(context, resolved);
  const { lane, due } = submission;
  const isImmediate = readDue(due).waits === '#';
  if (isImmediate) context.waker.prepare();
  const send = async () => {
    const { applied, task } = await context.tasks.submit(key, submission);
    const verdict = applied ? { key, created: true } : verdictOn(resolved, task);
    if (verdict.created && isImmediate) await context.waker.announce({ lane, due });
    return verdict;
  };
  return withRetries(context, () => ringing(context, [lane], send));
}

/** Compares a submission with the task that has its key. */
function verdictOn({ key, submission }: ResolvedTask, task: TaskRecord | undefined): Submitted {
  const isConflict = task !== undefined && !isSameJson(task.payload, submission.payload);
  return { key, created: task?.by === submission.by, ...(isConflict && { conflict: true }) };
}

/** Submits tasks and returns their keys. */
export function scatter(context: PoolContext, tasks: Iterable<ListedTask>): Promise<string[]> {
  return submitInBatches(context, tasks, async (batch) => batch.map(({ key }) => key));
}

/** Submits tasks, and reads those that existed already to compare their payloads. */
export function submitAll(context: PoolContext, tasks: Iterable<ListedTask>): Promise<Submitted[]> {
  return submitInBatches(context, tasks, async (batch, existing) => {
    const found = await readEach(context, [...existing]);
    return batch.map((one) => {
      const task = found.get(one.key);
      if (task instanceof TenureError) throw task;
      return existing.has(one.key) ? verdictOn(one, task) : { key: one.key, created: true };
    });
  });
}

/**
 * Submits in concurrent batches. On failure, it rejects only after all requests have settled.
 * @param report describes a stored batch, given the keys for which some task of it may not have been created
 */
async function submitInBatches<R>(
  context: PoolContext,
  tasks: Iterable<ListedTask>,
  report: (batch: readonly ResolvedTask[], existing: ReadonlySet<string>) => Promise<R[]>,
): Promise<R[]> {
  const reports: R[][] = [];
  const progress = { appending: new Map(context.appending), taken: 0, isFirstBatch: true };
  const resolved = resolveEach(context, tasks);
  // An array is already in memory. Another iterable may be too large for that, so it is validated as it is sent.
  const batches = batchesOf(Array.isArray(tasks) ? await collect(context, resolved) : resolved, MAX_SUBMIT_BATCH);
  const sendBatches = async () => {
    // The senders share one iterator. A failure closes it, so the others start no further batch.
    for (const batch of batches) {
      const position = reports.push([]) - 1;
      const existing = new Set<string>();
      const appended = batch
        .filter(({ ordered }) => ordered)
        .map(async (one) => (await append(context, progress, one)) || existing.add(one.key));
      await settleAll([...appended, submitUnordered(context, progress, batch, existing)]);
      reports[position] = await report(batch, existing);
    }
  };
  await settleAll(Array.from({ length: CONCURRENT_BATCHES }, sendBatches));
  return reports.flat();
}

function* resolveEach(context: PoolContext, tasks: Iterable<ListedTask>): Generator<ResolvedTask, void, undefined> {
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

async function submitUnordered(
  context: PoolContext,
  progress: SubmitProgress,
  batch: readonly ResolvedTask[],
  existing: Set<string>,
): Promise<void> {
  const left = new Map<string, Submission>();
  for (const one of batch) {
    if (left.has(one.key)) existing.add(one.key);
    else if (!one.ordered) left.set(one.key, await inLane(context, one));
  }
  const send = () => {
    const before = left.size;
    const lanes = [...left.values()].map(({ lane }) => lane);
    return ringing(context, lanes, () => context.tasks.submitAll(left, existing)).finally(() => {
      progress.taken += before - left.size;
    });
  };
  // A long list would flood the workers with datagrams, and keeps them polling anyway.
  const announced = progress.isFirstBatch ? [...left].filter(([, { due }]) => readDue(due).waits === '#') : [];
  progress.isFirstBatch = false;
  if (announced.length > 0) context.waker.prepare();
  if (left.size > 0) await withRetries(context, send, progress);
  for (const [key, { lane, due }] of announced) if (!existing.has(key)) await context.waker.notify({ lane, due });
}

/**
 * Appends after the group's previous submission, and fails if that one fails, because resubmitting it would reorder the
 * two.
 */
function append(context: PoolContext, progress: SubmitProgress, task: ResolvedTask): Promise<boolean> {
  const { appending } = progress;
  const { group, key } = task;
  const backOff = waitAfterRace(context);
  const appended = Promise.resolve(appending.get(group)).then(async () => {
    try {
      const submission = await inLane(context, task);
      const created = await withRetries(
        context,
        () => ringing(context, [submission.lane], () => context.groups.append(group, key, submission, backOff)),
        progress,
      );
      progress.taken += 1;
      return created;
    } catch (error) {
      // Later calls start a new chain, or their retries would pass this failure around forever. A list stays failed.
      if (appending === context.appending) appending.delete(group);
      throw error;
    }
  });
  appending.set(group, appended);
  return appended;
}

async function inLane(context: PoolContext, { group, submission }: ResolvedTask): Promise<Submission> {
  return { ...submission, lane: laneOf(group, await withRetries(context, context.lanes)) };
}

interface ResolvedTask {
  readonly key: string;
  readonly group: string;
  readonly ordered: boolean;
  readonly submission: Omit<Submission, 'lane'>;
}

function resolve(
  { cluster: { clock, chance }, retentionMs }: PoolContext,
  payload: unknown,
  options: SubmitOptions,
): ResolvedTask {
  checkKeys('submit()', options, OPTION_NAMES);
  const { priority = 2, delayMs = 0, maxTries = 5, maxDeaths = 5 } = options;
  const key = checkTaskKey('key', options.key ?? chance.id());
  checkInteger('priority', priority, 1, 3);
  checkInteger('delayMs', delayMs, 0, YEAR_MS, 'milliseconds');
  const ordered = checkFlag('ordered', options.ordered);
  if (ordered && !options.group) throw badOption('`group`', 'set for an ordered task', options.group);
  if (ordered && delayMs > 0)
    throw badOption('`delayMs`', '0 for an ordered task (its whole group would wait)', delayMs);
  const now = clock.now().wall;
  const submission = {
    by: chance.id(),
    payload: jsonText('The payload', payload) ?? 'null',
    maxTries: checkInteger('maxTries', maxTries, 1, 100),
    maxDeaths: checkInteger('maxDeaths', maxDeaths, 2, 100),
    due: dueOf(priority, now + delayMs, key, delayMs > 0 ? '!' : '#'),
    at: Math.round(now),
    priority: priority === 2 ? undefined : priority,
    group: options.group ?? undefined,
    ordered: ordered || undefined,
    ...checkBackoff(options.backoff ?? (options.maxTries === undefined ? DEFAULT_BACKOFF : {})),
    retentionMs: checkRetention(options.retentionMs) ?? retentionMs,
    ...checkTraceContext(options.traceparent === undefined ? activeTraceContext() : options),
  };
  return { key, group: checkTaskKey('group', options.group ?? key), ordered, submission };
}

function activeTraceContext(): TraceContext {
  for (const hooks of instrumentations()) {
    const active = hooks.traceContext?.();
    if (active !== undefined) return active;
  }
  return {};
}
