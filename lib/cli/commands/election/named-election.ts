/** The check with which `pause`, `resume` and `remove` start, so that a mistyped name never seems to have worked. */

import type { LeaderStatus } from '../../../candidate/leader-status.js';
import type { Election } from '../../../election/election.js';
import type { JobStatus } from '../../../jobs/job-status.js';
import { isInternalElection } from '../../../names/elections.js';
import type { CommandCall } from '../../command.js';
import { EXIT, Failure, usage } from '../../failure.js';
import { unknownText } from './checkpoint.js';

/**
 * Reads an election or a job that exists, and is no part of a lock, a cluster or a pool.
 * @throws Failure for any other name
 */
export async function readElection(
  { connection }: CommandCall<object>,
  election: Election,
): Promise<{ status: LeaderStatus; job: JobStatus | undefined }> {
  const { name } = election;
  if (isInternalElection(name))
    throw usage(`${name} belongs to a lock, a cluster or a pool. This command takes the name of your own election.`);
  const job = await election.jobStatus();
  const status = await election.leader();
  if (job === undefined && status.term === 0) throw new Failure(unknownText(election, connection), EXIT.nobody);
  return { status, job };
}
