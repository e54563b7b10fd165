/** The run record: the one item in which all hosts of a job agree on what has run. */

import type { CallOptions } from '../base/call-options.js';
import type { Reply } from '../lease/store.js';
import type { JobRun } from '../names/job-run.js';
import type { JobSchedule } from './calendar.js';

/** The ECS task of a try, from before its launch until it has stopped. Times are in epoch ms. */
export interface JobContainer {
  /** The try. Its outcome is known before the task has stopped if it times out. */
  readonly run: JobRun;
  /** The cluster's ARN. */
  readonly cluster: string;
  /** The name of the container whose exit code is the outcome. */
  readonly name: string;
  /** The other containers that may be the work. */
  readonly alternatives?: readonly string[] | undefined;
  /** The client token of `RunTask`, and the task's `startedBy`. */
  readonly token: string;
  readonly timeoutMs: number;
  /** When the latest `RunTask` without an answer was signed. */
  readonly sentAt?: number | undefined;
  /** The task's ARN, once it is known. */
  readonly task?: string | undefined;
  /** When `task` was recorded. The timeout counts from here. */
  readonly launchedAt?: number | undefined;
}

/** A schedule that applies to the firings after `since`. */
export interface RecordedSchedule extends JobSchedule {
  readonly since: number;
}

/** A schedule that has alternated with another in the record. */
export interface RivalSchedule {
  readonly schedule: RecordedSchedule;
  /** When a host with this schedule was last known to be running. */
  readonly at: number;
  /** Each of its firings up to this time has run or is listed. */
  readonly accountedUntil: number;
}

/** The firings from `from` up to and including `until`, in epoch ms. */
export interface FiringRange {
  /** The first time of the range. */
  readonly from: number;
  /** The last time of the range. */
  readonly until: number;
}

/** A host's hint that it is there, after a try has failed on another. Those that failed between both terms give way. */
export interface PassedOver {
  /** The term of that host's own last try if it has failed, and otherwise 0. */
  readonly since: number;
  /** The term of the latest failure. */
  readonly term: number;
  /** How often the same host was asked to give way. */
  readonly times: number;
}

/** Firings that have started ahead of their time. */
interface RanAhead extends FiringRange {
  /** The `since` of the schedule under which they did. Release 0.13 does not record it. */
  readonly since?: number | undefined;
}

/** Consecutive firings that have not succeeded. */
export interface UnfinishedFirings extends FiringRange {
  /**
   * A `failed` firing has started, and a `missed` or `paused` one has not. Any firing of an `unknown` range may have
   * succeeded: the list has overflowed, the table was restored, or a release before 0.14 has run or resumed the job.
   * An `unknown` range with `from: 0` replaces a list that was damaged.
   */
  readonly why: 'failed' | 'missed' | 'paused' | 'unknown';
  /** The schedule that gives the firings between `from` and `until`. */
  readonly schedule?: JobSchedule | undefined;
}

/** Each firing up to `until` has succeeded, was dismissed or suspended, or is in `ranges`. */
export interface UnfinishedList {
  readonly until: number;
  /** The latest run when the list was written. The history must supply the end of that run, and all later ones. */
  readonly term: number;
  /** Set by the store if the list was written to another table, of which this one is a restored copy. */
  readonly isCopy?: true | undefined;
  /** Set by the store if the stored list is unreadable. The other members mean nothing then. */
  readonly isDamaged?: true | undefined;
  /** The schedule after `until`, and that of the ranges which name none. */
  readonly schedule?: RecordedSchedule | undefined;
  readonly ranges: readonly UnfinishedFirings[];
  /** Set if the caller of `runOnce()` may not want each period to run. */
  readonly sparse?: true | undefined;
  /** When an operator last dismissed firings. */
  readonly dismissedAt?: number | undefined;
  /** With `catchUpMs`, the latest series of firings that have all started. */
  readonly started?: FiringRange | undefined;
}

/**
 * The latest try of the latest period, and the state of the job. The members up to `servedAt` change under the lease or while
 * no try runs, with a new `mark`. Anyone may change the others, and keeps the `mark` while a try is running, so that it can still record its end.
 * Each firing that waits to run again has a further member, such as `rerun1772355600000`, with the time of the request.
 */
export interface RunRecord {
  /** The start of the period, in epoch ms. */
  readonly periodAt: number;
  /** How often the period's job has started. A dismissal sets it to the highest `maxTries`, so that no try is left. */
  readonly tries: number;
  /** `started`, `done` or `failed`. A run whose process has crashed stays `started` until a host notices. */
  readonly state: string;
  /** The term of the try. */
  readonly term: number;
  /** The write nonce. */
  readonly mark: string;
  /** The last runs, newest first. */
  readonly history?: readonly JobRun[] | undefined;
  /** The `requestedAt` of the latest request that a run has served. */
  readonly servedAt?: number | undefined;
  readonly schedule?: RecordedSchedule | undefined;
  /** The latest schedules, from the first change on. */
  readonly rivals?: readonly RivalSchedule[] | undefined;
  /** Set while a try's container may be running. No other try starts meanwhile. Each change has a new `mark`. */
  readonly container?: JobContainer | undefined;
  /** No try starts before this time, because the function that the last one invoked may be running. */
  readonly heldUntil?: number | undefined;
  /** The firings that passed their deadline, until the next run moves them to `history`. */
  readonly missed?: JobRun | undefined;
  /** Set while the job is paused. */
  readonly pausedAt?: number | undefined;
  /** Set while the hosts are deployed with `suspended`: `deployment`, or `both` if an operator has paused the job too. */
  readonly pausedBy?: string | undefined;
  /** The latest span of time in which hosts have kept removing a suspension, and others have put it back. */
  readonly overruled?: FiringRange | undefined;
  readonly resumedAt?: number | undefined;
  /** Since when the hosts have the option `catchUpMs`. */
  readonly catchUpSince?: number | undefined;
  /**
   * It is written with a try's start, a schedule or the end of a pause. Only a dismissal changes its meaning, and has a
   * new `mark`.
   */
  readonly unfinished?: UnfinishedList | undefined;
  /** When an operator last requested a run. */
  readonly requestedAt?: number | undefined;
  /** The members of the requests that wait for the end of an operator's pause. */
  readonly parked?: Readonly<Record<string, number>> | undefined;
  /** The future firings that a host with a wrong clock has started, oldest first. */
  readonly ranAhead?: readonly RanAhead[] | undefined;
  readonly passedOver?: PassedOver | undefined;
}

/** Stores the {@link RunRecord}. Each method sends one request, and fails as those of `LeaseStore` do. */
export interface RunStore {
  /** A strongly consistent read. */
  read(options?: CallOptions): Promise<RunRecord | undefined>;
  /**
   * Writes the members of `next` that differ from `seen`, and removes those that only `seen` has, if the record still has
   * the `mark` of `seen`. Replacing the whole record would lose a pause or a request made during a run. A change of the
   * pause also requires that the pause is as in `seen`.
   */
  replace(seen: RunRecord | undefined, next: RunRecord, options?: CallOptions): Promise<Reply<RunRecord>>;
}

/** The record of a job that has never started, as every release reads it. */
export const NO_RUN: RunRecord = { periodAt: 0, tries: 0, state: 'failed', term: 1, mark: 'none' };

/** The members that {@link RunStore.replace} writes. Those that it removes are undefined. */
export function changesOf(seen: RunRecord | undefined, next: RunRecord): Partial<RunRecord> {
  const names = Object.keys({ ...seen, ...next }) as (keyof RunRecord)[];
  return Object.fromEntries(names.filter((name) => next[name] !== seen?.[name]).map((name) => [name, next[name]]));
}

/** `record` without the try that was recorded after `before`, but never started. */
export function withoutTry(record: RunRecord, before: RunRecord): RunRecord {
  const { periodAt, tries, state, term, history, servedAt, container } = before;
  const reruns = pendingReruns(before).map((firing) => [rerunKey(firing), rerunRequestedAt(before, firing)]);
  return { ...record, ...Object.fromEntries(reruns), periodAt, tries, state, term, history, servedAt, container };
}

/** With a member for each firing, concurrent requests to run one again cannot overwrite each other. */
export const rerunKey = (periodAt: number): string => `rerun${periodAt}`;

export const rerunRequestedAt = (record: Partial<RunRecord>, periodAt: number): number | undefined =>
  (record as Record<string, number | undefined>)[rerunKey(periodAt)];

/** The firings that members or attributes with these names ask to run again. */
export const rerunsNamed = (names: readonly string[]): number[] =>
  names.filter((name) => /^rerun\d+$/.test(name)).map((name) => Number(name.slice('rerun'.length)));

/** The firings that wait to run again, oldest first. */
export const pendingReruns = (record: RunRecord): number[] =>
  rerunsNamed(Object.keys(record))
    .filter((periodAt) => rerunRequestedAt(record, periodAt) !== undefined)
    .sort((a, b) => a - b);

/** Starts the `mark` of a removed job. Its item stays, because no role may delete it. */
export const REMOVED_MARK = 'removed:';

/** A removed job is back once it has a new `mark`, or one of these members. Every release writes them. */
export const REVIVING = ['schedule', 'pausedAt', 'resumedAt', 'requestedAt'] as const;

export const isRemoved = (record: { mark: string } & Partial<Record<(typeof REVIVING)[number], unknown>>): boolean =>
  record.mark.startsWith(REMOVED_MARK) && REVIVING.every((name) => record[name] === undefined);

/** The time of an operator's request that no run has served yet. */
export function pendingRequest({ requestedAt = 0, servedAt = 0 }: RunRecord): number | undefined {
  return requestedAt > servedAt ? requestedAt : undefined;
}
