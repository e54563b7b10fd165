/** A job's settings may come from the inputs of a template, which no construct has checked. */
import { TenureError } from '../../lib/base/errors.js';
import { messageOf } from '../../lib/base/thrown.js';
import { calendarOf } from '../../lib/jobs/calendar.js';
import { isUtc, periodOfRate } from '../../lib/jobs/rate.js';
import { ENVIRONMENT } from '../../lib/names/environment.js';
import { writeJobMetrics } from '../../lib/serverless/jobs/metrics.js';
import type { ScheduledJobOptions, scheduledJob } from '../../lib/serverless/jobs/scheduled-job.js';
import { loggerOf } from '../../lib/serverless/telemetry.js';
import { required } from './environment.js';

type Handler = ReturnType<typeof scheduledJob>;

/** With invalid settings, each invocation fails and fires the alarm. An error during the load would emit no metric. */
export function jobHandler(create: (options: ScheduledJobOptions) => Handler): Handler {
  const election = required(ENVIRONMENT.election);
  try {
    return create(jobOptions());
  } catch (error) {
    return () => {
      loggerOf('job').error(`No firing runs until this is corrected and deployed. ${messageOf(error)}`, { election });
      writeJobMetrics(election, { JobFailed: 1 });
      return Promise.reject(error);
    };
  }
}

/** @param input its names in Terraform and in CloudFormation */
export function readInput<T>(input: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new TenureError('BadOption', `The input ${input} is invalid. ${messageOf(cause)}`, { cause });
  }
}

/** A template has `schedule` where a construct has `cron` or `periodMs`. */
function jobOptions(): ScheduledJobOptions {
  const { schedule, ...options } = JSON.parse(required(ENVIRONMENT.job));
  if (schedule === undefined) return options;
  const periodMs = periodOfRate(schedule);
  const firings = periodMs === undefined ? { cron: schedule } : { periodMs };
  const timeZone = isUtc(options.timeZone) ? undefined : options.timeZone;
  readInput('`schedule` (`Schedule`)', () => calendarOf(firings));
  readInput('`time_zone` (`TimeZone`)', () => calendarOf({ ...firings, timeZone }));
  return { ...options, ...firings, timeZone };
}
