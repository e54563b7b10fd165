/** The stored form of a task, and the store interface that `dynamodb.ts` implements. */
import type { TenureError } from '../../base/errors.js';
import { tryParseJson } from '../../base/json-text.js';
import type { Policy } from './policy.js';
import type { TraceContext } from './trace-context.js';

/**
 * A task is `open` until it ends. `dead` means that too many workers crashed running it. Only an explicit retry opens a
 * `failed` or `dead` task again, and the other final states never change.
 */
export type TaskState = 'open' | 'done' | 'failed' | 'dead' | 'cancelled';

/** The states from which a task can be retried. Each has a partition in the index. */
export type RetryableState = 'failed' | 'dead';

/** 1 is the most urgent, 3 the least. */
export type Priority = 1 | 2 | 3;

/** A task's item. */
export interface TaskRecord extends Placement, Policy, TraceContext {
  readonly key: string;
  readonly state: TaskState;
  /** The random id of its submission or last explicit retry, by which the caller recognizes it after a lost response. */
  readonly by: string;
  /** The pool's token at the last claim, or 0. It never decreases. */
  readonly token: number;
  /** The owner token of the current claim, or of the claim that ended the task. */
  readonly attempt?: string | undefined;
  /** The name of the claiming worker. */
  readonly worker?: string | undefined;
  /** The number of unreleased claims. All but the last belong to workers that crashed or lost their membership. */
  readonly claims: number;
  /** The number of failed attempts. */
  readonly tries: number;
  /** JSON. */
  readonly payload: string;
  /** JSON, if the task is `done`. */
  readonly result?: string | undefined;
  /** The message of the last failure. */
  readonly error?: string | undefined;
  /** Its details, as JSON; see `failure.ts`. */
  readonly failure?: string | undefined;
  /** The progress that the handler last reported, as JSON. */
  readonly progress?: string | undefined;
  /** The number of explicit retries. */
  readonly retries?: number | undefined;
  /** The outcomes before the latest explicit retries, as a JSON array. */
  readonly earlier?: string | undefined;
  readonly maxTries: number;
  readonly maxDeaths: number;
  /** Whether its submitter rings the doorbell. Release 0.2 does not. */
  readonly rings?: boolean | undefined;
  /** Its sort key in the index; see {@link dueOf}. Undefined once it has ended, unless it is failed or dead. */
  readonly due?: string | undefined;
}

/** Where an explicit retry puts a task. Release 0.2 stores none of it. */
export interface Placement {
  /** Default 2. */
  readonly priority?: Priority | undefined;
  readonly group?: string | undefined;
  readonly ordered?: boolean | undefined;
  /** Its lane. Default: the lane of its group or key. */
  readonly home?: number | undefined;
}

/** The write of an explicit retry. */
export interface Reopening extends Placement, Pick<TaskRecord, 'by' | 'retries' | 'earlier'> {
  readonly lane: number;
  readonly due: string;
}

export interface Submission
  extends Placement,
    Policy,
    TraceContext,
    Pick<TaskRecord, 'by' | 'payload' | 'maxTries' | 'maxDeaths'> {
  readonly lane: number;
  readonly due: string;
  /** Epoch ms, for display only. */
  readonly at: number;
}

export interface ClaimWrite {
  readonly due: string;
  readonly token: number;
  readonly attempt: string;
  readonly worker: string;
  readonly maxClaims: number;
  /** The owner token of the claim to take over. Default: the task must be unclaimed. */
  readonly replaces?: string | undefined;
  /** The lane whose index must have the task, so that a forged hint cannot start an ordered task out of turn. */
  readonly inLane?: number | undefined;
}

/** The final write of a claim. */
export interface Ending extends Placement {
  readonly state: Exclude<TaskState, 'open' | 'cancelled'>;
  readonly result?: string | undefined;
  readonly error?: string | undefined;
  readonly failure?: string | undefined;
  readonly tries?: number | undefined;
  /** For a failed or dead task, its sort key in the index, by the time at which it ended. */
  readonly due?: string | undefined;
  /** The TTL, in epoch seconds. */
  readonly expiresAt: number;
}

/** DynamoDB's limit for `BatchGetItem`. */
export const MAX_READ_BATCH = 100;
/** DynamoDB's limit for `BatchExecuteStatement`. */
export const MAX_SUBMIT_BATCH = 25;

/** The response to a write, with the updated task or the one that failed the condition; undefined if none exists. */
export interface TaskReply {
  readonly applied: boolean;
  readonly task: TaskRecord | undefined;
}

/** An entry of the index of open tasks. */
export interface IndexEntry {
  readonly due: string;
  /** The ordered group, if the entry is a group's first open task. */
  readonly group?: string | undefined;
}

/** The open tasks of a lane. */
export interface Backlog {
  readonly open: number;
  /** Whether `open` may be an undercount. */
  readonly isMore: boolean;
  /** The earliest due time in epoch ms, including running tasks; undefined if there are none. */
  readonly oldestAt: number | undefined;
}

/**
 * Stores the tasks of one pool. Each write is one conditional request, without retries. Failed requests and malformed
 * items reject with a `TenureError`; after `RequestFailed`, the outcome of a write is unknown.
 */
export interface TaskStore {
  read(key: string): Promise<TaskRecord | undefined>;
  /**
   * Reads up to {@link MAX_READ_BATCH} tasks in one request.
   * @returns for each key the task, a parse error, or undefined if it does not exist. Omitted keys were throttled and
   * must be read again
   */
  readAll(
    keys: readonly string[],
    options?: { readonly eventual?: boolean },
  ): Promise<ReadonlyMap<string, TaskRecord | TenureError | undefined>>;
  /** Creates a task unless its key exists. */
  submit(key: string, submission: Submission): Promise<TaskReply>;
  /**
   * Submits up to {@link MAX_SUBMIT_BATCH} tasks in one request. Removes those now stored from `all`, even if it
   * rejects.
   * @param existing receives the keys that existed already
   */
  submitAll(all: Map<string, Submission>, existing?: Set<string>): Promise<void>;
  /** Opens a failed or dead task again, unless it has been retried since it was read. */
  reopen(seen: TaskRecord, reopening: Reopening): Promise<TaskReply>;
  /**
   * Claims an open task. Refused if the task has a higher token or more than `maxClaims` claims, or if `due` has
   * changed, so that a delayed claim cannot take a task that was rescheduled or released.
   */
  claim(key: string, claim: ClaimWrite): Promise<TaskReply>;
  /** Ends the task if the claim is still current. */
  end(key: string, attempt: string, ending: Ending): Promise<TaskReply>;
  /** Reschedules a failed task if the claim is still current. */
  retry(
    key: string,
    attempt: string,
    next: Pick<TaskRecord, 'claims' | 'tries' | 'error' | 'failure'> & { readonly due: string },
  ): Promise<TaskReply>;
  /** Stores a handler's progress if the claim is still current. */
  progress(key: string, attempt: string, progress: string): Promise<TaskReply>;
  /** Undoes the claim if it is still current. */
  release(key: string, attempt: string, next: Pick<TaskRecord, 'claims' | 'due'>): Promise<TaskReply>;
  /** Ends an open task, regardless of any claim. */
  cancel(key: string, ending: Pick<Ending, 'expiresAt'>): Promise<TaskReply>;
  /**
   * The due tasks of a lane in order, at least `min` if there are that many. Eventually consistent, so some may have
   * ended.
   */
  due(lane: number, now: number, min: number): Promise<readonly IndexEntry[]>;
  /** Like {@link due}, and also returns when the next of the other tasks is due, in epoch ms. */
  peek(lane: number, now: number, min: number): Promise<{ due: readonly IndexEntry[]; nextAt: number }>;
  /** The index keys of about `max` tasks that died since this time, newest first. Eventually consistent. */
  dead(since: number, max: number): Promise<readonly string[]>;
  /** Like {@link dead}, for failed tasks. */
  failed(since: number, max: number): Promise<readonly string[]>;
  /** Up to `max` index keys of one partition, starting past `after`. Eventually consistent. */
  page(
    partition: number | RetryableState,
    options: { readonly after?: string | undefined; readonly max: number; readonly lastFirst?: boolean },
  ): Promise<readonly string[]>;
  /** Counts a lane's open tasks, up to about `max`. Eventually consistent. */
  backlog(lane: number, max: number): Promise<Backlog>;
}

/**
 * The kind of a task's delay: none (`#`), one of any length (`!`), or a retry's of at most {@link maxBackoffMs} of this
 * digit.
 */
type DelayKind = '#' | '!' | number;

/** The upper bound of a retry's delay. Release 0.2 reads the digit in the same way. */
const maxBackoffMs = (digit: number): number => 1.25 * Math.min(300_000, 1000 * 2 ** digit);

/** A worker whose clock is this far behind still waits for a retry. */
const MAX_SKEW_MS = 10_000;

/** The kind of a retry's delay: the tightest bound that holds. */
export function delayKindOf(delayMs: number): DelayKind {
  for (let digit = 0; digit <= 9; digit += 1) if (delayMs + MAX_SKEW_MS <= maxBackoffMs(digit)) return digit;
  return delayMs <= maxBackoffMs(9) ? 9 : '!';
}

/**
 * An open task's sort key in the index: priority, then due time.
 * @param delay an undelayed task may start at once, even if the clocks of two processes disagree
 */
export const dueOf = (priority: Priority, at: number, key: string, delay: DelayKind = '#'): string =>
  `${priority}#${String(Math.round(at)).padStart(AT_DIGITS, '0')}${typeof delay === 'number' ? Math.min(delay, 9) : delay}${key}`;

/** Enough until the year 5138. */
const AT_DIGITS = 14;

/** The same position in the index under a different key, which no delayed claim can match. */
export function nudged(due: string): string {
  const { at } = readDue(due);
  return `${due.slice(0, 2)}${String(at + 1).padStart(AT_DIGITS, '0')}${due.slice(2 + AT_DIGITS)}`;
}

/** The inverse of {@link dueOf}. */
export function readDue(due: string): { priority: Priority; at: number; key: string; waits: string } {
  const end = 2 + AT_DIGITS;
  return {
    priority: Number(due[0]) as Priority,
    at: Number(due.slice(2, end)),
    waits: due[end]!,
    key: due.slice(end + 1),
  };
}

const STATES: readonly string[] = ['open', 'done', 'failed', 'dead', 'cancelled'] satisfies TaskState[];

/** Validates a task beyond the types of its attributes. */
export function flawOf({
  key,
  state,
  payload,
  result,
  due = '',
}: TaskRecord): [name: string, expected: string] | undefined {
  if (!STATES.includes(state)) return ['state', `one of ${STATES.join(', ')}`];
  if (result !== undefined && tryParseJson(result) === undefined) return ['result', 'JSON'];
  if (state !== 'open') return undefined;
  if (tryParseJson(payload) === undefined) return ['payload', 'JSON'];
  return readDue(due).key === key ? undefined : ['due', `like ${dueOf(2, 0, key)}`];
}

/**
 * Whether a task may start. A retry time beyond the longest possible backoff came from a wrong clock, and is ignored.
 */
export function isDue(due: string, now: number): boolean {
  const { at, waits } = readDue(due);
  return waits === '#' || at <= now || (waits !== '!' && at > now + maxBackoffMs(Number(waits)));
}
