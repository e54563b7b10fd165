/** Submitting a task: its options, checked, and the write, sent again where the answer is lost. */

import { hash } from 'node:crypto';
import { sleep } from '../../base/clock.js';
import { isTenureError, TenureError } from '../../base/errors.js';
import { bad, checkFlag, checkKeys, wholeNumber } from '../../base/option-checks.js';
import { isPlain, PLAINLY } from '../../base/plain-text.js';
import { backoffMs } from '../../base/retry.js';
import type { PoolContext } from '../context.js';
import { allEnded, batchesOf, checkList } from './batches.js';
import { MAX_KEY_BYTES } from './dynamodb.js';
import { jsonText } from './json-text.js';
import { dueOf, MOST_SUBMITTED, type Priority, type Submission } from './store.js';

/** How a task is submitted. All is optional. */
export interface SubmitOptions {
  /** 1 to 256 bytes. Of each key there is one task, and one result, until a week after its end. Default: a new one is drawn. */
  readonly key?: string | undefined;
  /** Tasks of one group have one worker at a time. It may run several at once, unless they are `ordered`. Default: no group. */
  readonly group?: string | undefined;
  /**
   * It begins only when all ordered tasks that were submitted to its group before it have ended. Needs `group`, and cannot be
   * combined with `delayMs`. Default `false`.
   */
  readonly ordered?: boolean | undefined;
  /** 1, 2 or 3: what is due with a lower number comes first. Default 2. */
  readonly priority?: Priority | undefined;
  /** It is not begun before that, in ms from now: up to a year. Default 0. */
  readonly delayMs?: number | undefined;
  /** It has failed for good when its handler has thrown so often: 1 to 100. Default 5. */
  readonly maxTries?: number | undefined;
  /** It is dead when so many workers have died at it, or lost it: 2 to 100. From half of that on it runs alone. Default 5. */
  readonly maxDeaths?: number | undefined;
}

/** What became of a submission. */
export interface Submitted {
  readonly key: string;
  /** False if there was a task of that key already: that one stays as it is. */
  readonly created: boolean;
}

/** A task in the list of a `scatter()`. */
type Listed = { payload: unknown } & SubmitOptions;

/** What the requests of one call share. */
interface Sending {
  /** Of each ordered group, the last submission that is under way. */
  readonly appending: PoolContext['appending'];
  /** How many of its tasks the table has taken. While that rises, the table is at its limit, and not out of reach. */
  taken: number;
}

const TRIES = 5;
/** Submitters to one ordered group cancel each other's transactions. That is not an outage: it gets more tries, and short pauses. */
const CONFLICTS = { tries: 30, longestPauseMs: 500 };
/** So many batches are submitted at a time. */
const AT_A_TIME = 4;
const CHECKED_AT_ONCE = 1_000;
const YEAR_MS = 366 * 86_400_000;
const KNOWN = ['key', 'group', 'ordered', 'priority', 'delayMs', 'maxTries', 'maxDeaths'];

/** @throws TenureError `BadOption` */
export function checkTaskKey(option: string, key: unknown): string {
  if (typeof key === 'string' && key !== '' && Buffer.byteLength(key) <= MAX_KEY_BYTES && isPlain(key)) return key;
  throw bad(`\`${option}\``, `a text of 1 to ${MAX_KEY_BYTES} bytes ${PLAINLY}`, key);
}

/** The lane of a task: always the same for one group, or key. */
const laneOf = (group: string, lanes: number): number => hash('sha256', group, 'buffer').readUInt32BE() % lanes;

export async function submit(context: PoolContext, payload: unknown, options: SubmitOptions): Promise<Submitted> {
  const resolved = resolve(context, payload, options);
  const { key, group } = resolved;
  if (resolved.ordered) {
    const { appending } = context;
    const appended = append(context, { appending, taken: 0 }, resolved);
    return { key, created: await appended.finally(() => appending.get(group) === appended && appending.delete(group)) };
  }
  const submission = await inLane(context, resolved);
  const { applied, task } = await again(context, () => context.tasks.submit(key, submission));
  return { key, created: applied || task?.by === submission.by };
}

/** In batches, some at a time. Returns the keys. Where it fails, it does so only when nothing is sent any more. */
export async function submitAll(context: PoolContext, tasks: Iterable<Listed>): Promise<string[]> {
  const keys: string[] = [];
  const sending = { appending: new Map(context.appending), taken: 0 };
  const resolved = resolveEach(context, tasks);
  // An array is in memory anyway. Anything else may be too large for that, and is checked as it is sent.
  const batches = batchesOf(Array.isArray(tasks) ? await collect(context, resolved) : resolved, MOST_SUBMITTED);
  const row = async () => {
    // The rows share one iterator. Where one fails, it ends, and the others begin nothing more.
    for (const batch of batches) {
      keys.push(...batch.map(({ key }) => key));
      const appended = batch.filter(({ ordered }) => ordered).map((one) => append(context, sending, one));
      await allEnded([...appended, submitUnordered(context, sending, batch)]);
    }
  };
  await allEnded(Array.from({ length: AT_A_TIME }, row));
  return keys;
}

function* resolveEach(context: PoolContext, tasks: Iterable<Listed>): Generator<Resolved, void, undefined> {
  let index = 0;
  for (const task of checkList('`tasks`', tasks)) {
    try {
      if (typeof task !== 'object' || task === null) throw bad('Each task', 'an object with a `payload`', task);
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

/** With pauses: a million take seconds, in which this process may have heartbeats to send. */
async function collect({ cluster }: PoolContext, tasks: Iterable<Resolved>): Promise<Resolved[]> {
  const all: Resolved[] = [];
  for (const task of tasks) if (all.push(task) % CHECKED_AT_ONCE === 0) await sleep(cluster.clock, 0);
  return all;
}

async function submitUnordered(context: PoolContext, sending: Sending, batch: readonly Resolved[]): Promise<void> {
  const left = new Map<string, Submission>();
  for (const one of batch) if (!one.ordered && !left.has(one.key)) left.set(one.key, await inLane(context, one));
  const send = () => {
    const before = left.size;
    return context.tasks.submitAll(left).finally(() => {
      sending.taken += before - left.size;
    });
  };
  if (left.size > 0) await again(context, send, sending);
}

/** After the last submission to its group, and not at all if that fails: sent again, the two would change places. */
function append(context: PoolContext, sending: Sending, task: Resolved): Promise<boolean> {
  const { appending } = sending;
  const { group, key } = task;
  const { clock, chance } = context.cluster;
  const giveWay = (races: number) => sleep(clock, backoffMs(races, CONFLICTS.longestPauseMs, chance.unit()));
  const appended = Promise.resolve(appending.get(group)).then(async () => {
    try {
      const submission = await inLane(context, task);
      const created = await again(context, () => context.groups.append(group, key, submission, giveWay), sending);
      sending.taken += 1;
      return created;
    } catch (error) {
      // Calls from now on begin a new line, or those that try again would pass this failure round for ever. A list stays failed.
      if (appending === context.appending) appending.delete(group);
      throw error;
    }
  });
  appending.set(group, appended);
  return appended;
}

async function inLane(context: PoolContext, { group, submission }: Resolved): Promise<Submission> {
  return { ...submission, lane: laneOf(group, await again(context, context.lanes)) };
}

/** Sends it until there is an answer, but not for ever. Failures count anew whenever the table has taken a task of this call. */
async function again<T>({ cluster }: PoolContext, send: () => Promise<T>, sending = { taken: 0 }): Promise<T> {
  const { clock, chance, timings } = cluster;
  for (let failures = 0, conflicts = 0, { taken } = sending; ; ) {
    try {
      return await send();
    } catch (error) {
      if (!isTenureError(error, 'RequestFailed')) throw error;
      if (sending.taken > taken) [taken, failures] = [sending.taken, 0];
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

interface Resolved {
  readonly key: string;
  readonly group: string;
  readonly ordered: boolean;
  readonly submission: Omit<Submission, 'lane'>;
}

function resolve({ cluster: { clock, chance } }: PoolContext, payload: unknown, options: SubmitOptions): Resolved {
  checkKeys('submit()', options, KNOWN);
  const { priority = 2, delayMs = 0, maxTries = 5, maxDeaths = 5 } = options;
  const key = checkTaskKey('key', options.key ?? chance.attempt());
  wholeNumber('priority', priority, 1, 3);
  wholeNumber('delayMs', delayMs, 0, YEAR_MS, 'milliseconds');
  const ordered = checkFlag('ordered', options.ordered);
  if (ordered && !options.group) throw bad('`group`', 'given for an ordered task', options.group);
  if (ordered && delayMs > 0) throw bad('`delayMs`', '0 for an ordered task (its whole group would wait)', delayMs);
  const now = clock.now().wall;
  const submission = {
    by: chance.attempt(),
    payload: jsonText('The payload', payload) ?? 'null',
    maxTries: wholeNumber('maxTries', maxTries, 1, 100),
    maxDeaths: wholeNumber('maxDeaths', maxDeaths, 2, 100),
    due: dueOf(priority, now + delayMs, key, delayMs > 0 ? '!' : '#'),
    at: Math.round(now),
  };
  return { key, group: checkTaskKey('group', options.group ?? key), ordered, submission };
}
