/** `tenure job run`: requests a new run, past firings or all unfinished firings, and waits for the hosts. */
import { setTimeout as sleep } from 'node:timers/promises';
import { formatDuration, formatTime } from '../../../base/durations.js';
import { isTenureError } from '../../../base/errors.js';
import { readWhileWaiting } from '../../../base/read-while-waiting.js';
import type { Election } from '../../../election/election.js';
import type { JobStatus } from '../../../jobs/job-status.js';
import {
  AFTER_ACTION,
  electionPauseText,
  firingsText,
  newKeyText,
  runText,
  scheduleText,
} from '../../../jobs/job-view.js';
import { JobRefusal, operateJob } from '../../../jobs/operator-actions.js';
import { JOB_POLL_MS } from '../../../jobs/operator-pause.js';
import { parseFiring } from '../../../jobs/rerun.js';
import type { FiringRange } from '../../../jobs/run-record.js';
import { isUnfinished, nextUnfinished } from '../../../jobs/unfinished.js';
import type { JobRun } from '../../../names/job-run.js';
import type { CommandCall } from '../../command.js';
import { confirmed } from '../../confirm.js';
import { EXIT, Failure, usage } from '../../failure.js';
import { parseDurationMs } from '../../option-values.js';
import { commandLine, tableFlags } from '../../output/command-lines.js';
import { unfinishedFacts } from '../../output/job-lines.js';
import { existingJob, printOutcome } from './job-command.js';
import { firingsIn, rangeOf } from './job-range.js';

/** By then, a host that keeps the schedule on a server has read the table. */
const SERVERS_POLLED_MS = 15_000;

interface RunFlags {
  readonly firing?: string;
  readonly from?: string;
  readonly until?: string;
  readonly newKey?: boolean;
  readonly unfinished?: boolean;
  readonly yes?: boolean;
  readonly wait?: boolean;
  readonly timeout: string;
}

interface Running {
  readonly call: CommandCall<RunFlags>;
  readonly election: Election;
  /** The job's name and the table's flags. */
  readonly target: string;
  readonly timeoutMs: number;
}

export async function runJob(call: CommandCall<RunFlags>): Promise<number> {
  const { args, connection, options } = call;
  const timeoutMs = parseDurationMs('--timeout', options.timeout);
  const firingAt = options.firing === undefined ? undefined : parseFiring(options.firing);
  const range = rangeOf(options);
  await using election = connection.election(args[0]!);
  const running = { call, election, timeoutMs, target: election.name + tableFlags(options) };
  const job = await existingJob(call, election);
  if (range !== undefined) return runRange(running, job, range);
  return options.unfinished ? runUnfinished(running, job) : runOne(running, job, firingAt);
}

/** @throws Failure unless the operator confirms these lines */
async function confirmSeries({ call }: Running, step: string, lines: readonly string[]): Promise<void> {
  if (call.options.yes) return;
  for (const line of lines) call.note(line);
  if (!(await confirmed(step, 'Run all of these firings?'))) throw new Failure('Cancelled.');
}

/**
 * Requests one firing at a time, so that a failure ends the command before any later firing has started.
 * @param next the firing after a time, or undefined at the end
 * @param remedy how to go on after the failure of a firing, given as an ISO time
 */
async function runSeries(
  running: Running,
  before: JobStatus,
  next: (after: number, job: JobStatus) => number | undefined,
  remedy: (firing: string) => string,
): Promise<{ exitCode: number; job: JobStatus }> {
  let job = before;
  for (let at = next(-1, job); at !== undefined; at = next(at, job)) {
    const advice = `No later firing was requested. ${remedy(new Date(at).toISOString())}`;
    const exitCode = await runOne(running, job, at).catch((error: unknown) => {
      const isPending = error instanceof Failure && error.exitCode === EXIT.timedOut;
      throw isPending ? new Failure(`${error.message} ${advice}`, EXIT.timedOut) : error;
    });
    if (exitCode !== EXIT.done) {
      running.call.note(advice);
      return { exitCode, job };
    }
    job = await existingJob(running.call, running.election);
  }
  return { exitCode: EXIT.done, job };
}

async function runRange(running: Running, before: JobStatus, range: FiringRange): Promise<number> {
  const { call, election } = running;
  const firings = firingsIn(range, before.schedule, Date.now());
  const [first, last] = [firings[0]!, firings.at(-1)!];
  const count = firings.length === 1 ? '1 firing' : `${firings.length} firings`;
  await confirmSeries(running, 'Running a range of firings', [
    `${count} of ${scheduleText(before.schedule)}, from ${formatTime(first)} to ${formatTime(last)}.`,
    'Those that have succeeded run again, and so do those from before the job had this schedule.',
  ]);
  const rest = (firing: string) => ` --from ${firing} --until ${new Date(last).toISOString()}`;
  const { exitCode, job } = await runSeries(
    running,
    before,
    (after) => firings.find((firing) => firing > after),
    (firing) =>
      `Fix the cause, and continue with: ${commandLine(call.options, 'job run', [election.name], rest(firing))}`,
  );
  if (exitCode === EXIT.done) printOutcome(call, { outcome: 'finished', job }, `${election.name} has run ${count}.`);
  return exitCode;
}

async function runUnfinished(running: Running, before: JobStatus): Promise<number> {
  const { call, election, target } = running;
  // Only the firings that the operator has seen are run: someone may have made up for one in another way.
  const shown = (before.unfinished ?? []).filter(({ why }) => why !== 'unknown');
  if (shown.length > 0) await confirmSeries(running, 'Running unfinished firings', shown.map(firingsText));
  const next = (after: number, { unfinished = [] }: JobStatus) => {
    const firing = nextUnfinished(unfinished, after);
    return firing !== undefined && isUnfinished(shown, firing) ? firing : undefined;
  };
  const remedy = (firing: string) =>
    'Fix the cause and repeat the command, or first give up this firing: ' +
    commandLine(call.options, 'job dismiss', [election.name], ` --firing ${firing}`);
  const { exitCode, job } = await runSeries(running, before, next, remedy);
  if (exitCode !== EXIT.done) return exitCode;
  if (job.unfinished === undefined) {
    const sentence = `${election.name} has no unfinished firing in ${call.connection.title}.`;
    printOutcome(call, { outcome: 'finished', job }, sentence);
    return EXIT.done;
  }
  printOutcome(call, { outcome: 'unfinished', job }, `${election.name} still lists firings.`);
  if (!call.options.json) for (const line of unfinishedFacts(job, target, call.style)) call.print(line);
  return EXIT.notDone;
}

/** Asks before a backfill, because its time may be mistyped. */
async function requestRerun(
  { call, election, target }: Running,
  before: JobStatus,
  firingAt: number,
): Promise<JobStatus> {
  const { yes = false, unfinished, from } = call.options;
  const rerun = { action: 'rerun', firingAt } as const;
  try {
    return await operateJob(election.internals.jobContext, before, {
      ...rerun,
      backfill: yes || from !== undefined,
      ifUnfinished: unfinished,
    });
  } catch (error) {
    if (unfinished && isTenureError(error, 'Busy')) {
      const firing = ` --firing ${new Date(firingAt).toISOString()}`;
      const advice =
        error.details.until === undefined
          ? `A host or another operator is working on the list. Check \`tenure job status ${target}\`.`
          : `If you know that the try has ended, run: ${commandLine(call.options, 'job run', [election.name], firing)}`;
      throw new Failure(`${error.message} ${advice}`, EXIT.conflict);
    }
    if (!isTenureError(error, 'BadOption') || error.details?.since === undefined) throw error;
    call.note(error.message);
  }
  if (!(await confirmed('A backfill', 'Run it?'))) throw new Failure('Cancelled.');
  return operateJob(election.internals.jobContext, before, rerun);
}

/** @param firingAt undefined for a run with a new idempotency key */
async function runOne(running: Running, before: JobStatus, firingAt: number | undefined): Promise<number> {
  const { call, election, target, timeoutMs } = running;
  const { options, note } = call;
  const isInSeries = options.unfinished || options.from !== undefined;
  const waitsForEnd = options.wait || isInSeries;
  const requested = await (firingAt === undefined
    ? operateJob(election.internals.jobContext, before, { action: 'run', newKey: options.newKey })
    : requestRerun(running, before, firingAt)
  ).catch((error: unknown) => {
    if (!(error instanceof JobRefusal)) throw error;
    if (error.why === 'failedFiring') throw usage(newKeyText(before, target)!);
    throw new Failure(`No run was requested. ${electionPauseText(before.electionPausedBy!, target)}`, EXIT.conflict);
  });
  const next = AFTER_ACTION[firingAt === undefined ? 'run' : 'rerun'](requested);
  if (!options.json)
    note(`Requested a run of ${election.name}${firingAt === undefined ? '' : ` for ${formatTime(firingAt)}`}. ${next}`);
  const requestedAt = performance.now();
  let isNoted = options.json === true;
  // A run may take any time, so --timeout then limits only how long the table may be unreadable.
  let readsUntil = requestedAt + timeoutMs;
  for (; ; await sleep(JOB_POLL_MS)) {
    const job = await readWhileWaiting(readsUntil, () => existingJob(call, election));
    if (job === undefined) continue;
    const run = firingAt === undefined ? runThatServes(requested, job) : rerunSince(before, job, firingAt);
    if (run !== undefined && !(waitsForEnd && run.outcome === 'running')) {
      printOutcome(call, { outcome: 'started', job, run }, `${election.name}: ${runText(run)}`);
      return waitsForEnd && run.outcome !== 'done' ? EXIT.notDone : EXIT.done;
    }
    if (run !== undefined) {
      readsUntil = performance.now() + timeoutMs;
      continue;
    }
    const waitedMs = performance.now() - requestedAt;
    if (waitedMs >= timeoutMs) {
      if (options.json) printOutcome(call, { outcome: 'pending', job }, '');
      const pending = firingAt === undefined ? 'The request' : `The firing of ${formatTime(firingAt)}`;
      // A series adds its own remedy. To repeat a range would run its finished firings again.
      const remedy = job.requestsParked && !isInSeries ? ' To start it now, repeat this command.' : '';
      throw new Failure(notStarted(job, timeoutMs, pending) + remedy, EXIT.timedOut);
    }
    if (isNoted || waitedMs < SERVERS_POLLED_MS) continue;
    isNoted = true;
    note(`No host has started the run yet. Waiting for up to ${formatDuration(timeoutMs)}; Ctrl-C leaves it pending.`);
  }
}

/** The first run that has started since the request. */
function runThatServes(requested: JobStatus, { runs, requestedAt }: JobStatus): JobRun | undefined {
  if (requestedAt === requested.requestedAt) return undefined;
  const before = latestTerm(requested);
  return runs.findLast(({ term = 0 }) => term > before);
}

const latestTerm = ({ runs }: JobStatus): number => Math.max(0, ...runs.map(({ term = 0 }) => term));

const rerunSince = (before: JobStatus, { runs }: JobStatus, firingAt: number): JobRun | undefined =>
  runs.findLast(
    ({ periodAt, requestedAt, term = 0 }) =>
      periodAt === firingAt && requestedAt !== undefined && term > latestTerm(before),
  );

/** @param pending names what was requested */
function notStarted({ state, heldUntil, requestsParked }: JobStatus, timeoutMs: number, pending: string): string {
  if (requestsParked) {
    return (
      'The run has not started, because a `tenure job pause` holds requests back. ' +
      `${pending} stays pending, and starts after the resume.`
    );
  }
  const why =
    state === 'running'
      ? 'An earlier run is still in progress.'
      : "Check that a host is running. A crontab's call serves a request only if no firing is due, so make that call by hand.";
  const held = heldUntil === undefined ? undefined : `The job is held until ${formatTime(heldUntil)}.`;
  return (
    `No host has started the run within ${formatDuration(timeoutMs)}. ${held ?? why} ${pending} stays pending, ` +
    'so the job runs when a host finds it.'
  );
}
