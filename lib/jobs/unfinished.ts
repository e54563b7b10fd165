/**
 * The list of firings that have not succeeded.
 *
 * The record stores the list up to a time, and the rest is derived from its history, schedule and pause. So an outage
 * shows without a host, and the runs of a release that keeps no list are counted too. The list is written only together
 * with a change that would lose one of those facts, so it costs no request.
 *
 * Two rules keep it truthful. A firing leaves only by a success or a dismissal. And a firing is named as `failed`,
 * `missed` or `paused` only if the record shows every run since the list was written. Otherwise it is `unknown`.
 *
 * With `periodMs` alone, `runOnce()` cannot know which periods its caller wants, so the firings of a pause are
 * `unknown`.
 *
 * A firing is `unknown` if a run that the record does not show may have finished it:
 *
 * - `listedIn` names another table, so this one is a restored copy.
 * - The history no longer reaches back to `term`, as after a rollback to a release without the list.
 * - Such a release has ended a pause or changed the schedule.
 * - The list is unreadable. One range from time 0 replaces it, and the host that finds it emits `MalformedRecord`.
 * - A wrong clock has run the firing's span of time under another schedule.
 *
 * A dismissal has a new `mark`, so a host that has already read the list cannot start the dismissed firing. For the
 * same reason, it is refused during a try, which needs its `mark` to record its end.
 */
import { type Calendar, isSameSchedule, storedCalendar } from './calendar.js';
import { isFarAhead, ranAheadUntil } from './clock-ahead.js';
import { OVERDUE_MS, plausible, runsEveryPeriod } from './due.js';
import { completeSince, reachesBackTo, runsOf } from './run-history.js';
import {
  type FiringRange,
  isRemoved,
  type RecordedSchedule,
  type RunRecord,
  type UnfinishedFirings,
  type UnfinishedList,
} from './run-record.js';

/** Together with the history, this keeps the item within one read unit. */
const MAX_BYTES = 1_000;
const FOREVER = Number.POSITIVE_INFINITY;

type Ranges = readonly UnfinishedFirings[];
type Why = UnfinishedFirings['why'];

// Ranges

export const spans = ({ from, until }: FiringRange, time: number): boolean => from <= time && time <= until;

/** A single firing needs no calendar, and an `unknown` range is only a span of time. */
const needsCalendar = ({ from, until, why }: UnfinishedFirings): boolean => from < until && why !== 'unknown';

const calendarOfRange = (range: UnfinishedFirings): Calendar | undefined =>
  needsCalendar(range) ? storedCalendar(range.schedule) : undefined;

/** The firings of `calendar` after `after`, up to and including `last`, as one range or none. */
function firingsOf(calendar: Calendar, why: Why, after: number, last: number): Ranges {
  const from = after < last ? calendar.nextAfter(after) : undefined;
  if (from === undefined || from > last) return [];
  return [{ from, until: calendar.latestAt(last)!, why, schedule: calendar.schedule }];
}

/** `ranges` without the firings from `from` to `until`. An `unknown` range goes only as a whole. */
export function without(ranges: Ranges, from: number, until = from): Ranges {
  return ranges.flatMap((range) => {
    if (range.until < from || until < range.from) return [range];
    if (from <= range.from && range.until <= until) return [];
    const calendar = calendarOfRange(range);
    if (calendar === undefined) return [range];
    return [
      ...firingsOf(calendar, range.why, range.from - 1, from - 1),
      ...firingsOf(calendar, range.why, until, range.until),
    ];
  });
}

/** The oldest firing after `after` that is known to be unfinished. */
export function nextUnfinished(ranges: Ranges, after: number): number | undefined {
  const later = without(ranges, 0, after).filter(({ why, from }) => why !== 'unknown' && from > after);
  return later.length === 0 ? undefined : Math.min(...later.map(({ from }) => from));
}

export const isUnfinished = (ranges: Ranges, firing: number): boolean =>
  ranges.some((range) => spans(range, firing)) && nextUnfinished(ranges, firing - 1) === firing;

/** The number of firings, which for a cron expression stops at 1,000. Undefined for an `unknown` range. */
export function countOf(range: UnfinishedFirings): number | undefined {
  return range.from === range.until ? 1 : calendarOfRange(range)?.count(range.from - 1, range.until);
}

/** Sorts the ranges, and joins neighbours. */
function joined(ranges: Ranges, schedule: RecordedSchedule | undefined): Ranges {
  const result: UnfinishedFirings[] = [];
  for (const range of [...ranges].sort((a, b) => a.from - b.from)) {
    const previous = result.at(-1);
    const union = previous && unionOf(previous, range, schedule);
    if (union === undefined) result.push(range);
    else result[result.length - 1] = union;
  }
  return result;
}

/** One range for both, if they are `unknown` and overlap, or have one reason and are consecutive under `schedule`. */
function unionOf(
  first: UnfinishedFirings,
  second: UnfinishedFirings,
  schedule: RecordedSchedule | undefined,
): UnfinishedFirings | undefined {
  if (first.why !== second.why) return undefined;
  const until = Math.max(first.until, second.until);
  if (first.why === 'unknown' && second.from <= first.until) return { ...first, until };
  // Before `since`, a firing of another schedule may have succeeded between the two.
  const calendar = schedule !== undefined && first.until > schedule.since ? storedCalendar(schedule) : undefined;
  if (calendar === undefined || !areConsecutive(calendar, first, second)) return undefined;
  return { ...first, until, schedule: calendar.schedule };
}

function areConsecutive(calendar: Calendar, first: UnfinishedFirings, second: UnfinishedFirings): boolean {
  const isOfCalendar = (range: UnfinishedFirings): boolean =>
    needsCalendar(range)
      ? isSameSchedule(range.schedule ?? {}, calendar.schedule)
      : calendar.latestAt(range.from) === range.from;
  return calendar.nextAfter(first.until) === second.from && isOfCalendar(first) && isOfCalendar(second);
}

// The stored part

/** The list as it is stored. If it is too long, its oldest ranges become one `unknown` range, so none is dropped. */
export function toStore(list: UnfinishedList): UnfinishedList {
  let ranges = list.ranges.map(({ schedule, ...range }): UnfinishedFirings => {
    const isImplied = !needsCalendar(range) || isSameSchedule(schedule ?? {}, list.schedule ?? {});
    return isImplied ? range : { ...range, schedule };
  });
  while (ranges.length > 1 && Buffer.byteLength(JSON.stringify({ ...list, ranges })) > MAX_BYTES) {
    const [first, second, ...rest] = ranges;
    ranges = [{ from: first!.from, until: Math.max(first!.until, second!.until), why: 'unknown' }, ...rest];
  }
  return { ...list, ranges };
}

/** The list from which the derivation starts. */
function storedList(record: RunRecord, wall: number): UnfinishedList {
  if (record.unfinished === undefined || isRemoved(record)) return firstList(record);
  return record.unfinished.isDamaged ? listAfterDamage(record, wall) : record.unfinished;
}

/** The list of a record that has none. It starts with the latest firing, unless that has succeeded. */
function firstList(record: RunRecord): UnfinishedList {
  const { schedule, periodAt, state, term } = record;
  const calendar = storedCalendar(schedule);
  const isRegular = calendar === undefined || schedule!.cron !== undefined || runsEveryPeriod(record, calendar);
  const until = state === 'done' ? periodAt : periodAt - 1;
  return { until, term, schedule, ranges: [], ...(!isRegular && { sparse: true }) };
}

/** Replaces a damaged list. That may have named any firing that has passed or started, or recorded its success. */
function listAfterDamage(record: RunRecord, wall: number): UnfinishedList {
  const { schedule, periodAt, ranAhead = [] } = record;
  const latestPassed = storedCalendar(schedule)?.latestAt(passedUntil(record, wall)) ?? 0;
  const until = Math.min(Math.floor(wall), Math.max(periodAt, latestPassed, schedule?.since ?? 0));
  const lost = [{ from: 0, until }, ...ranAhead];
  const ranges = lost.map(({ from, until }): UnfinishedFirings => ({ from, until, why: 'unknown' }));
  return { until, term: latestTerm(record), schedule, ranges };
}

/**
 * The stored ranges with their schedules. A clock that was ahead may have listed firings after `horizon`. Those that it
 * has not started are dropped, because they can still start.
 */
function storedRanges({ ranAhead = [] }: RunRecord, list: UnfinishedList, horizon: number): Ranges {
  const schedule = storedCalendar(list.schedule)?.schedule;
  const future = ranAhead.filter(({ until }) => until > horizon);
  return list.ranges.flatMap((stored) => {
    const range = { schedule, ...stored };
    const { from, until, why } = range;
    if (why === 'failed') return [range];
    if (why !== 'unknown' || until <= horizon) return without([range], horizon + 1, FOREVER);
    const past = { from, until: isFarAhead(until, horizon) ? Math.floor(horizon) : until };
    const started = future.map((ahead) => ({ from: Math.max(from, ahead.from), until: Math.min(until, ahead.until) }));
    const parts = from <= horizon ? [past, ...started] : started;
    return parts.filter((part) => part.from <= part.until).map((part) => ({ ...range, ...part }));
  });
}

// The derived part

const latestTerm = (record: RunRecord): number => Math.max(record.term, ...runsOf(record).map(({ term = 0 }) => term));

/** Each firing up to this time has started or was passed over. That leaves out the latest firing while it is due. */
function passedUntil(record: RunRecord, wall: number): number {
  const { periodAt, pausedAt, resumedAt, missed, schedule } = record;
  if (pausedAt !== undefined) return wall;
  const latest = storedCalendar(schedule)?.latestAt(wall) ?? 0;
  const notDue = ranAheadUntil(record, latest) === undefined ? latest - 1 : latest;
  return Math.min(wall, Math.max(periodAt, notDue, plausible(resumedAt, wall), plausible(missed?.periodAt, wall)));
}

/** The time at which `next` replaces `schedule`, or -1 if it does not. */
function changeTime(schedule: RecordedSchedule | undefined, next: RecordedSchedule | undefined): number {
  if (next === undefined) return -1;
  return schedule !== undefined && isSameSchedule(schedule, next) && next.since <= schedule.since ? -1 : next.since;
}

/** Consecutive stretches of time, each with the reason why a firing in it has no run. Without one, none is owed. */
function stretchesAfter(record: RunRecord, after: number, wall: number): { until: number; why: Why | undefined }[] {
  const { missed, pausedAt = FOREVER, pausedBy } = record;
  const resumedAt = plausible(record.resumedAt, wall);
  const hasFailed = runsOf(record).some(
    ({ outcome, periodAt, startedAt = periodAt }) => outcome !== 'done' && outcome !== 'running' && startedAt > after,
  );
  const mayHaveSkipped = hasFailed || resumedAt > after || (record.schedule?.since ?? -1) > after;
  return [
    // Hosts that keep no list may have made more runs than the history holds. But it always has their latest failure.
    { until: completeSince(record) - 1, why: mayHaveSkipped ? 'unknown' : undefined },
    // A release that keeps no list has ended a pause, which may have been a suspension, or one of several.
    { until: resumedAt, why: 'unknown' },
    // No firing passes its deadline in a pause, but a clock that was ahead may have recorded that.
    { until: Math.min(plausible(missed?.periodAt, wall), pausedAt), why: 'missed' },
    { until: pausedAt - OVERDUE_MS, why: 'missed' },
    // A suspended job owes nothing, because another scheduler may be doing its work.
    { until: FOREVER, why: pausedBy === undefined ? 'paused' : undefined },
  ];
}

/** The firings of `schedule` after `listedUntil` and up to `last`, as if none had a run in the history. */
function firingsUnder(
  record: RunRecord,
  schedule: RecordedSchedule | undefined,
  { listedUntil, last, wall }: { readonly listedUntil: number; readonly last: number; readonly wall: number },
): Ranges {
  const calendar = last > listedUntil ? storedCalendar(schedule) : undefined;
  if (schedule === undefined || calendar === undefined) return [];
  const after = Math.max(listedUntil, schedule.since);
  let ranges: Ranges = [];
  let start = after;
  for (const { until, why } of stretchesAfter(record, after, wall)) {
    if (why !== undefined) ranges = [...ranges, ...firingsOf(calendar, why, start, Math.min(until, last))];
    start = Math.max(start, until);
  }
  for (const { from, until, since = schedule.since } of record.ranAhead ?? []) {
    ranges = without(ranges, from, until);
    if (since === schedule.since) continue;
    // Hosts skip the whole span, but of this schedule's firings only one at its end is known to have started.
    ranges = [...ranges, ...firingsOf(calendar, 'unknown', Math.max(after, from - 1), Math.min(last, until - 1))];
  }
  return ranges;
}

/** Enters the record's runs. `isNew` says whether a firing is beyond the stored list. */
function withRuns(before: Ranges, record: RunRecord, isNew: (firing: number) => boolean): Ranges {
  const { periodAt, tries, state } = record;
  const runs = runsOf(record).filter(({ outcome }) => outcome !== 'missed');
  if (tries > 0) runs.push({ periodAt, outcome: state === 'done' ? 'done' : 'failed' });
  let ranges = before;
  for (const { periodAt: firing, requested } of runs.filter(({ outcome }) => outcome !== 'done')) {
    // A firing that the stored list covers and does not name has succeeded, or was dismissed.
    const isOpen = (!requested && isNew(firing)) || isUnfinished(ranges, firing);
    if (isOpen) ranges = [...without(ranges, firing), { from: firing, until: firing, why: 'failed' }];
  }
  // A firing that has ever succeeded is finished. A plain run has the time of its request, so it clears nothing.
  for (const run of runs.filter(({ outcome }) => outcome === 'done')) ranges = without(ranges, run.periodAt);
  return ranges;
}

/** The list with every firing up to `upTo` that has not succeeded, even if it is running or still due. */
export function listUpTo(record: RunRecord, upTo: number, wall: number): UnfinishedList {
  const { isCopy, ...list } = storedList(record, wall);
  const { schedule } = record;
  // A run that the record does not show may have finished any firing.
  const hasUnseenRuns = isCopy === true || !reachesBackTo(record, list.term);
  const horizon = Math.max(record.periodAt, wall);
  const listedUntil = Math.min(list.until, horizon);
  const changedAt = Math.min(changeTime(list.schedule, schedule), wall);
  const until = Math.max(listedUntil, upTo, changedAt, hasUnseenRuns ? passedUntil(record, wall) : -1);

  // 1. Add each firing of the schedule that applied at its time.
  const added = (applied: RecordedSchedule | undefined, last: number): Ranges => {
    const all = firingsUnder(record, applied, { listedUntil, last, wall });
    // A caller that may not want each period misses none. But a pause may have refused one of its calls.
    return list.sparse ? all.flatMap((range) => (range.why === 'paused' ? { ...range, why: 'unknown' } : [])) : all;
  };
  const firings = [
    ...storedRanges(record, list, horizon),
    ...added(list.schedule, changedAt),
    ...added(schedule, until),
  ];

  // 2. Enter the runs.
  const open = withRuns(firings, record, (firing) => listedUntil < firing && firing <= until);

  // 3. Name only what is certain. If a host that keeps no list has changed the schedule, it may have done so twice.
  const isDoubtful = ({ from, why }: UnfinishedFirings): boolean =>
    hasUnseenRuns || (why !== 'failed' && listedUntil < from && from <= changedAt);
  const ranges = open.map((range): UnfinishedFirings => (isDoubtful(range) ? { ...range, why: 'unknown' } : range));
  return { ...list, until, term: Math.max(list.term, latestTerm(record)), schedule, ranges: joined(ranges, schedule) };
}

/**
 * The list with the firings of `calendar` after `after` that a later firing has passed over, or undefined if it lacks
 * none. The record cannot derive them while it has the schedule of other hosts.
 */
export function withPassedOver(
  record: RunRecord,
  calendar: Calendar,
  after: number,
  wall: number,
): UnfinishedList | undefined {
  const list = listUpTo(record, record.periodAt - 1, wall);
  const runs = runsOf(record).filter(({ outcome }) => outcome !== 'missed');
  const known = [...list.ranges, ...runs.map(({ periodAt }) => ({ from: periodAt, until: periodAt }))];
  const all = firingsOf(calendar, 'missed', after, Math.min(record.periodAt - 1, wall));
  // Another schedule's range may span firings of this one.
  const isOwn = (range: FiringRange & Partial<UnfinishedFirings>) =>
    range.from === range.until || range.why === 'unknown' || isSameSchedule(range.schedule ?? {}, calendar.schedule);
  const lacking = known.filter(isOwn).reduce((left, { from, until }) => without(left, from, until), all);
  if (lacking.length === 0) return undefined;
  const since = completeSince(record);
  const added = lacking.map((range): UnfinishedFirings => (range.from < since ? { ...range, why: 'unknown' } : range));
  return { ...list, ranges: joined([...list.ranges, ...added], list.schedule) };
}

/** Names a firing at its first try, if an operator whose clock was ahead has dismissed it before its time. */
export function withStart(list: UnfinishedList, firing: number): UnfinishedList {
  if (firing > list.until || list.ranges.some((range) => spans(range, firing))) return list;
  return { ...list, ranges: joined([...list.ranges, { from: firing, until: firing, why: 'failed' }], list.schedule) };
}

/** The list that an operator sees. */
export const listNow = (record: RunRecord, wall: number): UnfinishedList =>
  listUpTo(record, passedUntil(record, wall), wall);

/** The list for a write that records `schedule`. It has the firings of the record's schedule up to that change. */
export function listBefore(record: RunRecord, schedule: RecordedSchedule | undefined, wall: number): UnfinishedList {
  return { ...listUpTo(record, Math.min(changeTime(record.schedule, schedule), wall), wall), schedule };
}
