/** Turns a job's properties into the options of its handler, and rejects at synthesis what would fail at run time. */
import { Annotations, Duration, type TimeZone, Token } from 'aws-cdk-lib/core';
import type { IConstruct } from 'constructs';
import { isTenureError } from '../../base/errors.js';
import { calendarOf, type JobSchedule } from '../../jobs/calendar.js';
import { isUtc, periodOfRate } from '../../jobs/rate.js';
import { show, synthesisError } from '../shared/errors.js';

/**
 * A cron expression such as `0 9 * * MON-FRI`, `@daily` or `cron(0 9 ? * MON-FRI *)`; a period such as
 * `rate(5 minutes)` or `Duration.hours(1)`; or a `Schedule` or `ScheduleExpression` of the CDK.
 */
export type ScheduleLike = string | Duration | { readonly expressionString: string; readonly timeZone?: TimeZone };

const MINUTE_MS = 60_000;
const DAY_MS = 1_440 * MINUTE_MS;
const MAX_DAYS = 366;
const EXAMPLES = "'0 9 * * MON-FRI', 'cron(0 9 ? * MON-FRI *)', 'rate(5 minutes)' or Duration.hours(1)";

/** The schedule as the library takes it. */
export function resolveSchedule(scope: IConstruct, schedule: ScheduleLike, zone?: string | TimeZone): JobSchedule {
  const given = zone ?? (schedule as { timeZone?: TimeZone } | undefined)?.timeZone;
  const timeZone = (given as TimeZone | undefined)?.timezoneName ?? (given as string | undefined);
  if (Token.isUnresolved(timeZone)) {
    throw synthesisError(scope, `\`timeZone\` must be a literal such as 'Europe/London', but is ${show(timeZone)}.`);
  }
  const firings = firingsOf(scope, schedule);
  // `ScheduleExpression.rate()` always names UTC, in which periods are counted anyway.
  const options = firings.periodMs !== undefined && isUtc(timeZone) ? firings : { ...firings, timeZone };
  try {
    checkFirings(scope, options);
  } catch (error) {
    if (!isTenureError(error, 'BadOption')) throw error;
    throw synthesisError(scope, `\`schedule\` or \`timeZone\` is invalid. ${error.message}`);
  }
  return options;
}

function firingsOf(scope: IConstruct, schedule: ScheduleLike): JobSchedule {
  if (isDuration(schedule)) return { periodMs: millisecondsOf(scope, 'schedule', schedule, MINUTE_MS) };
  const text: unknown = typeof schedule === 'string' ? schedule : schedule?.expressionString;
  if (typeof text === 'string' && !Token.isUnresolved(text)) {
    if (!/^\s*(rate|at)\(/.test(text)) return { cron: text };
    const periodMs = periodOfRate(text);
    if (periodMs !== undefined) return { periodMs };
  }
  throw synthesisError(scope, `\`schedule\` must be a literal such as ${EXAMPLES}, but is ${show(text ?? schedule)}.`);
}

/** A field of seconds applies to every minute that matches, so the first firings show whether it has several values. */
function checkFirings(scope: IConstruct, options: JobSchedule): void {
  const calendar = calendarOf(options);
  let previous = calendar.nextAfter(Date.now());
  if (previous === undefined) {
    Annotations.of(scope).addWarningV2(
      'tenure:schedule-never-fires',
      `The schedule ${show(options.cron)} never fires again, so the job will not run, and no alarm will say so. Correct it, ` +
        'or remove the job.',
    );
  }
  for (let gaps = 0; gaps < 2 && previous !== undefined; gaps += 1) {
    const next = calendar.nextAfter(previous);
    if (next !== undefined && next - previous < MINUTE_MS) {
      throw synthesisError(
        scope,
        `a job in Lambda can run at most once a minute, but \`schedule\` fires twice within ${(next - previous) / 1000} s. ` +
          "For more, call `election.schedule()` on a server, or use a ServerlessElection in mode 'always'.",
      );
    }
    previous = next;
  }
}

const isDuration = (value: unknown): value is Duration =>
  typeof (value as Duration | undefined)?.toMilliseconds === 'function';

/** A literal duration of at least `minMs`, in ms. */
export function millisecondsOf(scope: IConstruct, name: string, duration: Duration, minMs: number): number {
  const ms = isDuration(duration) && !duration.isUnresolved() ? duration.toMilliseconds() : Number.NaN;
  if (ms >= minMs && ms <= MAX_DAYS * DAY_MS) return ms;
  const found = Number.isNaN(ms) ? 'no literal Duration' : duration.toHumanString();
  const least = Duration.millis(minMs).toHumanString();
  throw synthesisError(
    scope,
    `\`${name}\` must be a literal Duration of at least ${least} and at most ${MAX_DAYS} days, but is ${found}.`,
  );
}
