/** The Lambda handler of a scheduled job whose work is another function. */
import type { Election } from '../../../election/election.js';
import { handlerOf, type ScheduledJobOptions } from '../scheduled-job.js';
import { type InvokedWork, Invoker } from './invoker.js';

/** Each try invokes the function once, and waits for it. */
export function functionJob(
  election: Election,
  work: InvokedWork,
  options: ScheduledJobOptions,
): ReturnType<typeof handlerOf> {
  const ticked = { ...options, everyMinute: true };
  return handlerOf(
    election,
    () => {},
    ticked,
    (context) => new Invoker(election.name, work, context),
  );
}
