/** `tenure run --cron` and `--period`: runs the user's command as a scheduled job. */
import { realClock } from '../../../../base/clock.js';
import { formatTime } from '../../../../base/durations.js';
import { isTenureError } from '../../../../base/errors.js';
import { calendarOf } from '../../../../jobs/calendar.js';
import type { JobHandler, JobOptions, SkipReason } from '../../../../jobs/job-options.js';
import { runText, scheduleText } from '../../../../jobs/job-view.js';
import { lostSentence } from '../../../../lease/reasons.js';
import { EXIT } from '../../../failure.js';
import { describeExit, exitCodeOf } from '../../../process/process-group.js';
import { describeSignalToAll } from '../../../process/shutdown-signals.js';
import type { PreparedRun } from './prepared-run.js';

/** Its name and message are recorded as the try's error. */
class CommandFailed extends Error {
  override readonly name = 'CommandFailed';

  constructor(
    message: string,
    readonly exitCode: number,
  ) {
    super(message);
  }
}

/** Why `--once` ran nothing, and its exit code. A firing that another host has taken is no failure of this one. */
const SKIPS: Readonly<Record<SkipReason, readonly [why: string, exitCode: number | undefined]>> = {
  done: ['it has already succeeded', EXIT.done],
  started: ['its last try has already started', EXIT.done],
  superseded: ['a later firing has started', EXIT.done],
  paused: ['the job is paused, or was at that time', EXIT.done],
  early: ['the schedule has not fired yet', EXIT.done],
  stopped: ['asked to end', undefined],
  failed: ['its last try has failed, or it was dismissed', EXIT.notDone],
  late: ['--starting-deadline has passed', EXIT.notLeading],
};

/**
 * Keeps the schedule until the run is interrupted.
 * @returns the exit code
 */
export async function keepSchedule(prepared: PreparedRun, options: JobOptions): Promise<number> {
  const { election, interruptions, report } = prepared;
  try {
    reportRuns(prepared);
    const calendar = calendarOf(options);
    const nextAt = calendar.nextAfter(Date.now());
    const sentence = `keeping the schedule ${scheduleText(calendar.schedule)} as ${election.id}${nextText(nextAt)}`;
    report('schedule', sentence, { nextAt });
    await election.schedule(jobOf(prepared), { ...options, signal: interruptions.signal });
  } finally {
    await election.close();
  }
  return interruptions.codeOfFirst ?? EXIT.done;
}

/**
 * Runs the latest firing, unless another host has.
 * @param recordTimeoutMs how long the end of a try may remain unrecorded
 * @returns the exit code
 */
export async function runLatestFiring(
  prepared: PreparedRun,
  options: JobOptions,
  recordTimeoutMs: number | undefined,
): Promise<number> {
  const { election, interruptions } = prepared;
  let exitCode: number | undefined;
  try {
    const codeOfFiring = await tryLatestFiring(prepared, options, recordTimeoutMs);
    exitCode = interruptions.codeOfFailure ?? codeOfFiring;
    interruptions.stop();
  } finally {
    await election.close();
  }
  return exitCode ?? interruptions.codeOfUnfinished;
}

/** @returns the exit code, or undefined if it was stopped before the command had run */
async function tryLatestFiring(
  prepared: PreparedRun,
  options: JobOptions,
  recordTimeoutMs: number | undefined,
): Promise<number | undefined> {
  const { election, interruptions, report, reportProblem } = prepared;
  reportRuns(prepared);
  const unrecorded = new AbortController();
  const signal = AbortSignal.any([interruptions.signal, unrecorded.signal]);
  const giveUpRecording = () => {
    reportProblem('limit', '--record-timeout has elapsed, so other hosts may take this try for a crash');
    unrecorded.abort();
  };
  let cancelLimit = () => {};
  election.on('run', () => cancelLimit()); // emitted once the try's end is recorded
  let failedWith: number | undefined;
  const job: JobHandler = async (leadership, run) => {
    try {
      await jobOf(prepared)(leadership, run);
    } catch (error) {
      failedWith = error instanceof CommandFailed ? error.exitCode : EXIT.failed;
      throw error;
    } finally {
      if (recordTimeoutMs !== undefined) cancelLimit = realClock.after(recordTimeoutMs, giveUpRecording);
    }
  };
  try {
    const result = await election.runOnce(job, { ...options, signal });
    if (result.ran) return EXIT.done;
    if (result.why === 'stopped' && failedWith !== undefined) return failedWith;
    const [why, exitCode] = SKIPS[result.why];
    const periodAt = result.period.getTime();
    const sentence = `not running the firing of ${formatTime(periodAt)}: ${why}`;
    (exitCode === EXIT.done ? report : reportProblem)('skipped', sentence, { periodAt, why: result.why });
    return exitCode;
  } catch (error) {
    if (error instanceof CommandFailed) return error.exitCode;
    if (isTenureError(error, 'RunTimedOut')) return EXIT.commandTimedOut;
    if (isTenureError(error, 'LeadershipLost')) return EXIT.notLeading;
    throw error;
  } finally {
    cancelLimit();
  }
}

function jobOf({ command, report, reportProblem }: PreparedRun): JobHandler {
  return async (leadership, { firing, period, tries }) => {
    const facts = { term: leadership.term, periodAt: period.getTime(), try: tries + 1 };
    report('elected', `elected: term ${facts.term}, for try ${facts.try} of ${formatTime(facts.periodAt)}`, facts);
    const note = (sentence: string): void => report('serves', sentence, facts);
    const warn = (sentence: string): void => reportProblem('serves', sentence, facts);
    const end = await command.run(leadership, note, warn, {
      TENURE_FIRING: firing,
      TENURE_TRY: String(facts.try),
    });
    if ('lost' in end) throw new CommandFailed(`the command was stopped: ${lostSentence(end.lost)}`, EXIT.notLeading);
    const exitCode = exitCodeOf(end.ended);
    if (end.signalToAll !== undefined) {
      throw new CommandFailed(describeSignalToAll(end.signalToAll), exitCode || EXIT.notLeading);
    }
    if (exitCode !== 0) throw new CommandFailed(`the command ended ${describeExit(end.ended)}`, exitCode);
  };
}

function reportRuns({ election, report, reportProblem, reportError }: PreparedRun): void {
  election.on('run', (run) => {
    (run.outcome === 'done' ? report : reportProblem)('run', runText(run) + nextText(run.nextAt), run);
  });
  election.on('error', (error) => {
    const { code, message, details } = error;
    if (code === 'RunOverran') reportProblem('overran', message.replace('`timeoutMs`', '--timeout'), details);
    else if (details?.abandoned) reportProblem('abandoned', message, details);
    // The `run` event has reported these.
    else if (!['WorkFailed', 'RunMissed', 'RunTimedOut'].includes(code)) reportError(error);
  });
}

const nextText = (nextAt: number | undefined): string =>
  nextAt === undefined ? '' : `; next firing at ${formatTime(nextAt)}`;
