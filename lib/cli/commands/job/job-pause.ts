/** `tenure job pause` and `tenure job resume`, which stop and restart the firings of a job. */
import { formatDuration } from '../../../base/durations.js';
import type { Election } from '../../../election/election.js';
import { type JobStatus, mayBeWorking } from '../../../jobs/job-status.js';
import { AFTER_ACTION, electionPauseText } from '../../../jobs/job-view.js';
import { JobRefusal, operateJob } from '../../../jobs/operator-actions.js';
import { untilIdle } from '../../../jobs/operator-pause.js';
import type { CommandCall } from '../../command.js';
import { EXIT, Failure } from '../../failure.js';
import { parseDurationMs } from '../../option-values.js';
import { commandLine, tableFlags } from '../../output/command-lines.js';
import { unfinishedFacts } from '../../output/job-lines.js';
import { existingJob, noSuchJob, printOutcome } from './job-command.js';

interface PauseFlags {
  /** False after `--no-wait`. */
  readonly wait: boolean;
  readonly timeout: string;
}

export async function pauseJob(call: CommandCall<PauseFlags>): Promise<number> {
  const { options } = call;
  const timeoutMs = parseDurationMs('--timeout', options.timeout);
  await using election = call.connection.election(call.args[0]!);
  const { name } = election;
  const before = await existingJob(call, election);
  const { pausedAt } = before;
  const paused = await operateJob(election.internals.jobContext, before, { action: 'pause' }).catch(
    (error: unknown) => {
      throw error instanceof JobRefusal ? new Failure(error.message, EXIT.conflict) : error;
    },
  );
  const job = options.wait ? await waitForRun(call, election, paused, timeoutMs) : paused;
  const done = pausedAt === undefined ? `Paused ${name}.` : `${name} was already paused.`;
  printOutcome(call, { outcome: 'paused', job }, `${done} ${AFTER_ACTION.pause(job)}`);
  if (!options.json) call.print(`To resume: ${commandLine(options, 'job resume', [name])}`);
  return EXIT.done;
}

/** @throws Failure unless the job's run ends in time, and the job is then still paused */
async function waitForRun(
  call: CommandCall<PauseFlags>,
  election: Election,
  paused: JobStatus,
  timeoutMs: number,
): Promise<JobStatus> {
  const { options } = call;
  const { name } = election;
  const limit = formatDuration(timeoutMs);
  const onWait = () => {
    if (!options.json) call.note(`No further firing starts. Waiting up to ${limit} for the run in progress ...`);
  };
  const { is, job } = await untilIdle(election.internals.jobContext, paused, { timeoutMs, onWait });
  if (is === 'idle') return job;
  if (is === 'removed') throw noSuchJob(call, election);
  if (is === 'resumed')
    throw new Failure(`${name} is not paused, because somebody has resumed it meanwhile.`, EXIT.notDone);
  if (options.json) printOutcome(call, { outcome: 'paused', job }, '');
  const doubt = mayBeWorking(job)
    ? `its run has not ended within ${limit}`
    : 'only a whole lease without a heartbeat confirms that its run has crashed';
  throw new Failure(
    `${name} is paused, but ${doubt}. Repeat the command with a longer --timeout, or ` +
      `with --no-wait if the run may go on. To resume: ${commandLine(options, 'job resume', [name])}`,
    EXIT.timedOut,
  );
}

export async function resumeJob(call: CommandCall<object>): Promise<number> {
  const { args, connection, options, print } = call;
  await using election = connection.election(args[0]!);
  const { name } = election;
  const target = name + tableFlags(options);
  const before = await existingJob(call, election);
  let job: JobStatus;
  try {
    job = await operateJob(election.internals.jobContext, before, { action: 'resume' });
  } catch (error) {
    if (!(error instanceof JobRefusal)) throw error;
    printOutcome(call, { outcome: 'paused', job: before }, electionPauseText(before.electionPausedBy!, target));
    return EXIT.notDone;
  }
  if (job.suspended) {
    printOutcome(call, { outcome: 'suspended', job }, AFTER_ACTION.resume(job));
    return EXIT.notDone;
  }
  const done = before.pausedAt === undefined ? `${name} was not paused in ${connection.title}.` : `Resumed ${name}.`;
  printOutcome(call, { outcome: 'resumed', job }, `${done} ${AFTER_ACTION.resume(job)}`);
  if (!options.json) for (const line of unfinishedFacts(job, target, call.style)) print(line);
  return EXIT.done;
}
