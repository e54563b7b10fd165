/** The function of a `ScheduledJob`. The minute tick invokes it, and it runs the bundled work when a firing is due. */

import { Election } from '../lib/election/election.js';
import type { JobHandler } from '../lib/index.js';
import { ENVIRONMENT } from '../lib/names/environment.js';
import { writeJobMetrics } from '../lib/serverless/jobs/metrics.js';
import { scheduledJob } from '../lib/serverless/jobs/scheduled-job.js';
import { hideFieldsOfUnhandled } from '../lib/serverless/logged-error.js';
import { loggerOf } from '../lib/serverless/telemetry.js';
import { required } from './shared/environment.js';

hideFieldsOfUnhandled(); // before the work loads
const logger = loggerOf('job');
const election = Election.fromEnvironment();
const options = { ...JSON.parse(required(ENVIRONMENT.job)), everyMinute: true };

/** The tries that have started in this process and not returned. */
let inFlight = 0;

/** A static import that throws would end the process before it could emit a metric. */
const loading = import('./shared/job-work.js').then(
  ({ lead }) => ({ run: scheduledJob(election, counted(lead), options) }),
  (error: unknown) => ({ error }),
);

export const handler: ReturnType<typeof scheduledJob> = async (event, context) => {
  const loaded = await loading;
  if ('error' in loaded) {
    writeJobMetrics(election.name, { JobFailed: 1 });
    return exit('The work failed to load. No firing runs until it loads.', loaded.error);
  }
  return loaded.run(event, context).finally(() => {
    if (inFlight > 0) return exit('The work did not stop when its signal aborted, so its process ends.');
  });
};

function counted(job: JobHandler): JobHandler {
  return async (...given) => {
    inFlight += 1;
    try {
      await job(...given);
    } finally {
      inFlight -= 1;
    }
  };
}

/** Fails the invocation, and makes Lambda start the next one in a new process, which loads the work again. */
function exit(message: string, error?: unknown): Promise<never> {
  logger.error(message, { election: election.name, error });
  return new Promise(() => process.stdout.write('', () => process.exit(1)));
}
