/** The decisions about a firing: whether it is due, which firings were missed before it, and how long it may take. */

import type { JobRun } from '../names/job-run.js';
import { type Calendar, isSameSchedule, storedCalendar } from './calendar.js';
import { isFarAhead, nextToRun, ranAheadUntil } from './clock-ahead.js';
import type { Job, SkipReason } from './job-options.js';
import { runsOf } from './run-history.js';
import type { RecordedSchedule, RunRecord } from './run-record.js';

export const HOUR_MS = 3_600_000;
/** Schedulers and polling hosts may be a minute late. */
export const OVERDUE_MS = 120_000;

/** The firing that a call is for. */
export interface Firing {
  readonly periodAt: number;
  /** The schedule does not apply to firings up to this time. */
  readonly since: number;
}

/** How often the firing's job has started. */
export const triesOf = (last: RunRecord, periodAt: number): number => (last.periodAt === periodAt ? last.tries : 0);

/** Why the firing's job must not start, or undefined if it is due once the lease is free. */
export function reasonToSkip(last: RunRecord, firing: Firing, job: Job, wall: number): SkipReason | undefined {
  const { periodAt, since } = firing;
  const tries = triesOf(last, periodAt);
  if (last.periodAt > periodAt) return 'superseded';
  if (ranAheadUntil(last, periodAt) !== undefined) return 'started';
  if (tries > 0 && last.state === 'done') return 'done';
  if (tries >= job.maxTries) return last.state === 'failed' ? 'failed' : 'started';
  if (last.pausedAt !== undefined || job.suspended) return 'paused';
  if (tries > 0) return undefined;
  if (periodAt <= since) return 'early';
  if (periodAt <= plausible(last.resumedAt, wall)) return 'paused';
  return wall - periodAt > (job.startingDeadlineMs ?? Number.POSITIVE_INFINITY) ? 'late' : undefined;
}

/** A time that a wrong clock has recorded must not hold up the job. */
export const plausible = (time: number | undefined, wall: number): number =>
  time === undefined || isFarAhead(time, wall) ? -1 : time;

/** Whether the last run's period is too far in this host's future for ordinary clock skew. */
export const isAhead = (last: RunRecord, periodAt: number, wall: number): boolean =>
  last.periodAt > periodAt && isFarAhead(last.periodAt, wall);

/** The record's schedule, if it is this calendar's. */
export function recordedAs(last: RunRecord, { schedule }: Calendar, wall: number): RecordedSchedule | undefined {
  const recorded = last.schedule;
  return recorded && isSameSchedule(recorded, schedule) && plausible(recorded.since, wall) >= 0 ? recorded : undefined;
}

/**
 * A schedule that is not recorded yet. It starts now, so that deploying a monthly job does not run it. If the job ran on
 * a schedule that had the latest firing too, that firing stays due.
 */
export function newSchedule(last: RunRecord, calendar: Calendar, wall: number): RecordedSchedule {
  const latest = calendar.latestAt(wall);
  const continues = (firing: number) =>
    last.schedule === undefined
      ? last.tries > 0 && calendar.latestAt(last.periodAt) === last.periodAt
      : last.schedule.since < firing && storedCalendar(last.schedule)?.latestAt(wall) === firing;
  return { ...calendar.schedule, since: latest !== undefined && continues(latest) ? latest - 1 : wall };
}

/** Every firing up to this time has started, fell into a pause, or came before the schedule. */
export const settledUntil = (last: RunRecord, since: number, wall: number): number =>
  Math.max(last.periodAt, since, plausible(last.resumedAt, wall));

/** The firings up to `until` that never started and that no host has reported. */
export function missedUntil(
  last: RunRecord,
  calendar: Calendar,
  { since, until, wall }: { readonly since: number; readonly until: number; readonly wall: number },
): JobRun | undefined {
  const after = Math.max(settledUntil(last, since, wall), plausible(last.missed?.periodAt, wall));
  const first = nextToRun(last, calendar, after);
  const count = first === undefined ? 0 : calendar.count(first - 1, until);
  return count === 0 ? undefined : { periodAt: calendar.latestAt(until)!, outcome: 'missed', count };
}

/** Whether the last two periods that ran were consecutive. Otherwise the caller may not want each period to run. */
export function runsEveryPeriod(last: RunRecord, calendar: Calendar): boolean {
  const before = runsOf(last).find((run) => run.try === 1 && !run.requested && run.periodAt < last.periodAt);
  return before !== undefined && calendar.nextAfter(before.periodAt) === last.periodAt;
}

/** A period together with `at` only identifies the firings of the caller's own scheduler, and may be far shorter than their gaps. */
export const hasOwnScheduler = ({ at, calendar, keepsSchedule }: Job): boolean =>
  !keepsSchedule && at !== undefined && calendar.schedule.periodMs !== undefined;

/** The time from a firing to the next, which a run should not outlast. */
export function gapAfter(periodAt: number, last: RunRecord, job: Job): number {
  const gapMs = (job.calendar.nextAfter(periodAt) ?? Number.POSITIVE_INFINITY) - periodAt;
  if (!hasOwnScheduler(job)) return gapMs;
  const before = runsOf(last).find((run) => !run.requested && run.periodAt < periodAt);
  return Math.max(gapMs, before === undefined ? HOUR_MS : periodAt - before.periodAt);
}

/** A start takes about six round trips, and each may be slower than the read before. */
const READS_TO_START = 12;

/**
 * How long a host may leave a run to others. It keeps the time that a start needs before the firing would be missed,
 * and spends at most half of the rest, and half of a period.
 * @param periodAt undefined for a requested run, which is never missed
 * @param readMs how long a read has just taken
 */
export function spareMs(job: Job, periodAt: number | undefined, wall: number, readMs: number): number {
  const { calendar, catchUpMs, startingDeadlineMs = Number.POSITIVE_INFINITY } = job;
  const nextAfter = (time: number): number => calendar.nextAfter(time) ?? Number.POSITIVE_INFINITY;
  if (periodAt === undefined) return (nextAfter(wall) - wall) / 2;
  const gapMs = nextAfter(periodAt) - periodAt;
  const missedAt = periodAt + Math.min(Math.max(gapMs, catchUpMs ?? 0), startingDeadlineMs);
  return Math.max(0, Math.min(gapMs, missedAt - wall - READS_TO_START * readMs)) / 2;
}

/** Whether this host has made one of the latest firing's tries. */
const hasTried = (last: RunRecord, id: string): boolean =>
  runsOf(last).some((run) => run.host === id && run.periodAt === last.periodAt && !run.requested);

/**
 * How long this host must still wait before the next try of a firing. The host that failed waits `handicapMs` longer, so that
 * another goes first, and one that failed in an earlier try waits half of that. The wait never exceeds the backoff, whatever the other host's clock says.
 */
export function backoffLeftMs(
  last: RunRecord,
  backoffMs: number,
  { id, wall, handicapMs }: { readonly id: string; readonly wall: number; readonly handicapMs: number },
): number {
  const { startedAt = wall, durationMs = 0, host } = runsOf(last).find(({ term }) => term === last.term) ?? {};
  const delayMs = Math.min(backoffMs * 2 ** (last.tries - 1), Math.max(backoffMs, HOUR_MS));
  const handicaps = host === id ? 1 : hasTried(last, id) ? 0.5 : 0;
  return Math.min(delayMs, startedAt + durationMs + delayMs - wall) + handicaps * handicapMs;
}

/**
 * The same without `backoffMs`. The host that failed waits a lease by itself, and the others slightly less, so that one
 * of them goes first, and preferably one that has not tried yet. A try that crashed or was interrupted says nothing about the job, so no other host waits after it.
 */
export function defaultBackoffLeftMs(
  last: RunRecord,
  leaseMs: number,
  { id, wall }: { readonly id: string; readonly wall: number },
): number {
  const { outcome, interrupted, startedAt, durationMs = 0 } = runsOf(last).find(({ term }) => term === last.term) ?? {};
  if (startedAt === undefined || interrupted || (outcome !== 'failed' && outcome !== 'timeout')) return 0;
  const delayMs = (hasTried(last, id) ? 0.95 : 0.9) * leaseMs;
  return Math.min(delayMs, startedAt + durationMs + delayMs - wall);
}
