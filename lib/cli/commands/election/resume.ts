import { isTenureError, isUnreadable } from '../../../base/errors.js';
import type { Election } from '../../../election/election.js';
import { AFTER_ACTION, jobViewOf } from '../../../jobs/job-view.js';
import { isPaused } from '../../../lease/reasons.js';
import type { CommandCall } from '../../command.js';
import { EXIT, Failure } from '../../failure.js';
import { tableFlags } from '../../output/command-lines.js';
import { unfinishedFacts } from '../../output/job-lines.js';
import { pausedLine } from './leader-state.js';
import { readElection } from './named-election.js';

/** Goes on after a failure, so that one name does not keep the others paused. */
export async function resume(call: CommandCall<object>): Promise<number> {
  const names = [...new Set(call.args)];
  let exitCode: number = EXIT.done;
  for (const name of names) {
    await using election = call.connection.election(name);
    const code = await resumeOne(call, election).catch((error: Error) => {
      if (!(error instanceof Failure)) call.warn(`${name} may still be paused.`);
      const failure = isTenureError(error, 'Busy') ? new Failure(error.message, EXIT.conflict) : error;
      if (names.length === 1) throw failure;
      call.warn(failure.message);
      return failure instanceof Failure ? failure.exitCode : EXIT.failed;
    });
    exitCode ||= code;
  }
  return exitCode;
}

async function resumeOne(call: CommandCall<object>, election: Election): Promise<number> {
  const { connection, options, print, json } = call;
  const { name } = election;
  // A paused election is resumed even if its job's record is damaged.
  const paused = await election.leader();
  const { status, job: before } = await readElection(call, election).catch((error: unknown) => {
    if (!isPaused(paused) || !isUnreadable(error)) throw error;
    return { status: paused, job: undefined };
  });
  if (!isPaused(status) && before?.pausedAt === undefined) {
    const risk = 'If you had paused it, someone else has resumed it, and work may have run since.';
    throw new Failure(`${name} is not paused in ${connection.title}. ${risk}`, EXIT.nobody);
  }
  // The election goes first, so that a failure in between leaves the job's firings paused.
  if (isPaused(status)) await election.internals.resume(status.term);
  const job = before && (await election.resumeJob());
  // A job that was suspended before its pause is as it was.
  const isResumed = isPaused(status) || !job?.suspended;
  const outcome = isResumed ? 'resumed' : 'suspended';
  if (options.json) json({ election: name, outcome, job: job && jobViewOf(job, Date.now()) });
  else {
    const was = isPaused(status) ? ` It was ${pausedLine(status)}.` : '';
    if (isResumed) print(`Resumed ${name} in ${connection.title}.${was}`);
    if (job !== undefined) {
      print(AFTER_ACTION.resume(job));
      for (const line of unfinishedFacts(job, name + tableFlags(options), call.style)) print(line);
    }
  }
  return isResumed ? EXIT.done : EXIT.notDone;
}
