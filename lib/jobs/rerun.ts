/** Checks the firing that an operator wants to run again. */
import { TenureError } from '../base/errors.js';
import { badOption } from '../base/option-checks.js';
import { storedCalendar } from './calendar.js';
import { runsOf } from './run-history.js';
import type { RunRecord } from './run-record.js';
import { isUnfinished, listNow } from './unfinished.js';

/** A time without a zone would mean something else on each host. */
const ISO_TIME = /^(\d{4}-\d\d-\d\d)[T ]\d\d:\d\d(:\d\d(\.\d{1,3})?)?(Z|[+-]\d\d:\d\d)$/;

const iso = (time: number): string => new Date(time).toISOString();

/** @throws TenureError `BadOption` */
export function parseFiring(firing: string | Date, what = 'The firing'): number {
  const time = firing instanceof Date ? firing.getTime() : parseTime(firing);
  if (time >= 0) return time;
  throw badOption(what, 'a time from 1970 on with its zone, such as "2026-03-01T09:00:00Z"', firing);
}

function parseTime(text: unknown): number {
  const [time, day = ''] = (typeof text === 'string' && ISO_TIME.exec(text)) || [];
  // Date.parse() takes 30 February for a day in March.
  return time && new Date(day).toJSON()?.startsWith(day) ? Date.parse(time.replace(' ', 'T')) : Number.NaN;
}

/**
 * A listed firing is accepted too, because the schedule may have changed or may not be recorded.
 * @param backfill accepts a time from before the schedule, whose idempotency keys have never been used
 * @throws TenureError `BadOption` with the nearest firings, or with the schedule's start as `since`
 */
export function checkPastFiring(last: RunRecord, periodAt: number, wall: number, backfill: boolean): void {
  const calendar = storedCalendar(last.schedule);
  const listed = runsOf(last).flatMap((run) => (run.requested && run.requestedAt === undefined ? [] : [run.periodAt]));
  const { ranges } = listNow(last, wall);
  listed.push(...ranges.flatMap(({ from, until }) => [from, until]));
  if (periodAt <= wall && (listed.includes(periodAt) || isUnfinished(ranges, periodAt))) return;
  if (periodAt <= wall && calendar?.latestAt(periodAt) === periodAt) {
    const { since } = last.schedule!;
    if (backfill || periodAt > since) return;
    const message =
      `The job has had this schedule only since ${iso(since)}. A run for ${iso(periodAt)} may use new idempotency keys, ` +
      'and so repeat work that has been done. It must be confirmed as a backfill.';
    throw new TenureError('BadOption', message, { details: { option: 'firing', value: iso(periodAt), since } });
  }
  const near = calendar ? [calendar.latestAt(Math.min(periodAt, wall)), calendar.nextAfter(periodAt)] : listed;
  const nearest = [...new Set(near)].flatMap((time) => (time !== undefined && time <= wall ? [iso(time)] : []));
  const lead = calendar ? 'The nearest' : 'No schedule is recorded, so name a listed one';
  const advice = nearest.length > 0 ? `${lead}: ${nearest.join(', ')}.` : 'It has none yet.';
  throw new TenureError('BadOption', `${iso(periodAt)} is not a past firing of the job. ${advice}`, {
    details: { option: 'firing', value: iso(periodAt), nearest },
  });
}
