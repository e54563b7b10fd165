/** The firings of `tenure job run --from --until`. */
import { formatTime } from '../../../base/durations.js';
import { type JobSchedule, MAX_COUNTED, storedCalendar } from '../../../jobs/calendar.js';
import { scheduleText } from '../../../jobs/job-view.js';
import { parseFiring } from '../../../jobs/rerun.js';
import type { FiringRange } from '../../../jobs/run-record.js';
import { usage } from '../../failure.js';

/** @throws Failure or TenureError `BadOption` */
export function rangeOf({ from, until }: { readonly from?: string; readonly until?: string }): FiringRange | undefined {
  if (from === undefined && until === undefined) return undefined;
  if (from === undefined || until === undefined) throw usage('A range needs both --from and --until.');
  const range = { from: parseFiring(from, '--from'), until: parseFiring(until, '--until') };
  if (range.from > range.until) throw usage('--from must not be later than --until.');
  return range;
}

/**
 * The past firings of the range, oldest first.
 * @throws Failure if there are none, or too many
 */
export function firingsIn({ from, until }: FiringRange, schedule: JobSchedule | undefined, wall: number): number[] {
  const calendar = storedCalendar(schedule);
  if (calendar === undefined) throw usage('The job has no recorded schedule. Run each firing with --firing.');
  const last = Math.min(until, wall);
  const span = `from ${formatTime(from)} to ${formatTime(until)}`;
  const firings: number[] = [];
  for (let at = calendar.nextAfter(from - 1); at !== undefined && at <= last; at = calendar.nextAfter(at)) {
    if (firings.push(at) > MAX_COUNTED) throw usage(`The job has over 1,000 firings ${span}. Give a shorter range.`);
  }
  if (firings.length === 0) throw usage(`The schedule, ${scheduleText(schedule)}, has no past firing ${span}.`);
  return firings;
}
