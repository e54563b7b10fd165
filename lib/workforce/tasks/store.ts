/** The tasks of a pool as they are kept, and the interface of their store: `tasks-dynamodb.ts` is the one that ships. */
import type { TenureError } from '../../base/errors.js';
import { fromJsonText } from '../../base/json-text.js';

/** `open` until it ends; how it has ended never changes. `dead`: too many workers died at it. */
export type TaskState = 'open' | 'done' | 'failed' | 'dead' | 'cancelled';

/** 1 comes first, 3 last. */
export type Priority = 1 | 2 | 3;

/** One task, as its item says it. */
export interface TaskRecord {
  readonly key: string;
  readonly state: TaskState;
  /** Drawn for the submission, by which it knows its own task again when the answer was lost. */
  readonly by: string;
  /** Of the lane, when it was last claimed; 0 before that. It never falls. */
  readonly token: number;
  /** Drawn for the claim that stands, or that the task has ended by. */
  readonly attempt?: string | undefined;
  /** The worker that has claimed it. */
  readonly worker?: string | undefined;
  /** Claims that nothing has ended: all but the last are workers that died, or lost their lane. */
  readonly claims: number;
  /** How often it has failed. */
  readonly tries: number;
  /** JSON. */
  readonly payload: string;
  /** JSON: of what is done. */
  readonly result?: string | undefined;
  /** Why it failed last. */
  readonly error?: string | undefined;
  readonly maxTries: number;
  readonly maxDeaths: number;
  /** Its place in the index, see {@link dueOf}; undefined once it has ended, unless it is dead. */
  readonly due?: string | undefined;
}

/** What a submission says. */
export interface Submission extends Pick<TaskRecord, 'by' | 'payload' | 'maxTries' | 'maxDeaths'> {
  readonly lane: number;
  readonly due: string;
  /** Epoch ms, for people. */
  readonly at: number;
}

/** What a claim says. */
export interface ClaimWrite {
  readonly due: string;
  readonly token: number;
  readonly attempt: string;
  readonly worker: string;
  readonly mostClaims: number;
}

/** How a claim ends the task. */
export interface Ending {
  readonly state: Exclude<TaskState, 'open' | 'cancelled'>;
  readonly result?: string | undefined;
  readonly error?: string | undefined;
  readonly tries?: number | undefined;
  /** Of a dead one: its place among the dead, by the time of its death. */
  readonly due?: string | undefined;
  /** When the table may forget it: epoch seconds. */
  readonly expiresAt: number;
}

/** So many tasks DynamoDB gives to one request. */
export const MOST_READ = 100;
/** So many it takes from one. */
export const MOST_SUBMITTED = 25;

/** The answer to a write: the task as it is after it, or the one that refused it; undefined if it does not exist. */
export interface TaskReply {
  readonly applied: boolean;
  readonly task: TaskRecord | undefined;
}

/** An open task, as the index shows it. */
export interface Indexed {
  readonly due: string;
  /** The ordered group whose first open task it is. */
  readonly group?: string | undefined;
}

/** The open tasks of a lane. */
export interface Backlog {
  readonly open: number;
  /** There may be more: they were not counted. */
  readonly isMore: boolean;
  /** When the first of them was due, in epoch ms, also if it is running; undefined if there are none. */
  readonly oldestAt: number | undefined;
}

/**
 * The tasks of one pool. Each write is one conditional request, sent once. What cannot be reached or read rejects with a
 * `TenureError`: `RequestFailed` leaves the outcome of a write unknown.
 */
export interface TaskStore {
  read(key: string): Promise<TaskRecord | undefined>;
  /**
   * Reads up to {@link MOST_READ} tasks by one request.
   * @returns by key the task, undefined if there is none, or why it cannot be read. What is left out is to be asked for again: the table
   *   was busy
   */
  readAll(
    keys: readonly string[],
    options?: { readonly eventual?: boolean },
  ): Promise<ReadonlyMap<string, TaskRecord | TenureError | undefined>>;
  /** Makes a task, unless one of that key exists. */
  submit(key: string, submission: Submission): Promise<TaskReply>;
  /** The same for up to {@link MOST_SUBMITTED} tasks, by one request. It takes out of `all` what is there then, also where it rejects. */
  submitAll(all: Map<string, Submission>): Promise<void>;
  /**
   * Takes an open task for a worker, from all that had its lane before. It is refused where the task is not due as it was seen: so a
   * claim that lands late takes nothing that was put off meanwhile. And where it has more than `mostClaims` claims.
   */
  claim(key: string, claim: ClaimWrite): Promise<TaskReply>;
  /** Ends it, if that claim still stands. */
  end(key: string, attempt: string, ending: Ending): Promise<TaskReply>;
  /** Puts it off, if that claim still stands: it has failed, and is to be tried again. */
  retry(
    key: string,
    attempt: string,
    next: Pick<TaskRecord, 'claims' | 'tries' | 'error'> & { readonly due: string },
  ): Promise<TaskReply>;
  /** Gives it back as it was before the claim, if that still stands. */
  release(key: string, attempt: string, next: Pick<TaskRecord, 'claims'>): Promise<TaskReply>;
  /** Ends an open task, whichever worker has it. */
  cancel(key: string, ending: Pick<Ending, 'expiresAt'>): Promise<TaskReply>;
  /**
   * What is due in a lane, the first first: the places of some open tasks, of at least so many if there are. Eventually consistent:
   * some may have ended since.
   */
  due(lane: number, now: number, least: number): Promise<readonly Indexed[]>;
  /** The places of dead tasks, the last first: of about `most` that died since then. Eventually consistent. */
  dead(since: number, most: number): Promise<readonly string[]>;
  /** What is open in a lane, for people: it counts about `most` tasks, and no further. Eventually consistent. */
  backlog(lane: number, most: number): Promise<Backlog>;
}

/** Why an open task waits: it does not (`#`), its submitter has put it off (`!`), or it has failed, and so many times before that. */
type Waits = '#' | '!' | number;

/** The pause after a failure is of a second, then two, four, up to five minutes; and a quarter more at most, by chance. */
export const longestPauseMs = (before: number): number => 1.25 * Math.min(300_000, 1000 * 2 ** before);

/**
 * The place of an open task in the index: by priority, then by when it is due.
 * @param waits one that does not may begin at once, whatever the clocks of two processes say
 */
export const dueOf = (priority: Priority, at: number, key: string, waits: Waits = '#'): string =>
  `${priority}#${String(Math.round(at)).padStart(AT_DIGITS, '0')}${typeof waits === 'number' ? Math.min(waits, 9) : waits}${key}`;

/** Until the year 5138. */
const AT_DIGITS = 14;

/** What {@link dueOf} was made of. */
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

/** What is wrong with a task although all its attributes have their types. */
export function flawOf({
  key,
  state,
  payload,
  result,
  due = '',
}: TaskRecord): [name: string, expected: string] | undefined {
  if (!STATES.includes(state)) return ['state', `one of ${STATES.join(', ')}`];
  if (result !== undefined && fromJsonText(result) === undefined) return ['result', 'JSON'];
  if (state !== 'open') return undefined;
  if (fromJsonText(payload) === undefined) return ['payload', 'JSON'];
  return readDue(due).key === key ? undefined : ['due', `like ${dueOf(2, 0, key)}`];
}

/** May it begin? The time after a failure is of the clock where it failed: one that is further off than any pause was wrong. */
export function isDue(due: string, now: number): boolean {
  const { at, waits } = readDue(due);
  return waits === '#' || at <= now || (waits !== '!' && at > now + longestPauseMs(Number(waits)));
}
