/** The parts that all `tenure job` commands share. */
import { advised } from '../../../base/advised-command.js';
import { show } from '../../../base/errors.js';
import type { Election } from '../../../election/election.js';
import type { JobStatus } from '../../../jobs/job-status.js';
import { type JobView, jobViewOf } from '../../../jobs/job-view.js';
import type { JobRun } from '../../../names/job-run.js';
import type { CommandCall } from '../../command.js';
import { EXIT, Failure } from '../../failure.js';
import { readJob } from '../../output/job-lines.js';

/** @throws Failure if there is no job, because an action would create one under a mistyped name */
export async function existingJob(call: CommandCall<object>, election: Election): Promise<JobView> {
  const job = await readJob(election);
  if (job !== undefined) return job;
  throw noSuchJob(call, election);
}

export function noSuchJob({ connection }: CommandCall<object>, election: Election): Failure {
  return new Failure(
    `There is no job ${show(election.name)} in table ${connection.tableName} ${connection.place}. A job exists once ` +
      `a host has recorded its schedule or a run. ${advised('ls')} lists the jobs.`,
    EXIT.nobody,
  );
}

export function printOutcome(
  { args, options, print, json }: CommandCall<object>,
  result: { readonly outcome: string; readonly job: JobStatus; readonly run?: JobRun },
  sentence: string,
): void {
  if (options.json) json({ election: args[0], ...result, job: jobViewOf(result.job, Date.now()) });
  else print(sentence);
}
