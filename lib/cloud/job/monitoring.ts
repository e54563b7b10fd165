/** The two alarms of a scheduled job. */
import { type Alarm, TreatMissingData } from 'aws-cdk-lib/aws-cloudwatch';
import type { Construct } from 'constructs';
import { type JobMetricName, OVERDUE_MINUTES } from '../../names/job-metrics.js';
import { type AlarmSpec, type AlarmsSettings, above, minutes } from '../monitoring/alarms.js';
import { tenureMetric } from '../monitoring/metrics.js';
import { type DashboardContent, Monitor, type MonitorOptions } from '../monitoring/monitor.js';
import type { Known } from '../shared/unknown-props.js';
import { type JobNames, statusCommand } from './commands.js';

/** The name of a job's alarm. The [runbook](../../../docs/elections/alarms.md#job-alarms) explains each. */
export type JobAlarmName = 'failed' | 'didNotRun';

/** Settings of the alarms of a {@link ScheduledJob}. */
export interface JobMonitoringOptions extends Omit<MonitorOptions, 'dashboard' | 'series'> {
  /** Settings of each alarm, or `false` for none. Default: both alarms. */
  readonly alarms?: false | AlarmsSettings<JobAlarmName>;
}

export const JOB_MONITORING: Known<JobMonitoringOptions> = { topic: true, actions: true, runbook: true, alarms: true };

const metricOf = (name: JobMetricName, { job, tableName }: JobNames) =>
  tenureMetric(name, { Election: job, Table: tableName }, { statistic: 'Maximum' });

/** The causes of `failed` for each kind of work, and the step to the work's log, unless that is the job's. */
const FAILURES = {
  bundled: { causes: 'The last run threw, timed out or crashed, or the work cannot be loaded.', ownLog: '' },
  function: {
    causes: "The function threw, timed out, crashed or could not be invoked, or one of the job's settings is invalid.",
    ownLog: " THEN, if it ran, read the invoked function's own log.",
  },
  container: {
    causes: "The last task failed, timed out or did not start, or one of the job's settings is invalid.",
    ownLog: " THEN, if it ran, read the container's own log.",
  },
};

interface MonitoredJob extends JobNames {
  readonly kind: keyof typeof FAILURES;
  /** The function that the tick invokes. */
  readonly functionName: string;
}

/** The log is the first step, because a function that cannot start a run records nothing that the status could show. */
const tail = ({ logGroupName, region }: JobNames, options: string): string =>
  `\`aws logs tail ${logGroupName} ${options} --region ${region}\``;

const listRuns = (job: JobNames): string => `THEN run \`${statusCommand(job)}\` for the recorded runs.`;

export const JOB_ALARMS: Record<JobAlarmName, (job: MonitoredJob) => AlarmSpec> = {
  failed: (job) => ({
    metric: metricOf('JobFailed', job),
    ...above(0),
    ...minutes(1, 3),
    // If the function stops reporting, the last run is still a failure.
    treatMissingData: TreatMissingData.IGNORE,
    describe: () =>
      `${FAILURES[job.kind].causes} After a failed run, the alarm clears when one succeeds. ` +
      `FIRST read the errors: ${tail(job, '--since 2w --filter-pattern ERROR')}. ` +
      `${listRuns(job)}${FAILURES[job.kind].ownLog}`,
  }),
  didNotRun: (job) => ({
    metric: metricOf('JobOverdue', job),
    ...above(0),
    ...minutes(OVERDUE_MINUTES),
    treatMissingData: TreatMissingData.BREACHING,
    warmsUp: { minutes: OVERDUE_MINUTES },
    describe: (_, when) =>
      `A firing was overdue or missed, or the job has not reported, ${when}. ` +
      `FIRST read the log: ${tail(job, '--since 1h')}. If it has no new lines, check that the function ` +
      `${job.functionName} is not throttled, and that its schedule is enabled. ${listRuns(job)}`,
  }),
};

/** The alarms of a {@link ScheduledJob}. */
export class JobMonitoring extends Monitor<JobAlarmName> {
  /** The alarms by name. A disabled one is `undefined`. */
  readonly alarms: Readonly<Record<JobAlarmName, Alarm | undefined>>;

  constructor(scope: Construct, id: string, props: JobMonitoringOptions & MonitoredJob) {
    super(scope, id, { ...props, dashboard: false }, JOB_ALARMS);
    const make = (name: JobAlarmName) => this.ensureAlarm(name, `Job ${props.job}`, JOB_ALARMS[name](props));
    this.alarms = { failed: make('failed'), didNotRun: make('didNotRun') };
  }

  /** A job has no dashboard. */
  protected dashboardContent(): DashboardContent {
    return { header: '', rows: [], metrics: {} };
  }
}
