/** The text forms of a scheduled job, shared by `status`, `history`, `ls` and `job`. */
import { formatDuration, formatTime } from '../../base/durations.js';
import { isUnreadable } from '../../base/errors.js';
import { plainText } from '../../base/plain-text.js';
import type { Election } from '../../election/election.js';
import type { JobStatus } from '../../jobs/job-status.js';
import {
  firingsText,
  healthText,
  type JobView,
  jobViewOf,
  lastEnded,
  scheduleText,
  stateText,
  unfinishedAdvice,
  unfinishedCountText,
} from '../../jobs/job-view.js';
import type { JobRun } from '../../names/job-run.js';
import { asTable, factLines, MAX_COLUMN_CHARS, type Style } from './style.js';
import type { Terminal } from './terminal.js';

export async function readJob(election: Election): Promise<JobView | undefined> {
  const status = await election.jobStatus();
  return status && jobViewOf(status, Date.now());
}

/** For the commands that are about the election: a malformed run record is reported, and does not end them. */
export function readJobIfReadable(election: Election, note: Terminal['note']): Promise<JobView | undefined> {
  return readJob(election).catch((error: Error) => {
    if (!isUnreadable(error)) throw error;
    note(`tenure: ${error.message}`);
    return undefined;
  });
}

const COLOURS = { ok: 'green', paused: 'yellow', failed: 'red', overdue: 'red' } as const;

/**
 * The job's part of a status block.
 * @param target the job's name and the table's flags, for a command in the text
 */
export function jobFacts(job: JobView, target: string, style: Style): string[] {
  const { runs, requestedAt } = job;
  const running = runs.find(({ outcome }) => outcome === 'running');
  return [
    ...factLines('job', `${style[COLOURS[job.health]](stateText(job))}. ${healthText(job, target)}`, style),
    ...factLines('running', running && `on ${running.host ?? 'a host'}${sinceText(running.startedAt)}`, style),
    ...factLines('task', job.container && plainText(job.container.task ?? 'being launched'), style),
    ...factLines('requested', requestText(requestedAt), style),
    ...factLines('to rerun', job.reruns?.map(formatTime).join(', '), style),
    ...factLines('held', job.requestsParked && 'requests from before `tenure job pause` start after the resume', style),
    ...unfinishedFacts(job, target, style),
    ...factLines('schedule', scheduleText(job.schedule), style),
    ...factLines('next run', nextText(job), style),
  ];
}

/**
 * The unfinished firings, and the commands that deal with them.
 * @param target the job's name and the table's flags
 */
export function unfinishedFacts({ unfinished }: JobStatus, target: string, style: Style): string[] {
  const lines = unfinished && [...unfinished.map(firingsText), ...unfinishedAdvice(unfinished, target)];
  return factLines('unfinished', lines, style);
}

const requestText = (at: number | undefined): string | undefined =>
  at === undefined ? undefined : `a run at ${relative(at)}, which no host has started yet`;

const sinceText = (at: number | undefined): string => (at === undefined ? '' : `, since ${relative(at)}`);

function nextText({ nextAt, pausedAt }: JobView): string {
  if (nextAt !== undefined) return relative(nextAt);
  return pausedAt === undefined ? 'unknown' : 'none while paused';
}

function relative(at: number): string {
  const ms = at - Date.now();
  return `${formatTime(at)}, ${ms > 0 ? `in ${formatDuration(ms)}` : `${formatDuration(-ms)} ago`}`;
}

/** A table of runs. It has a column of errors only if there is one. */
export function runTable(runs: readonly JobRun[], style: Style): string[] {
  if (runs.length === 0) return [];
  const head = ['FIRING', 'TRY', 'OUTCOME', 'TOOK', 'HOST', ...(runs.some(({ error }) => error) ? ['ERROR'] : [])];
  const rows = runs.map((run) => [
    formatTime(run.periodAt),
    run.requested ? (run.requestedAt === undefined ? 'requested' : 'rerun') : String(run.try ?? '-'),
    ...outcomeCells(run),
    run.error ?? '',
  ]);
  return asTable(head, rows, style);
}

function outcomeCells({ outcome, count = 1, durationMs, host = '-' }: JobRun): string[] {
  return [
    count > 1 ? `${outcome} (${count} firings)` : outcome,
    durationMs === undefined ? '-' : formatDuration(durationMs),
    plainText(host, MAX_COLUMN_CHARS),
  ];
}

/** A table with a row for each job. It has columns of unfinished firings and of errors only if there are any. */
export function jobTable(jobs: ReadonlyMap<string, JobView>, style: Style): string[] {
  const hasErrors = [...jobs.values()].some((job) => lastEnded(job)?.error);
  const hasUnfinished = [...jobs.values()].some((job) => job.unfinished);
  const head = [
    'JOB',
    'STATE',
    ...(hasUnfinished ? ['UNFINISHED'] : []),
    'SCHEDULE',
    'NEXT RUN',
    'LAST RUN',
    'OUTCOME',
    'TOOK',
    'HOST',
  ];
  const rows = [...jobs].map(([name, job]) => {
    const last = lastEnded(job);
    return [
      name,
      stateText(job),
      ...(hasUnfinished ? [job.unfinished ? unfinishedCountText(job.unfinished) : '-'] : []),
      plainText(scheduleText(job.schedule), MAX_COLUMN_CHARS),
      job.nextAt === undefined ? '-' : formatTime(job.nextAt),
      ...(last === undefined ? ['-', '-', '-', '-'] : [formatTime(last.periodAt), ...outcomeCells(last)]),
      plainText(last?.error ?? '', MAX_COLUMN_CHARS),
    ];
  });
  return asTable(hasErrors ? [...head, 'ERROR'] : head, rows, style);
}
