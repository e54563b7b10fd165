/** The Lambda handler of a scheduled job whose work is an ECS task. */

import type { Election } from '../../../election/election.js';
import type { Containers } from '../../../jobs/container.js';
import type { JobWork } from '../../../jobs/job-options.js';
import { writeJobMetrics } from '../metrics.js';
import type { ScheduledJobOptions } from '../scheduled-job.js';
import { handlerOf } from '../scheduled-job.js';

/** Each invocation looks at the task that is running, and starts one if a try is due. None waits for a task. */
export function containerJob(
  election: Election,
  containers: Containers,
  options: ScheduledJobOptions,
): ReturnType<typeof handlerOf> {
  const advance: Containers['advance'] = (call) =>
    containers.advance(call).catch((error: unknown) => {
      // The status cannot show that ECS fails. The alarm needs this in several minutes in a row.
      writeJobMetrics(election.name, { JobOverdue: 1 });
      throw error;
    });
  const work: JobWork = { is: 'container', containers: { ...containers, advance } };
  return handlerOf(election, () => work, { ...options, everyMinute: true });
}
