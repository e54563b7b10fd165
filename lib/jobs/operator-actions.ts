/** The actions on a job that the command and the console offer, and the rules by which both refuse them. */

import { formatTime } from '../base/durations.js';
import { plainText } from '../base/plain-text.js';
import type { JobContext } from './context.js';
import type { RerunOptions } from './job-control.js';
import { actOnJob, PAUSE, REQUEST_RUN, RESUME, rerunOf } from './job-control.js';
import type { JobStatus } from './job-status.js';
import { failedFiring, failedFiringText } from './job-view.js';
import type { FiringRange, UnfinishedFirings } from './run-record.js';
import { isUnfinished } from './unfinished.js';

export type JobRequest =
  | { readonly action: 'pause' | 'resume' }
  /** `newKey` confirms a new run although a firing has failed. */
  | { readonly action: 'run'; readonly newKey?: boolean | undefined }
  | ({ readonly action: 'rerun'; readonly firingAt: number } & RerunOptions);

/** Nothing was changed. The message has no remedy, because that is a flag in the command and a button on the page. */
export class JobRefusal extends Error {
  constructor(
    readonly why: 'maintenanceWindow' | 'failedFiring',
    message: string,
  ) {
    super(message);
  }
}

/**
 * @param before the status that shows that the job exists. An action would otherwise create it
 * @throws JobRefusal, TenureError
 */
export async function operateJob(context: JobContext, before: JobStatus, request: JobRequest): Promise<JobStatus> {
  // Nothing starts in a window. Its `tenure resume` would also end a pause, in the middle of this operator's work.
  if (before.electionPausedBy !== undefined) {
    throw new JobRefusal(
      'maintenanceWindow',
      `${context.election} was already paused for a maintenance window, by ${plainText(before.electionPausedBy)}. ` +
        'Ask that operator, because the end of their pause lets the job run.',
    );
  }
  switch (request.action) {
    case 'pause':
      return actOnJob(context, PAUSE);
    case 'resume':
      return actOnJob(context, RESUME);
    case 'run': {
      const failedAt = failedFiring(before);
      if (failedAt !== undefined && !request.newKey) throw new JobRefusal('failedFiring', failedFiringText(failedAt));
      return actOnJob(context, REQUEST_RUN);
    }
    case 'rerun': {
      const { firingAt, backfill, ifUnfinished } = request;
      return actOnJob(context, rerunOf(new Date(firingAt), { backfill, ifUnfinished }));
    }
  }
}

/** The firing as a range of its own. Undefined unless it can be dismissed by itself. */
export function listedFiring({ unfinished = [] }: JobStatus, at: number): UnfinishedFirings | undefined {
  const range = unfinished.find(({ from, until }) => from <= at && at <= until);
  if (range === undefined || (range.from !== range.until && !isUnfinished(unfinished, at))) return undefined;
  return { ...range, from: at, until: at };
}

export const notListedText = (name: string, at: number): string =>
  `${name} does not list the firing of ${formatTime(at)} as unfinished.`;

/** The span of the firings that an operator has seen. A later one that fails while they are asked stays listed. */
export const spanOf = (seen: readonly FiringRange[]): FiringRange => ({
  from: seen[0]!.from,
  until: Math.max(...seen.map(({ until }) => until)),
});
