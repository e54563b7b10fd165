/** A scheduled job in words and with its health, as the console and the CLI show it. */
import { formatDuration, formatTime } from '../base/durations.js';
import { plainText } from '../base/plain-text.js';
import type { JobRun } from '../names/job-run.js';
import { type JobSchedule, MAX_COUNTED } from './calendar.js';
import { type JobStatus, OVERDUE_MS } from './job-status.js';
import { decisiveRun, isOpenFailure } from './run-history.js';
import type { UnfinishedFirings } from './run-record.js';
import { countOf } from './unfinished.js';

export const JOB_HEALTHS = ['ok', 'failed', 'overdue', 'paused'] as const;

/** Its field names are public: see docs/reference/cli.md. */
export interface JobView extends JobStatus {
  /** Unlike `state`, it does not hide a problem while a try is running. */
  readonly health: (typeof JOB_HEALTHS)[number];
}

export const jobViewOf = (status: JobStatus, now: number): JobView => ({ ...status, health: healthOf(status, now) });

export const lastEnded = ({ runs }: JobStatus): JobRun | undefined => runs.find(({ outcome }) => outcome !== 'running');

function healthOf(status: JobStatus, now: number): JobView['health'] {
  if (status.pausedAt !== undefined || status.electionPausedBy !== undefined) return 'paused';
  if (status.blockedUntil !== undefined) return 'overdue';
  if (status.dueAt !== undefined && now - status.dueAt > OVERDUE_MS) return 'overdue';
  return status.behind || isOpenFailure(decisiveRun(status.runs)) ? 'failed' : 'ok';
}

/** The state in a word or two: `ok`, `running`, `failed, running`. */
export function stateText({ state, health }: JobView): string {
  if (state === 'running') return health === 'ok' ? state : `${health}, running`;
  return state === 'waiting' ? state : health;
}

const SUSPENDED = 'The job is suspended: firings are skipped until it is deployed without `suspended`.';

/** @param target the job's name and the table's flags */
export const electionPauseText = (operator: string, target: string): string =>
  `Nothing starts, because ${plainText(operator)} has paused the election. Only \`tenure resume ${target}\` ends that.`;

/**
 * Explains the job's health in a sentence, and its hold in another.
 * @param target the job's name and the table's flags, for a command in the text
 */
export function healthText(job: JobView, target: string): string {
  if (job.heldUntil === undefined) return reasonText(job, target);
  return `${reasonText(job, target)} The job is held until ${formatTime(job.heldUntil)}, when its function must have ended.`;
}

function reasonText(job: JobView, target: string): string {
  const isRunning = job.state === 'running';
  const last = decisiveRun(job.runs);
  if (job.electionPausedBy !== undefined) return electionPauseText(job.electionPausedBy, target);
  if (job.suspended) return SUSPENDED;
  if (job.health === 'paused') return `Firings are skipped from ${formatTime(job.pausedAt!)} until the job is resumed.`;
  if (job.blockedUntil !== undefined) {
    return (
      `No firing starts until ${formatTime(job.blockedUntil)}, which a host has recorded ahead of its time. Correct ` +
      `the hosts' clocks, then use \`tenure job unblock ${target}\`.`
    );
  }
  if (job.health === 'overdue') {
    if (job.heldUntil !== undefined) return `The firing of ${formatTime(job.dueAt!)} has not started.`;
    const why = isRunning ? 'an earlier run has not ended' : 'check that a host is running and can reach the table';
    return `The firing of ${formatTime(job.dueAt!)} has not started: ${why}.`;
  }
  if (job.behind && !isOpenFailure(last)) return 'Not every firing has succeeded. Run or dismiss the unfinished ones.';
  if (last === undefined) return isRunning ? 'The first run is in progress.' : 'The job has not run yet.';
  return asSentence(runText(last)) + (last.dismissed ? ' An operator has dismissed that.' : '');
}

/** A cron expression's firings are counted only up to a limit. */
const isCountCapped = (range: UnfinishedFirings): boolean =>
  range.schedule?.cron !== undefined && countOf(range) === MAX_COUNTED;

/** `3 paused: 2026-03-01 09:00:00Z to 2026-03-03 09:00:00Z` */
export function firingsText(range: UnfinishedFirings): string {
  const { from, until, why } = range;
  if (why === 'unknown' && from === 0)
    return `unknown, because the stored list was damaged: any firing up to ${formatTime(until)}`;
  const times = from === until ? formatTime(from) : `${formatTime(from)} to ${formatTime(until)}`;
  if (why === 'unknown') return `unknown, so any may have succeeded: ${times}`;
  return `${isCountCapped(range) ? 'at least ' : ''}${countOf(range) ?? 'some'} ${why}: ${times}`;
}

/** `3`, `at least 3` or `unknown` */
export function unfinishedCountText(ranges: readonly UnfinishedFirings[]): string {
  const known = ranges.filter(({ why }) => why !== 'unknown');
  if (known.length === 0) return 'unknown';
  const isExact = known.length === ranges.length && !known.some(isCountCapped);
  return `${isExact ? '' : 'at least '}${known.reduce((sum, range) => sum + (countOf(range) ?? 1), 0)}`;
}

/**
 * A sentence for each command that deals with these firings.
 * @param target the job's name and the table's flags
 */
export function unfinishedAdvice(ranges: readonly UnfinishedFirings[], target: string): string[] {
  const unknown = ranges.filter(({ why }) => why === 'unknown').length;
  return [
    unknown < ranges.length && `To run them: \`tenure job run ${target} --unfinished\``,
    unknown > 0 && `If your data lacks an unknown firing, run it: \`tenure job run ${target} --firing TIME\``,
    `To forget them: \`tenure job dismiss ${target}\``,
  ].filter((sentence) => sentence !== false);
}

const asSentence = (text: string): string => `${text[0]!.toUpperCase()}${text.slice(1).replace(/\.$/, '')}.`;

export function scheduleText({ cron, timeZone, periodMs }: JobSchedule = {}): string {
  if (cron !== undefined) return plainText(`${cron} (${timeZone})`);
  return periodMs === undefined ? 'not recorded' : `every ${formatDuration(periodMs)}`;
}

const OUTCOMES: Readonly<Record<JobRun['outcome'], string>> = {
  running: 'is running',
  done: 'succeeded',
  failed: 'failed',
  timeout: 'timed out',
  crashed: 'crashed',
  missed: 'was missed',
};

function runName({ requested, requestedAt }: JobRun): string {
  if (!requested) return 'the run for';
  return requestedAt === undefined ? 'the run requested at' : 'the rerun for';
}

/** `try 2 of the run for 2026-11-21 03:00:00Z failed on ada after 4.0 s: Error: The disk is full.` */
export function runText(run: JobRun): string {
  const { outcome, count = 1, host, durationMs, error } = run;
  const time = formatTime(run.periodAt);
  if (outcome === 'missed') {
    return count === 1 ? `the firing of ${time} was missed` : `${count} firings were missed, the last at ${time}`;
  }
  return [
    (run.try ?? 1) > 1 ? `try ${run.try} of ` : '',
    `${runName(run)} ${time}`,
    ` ${OUTCOMES[outcome] ?? outcome}`,
    host === undefined ? '' : ` on ${host}`,
    durationMs === undefined ? '' : ` after ${formatDuration(durationMs)}`,
    error === undefined ? '' : `: ${error}`,
  ].join('');
}

function startText({ state, heldUntil }: JobStatus): string {
  if (heldUntil !== undefined) return `A host starts it after the hold, which ends at ${formatTime(heldUntil)}.`;
  return `A host starts it ${state === 'running' ? 'after the run in progress' : 'when it next reads the table'}.`;
}

function resumeText({ nextAt, suspended, requestedAt, reruns }: JobStatus): string {
  const pending = (requestedAt ?? reruns) === undefined ? '' : ' A requested run is pending, and starts now.';
  if (suspended) return SUSPENDED + pending;
  return `The job runs at its next firing${nextAt === undefined ? '' : `, ${formatTime(nextAt)}`}.${pending}`;
}

function pauseText({ state, requestedAt, reruns = [], electionPausedBy, requestsParked }: JobStatus): string {
  const running = state === 'running' ? 'The run in progress continues. ' : '';
  const isRequested = requestedAt !== undefined || reruns.length > 0;
  const when = electionPausedBy === undefined && !requestsParked ? 'still starts' : 'starts after the pause';
  const pending = isRequested ? ` A requested run is pending, and ${when}.` : '';
  return `${running}Firings are skipped until the job is resumed, and are listed as unfinished.${pending}`;
}

/** A run that was requested without a firing has the time of its request instead. */
export const isOfFiring = ({ requested, requestedAt }: JobRun): boolean => !requested || requestedAt !== undefined;

/** The failed firing whose work a run with a new idempotency key may repeat, if there is one. */
export function failedFiring({ runs }: JobStatus): number | undefined {
  // Once a plain run has done the work, repeating the firing would do it twice.
  const started = runs.filter(({ outcome }) => outcome !== 'missed');
  if (!isOpenFailure(decisiveRun(started))) return undefined;
  const last = decisiveRun(started.filter(isOfFiring));
  return last !== undefined && isOpenFailure(last) ? last.periodAt : undefined;
}

export const failedFiringText = (firingAt: number): string =>
  `The firing of ${formatTime(firingAt)} did not succeed, and a run with a new idempotency key may repeat what it has done.`;

/**
 * Why the command refuses a plain run after a firing has failed. Undefined if none has.
 * @param target the job's name and the table's flags
 */
export function newKeyText(job: JobStatus, target: string): string | undefined {
  const firingAt = failedFiring(job);
  if (firingAt === undefined) return undefined;
  const firing = new Date(firingAt).toISOString();
  return (
    `${failedFiringText(firingAt)} No run was requested. To finish that firing, use ` +
    `\`tenure job run ${target} --firing ${firing}\`. For a new run, give --new-key instead of --firing.`
  );
}

/** Where to find the output of a command that has failed under `tenure run`. The table has only how it ended. */
export function outputText({ error = '', host }: JobRun): string | undefined {
  if (host === undefined || !/^(\w+: )?the command (ended|was stopped)/.test(error)) return undefined;
  return `Its output is in the log of tenure run on ${host}.`;
}

/** The message for an operator after each action. */
export const AFTER_ACTION = {
  pause: pauseText,
  resume: resumeText,
  run: startText,
  rerun: startText,
};
