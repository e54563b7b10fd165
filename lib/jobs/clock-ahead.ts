/**
 * Finds and undoes what a host has recorded while its clock was ahead.
 *
 * Such a host starts firings early, and may shorten a backoff. The job counts as blocked if the host has skipped a
 * firing, or has run one that is more than five minutes in the future. An operator whose clock is fast sees future
 * firings as missed. No host starts one of those before its time, and it runs then even if it was dismissed.
 */

import type { JobRun } from '../names/job-run.js';
import type { Calendar } from './calendar.js';
import { asCrashed, runsOf } from './run-history.js';
import type { FiringRange, RunRecord } from './run-record.js';

/** The clock skew between hosts that is not reported. */
export const TOLERATED_SKEW_MS = 300_000;

/** Whether a recorded time is too far in the future for ordinary clock skew. */
export const isFarAhead = (time: number | undefined, wall: number): boolean =>
  time !== undefined && time > wall + TOLERATED_SKEW_MS;

/** The future time before which no firing can start, unless ordinary clock skew explains it and no firing is lost. */
export function blockedUntil(record: RunRecord, wall: number): number | undefined {
  const { periodAt, schedule } = record;
  const isPassedOver = (run: JobRun) => run.outcome === 'missed' && run.periodAt > wall && run.periodAt < periodAt;
  if (isFarAhead(periodAt, wall) || runsOf(record).some(isPassedOver)) return periodAt;
  return isFarAhead(schedule?.since, wall) ? schedule?.since : undefined;
}

/** The changes that let the firings after `wall` start, except those that have started already. */
export function unblocked(last: RunRecord, wall: number): Partial<RunRecord> {
  const runs = asCrashed(runsOf(last));
  const schedule = last.schedule && { ...last.schedule, since: Math.min(last.schedule.since, wall) };
  const series = last.unfinished?.started;
  const isInSeries = ({ from, until }: FiringRange): boolean =>
    series !== undefined && contains(series, from) && contains(series, until);
  // An earlier unblock has dropped the missed firings before its runs, so their ranges would now seem longer.
  const isNew = (range: FiringRange): boolean => !isInSeries(range) && ranAheadUntil(last, range.until) === undefined;
  const started = [series ?? [], startedRanges(runs).filter(isNew)].flat();
  const added = started.map((range) => ({ ...range, since: schedule?.since }));
  const ranAhead = [...(last.ranAhead ?? []), ...added].filter(({ until }) => until > wall);
  return {
    periodAt: wall,
    state: 'done',
    history: runs
      .filter(({ outcome, periodAt }) => outcome !== 'missed' || periodAt <= wall)
      .map((run) => ((run.startedAt ?? 0) > wall ? { ...run, startedAt: wall } : run)),
    ranAhead: ranAhead.sort((a, b) => a.from - b.from),
    missed: undefined,
    schedule,
  };
}

/** Every firing between a missed one and the next listed run has started, even if the history has dropped it. */
function startedRanges(runs: readonly JobRun[]): FiringRange[] {
  const regular = runs.filter(({ requested }) => !requested);
  return regular.flatMap(({ outcome, periodAt }, index) => {
    const before = regular[index + 1];
    const from = before?.outcome === 'missed' ? Math.min(before.periodAt + 1, periodAt) : periodAt;
    return outcome === 'missed' ? [] : [{ from, until: periodAt }];
  });
}

const contains = ({ from, until }: FiringRange, periodAt: number): boolean => from <= periodAt && periodAt <= until;

/** If the firing has run ahead of its time, the end of the range in which it did. */
export const ranAheadUntil = ({ ranAhead = [] }: RunRecord, periodAt: number): number | undefined =>
  ranAhead.find((range) => contains(range, periodAt))?.until;

/** The first firing after `after` that has not run ahead of its time. */
export function nextToRun({ ranAhead = [] }: RunRecord, calendar: Calendar, after: number): number | undefined {
  let next = calendar.nextAfter(after);
  for (const range of ranAhead) if (next !== undefined && contains(range, next)) next = calendar.nextAfter(range.until);
  return next;
}

/** Drops the times that block nothing yet, but would hide or skip firings once they come near. */
export function withoutFarTimes(last: RunRecord, wall: number): RunRecord {
  const { history, missed, resumedAt } = last;
  const isInvented = (run: JobRun) => run.outcome === 'missed' && isFarAhead(run.periodAt, wall);
  return {
    ...last,
    history: history?.filter((run) => !isInvented(run)),
    missed: missed && isInvented(missed) ? undefined : missed,
    resumedAt: isFarAhead(resumedAt, wall) ? undefined : resumedAt,
  };
}
