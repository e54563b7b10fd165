/** The function of a `ScheduledJob`. The minute tick invokes it, and it runs the bundled work when a firing is due. */

import { Election } from '../lib/election/election.js';
import { ENVIRONMENT } from '../lib/names/environment.js';
import { logCrashes } from '../lib/serverless/crashes.js';
import { writeJobMetrics } from '../lib/serverless/jobs/metrics.js';
import { scheduledJob } from '../lib/serverless/jobs/scheduled-job.js';
import { exitWith } from '../lib/serverless/overrun.js';
import { logLine } from '../lib/serverless/telemetry.js';
import { required } from './shared/environment.js';

logCrashes('job'); // before the work loads
const election = Election.fromEnvironment();
const options = { ...JSON.parse(required(ENVIRONMENT.job)), everyMinute: true, exitOnOverrun: true };

/** A static import that throws would end the process before it could emit a metric. */
const loading = import('./shared/job-work.js').then(
  ({ lead }) => ({ run: scheduledJob(election, lead, options) }),
  (error: unknown) => ({ error }),
);

export const handler: ReturnType<typeof scheduledJob> = async (event, context) => {
  const loaded = await loading;
  if ('error' in loaded) {
    writeJobMetrics(election.name, { JobFailed: 1 });
    // The next invocation loads the work again, in a new process.
    const message = 'The work failed to load. No firing runs until it loads.';
    return exitWith(logLine('job', 'ERROR', message, { election: election.name, error: loaded.error }));
  }
  return loaded.run(event, context);
};
