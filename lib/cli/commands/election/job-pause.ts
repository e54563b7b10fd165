/** `tenure job pause` and `tenure job resume`, which stop and restart the firings of a job. */
import { setTimeout as sleep } from 'node:timers/promises';
import { formatDuration } from '../../../base/durations.js';
import { plainText } from '../../../base/plain-text.js';
import type { Election } from '../../../election/election.js';
import { type JobStatus, mayBeWorking } from '../../../election/jobs/job-status.js';
import { AFTER_ACTION, electionPauseText } from '../../../election/jobs/job-view.js';
import type { CommandCall } from '../../command.js';
import { EXIT, Failure } from '../../failure.js';
import { parseDurationMs } from '../../option-values.js';
import { commandLine, tableFlags } from '../../output/command-lines.js';
import { existingJob, JOB_POLL_MS, printOutcome } from './job-command.js';
import { unfinishedFacts } from './job-lines.js';
import { readWhileWaiting } from './operator-command.js';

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
  const { pausedAt, electionPausedBy } = await existingJob(call, election);
  // The window's `tenure resume` would end this pause too, in the middle of this operator's work.
  if (electionPausedBy !== undefined) {
    const advice = 'Ask that operator, because the end of their pause lets the job run.';
    throw new Failure(
      `${name} was already paused for a maintenance window, by ${plainText(electionPausedBy)}. ${advice}`,
      EXIT.conflict,
    );
  }
  const paused = await election.pauseJob();
  const job = options.wait ? await untilIdle(call, election, paused, timeoutMs) : paused;
  const done = pausedAt === undefined ? `Paused ${name}.` : `${name} was already paused.`;
  printOutcome(call, { outcome: 'paused', job }, `${done} ${AFTER_ACTION.pause(job)}`);
  if (!options.json) call.print(`To resume: ${commandLine(options, 'job resume', [name])}`);
  return EXIT.done;
}

/** @throws Failure unless the job's run ends in time, and the job is then still paused */
async function untilIdle(
  call: CommandCall<PauseFlags>,
  election: Election,
  paused: JobStatus,
  timeoutMs: number,
): Promise<JobStatus> {
  const { options } = call;
  const { name } = election;
  const limit = formatDuration(timeoutMs);
  const until = performance.now() + timeoutMs;
  const mayBeAlive = watchCrashedRun(election);
  const isBusy = async (job: JobStatus) =>
    mayBeWorking(job) || ((await readWhileWaiting(until, () => mayBeAlive(job))) ?? true);
  const stillPaused = (job: JobStatus): JobStatus => {
    if (job.pausedAt !== undefined) return job;
    throw new Failure(`${name} is not paused, because somebody has resumed it meanwhile.`, EXIT.notDone);
  };
  let job = paused;
  for (let polls = 0; ; polls += 1) {
    if (!(await isBusy(job))) {
      // A request can wait for long, as when the hosts are down, and must not start beside the operator's work.
      if (job.requestedAt !== undefined || job.reruns !== undefined)
        job = stillPaused(await election.internals.parkRequests());
      if (!mayBeWorking(job)) return job;
    }
    if (performance.now() >= until) {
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
    if (polls === 0 && !options.json)
      call.note(`No further firing starts. Waiting up to ${limit} for the run in progress ...`);
    await sleep(JOB_POLL_MS);
    job = stillPaused((await readWhileWaiting(until, () => existingJob(call, election))) ?? job);
  }
}

/**
 * A status calls a run crashed by comparing wall clocks, which may be wrong. The returned function says that such a run
 * may be alive until its lease is free, or has had no heartbeat for its whole length.
 */
function watchCrashedRun(election: Election): (job: JobStatus) => Promise<boolean> {
  let seen = { beat: Number.NaN, at: 0 };
  return async ({ runs }) => {
    if (!runs.some(({ outcome }) => outcome === 'crashed')) return false;
    const { holder, term, beat, leaseMs = 0 } = await election.leader();
    if (holder === undefined || !runs.some((run) => run.term === term && run.outcome === 'crashed')) return false;
    if (beat !== seen.beat) seen = { beat, at: performance.now() };
    return performance.now() - seen.at < leaseMs;
  };
}

export async function resumeJob(call: CommandCall<object>): Promise<number> {
  const { args, connection, options, print } = call;
  await using election = connection.election(args[0]!);
  const { name } = election;
  const target = name + tableFlags(options);
  const before = await existingJob(call, election);
  if (before.electionPausedBy !== undefined) {
    printOutcome(call, { outcome: 'paused', job: before }, electionPauseText(before.electionPausedBy, target));
    return EXIT.notDone;
  }
  const job = await election.resumeJob();
  if (job.suspended) {
    printOutcome(call, { outcome: 'suspended', job }, AFTER_ACTION.resume(job));
    return EXIT.notDone;
  }
  const done = before.pausedAt === undefined ? `${name} was not paused in ${connection.title}.` : `Resumed ${name}.`;
  printOutcome(call, { outcome: 'resumed', job }, `${done} ${AFTER_ACTION.resume(job)}`);
  if (!options.json) for (const line of unfinishedFacts(job, target, call.style)) print(line);
  return EXIT.done;
}
