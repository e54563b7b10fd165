/** The firing times of a schedule: the multiples of a period, or the matches of a cron expression in a time zone. */
import type { Cron } from 'croner';
import { show, TenureError } from '../base/errors.js';
import { badOption, checkMs } from '../base/option-checks.js';
import { plainText } from '../base/plain-text.js';
import { loadCroner } from './croner.js';
import { inTimeZone, type Times } from './local-time.js';

const MAX_PERIOD_MS = 366 * 86_400_000;
const MAX_CRON_CHARS = 256;
/** The firings of a cron expression are counted one by one, up to this many. */
export const MAX_COUNTED = 1_000;
const EXAMPLES = 'Examples: "30 3 * * 1-5" (minute, hour, day, month, weekday), "@daily", "cron(30 3 ? * MON-FRI *)".';

/** When a job runs: either every `periodMs`, or as `cron` says in `timeZone`. */
export interface JobSchedule {
  readonly periodMs?: number | undefined;
  readonly cron?: string | undefined;
  readonly timeZone?: string | undefined;
}

/** The firings of a schedule. */
export interface Calendar extends Times {
  readonly schedule: JobSchedule;
  /** The number of firings after `after`, up to and including `last`. */
  count(after: number, last: number): number;
}

/** @throws TenureError `BadOption` */
export function calendarOf({ periodMs, cron, timeZone }: JobSchedule): Calendar {
  if (cron !== undefined && periodMs !== undefined) {
    throw new TenureError('BadOption', 'A schedule has either `cron` or `periodMs`, but both are given. Remove one.');
  }
  if (cron === undefined && periodMs === undefined) {
    const message = 'A job needs a schedule, but both `cron` and `periodMs` are undefined. Give one of them.';
    throw new TenureError('BadOption', `${message} If it comes from a variable, check that the variable is set.`);
  }
  if (cron !== undefined) return cronCalendar(cron, checkTimeZone(timeZone ?? 'UTC'));
  if (timeZone !== undefined) {
    const message =
      '`timeZone` needs `cron`, because periods are counted in UTC. For local days, use cron "0 0 * * *".';
    throw new TenureError('BadOption', message);
  }
  return periodCalendar(checkMs('periodMs', periodMs, 1, MAX_PERIOD_MS));
}

export const isSameSchedule = (a: JobSchedule, b: JobSchedule): boolean =>
  a.periodMs === b.periodMs && a.cron === b.cron && a.timeZone === b.timeZone;

/** The calendar of a stored schedule, unless a later release has written one that this release cannot read. */
export function storedCalendar(schedule: JobSchedule | undefined): Calendar | undefined {
  try {
    return schedule && calendarOf(schedule);
  } catch {
    return undefined;
  }
}

function periodCalendar(periodMs: number): Calendar {
  const index = (time: number) => Math.floor(time / periodMs);
  return {
    schedule: { periodMs },
    latestAt: (time) => index(time) * periodMs,
    nextAfter: (time) => (index(time) + 1) * periodMs,
    count: (after, last) => Math.max(0, index(last) - index(after)),
  };
}

function cronCalendar(expression: string, timeZone: string): Calendar {
  const { latestAt, nextAfter } = parseCron(expression, timeZone);
  if (nextAfter(0) === undefined) throw badCron(expression, 'It names a date that does not exist.');
  return {
    schedule: { cron: expression, timeZone },
    latestAt,
    nextAfter,
    count(after, last) {
      let count = 0;
      for (let at = nextAfter(after); at !== undefined && at <= last && count < MAX_COUNTED; at = nextAfter(at)) {
        count += 1;
      }
      return count;
    },
  };
}

function parseCron(expression: string, timeZone: string): Times {
  if (typeof expression !== 'string' || expression.length > MAX_CRON_CHARS) {
    throw badCron(expression, `It must be a string of at most ${MAX_CRON_CHARS} characters.`);
  }
  const eventBridge = /^cron\((.*)\)$/.exec(expression.trim())?.[1];
  const fields = (eventBridge ?? expression).trim().split(/\s+/).map(withoutUnitStep);
  const mistake = eventBridge === undefined ? standardMistake(fields) : eventBridgeMistake(fields);
  if (mistake !== undefined) throw badCron(expression, mistake);
  const pattern = (eventBridge === undefined ? fields : fromEventBridge(fields)).join(' ');
  // `sloppyRanges` allows `5/15`, as Kubernetes and EventBridge do.
  const dialect = { alternativeWeekdays: eventBridge !== undefined, sloppyRanges: true };
  const { Cron, CronPattern } = loadCroner();
  try {
    const inUtc = timesOf(new Cron(pattern, { ...dialect, utcOffset: 0 }));
    if (timeZone === 'UTC') return inUtc;
    // A job for every hour is an interval, which croner keeps through the hour that the clocks repeat.
    const isInterval = new CronPattern(pattern, undefined, dialect).hour.every(Boolean);
    return isInterval ? timesOf(new Cron(pattern, { ...dialect, timezone: timeZone })) : inTimeZone(inUtc, timeZone);
  } catch (cause) {
    throw badCron(expression, `${plainText((cause as Error).message.replace(/^CronPattern: |\.$/g, ''))}.`);
  }
}

/** A step of 1 restricts nothing, but croner would take it for a list of days that adds to the weekdays. */
const withoutUnitStep = (field: string): string => (field === '*/1' ? '*' : field);

const isRestricted = (field = '*'): boolean => field !== '*' && field !== '?';

/** Explains the forms that croner would misread, or reject without a useful message. */
function standardMistake(fields: readonly string[]): string | undefined {
  const text = fields.join(' ');
  if (/^(CRON_)?TZ=| ([a-z]+(\/[a-z][\w+-]*)+|UTC|GMT)$/i.test(text))
    return 'Give the time zone as its own option: `timeZone`, or --time-zone for a command.';
  if (/^(rate\(|@every)/.test(text)) return 'Give a fixed interval as a period instead.';
  if (text.includes(':')) return 'It must repeat, and cannot be a date or a time of day.';
  if (fields.length === 6 && (fields[2] === '?' || fields[4] === '?')) {
    return `Six fields start with the second. For EventBridge's fields, write ${show(`cron(${text})`)}.`;
  }
  // With five fields, crontab and Kubernetes agree that either is enough. With six, Spring and node-cron require both.
  if (fields.length === 6 && isRestricted(fields[3]) && isRestricted(fields[5]) && !fields[5]!.startsWith('+')) {
    const both = `To require both, write the weekday as ${show(`+${fields[5]}`)}.`;
    return `With six fields, a day together with a weekday is ambiguous. ${both} To run on either, use five fields.`;
  }
  const isValidLength = text.startsWith('@') || fields.length === 5 || fields.length === 6;
  return isValidLength ? undefined : 'It must have 5 fields, or 6 that start with the second.';
}

function eventBridgeMistake(fields: readonly string[]): string | undefined {
  if (fields.length !== 6) return 'cron(...) must have 6 fields: minute, hour, day, month, weekday and year.';
  const hasBoth = isRestricted(fields[2]) && isRestricted(fields[4]);
  return hasBoth ? 'cron(...) takes a day or a weekday, but not both. Write ? for the other.' : undefined;
}

/** The lowest and highest minute, hour, day and month. */
const BOUNDS = [
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12],
] as const;

function fromEventBridge(fields: readonly string[]): string[] {
  const translate = (field: string, index: number) => {
    if (index === 4 && field === 'L') return 'SAT'; // the last day of the week
    const [min, max] = BOUNDS[index] ?? [];
    // A range may wrap around, as the hours `20-2` do.
    const unwrap = (range: string, from: string, to: string) =>
      max !== undefined && Number(from) > Number(to) ? `${from}-${max},${min}-${to}` : range;
    return field.replace('?', '*').replace(/(\d+)-(\d+)(?=,|$)/g, unwrap);
  };
  return ['0', ...fields.map(translate)];
}

function timesOf(cron: Cron): Times {
  const second = (time: number) => Math.floor(time / 1_000) * 1_000;
  return {
    latestAt: (time) => cron.previousRuns(1, new Date(second(time) + 1_000))[0]?.getTime(),
    nextAfter: (time) => cron.nextRun(new Date(second(time)))?.getTime(),
  };
}

const badCron = (expression: unknown, why: string): TenureError =>
  new TenureError('BadOption', `The cron expression ${show(expression)} is not valid. ${why} ${EXAMPLES}`, {
    details: { option: 'cron', value: expression },
  });

/** Offsets and most abbreviations are refused: `BST` would be Bangladesh, and `+01:00` has no summer time. */
function checkTimeZone(timeZone: string): string {
  if (timeZone === 'UTC') return timeZone;
  try {
    new Intl.DateTimeFormat('en-US', { timeZone });
    if (/^(utc|gmt)$|\//i.test(timeZone)) return timeZone;
  } catch {
    // The message below says more.
  }
  throw badOption('The time zone', 'an IANA name such as "Europe/London", "America/New_York" or "UTC"', timeZone);
}
