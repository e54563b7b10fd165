/** The flags of `tenure run` that give it a schedule. Errors name the flags instead of the library's options. */
import { Option } from 'commander';
import { isTenureError, show } from '../../../../base/errors.js';
import { calendarOf } from '../../../../jobs/calendar.js';
import type { JobOptions } from '../../../../jobs/job-options.js';
import { usage } from '../../../failure.js';
import { parseCount, parseDurationMs } from '../../../option-values.js';

const MAX_DURATION_MS = 366 * 86_400_000;

export interface ScheduleFlags {
  readonly cron?: string;
  readonly timeZone?: string;
  readonly period?: string;
  readonly maxTries?: number;
  readonly backoff?: string;
  readonly startingDeadline?: string;
  readonly catchUp?: string;
  readonly timeout?: string;
  readonly finishOnShutdown?: boolean;
  readonly recordTimeout?: string;
}

export const scheduleOptions = (): Option[] => [
  new Option('--cron <expression>', "run the command once for each firing, such as '30 3 * * 1-5' or @daily"),
  new Option('--time-zone <name>', 'the IANA time zone of --cron, such as Europe/London (default: UTC)'),
  new Option('--period <duration>', 'run the command once in each period, counted from 1970 in UTC').conflicts('cron'),
  new Option('--max-tries <number>', 'how often the command may start for one firing (default: 1)').argParser(
    parseCount(1, 100),
  ),
  new Option('--backoff <duration>', 'how long all hosts wait after a failed try; it doubles with each failure'),
  new Option('--starting-deadline <duration>', 'report a firing as missed if it cannot start within this time'),
  new Option('--catch-up <duration>', 'also run missed firings of at most this age, oldest first').conflicts([
    'startingDeadline',
    'once',
  ]),
  new Option('--finish-on-shutdown', 'on the first signal, let a running command finish; needs --timeout'),
  new Option(
    '--record-timeout <duration>',
    "with --once and a schedule: how long to keep trying to record the command's result while the table is down, " +
      'but for at least one lease (default: until a signal)',
  ),
];

/** @throws Failure if the flag is invalid */
export const recordTimeoutOf = (flags: ScheduleFlags): number | undefined =>
  durationOf('--record-timeout', flags.recordTimeout);

/**
 * @returns undefined without a schedule
 * @throws Failure naming the invalid flag
 */
export function jobOptionsOf(flags: ScheduleFlags): JobOptions | undefined {
  const { cron, timeZone, period, maxTries, finishOnShutdown } = flags;
  if (cron === undefined && period === undefined) return undefined;
  if (finishOnShutdown && flags.timeout === undefined) {
    throw usage('--finish-on-shutdown needs --timeout, so that a shutdown cannot wait for ever.');
  }
  if (cron !== undefined) {
    checkSchedule('--cron', { cron });
    checkSchedule('--time-zone', { cron, timeZone });
  }
  return {
    ...(cron === undefined ? { periodMs: durationOf('--period', period)! } : { cron, timeZone }),
    maxTries,
    finishOnShutdown,
    timeoutMs: durationOf('--timeout', flags.timeout),
    backoffMs: durationOf('--backoff', flags.backoff),
    startingDeadlineMs: durationOf('--starting-deadline', flags.startingDeadline),
    ...(flags.catchUp !== undefined && { catchUpMs: durationOf('--catch-up', flags.catchUp) }),
  };
}

function checkSchedule(flag: string, schedule: Pick<ScheduleFlags, 'cron' | 'timeZone'>): void {
  try {
    calendarOf(schedule);
  } catch (error) {
    if (!isTenureError(error, 'BadOption')) throw error;
    const message = error.message.replace('as its own option', 'as --time-zone').replace('as a period', 'as --period');
    throw usage(`${flag}: ${message}`);
  }
}

function durationOf(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const ms = parseDurationMs(flag, text);
  if (ms >= 1 && ms <= MAX_DURATION_MS) return ms;
  throw usage(`${flag} must be from 1ms to 366d, but is ${show(text)}.`);
}
