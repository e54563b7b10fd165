import { setTimeout as sleep } from 'node:timers/promises';
import { realClock } from '../../../base/clock.js';
import { formatDuration } from '../../../base/durations.js';
import { isTenureError } from '../../../base/errors.js';
import { anySignal, Latch } from '../../../base/latch.js';
import { readWhileWaiting } from '../../../base/read-while-waiting.js';
import type { Election } from '../../../election/election.js';
import type { Paused } from '../../../election/operator/pause.js';
import { type JobStatus, mayBeWorking } from '../../../jobs/job-status.js';
import { AFTER_ACTION, jobViewOf } from '../../../jobs/job-view.js';
import { JOB_POLL_MS } from '../../../jobs/operator-pause.js';
import type { CommandCall } from '../../command.js';
import { EXIT, Failure } from '../../failure.js';
import { commandLine } from '../../output/command-lines.js';

export interface PauseFlags {
  readonly timeout: string;
  readonly interrupt: boolean;
  readonly why?: string;
}

/** How far the pause of one name has come. */
export type Progress = 'untouched' | 'taken' | 'unknown' | 'firingsPaused' | 'mayBeWorking' | 'paused' | 'resumed';

interface Pausing {
  readonly call: CommandCall<PauseFlags>;
  readonly election: Election;
  readonly isJob: boolean;
  readonly timeoutMs: number;
  readonly interrupted: AbortSignal;
  /** Called before each step that can fail, with the state that such a failure leaves. */
  readonly reached: (step: Progress) => void;
}

/** @returns the term of the pause */
export async function pauseOne(pausing: Pausing): Promise<number> {
  const { call, election, isJob, timeoutMs, interrupted, reached } = pausing;
  const { connection, options, print, note, warn, json } = call;
  const { name } = election;
  if (interrupted.aborted) throw new Failure('Interrupted.', EXIT.timedOut);
  // 1. A job's firings stop first, or one run after another could keep the operator from the lease.
  if (isJob) {
    reached('unknown');
    await election.pauseJob();
    reached('firingsPaused');
  }
  // 2. The election's pause waits for the leader or the try, and also keeps a requested run from starting.
  const { holder } = await election.leader();
  if (!options.json && holder !== undefined)
    note(`Waiting up to ${formatDuration(timeoutMs)} for the lease of ${holder} ...`);
  const { term, unconfirmed } = await pauseWithin(pausing, holder);
  reached('mayBeWorking');
  // 3. A job's function or container works without the lease.
  const job = isJob ? await untilRemoteWorkEnds(pausing) : undefined;
  const view = job && jobViewOf(job, Date.now());
  if (options.json) json({ election: name, outcome: 'paused', term, unconfirmed, job: view });
  else print(`Paused ${name} in ${connection.title}.${job === undefined ? '' : ` ${AFTER_ACTION.pause(job)}`}`);
  const isWorking = job !== undefined && mayBeWorking(job);
  if (isWorking) {
    const status = commandLine(options, 'job status', [name]);
    warn(`The function or container of ${name} has not ended. Before you go on, watch for its end with: ${status}`);
  }
  if (unconfirmed.length > 0) {
    warn(
      `${unconfirmed.join(' and ')} lost the lease without confirming a stop, and MAY STILL BE WORKING. The table's fence ` +
        'refuses its writes, but a fence in PostgreSQL does not. End that process before you go on.',
    );
  }
  if (!isWorking && unconfirmed.length === 0) reached('paused');
  return term;
}

/** @returns the job's last status, also if the time is up */
async function untilRemoteWorkEnds({ election, timeoutMs, interrupted }: Pausing): Promise<JobStatus | undefined> {
  for (const until = performance.now() + timeoutMs; ; await sleep(JOB_POLL_MS)) {
    const read = await readWhileWaiting(until, async () => ({ job: await election.jobStatus() }));
    if (read === undefined) continue;
    const isOver = interrupted.aborted || performance.now() >= until;
    if (isOver || read.job === undefined || !mayBeWorking(read.job)) return read.job;
  }
}

/** Each way in which it fails says whether the election is paused. */
async function pauseWithin(pausing: Pausing, leader: string | undefined): Promise<Paused> {
  const { call, election, isJob, timeoutMs, interrupted, reached } = pausing;
  const { options, warn } = call;
  const { name } = election;
  const timeout = new Latch();
  const cancelTimeout = realClock.after(timeoutMs, () => timeout.set());
  const { signal } = anySignal(timeout, interrupted);
  const status = commandLine(options, 'status', [name]);
  let paused: Paused | undefined;
  try {
    paused = await election.internals.pause(options.interrupt, signal);
  } catch (error) {
    if (isTenureError(error, 'Busy')) {
      reached('taken');
      throw new Failure(error.message, EXIT.conflict);
    }
    if (isTenureError(error, 'LeadershipLost')) {
      if (!isJob) reached('unknown');
      throw new Failure(`${error.message} It may have been stored. Check it with: ${status}`);
    }
    if (!isJob) warn(`${name} is NOT paused.`);
    throw error;
  } finally {
    cancelTimeout();
  }
  if (paused !== undefined) return paused;
  if (isJob) {
    const limit = timeout.isSet ? `within ${formatDuration(timeoutMs)}` : 'before the interruption';
    throw new Failure(`The lease of ${name} was not free ${limit}.`, EXIT.notDone);
  }
  if (leader !== undefined && options.interrupt) {
    warn(
      `${leader} may have been asked to step down. If its work hangs, a standby replaces it, and the next pause cannot ` +
        'notice that work. Check that process before you try again.',
    );
  }
  if (!timeout.isSet) throw new Failure(`Interrupted. ${name} is NOT paused.`, EXIT.timedOut);
  throw new Failure(
    `${name} is NOT paused, because its lease could not be taken within ${formatDuration(timeoutMs)}. Raise --timeout, ` +
      `or see who holds it: ${status}`,
    EXIT.timedOut,
  );
}
