/**
 * The decisions of the option `catchUpMs`.
 *
 * A missed firing is caught up as a regular firing, and is never older than the record's latest one. The record's
 * `periodAt` therefore only rises, and the rule that keeps a firing from repeating holds on hosts of every release.
 */
import { isFarAhead, nextToRun, ranAheadUntil } from './clock-ahead.js';
import { plausible } from './due.js';
import type { Job } from './job-options.js';
import type { FiringRange, RunRecord } from './run-record.js';
import { listUpTo, nextUnfinished } from './unfinished.js';

/**
 * The oldest unfinished firing that is within the window and has a try left.
 * @param latest the firing that a host without the option would start
 */
export function firingToCatchUp(last: RunRecord, job: Job, latest: number, wall: number): number | undefined {
  const { catchUpSince, periodAt, tries } = last;
  if (job.catchUpMs === undefined || catchUpSince === undefined) return undefined;
  if (last.pausedAt !== undefined || job.suspended) return undefined;
  const hasTriesLeft = tries > 0 && tries < job.maxTries;
  // An operator pauses and resumes a job to skip every firing until then.
  const resumedAt = plausible(last.resumedAt, wall);
  const after = Math.max(hasTriesLeft ? periodAt - 1 : periodAt, wall - job.catchUpMs - 1, catchUpSince, resumedAt);
  const { ranges } = listUpTo(last, latest, wall);
  for (let firing = nextUnfinished(ranges, after); firing !== undefined && firing <= (job.at ?? wall);) {
    // A firing that ran ahead of its time and failed is listed, but the record no longer counts its tries.
    const startedUntil = ranAheadUntil(last, firing);
    if (startedUntil === undefined) return firing;
    firing = nextUnfinished(ranges, startedUntil);
  }
  return undefined;
}

/**
 * The series of consecutive firings that have started, once `periodAt` has. A host whose clock is ahead catches up on
 * the future, with more firings than the history holds, and `unblockJob()` must know them all.
 */
export function startedSeries(last: RunRecord, job: Job, periodAt: number): FiringRange | undefined {
  if (job.catchUpMs === undefined) return undefined;
  const series = last.unfinished?.started;
  const next = series && nextToRun(last, job.calendar, series.until);
  const continues = series !== undefined && (periodAt === series.until || periodAt === next);
  return { from: continues ? series.from : periodAt, until: periodAt };
}

/** The change that records whether the hosts have the option, or undefined if the record is right. */
export function catchUpToRecord({ catchUpSince }: RunRecord, job: Job, wall: number): Partial<RunRecord> | undefined {
  if (job.catchUpMs === undefined) return catchUpSince === undefined ? undefined : { catchUpSince: undefined };
  return catchUpSince === undefined || isFarAhead(catchUpSince, wall) ? { catchUpSince: wall } : undefined;
}
