/**
 * Tasks on DynamoDB. All conditions on a task are defined here:
 *
 *     write                 condition
 *     submit                no such item, or the one that it replaces is unchanged
 *     submitIfFree          no such item, or one that has expired
 *     claim                 open, same `due` and lane, no higher token, no more `claims` than were read, and no claim
 *                           but the one that it takes over
 *     release, end          open, and still this claim
 *     progress, noteLoss    open, and still this claim
 *     markAlone             open, still this claim, and not yet marked by it
 *     excuse                open, and the same `losses` and `claims`
 *     reschedule            open, unclaimed, and same `due`
 *     cancel                open, and not replaced or retried since it was read
 *     cancel waiting        the same, and no claim but that of a dead worker
 *     reopen, dismiss       failed or dead, and not retried since it was read
 *
 * An ended task leaves its lane's index, and no delayed write can change it (exactly one result). Failed and dead tasks
 * move to index partitions of their own, so that they can be listed without a scan, until they are dismissed.
 */

import type { BatchStatementError, BatchStatementRequest } from '@aws-sdk/client-dynamodb';
import {
  BatchExecuteStatementCommand,
  BatchGetItemCommand,
  GetItemCommand,
  QueryCommand,
  TransactWriteItemsCommand,
} from '@aws-sdk/client-dynamodb';
import { isTenureError, show, type TenureError } from '../../../base/errors.js';
import type { StricterRule } from '../../../base/json-loss.js';
import { encodeJson as textOf } from '../../../base/json-text.js';
import { sendUpdate, updateInput } from '../../../dynamo/conditional-update.js';
import {
  absent,
  all,
  atMost,
  DECREMENT,
  either,
  INCREMENT,
  is,
  oneOf,
  shapeOf,
  type Update,
} from '../../../dynamo/expression.js';
import { withClassifiedErrors } from '../../../dynamo/failure.js';
import { type Item, keyOf, toItem } from '../../../dynamo/item.js';
import { retryWhileOccupied } from '../../../dynamo/occupied.js';
import {
  type Attributes,
  flag,
  integer,
  malformed,
  optional,
  parse,
  required,
  text,
  time,
} from '../../../dynamo/schema.js';
import { type Sender, sendCommand } from '../../../dynamo/send.js';
import { TABLES } from '../../../names/tables.js';
import { settleAll } from './batches.js';
import { Due } from './due.js';
import { MAX_ERROR_CHARS } from './failure.js';
import { YEAR_MS } from './policy.js';
import {
  type Backlog,
  type ClaimWrite,
  type Ending,
  type IndexEntry,
  invalidAttribute,
  type Release,
  type Reopening,
  type RetryableState,
  type Submission,
  type TaskReads,
  type TaskRecord,
  type TaskReply,
} from './task-record.js';

/** The task format that this version reads and writes. */
const FORMAT = 1;
/** The maximum size of a payload or result. */
export const MAX_JSON_BYTES = 8192;
export const MAX_PROGRESS_BYTES = 1024;
export const MAX_KEY_BYTES = 256;
/** The index of open tasks, by lane and then by `due`. */
const OPEN_INDEX = TABLES.tasks.index.name;
const SK = 'task';
/** The sort key of an ordered group; see `groups.ts`. */
export const GROUP_SK = 'group';
/** A batch request may take longer than one that a lease depends on. */
const BATCH_OPTIONS = { timeoutMs: 10_000 };

const randomId = text(1, 128);

const TASK: Attributes = {
  format: required(integer(1, FORMAT)),
  state: required(text(1, 16)),
  by: required(randomId),
  token: required(integer(0)),
  attempt: optional(randomId),
  worker: optional(text(1, 256)),
  claims: required(integer(0)),
  tries: required(integer(0)),
  payload: required(text(1, MAX_JSON_BYTES)),
  result: optional(text(1, MAX_JSON_BYTES)),
  error: optional(text(0, 4 * MAX_ERROR_CHARS)),
  maxTries: required(integer(1)),
  maxDeaths: required(integer(1)),
  submittedAt: required(time),
  due: optional(text(18, 1024)),
  rings: optional(flag),
};

/** Optional attributes whose shape no write checks. An invalid one is read as absent. */
const DETAILS: Attributes = {
  priority: optional(integer(1, 3)),
  group: optional(text(1, MAX_KEY_BYTES)),
  ordered: optional(flag),
  home: optional(integer(0, 1023)),
  retries: optional(integer(0)),
  earlier: optional(text(1, MAX_JSON_BYTES)),
  dismissed: optional(randomId),
  failure: optional(text(1, MAX_JSON_BYTES)),
  stack: optional(text(1, MAX_JSON_BYTES)),
  progress: optional(text(1, MAX_PROGRESS_BYTES)),
  losses: optional(text(1, 1024)),
  alone: optional(text(1, 256)),
  lostAt: optional(time),
  savedMs: optional(integer(0, YEAR_MS)),
  backoffMs: optional(integer(0, YEAR_MS)),
  backoffPercent: optional(integer(100, 10_000)),
  backoffMaxMs: optional(integer(0, YEAR_MS)),
  retentionMs: optional(integer(0, YEAR_MS)),
  traceparent: optional(text(55, 256)),
  tracestate: optional(text(1, 512)),
  expiresAt: optional(integer(0)),
};

/** Conditions that keep a malformed task from being overwritten. */
const READABLE = shapeOf(TASK);
const isOpen = is('state', 'open');
const ended = ['lane', 'due'];
const OUTCOME = ['attempt', 'worker', 'error', 'failure', 'progress', 'expiresAt', 'stack', 'dismissed'];
const evidence = ['lostAt', 'savedMs', 'losses', 'alone'];

/** Serializes a payload or result, enforcing the size limit. */
export const jsonText = (what: string, value: unknown, stricter?: StricterRule): string | undefined =>
  textOf(what, value, MAX_JSON_BYTES, stricter);

/** Identifies a pool within a work table. */
export interface TaskScope {
  readonly tableName: string;
  readonly cluster: string;
  readonly pool: string;
}

export const taskKey = ({ cluster, pool }: TaskScope, key: string): { pk: string; sk: string } => ({
  pk: `task#${cluster}#${pool}#${key}`,
  sk: SK,
});

export const partitionOf = ({ cluster, pool }: TaskScope, lane: number | RetryableState): string =>
  `lane#${cluster}#${pool}#${lane}`;

/** Sends a request, and names the pool in its error. */
export const inPool = <T>({ tableName, pool }: TaskScope, send: () => Promise<T>): Promise<T> =>
  withClassifiedErrors(() => `The request to table ${show(tableName)} for pool ${show(pool)}`, send);

/** The condition that a claim is still current: nobody has claimed, ended or rescheduled the task since. */
export const claimed = (attempt: string) => [isOpen, is('attempt', attempt), ...READABLE];

const hasAttempt = (attempt: string | undefined) =>
  attempt === undefined ? absent('attempt') : is('attempt', attempt);

/** An ordered task is in the index only through its group. */
export function submit(scope: TaskScope, { lane, due, at, ...fields }: Submission, replaced?: TaskRecord): Update {
  const set: Update['set'] = {
    format: FORMAT,
    state: 'open',
    token: 0,
    claims: 0,
    tries: 0,
    submittedAt: at,
    rings: true,
    ...fields,
    due: due.sortKey,
    lane: fields.ordered ? undefined : partitionOf(scope, lane),
  };
  if (replaced === undefined) return { when: [absent('pk')], set, remove: [] };
  const when = [is('by', replaced.by), is('state', replaced.state), hasAttempt(replaced.attempt), ...READABLE];
  return { when, set, remove: attributesNotIn(set) };
}

/** A submission that gets no second request. So it also takes an expired key, whose item TTL may delete days later. */
export function submitIfFree(scope: TaskScope, submission: Submission): Update {
  const { set } = submit(scope, submission);
  const hasExpired = all(atMost('expiresAt', Math.floor(submission.at / 1000) - 1), ...READABLE);
  return { when: [either(absent('pk'), hasExpired)], set, remove: attributesNotIn(set) };
}

const attributesNotIn = (set: Update['set']): string[] =>
  ['lane', ...Object.keys({ ...TASK, ...DETAILS })].filter((name) => set[name] === undefined);

const claim = (
  scope: TaskScope,
  { due, token, maxClaims, replaces, excuses, inLane, ...fields }: ClaimWrite,
): Update => ({
  when: [
    isOpen,
    is('due', due.sortKey),
    atMost('claims', maxClaims),
    atMost('token', token),
    hasAttempt(replaces),
    ...(inLane === undefined ? [] : [is('lane', partitionOf(scope, inLane))]),
    ...READABLE,
  ],
  set: { token, ...fields, claims: excuses ? undefined : INCREMENT },
  remove: ['progress', 'lostAt'],
});

export const end = (attempt: string, { state, ...rest }: Omit<Ending, 'due'>): Update => ({
  when: claimed(attempt),
  set: { state, ...rest },
  remove: [...ended, ...evidence, 'failure', 'progress', ...(rest.error === undefined ? ['error'] : [])],
});

const endRetryable = (scope: TaskScope, attempt: string, ending: Ending): Update => ({
  when: claimed(attempt),
  set: { ...ending, due: ending.due?.sortKey, lane: partitionOf(scope, ending.state as RetryableState) },
  remove: evidence,
});

/** The condition that an ended task has not been retried or replaced since it was read. */
const sameOutcome = (seen: TaskRecord) => [is('by', seen.by), is('state', seen.state), ...READABLE];

/** The token stays, so that it never decreases. */
export const reopen = (scope: TaskScope, seen: TaskRecord, { lane, due, ...fields }: Reopening): Update => ({
  when: sameOutcome(seen),
  set: {
    state: 'open',
    claims: 0,
    tries: 0,
    rings: true,
    ...fields,
    due: due.sortKey,
    lane: fields.ordered ? undefined : partitionOf(scope, lane),
  },
  remove: [...OUTCOME, ...evidence, ...(fields.ordered ? ['lane'] : [])],
});

/** Takes a task out of the index. It keeps `due`, which is the time of its end. */
const dismiss = (seen: TaskRecord): Update => ({
  when: sameOutcome(seen),
  set: { dismissed: seen.by },
  remove: ['lane'],
});

const release = (attempt: string, { due, ...fields }: Release): Update => ({
  when: claimed(attempt),
  set: { ...fields, due: due.sortKey, claims: fields.losses === undefined ? DECREMENT : undefined },
  remove: ['attempt', 'worker', 'progress', 'lostAt'],
});

/** The mark is replaced and not removed, so that a delayed write cannot bring it back. */
const markAlone = ({ attempt, alone }: TaskRecord, isAlone: boolean): Update => ({
  when: [...claimed(attempt!), ...(isAlone ? [oneOf('alone', [alone, undefined])] : [])],
  set: { alone: isAlone ? attempt : `not ${attempt}` },
  remove: [],
});

const excuse = (seen: TaskRecord, losses: string | undefined): Update => ({
  when: [isOpen, is('losses', seen.losses), is('claims', seen.claims), ...READABLE],
  set: { claims: DECREMENT, losses },
  remove: losses === undefined ? ['losses'] : [],
});

const reschedule = (from: Due, { priority, sortKey }: Due): Update => ({
  when: [isOpen, is('due', from.sortKey), absent('attempt'), ...READABLE],
  set: { due: sortKey, priority },
  remove: [],
});

const cancel = (by: string, set: Pick<Ending, 'expiresAt'>): Update => ({
  when: [isOpen, is('by', by), ...READABLE],
  set: { state: 'cancelled', ...set },
  remove: ended,
});

/** A waiting task as it was read, and its TTL once it is cancelled. */
export type Cancellation = Pick<TaskRecord, 'key' | 'by' | 'attempt'> & Pick<Ending, 'expiresAt'>;

function cancelWaiting({ by, attempt, expiresAt }: Cancellation): Update {
  const update = cancel(by, { expiresAt });
  const isWaiting = attempt === undefined ? absent('attempt') : oneOf('attempt', [attempt, undefined]);
  return { ...update, when: [isWaiting, ...update.when] };
}

/**
 * Stores the tasks of one pool. Each write is one conditional request, repeated only while a transaction occupies the
 * task. Failed requests and malformed items reject with a `TenureError`; after `RequestFailed`, the outcome of a write
 * is unknown. Queries of the index are eventually consistent.
 */
export class TaskStore {
  constructor(
    private readonly client: Sender,
    private readonly scope: TaskScope,
  ) {}

  async read(key: string, { eventual = false } = {}): Promise<TaskRecord | undefined> {
    const { tableName } = this.scope;
    const command = new GetItemCommand({ TableName: tableName, Key: this.#key(key), ConsistentRead: !eventual });
    const { Item } = await inPool(this.scope, () => sendCommand(this.client, command));
    return Item && this.#parse(key, Item);
  }

  /**
   * Reads a batch of tasks in one request.
   * @returns for each key the task, a parse error, or undefined if it does not exist. Omitted keys were throttled
   */
  async readAll(keys: readonly string[], { eventual = false } = {}): Promise<TaskReads> {
    const byPk = new Map(keys.map((key) => [taskKey(this.scope, key).pk, key]));
    const Keys = [...byPk.values()].map((key) => this.#key(key));
    const RequestItems = { [this.scope.tableName]: { Keys, ConsistentRead: !eventual } };
    const command = new BatchGetItemCommand({ RequestItems });
    const { Responses = {}, UnprocessedKeys = {} } = await inPool(this.scope, () =>
      sendCommand(this.client, command, BATCH_OPTIONS),
    );
    const found: TaskReads = new Map(keys.map((key) => [key, undefined]));
    for (const { pk } of Object.values(UnprocessedKeys).flatMap(({ Keys = [] }) => Keys))
      found.delete(byPk.get(pk!.S!)!);
    for (const item of Object.values(Responses).flat()) {
      const key = byPk.get(item.pk!.S!)!;
      found.set(key, this.#parseOrError(key, item));
    }
    return found;
  }

  submit(key: string, submission: Submission, replaced?: TaskRecord): Promise<TaskReply> {
    return this.#update(key, submit(this.scope, submission, replaced));
  }

  /**
   * Submits a batch of tasks in one request. Removes those now stored from `all`, even if it rejects.
   * @param existing receives the keys that existed already
   */
  async submitAll(all: Map<string, Submission>, existing?: Set<string>): Promise<void> {
    const { tableName } = this.scope;
    if (tableName.startsWith('arn:')) {
      // PartiQL statements cannot address a table in another account.
      return settleAll(
        [...all].map(async ([key, submission]) => {
          if (!(await this.submit(key, submission)).applied) existing?.add(key);
          all.delete(key);
        }),
      );
    }
    await retryWhileOccupied({ clock: this.client.sendPolicy?.clock }, () => this.#insertAll(all, existing));
  }

  async #insertAll(all: Map<string, Submission>, existing: Set<string> | undefined): Promise<void> {
    const { tableName } = this.scope;
    // INSERT has the same condition as `submit`: the item must not exist.
    const items = [...all].map(([key, one]) => ({ ...this.#key(key), ...toItem(submit(this.scope, one).set) }));
    const Statements = items.map((item) => insertion(tableName, item));
    await inPool(this.scope, async () => {
      const { Responses = [] } = await sendCommand(
        this.client,
        new BatchExecuteStatementCommand({ Statements }),
        BATCH_OPTIONS,
      );
      const errors = [...all.keys()].flatMap((key, at) => {
        const { Error: error } = Responses[at] ?? { Error: UNANSWERED };
        if (error !== undefined && error.Code !== 'DuplicateItem') return [error];
        if (error !== undefined) existing?.add(key);
        all.delete(key);
        return [];
      });
      if (errors.length > 0) throw errorOf(errors.find(({ Code }) => Code !== 'TransactionConflict') ?? errors[0]!);
    });
  }

  claim(key: string, write: ClaimWrite): Promise<TaskReply> {
    return this.#update(key, claim(this.scope, write));
  }

  end(key: string, attempt: string, ending: Ending): Promise<TaskReply> {
    const update = ending.state === 'done' ? end(attempt, ending) : endRetryable(this.scope, attempt, ending);
    return this.#update(key, update);
  }

  reopen(seen: TaskRecord, reopening: Reopening): Promise<TaskReply> {
    return this.#update(seen.key, reopen(this.scope, seen, reopening));
  }

  dismiss(seen: TaskRecord): Promise<TaskReply> {
    return this.#update(seen.key, dismiss(seen));
  }

  progress(key: string, attempt: string, progress: string): Promise<TaskReply> {
    return this.#update(key, { when: claimed(attempt), set: { progress }, remove: [] });
  }

  /** Stores whether the claim of this record runs alone. */
  markAlone(task: TaskRecord, isAlone: boolean): Promise<TaskReply> {
    return this.#update(task.key, markAlone(task, isAlone));
  }

  /** Stores when the worker of this record's claim was found to be gone. */
  noteLoss({ key, attempt }: TaskRecord, lostAt: number): Promise<TaskReply> {
    return this.#update(key, { when: claimed(attempt!), set: { lostAt }, remove: [] });
  }

  /** Takes a lost claim off the count. @param losses those that remain */
  excuse(seen: TaskRecord, losses: string | undefined): Promise<TaskReply> {
    return this.#update(seen.key, excuse(seen, losses));
  }

  release(key: string, attempt: string, next: Release): Promise<TaskReply> {
    return this.#update(key, release(attempt, next));
  }

  reschedule(from: Due, to: Due): Promise<TaskReply> {
    return this.#update(from.key, reschedule(from, to));
  }

  cancel({ key, by }: Pick<TaskRecord, 'key' | 'by'>, ending: Pick<Ending, 'expiresAt'>): Promise<TaskReply> {
    return this.#update(key, cancel(by, ending));
  }

  /** Cancels a task that has no claim, or still this one of a dead worker. */
  cancelWaiting(task: Cancellation): Promise<TaskReply> {
    return this.#update(task.key, cancelWaiting(task));
  }

  /** Cancels all of these as {@link cancelWaiting} does, or none, in one transaction that is tried once. */
  async cancelTogether(tasks: readonly Cancellation[]): Promise<void> {
    const TransactItems = tasks.map((task) => ({
      Update: updateInput(this.scope.tableName, this.#key(task.key), cancelWaiting(task)),
    }));
    await inPool(this.scope, () => sendCommand(this.client, new TransactWriteItemsCommand({ TransactItems })));
  }

  /** Up to `max` entries of a lane, from this sort key on. */
  entries(lane: number, from: string, max: number): Promise<{ page: IndexEntry[]; isCut: boolean }> {
    return this.#page(lane, from, max);
  }

  /** The due tasks of a lane in order, at least `min` if it has that many, and when the next of the others is due. */
  async peek(lane: number, now: number, min: number): Promise<{ due: readonly IndexEntry[]; nextAt: number }> {
    const found: IndexEntry[] = [];
    let nextAt = Number.POSITIVE_INFINITY;
    for (let priority = 1; priority <= 3;) {
      const { page, isCut } = await this.#page(lane, `${priority}#`, min);
      for (const entry of page) {
        if (entry.due.isReached(now)) found.push(entry);
        else nextAt = Math.min(nextAt, entry.due.at);
      }
      if (!isCut || found.length >= min) break;
      // The page is full of tasks that are not due yet, but the next priority may have some that are.
      priority = page.at(-1)!.due.priority + 1;
    }
    return { due: found, nextAt };
  }

  /** Counts a lane's open tasks, up to about `max`. */
  async backlog(lane: number, max: number): Promise<Backlog> {
    const at: number[] = [];
    let isMore = false;
    let hasGroups = false;
    for (let priority = 1; priority <= 3;) {
      const { page, isCut } = await this.#page(lane, `${priority}#`, isMore ? 1 : max);
      at.push(...page.map(({ due }) => due.at));
      hasGroups ||= page.some(({ group }) => group !== undefined); // only a group's first task is counted
      if (!isCut) break;
      isMore = true;
      priority = page.at(-1)!.due.priority + 1; // its first task may be older
    }
    return { open: at.length, isMore: isMore || hasGroups, oldestAt: at.length > 0 ? Math.min(...at) : undefined };
  }

  /** Up to `max` failed or dead tasks that ended since this time, newest first. */
  async endedSince(state: RetryableState, since: number, max: number): Promise<Due[]> {
    const { page } = await this.#page(state, Due.of(1, since, '').sortKey, max, { lastFirst: true });
    return page.map(({ due }) => due);
  }

  /** Up to `max` tasks of one partition of the index, starting past `after`. */
  async page(
    partition: number | RetryableState,
    { after, max, lastFirst = false }: { after?: Due | undefined; max: number; lastFirst?: boolean },
  ): Promise<Due[]> {
    const isBelow = lastFirst && after !== undefined;
    // No character of a key sorts before the space.
    const from = isBelow ? after.sortKey : `${after?.sortKey ?? ''} `;
    return (await this.#page(partition, from, max, { lastFirst, isBelow })).page.map(({ due }) => due);
  }

  async #page(lane: number | RetryableState, from: string, max: number, { lastFirst = false, isBelow = false } = {}) {
    const command = new QueryCommand({
      TableName: this.scope.tableName,
      IndexName: OPEN_INDEX,
      KeyConditionExpression: `#lane = :lane AND #due ${isBelow ? '<' : '>='} :due`,
      ExpressionAttributeNames: { '#lane': 'lane', '#due': 'due' },
      ExpressionAttributeValues: toItem({ ':lane': partitionOf(this.scope, lane), ':due': from }),
      ScanIndexForward: !lastFirst,
      Limit: max,
    });
    const { Items = [], LastEvaluatedKey } = await inPool(this.scope, () => sendCommand(this.client, command));
    const groupOf = ({ pk, sk }: Item) =>
      sk!.S === GROUP_SK ? pk!.S!.slice(taskKey(this.scope, '').pk.length) : undefined;
    const page = Items.map((item): IndexEntry => ({ due: new Due(item.due!.S!), group: groupOf(item) }));
    return { page, isCut: LastEvaluatedKey !== undefined };
  }

  async #update(key: string, update: Update): Promise<TaskReply> {
    const { applied, item } = await inPool(this.scope, () =>
      retryWhileOccupied({ clock: this.client.sendPolicy?.clock }, () =>
        sendUpdate(this.client, this.scope.tableName, this.#key(key), update),
      ),
    );
    return { applied, task: item && this.#parse(key, item) };
  }

  #key(key: string): Item {
    return keyOf(taskKey(this.scope, key), SK);
  }

  #parse(key: string, item: Item): TaskRecord {
    const title = `task ${show(key)} of pool ${show(this.scope.pool)}`;
    const due = item.due?.S !== undefined && { due: new Due(item.due.S) };
    const task = { key, ...parse(title, TASK, item), ...detailsOf(item), ...due } as TaskRecord;
    const invalid = invalidAttribute(task);
    if (invalid === undefined) return task;
    throw malformed(title, TASK, item, ...invalid);
  }

  #parseOrError(key: string, item: Item): TaskRecord | TenureError {
    try {
      return this.#parse(key, item);
    } catch (error) {
      if (isTenureError(error)) return error;
      throw error;
    }
  }
}

function detailsOf(item: Item): Record<string, unknown> {
  const details: Record<string, unknown> = {};
  for (const name of Object.keys(item)) {
    if (!Object.hasOwn(DETAILS, name)) continue;
    try {
      Object.assign(details, parse('task', { [name]: DETAILS[name]! }, item));
    } catch (error) {
      if (!isTenureError(error)) throw error;
    }
  }
  return details;
}

/**
 * A PartiQL insert. Unlike `BatchWriteItem`, a batch of these is conditional, with a separate outcome for each item.
 */
function insertion(tableName: string, item: Item): BatchStatementRequest {
  const attributes = Object.keys(item).map((name) => `'${name}': ?`);
  return {
    Statement: `INSERT INTO "${tableName}" VALUE {${attributes.join(', ')}}`,
    Parameters: Object.values(item),
  };
}

/** A statement without a response has an unknown outcome. */
const UNANSWERED: BatchStatementError = { Code: 'InternalServerError', Message: 'A statement has no response' };

/** Converts a statement's error into the exception that the SDK would throw for a single request. */
const errorOf = ({ Code, Message }: BatchStatementError): Error =>
  Object.assign(new Error(Message), {
    name: Code === 'RequestLimitExceeded' ? Code : `${Code?.replace(/Error$/, '')}Exception`,
  });
