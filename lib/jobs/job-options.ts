/** The options and results of `Election.runOnce`, `runDue` and `schedule`. */
import {
  badOption,
  checkFlag,
  checkHandler,
  checkInteger,
  checkKeys,
  checkMs,
  checkSignal,
} from '../base/option-checks.js';
import type { Leadership } from '../candidate/term/leadership.js';
import { type Calendar, calendarOf } from './calendar.js';
import type { Containers } from './container.js';
import type { Remote } from './remote.js';

const MAX_DURATION_MS = 366 * 86_400_000;
export const MAX_TRIES = 100;

/** How a job is run, whatever its schedule. Give all hosts the same values. */
export interface RunOptions {
  /**
   * How often a firing's job may start, across all hosts, until one try completes: 1 to 100. With 1, a firing runs at
   * most once. With more, the job must be idempotent. Default 1.
   */
  readonly maxTries?: number | undefined;
  /**
   * Fails a try that takes longer than this, and aborts its `leadership.signal`. Default: no limit.
   *
   * Tenure then waits for the job for up to `drainMs` and one lease. If the job returns in that time and has never
   * checked its lease, for example through `leadership.signal`, it cannot have stopped early, so the try counts as
   * completed. A job that takes even longer is left behind, so that later firings run.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * How long all hosts wait after a failed try. It doubles with each further failure of the firing, up to an hour.
   * Default: about one lease each time, but another host tries at once after a crash or a shutdown.
   */
  readonly backoffMs?: number | undefined;
  /**
   * A firing whose first try cannot start within this time is skipped, and reported as missed. Default: it may start
   * until the next firing.
   */
  readonly startingDeadlineMs?: number | undefined;
  /**
   * Lets a running try finish when `signal` aborts or the election is closed, and renews the lease meanwhile. It needs
   * `timeoutMs`, which limits the wait. Default `false`: the try is told to stop.
   */
  readonly finishOnShutdown?: boolean | undefined;
  /** Ends the wait, or tells a running job to stop. Without it, only `Election.close` does. Default: none. */
  readonly signal?: AbortSignal | undefined;
}

/** A job that runs at a fixed interval. */
export interface PeriodJobOptions extends RunOptions {
  /**
   * The length of a period, up to 366 days. Periods start at multiples of this length since the epoch, so a period of
   * one day starts at 00:00 UTC.
   */
  readonly periodMs: number;
}

/** A job that runs by the calendar. */
export interface CronJobOptions extends RunOptions {
  /**
   * A cron expression, such as `30 3 * * 1-5` or `@daily`. A sixth field in front gives the second. EventBridge's form
   * `cron(30 3 ? * MON-FRI *)` works too.
   *
   * When daylight saving time skips a local time, the job runs at the end of the gap. When it repeats a local time, the
   * job runs the first time. An expression that matches every hour runs in each hour that passes.
   */
  readonly cron: string;
  /** The IANA time zone of `cron`, such as `Europe/London`. The host's own zone is ignored. Default `UTC`. */
  readonly timeZone?: string | undefined;
}

/** The options of `Election.schedule` and `Election.runDue`. */
export type JobOptions = (PeriodJobOptions | CronJobOptions) & {
  /**
   * Pauses the job until a host calls without this option. That does not end an operator's own pause, and an operator can
   * still request a run. Default `false`.
   */
  readonly suspended?: boolean | undefined;
  /**
   * For a job in which every firing matters. Firings that were missed still run, oldest first and before any later one,
   * if they are at most this old and later than the last pause. A firing also keeps its tries when the next one comes.
   * The job is unhealthy while any firing is unfinished. Make it idempotent, because a table that is restored under
   * its old name looks like an outage. The option excludes `startingDeadlineMs`, so the latest firing runs
   * however late it is.
   * Default: only the latest firing runs.
   */
  readonly catchUpMs?: number | undefined;
};

/** The options of `Election.runOnce` with a period. */
export interface RunOnceOptions extends PeriodJobOptions {
  /** A time in the period to run. Pass the scheduled time if your scheduler provides it. Default: now. */
  readonly at?: Date | undefined;
}

/** The options of `Election.runOnce` with a cron expression. */
export interface CronRunOnceOptions extends CronJobOptions {
  /** The latest firing at or before this time is run. Default: now. */
  readonly at?: Date | undefined;
}

/**
 * A scheduled job. It must stop when `leadership.signal` aborts. Its second argument has:
 *
 * - `firing`: the scheduled time as text, in ISO 8601 and UTC, such as `2026-03-01T09:00:00.000Z`. It is the same on
 *   every host and in every try, so use it as an idempotency key. If an operator requested a run without naming a
 *   firing, it is the time of the request.
 * - `period`: the same time as a `Date`. Do not build a key from its text, which depends on the host's time zone.
 * - `tries`: the number of earlier tries of this firing, so 0 in the first try.
 */
export type JobHandler = (
  leadership: Leadership,
  run: { readonly firing: string; readonly period: Date; readonly tries: number },
) => unknown;

/**
 * The result of `Election.runOnce` and `runDue`. `ran` is true if this call completed the job. Otherwise `why` is:
 *
 * - `done`: another call has completed the firing.
 * - `started`: another call has started the last try, and is still running or has crashed. Or the firing ran ahead of its time.
 * - `failed`: the last try has failed in another call.
 * - `superseded`: a later period has started, or is waiting in this `Election`.
 * - `stopped`: the signal aborted, or the election was closed.
 * - `paused`: an operator has paused the job, or it was paused at the time of the firing.
 * - `late`: `startingDeadlineMs` has passed.
 * - `early`: the schedule has not fired yet.
 */
export type RunOnceResult =
  | { readonly ran: true; readonly period: Date; readonly term: number }
  | {
      readonly ran: false;
      readonly period: Date;
      readonly why: 'done' | 'started' | 'failed' | 'superseded' | 'stopped' | 'paused' | 'late' | 'early';
    };

export type SkipReason = Extract<RunOnceResult, { ran: false }>['why'];

/** The work of each try of a job. */
export type JobWork =
  | { readonly is: 'handler'; readonly run: JobHandler }
  /** `run` invokes another function, which may outlive the try. */
  | { readonly is: 'function'; readonly run: JobHandler; readonly invoker: Remote }
  | { readonly is: 'container'; readonly containers: Containers };

/** The work that runs during its try. */
export type AwaitedWork = Extract<JobWork, { run: JobHandler }>;

export type JobCall = 'runOnce()' | 'runDue()' | 'schedule()';

export type AnyJobOptions = (RunOnceOptions | CronRunOnceOptions) & Pick<JobOptions, 'suspended' | 'catchUpMs'>;

export interface Job extends JobSettings {
  readonly work: JobWork;
}

/** A job's validated options. */
export interface JobSettings extends RunOptions {
  readonly calendar: Calendar;
  readonly maxTries: number;
  /** The time that the caller's scheduler gave, in epoch ms. */
  readonly at: number | undefined;
  /** Whether the call keeps the schedule, instead of leaving that to the caller. */
  readonly keepsSchedule: boolean;
  /** Whether the call rejects with the error of a last try. */
  readonly rejects: boolean;
  readonly suspended?: boolean;
  readonly catchUpMs?: number | undefined;
}

const KEYS = [
  'periodMs',
  'cron',
  'timeZone',
  'maxTries',
  'timeoutMs',
  'backoffMs',
  'startingDeadlineMs',
  'finishOnShutdown',
  'signal',
];

const OWN_KEYS = {
  'runOnce()': ['at'],
  'runDue()': ['at', 'suspended', 'catchUpMs'],
  'schedule()': ['suspended', 'catchUpMs'],
};

/** @throws TenureError `BadOption` */
export function handlerWork(call: JobCall, run: JobHandler): JobWork {
  checkHandler(`The job of ${call}`, 'a function that is given the leadership', run);
  return { is: 'handler', run };
}

/** @throws TenureError `BadOption` */
export function resolveJob(call: JobCall, options: AnyJobOptions): JobSettings {
  checkKeys(call, options, [...KEYS, ...OWN_KEYS[call]]);
  const calendar = calendarOf(options);
  const { at, maxTries = 1 } = options;
  if (at !== undefined && !(at instanceof Date && at.getTime() >= 0)) {
    throw badOption('`at`', 'a valid Date from 1970 on', at);
  }
  const finishOnShutdown = checkFlag('finishOnShutdown', options.finishOnShutdown);
  if (finishOnShutdown && options.timeoutMs === undefined) {
    throw badOption('`timeoutMs`', 'given with `finishOnShutdown`, so that a shutdown cannot wait for ever', undefined);
  }
  if (options.catchUpMs !== undefined && options.startingDeadlineMs !== undefined) {
    const rule = 'given without `startingDeadlineMs`, which skips the late firings that it would run';
    throw badOption('`catchUpMs`', rule, options.catchUpMs);
  }
  const duration = (name: 'timeoutMs' | 'backoffMs' | 'startingDeadlineMs' | 'catchUpMs') =>
    options[name] === undefined ? undefined : checkMs(name, options[name], 1, MAX_DURATION_MS);
  return {
    calendar,
    at: at?.getTime(),
    keepsSchedule: call !== 'runOnce()',
    rejects: call !== 'schedule()',
    suspended: checkFlag('suspended', options.suspended),
    maxTries: checkInteger('maxTries', maxTries, 1, MAX_TRIES),
    timeoutMs: duration('timeoutMs'),
    backoffMs: duration('backoffMs'),
    startingDeadlineMs: duration('startingDeadlineMs'),
    catchUpMs: duration('catchUpMs'),
    finishOnShutdown,
    signal: checkSignal(call, options),
  };
}
