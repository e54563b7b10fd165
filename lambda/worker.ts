/** The Lambda worker. The minute tick invokes it, and it runs its pool's tasks with the bundled handler. */
import { loggerBesideWork } from './shared/before-work.js';

// The import above must stay the first, so that it loads before the work.

import { work } from 'tenure-work';
import { taskWorker } from '../lib/serverless/task-worker.js';

const logger = loggerBesideWork('worker');

export const handler = taskWorker(work, {
  onError: ({ message, code, details }) => logger.error(message, { code, details }),
});
