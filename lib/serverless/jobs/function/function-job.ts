/** The Lambda handler of a scheduled job whose work is another function. */

import type { Election } from '../../../election/election.js';
import type { JobWork } from '../../../jobs/job-options.js';
import type { LambdaContext } from '../../lambda.js';
import { handlerOf, type ScheduledJobOptions } from '../scheduled-job.js';
import { type InvokedWork, Invoker } from './invoker.js';

/** Each try invokes the function once, and waits for it. */
export function functionJob(
  election: Election,
  work: InvokedWork,
  options: ScheduledJobOptions,
): ReturnType<typeof handlerOf> {
  const workOf = (context: LambdaContext): JobWork => {
    const invoker = new Invoker(election.name, work, context);
    return { is: 'function', run: invoker.work, invoker };
  };
  return handlerOf(election, workOf, { ...options, everyMinute: true });
}
