/**
 * Whether a firing is owed. The answer comes from the record alone, so no change of the hosts' options alters it. It
 * rests on the list of unfinished firings, which the catch-up, the status and the commands read too.
 */
import { storedCalendar } from './calendar.js';
import { nextToRun } from './clock-ahead.js';
import { runsOf } from './run-history.js';
import type { RunRecord, UnfinishedFirings } from './run-record.js';
import { isUnfinished, listNow, spans } from './unfinished.js';

/**
 * A `finished` firing has succeeded or was dismissed, and never starts by itself. An `unlisted` one is still due, or
 * was never owed. The others are as in the list.
 */
export type Standing = 'finished' | 'unlisted' | UnfinishedFirings['why'];

export function standingOf(record: RunRecord, firing: number, wall: number): Standing {
  if (hasSucceeded(record, firing)) return 'finished';
  const names = (range: UnfinishedFirings): boolean =>
    range.why === 'unknown' ? spans(range, firing) : isUnfinished([range], firing);
  const range = listNow(record, wall).ranges.find(names);
  return range?.why ?? (wasListed(record, firing) ? 'finished' : 'unlisted');
}

/** The same as a standing of `finished`. It derives the list only if that can matter, because hosts ask at each poll. */
export const isFinished = (record: RunRecord, firing: number, wall: number): boolean =>
  hasSucceeded(record, firing) || (wasListed(record, firing) && standingOf(record, firing, wall) === 'finished');

/** The first firing after `after` that has neither finished nor run ahead of its time. */
export function nextOwed(record: RunRecord, after: number, wall: number): number | undefined {
  const calendar = storedCalendar(record.schedule);
  const first = calendar && nextToRun(record, calendar, after);
  if (first === undefined || first > wall) return first;
  const { ranges, until, sparse } = listNow(record, wall);
  if (sparse) return first;
  // Of the firings that the list covers, it lacks only those that have finished.
  const open = ranges.find((range) => range.until >= first);
  const next = nextToRun(record, calendar!, Math.max(after, open === undefined ? until : open.from - 1));
  return next !== undefined && hasSucceeded(record, next) ? nextOwed(record, next, wall) : next;
}

function hasSucceeded(record: RunRecord, firing: number): boolean {
  if (record.periodAt === firing && record.tries > 0 && record.state === 'done') return true;
  // A run that was requested without a firing has the time of its request.
  return runsOf(record).some(
    (run) => run.periodAt === firing && run.outcome === 'done' && (!run.requested || run.requestedAt !== undefined),
  );
}

/**
 * Whether a host has found the firing too late, which lists it. Its absence from the list proves nothing without that,
 * because the list may be of another schedule, or by an operator whose clock is ahead.
 */
function wasListed({ missed, schedule }: RunRecord, firing: number): boolean {
  if (missed?.periodAt !== firing || schedule === undefined || firing <= schedule.since) return false;
  return storedCalendar(schedule)?.latestAt(firing) === firing;
}
