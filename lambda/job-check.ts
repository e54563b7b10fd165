/** The function of `JobAlarms`. It ignores its event, so ticks and manual invocations behave alike. */
import { realClock } from '../lib/base/clock.js';
import { Election } from '../lib/election/election.js';
import { healthText, jobViewOf } from '../lib/jobs/job-view.js';
import { logCrashes } from '../lib/serverless/crashes.js';
import { JobChecker } from '../lib/serverless/jobs/job-check.js';
import { writeJobMetrics } from '../lib/serverless/jobs/metrics.js';
import { loggerOf } from '../lib/serverless/telemetry.js';

const UNRECORDED = 'No host has recorded the job. Check that one is running, with this name and this table.';

const logger = loggerOf('job-check');
logCrashes('job-check');
const election = Election.fromEnvironment({ id: 'job-check' });
election.on('error', (error) => logger.error(error.message, { code: error.code, details: error.details }));
const checker = new JobChecker(() => election.jobStatus(), realClock);

/** Returns the metrics, for manual invocations. A check that fails emits none, and the missing data fires the alarm. */
export const handler = async (): Promise<object> => {
  const { status, metrics } = await checker.check();
  const { name } = election;
  writeJobMetrics(name, metrics);
  if (metrics.JobFailed || metrics.JobOverdue) {
    const health = status === undefined ? UNRECORDED : healthText(jobViewOf(status, Date.now()), name);
    logger.warn('The job needs attention', { election: name, health, runs: status?.runs });
  }
  return metrics;
};
