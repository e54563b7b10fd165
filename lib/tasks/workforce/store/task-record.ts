/** The stored form of a task, and of the writes that `task-store.ts` applies to it. */
import { hash } from 'node:crypto';
import type { TenureError } from '../../../base/errors.js';
import { tryParseJson } from '../../../base/json-text.js';
import { Due, type Priority } from './due.js';
import type { Policy } from './policy.js';
import type { TraceContext } from './trace-context.js';

/**
 * A task is `open` until it ends. `dead` means that it brings its workers down. Only an explicit retry opens a
 * `failed` or `dead` task again, and the other final states never change.
 */
export type TaskState = 'open' | 'done' | 'failed' | 'dead' | 'cancelled';

/** The states from which a task can be retried. Each has a partition in the index. */
export type RetryableState = 'failed' | 'dead';

/** A task's item. */
export interface TaskRecord extends Placement, Policy, TraceContext {
  readonly key: string;
  readonly state: TaskState;
  /** The random id of its submission or last explicit retry, by which the caller recognizes it after a lost response. */
  readonly by: string;
  /** The lowest token that may claim it: that of the last claim, or above that of an abandoned handler. */
  readonly token: number;
  /** The random id of the current claim, or of the claim that ended the task. */
  readonly attempt?: string | undefined;
  /** The name of the claiming worker. */
  readonly worker?: string | undefined;
  /** The current claim, if any, plus the lost ones that count against the task; see `blame.ts`. */
  readonly claims: number;
  /** The ids of the latest of those lost claims, separated by spaces. */
  readonly losses?: string | undefined;
  /** The id of a claim whose loss no other task can cause, as when it runs alone. Other texts mean nothing. */
  readonly alone?: string | undefined;
  /** When its worker was found to be gone, in epoch ms. */
  readonly lostAt?: number | undefined;
  /** The time that guardians have saved in taking it over, and that it has yet to wait; see `blame.ts`. */
  readonly savedMs?: number | undefined;
  /** The number of failed tries. */
  readonly tries: number;
  /** JSON. */
  readonly payload: string;
  /** JSON, if the task is `done`. */
  readonly result?: string | undefined;
  /** The message of the last failure. */
  readonly error?: string | undefined;
  /** Its details, as JSON; see `failure.ts`. */
  readonly failure?: string | undefined;
  /** The stack of a failed task's last error; see `failure.ts`. */
  readonly stack?: string | undefined;
  /** The progress that the handler last reported, as JSON. */
  readonly progress?: string | undefined;
  /** The number of explicit retries. */
  readonly retries?: number | undefined;
  /** The outcomes before the latest explicit retries, as a JSON array. */
  readonly earlier?: string | undefined;
  /** The task's `by` when it was dismissed. So a retry by an earlier release, which leaves this attribute, voids it. */
  readonly dismissed?: string | undefined;
  readonly maxTries: number;
  readonly maxDeaths: number;
  /** Absent from a task of release 0.2, whose group and lane are not recorded. */
  readonly rings?: boolean | undefined;
  /** Undefined once it has ended, unless it is failed or dead. */
  readonly due?: Due | undefined;
  /** When an ended task expires, in epoch seconds. The TTL may delete it days later. */
  readonly expiresAt?: number | undefined;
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
  readonly due: Due;
}

export interface Submission
  extends Placement,
    Policy,
    TraceContext,
    Pick<TaskRecord, 'by' | 'payload' | 'maxTries' | 'maxDeaths'> {
  readonly lane: number;
  readonly due: Due;
  /** Epoch ms, for display only. */
  readonly at: number;
}

export interface ClaimWrite {
  readonly due: Due;
  readonly token: number;
  readonly attempt: string;
  readonly worker: string;
  readonly maxClaims: number;
  /** The owner token of the claim to take over. Default: the task must be unclaimed. */
  readonly replaces?: string | undefined;
  /** Whether that claim is taken off the count. */
  readonly excuses?: boolean | undefined;
  /** The task's `losses`, if they change. */
  readonly losses?: string | undefined;
  /** The task's `savedMs`, if it changes. */
  readonly savedMs?: number | undefined;
  /** The lane whose index must have the task, so that a forged hint cannot start an ordered task out of turn. */
  readonly inLane?: number | undefined;
}

/** The final write of a claim. */
export interface Ending extends Placement {
  readonly state: Exclude<TaskState, 'open' | 'cancelled'>;
  readonly result?: string | undefined;
  readonly error?: string | undefined;
  readonly failure?: string | undefined;
  readonly stack?: string | undefined;
  readonly tries?: number | undefined;
  readonly token?: number | undefined;
  /** For a failed or dead task, by the time at which it ended. */
  readonly due?: Due | undefined;
  /** The TTL, in epoch seconds. */
  readonly expiresAt: number;
}

/** The write of a claim that leaves its task open. It takes the claim off the count, unless `losses` is given. */
export interface Release
  extends Partial<Pick<TaskRecord, 'tries' | 'error' | 'failure' | 'group' | 'ordered' | 'losses' | 'alone'>> {
  readonly due: Due;
  readonly token?: number | undefined;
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

/** For each key its task, a parse error, or undefined if it does not exist. */
export type TaskReads = Map<string, TaskRecord | TenureError | undefined>;

/** An entry of the index of open tasks. */
export interface IndexEntry {
  readonly due: Due;
  /** The ordered group, if the entry is a group's first open task. */
  readonly group?: string | undefined;
}

/** A due task, or the first task of an ordered group. */
export interface WaitingTask extends IndexEntry {
  readonly lane: number;
}

/** The open tasks of a lane. */
export interface Backlog {
  readonly open: number;
  /** Whether `open` may be an undercount. */
  readonly isMore: boolean;
  /** The earliest due time in epoch ms, including running tasks; undefined if there are none. */
  readonly oldestAt: number | undefined;
}

const STATES: readonly string[] = ['open', 'done', 'failed', 'dead', 'cancelled'] satisfies TaskState[];

/** Validates a task beyond the types of its attributes. Returns the first invalid one. */
export function invalidAttribute(task: TaskRecord): [name: string, expected: string] | undefined {
  const { key, state, payload, result, due } = task;
  if (!STATES.includes(state)) return ['state', `one of ${STATES.join(', ')}`];
  if (result !== undefined && tryParseJson(result) === undefined) return ['result', 'JSON'];
  if (state !== 'open') return undefined;
  if (tryParseJson(payload) === undefined) return ['payload', 'JSON'];
  return due?.key === key ? undefined : ['due', `like ${Due.of(2, 0, key).sortKey}`];
}

/** Whether a failed or dead task has been taken off its list. */
export const isDismissed = ({ dismissed, by }: TaskRecord): boolean => dismissed === by;

/** Hashes a key or an ordered group to its lane. */
export const laneOf = (name: string, lanes: number): number => bucketOf(name, lanes);

/** Hashes a text to a number below `buckets`. All releases must agree on the result. */
export const bucketOf = (text: string, buckets: number): number =>
  hash('sha256', text, 'buffer').readUInt32BE() % buckets;
