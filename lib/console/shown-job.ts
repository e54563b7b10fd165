/** A job's status in the words of the console's page. */
import { formatTime } from '../base/durations.js';
import type { JobStatus } from '../jobs/job-status.js';
import {
  failedFiring,
  failedFiringText,
  firingsText,
  healthText,
  isOfFiring,
  type JobView,
  jobViewOf,
  outputText,
  scheduleText,
  stateText,
  unfinishedCountText,
} from '../jobs/job-view.js';
import { spanOf } from '../jobs/operator-actions.js';
import { decisiveRun, isOpenFailure } from '../jobs/run-history.js';
import type { UnfinishedFirings } from '../jobs/run-record.js';
import { isUnfinished, nextUnfinished, without } from '../jobs/unfinished.js';
import type { RepeatableFiring, ShownBacklog, ShownJob } from './console-events.js';

/** A range can have millions of firings. */
const MAX_BUTTONS = 20;

const HEADLINES: Readonly<Record<string, string>> = {
  waiting: 'Waiting for the first run',
  ok: 'The last run succeeded',
  running: 'Running',
  failed: 'The last run failed',
  overdue: 'Overdue',
  paused: 'Paused',
  'failed, running': 'Running after a failure',
  'overdue, running': 'Overdue, still running',
  'paused, running': 'Paused, a run is in progress',
};

/** @param target the job's name and the table's flags, for the commands that the page shows */
export function shownJob(status: JobStatus, target: string, now: number): ShownJob {
  const job = jobViewOf(status, now);
  const words = {
    headline: headlineOf(job),
    state: stateText(job),
    health: healthText(job, target),
    schedule: scheduleText(job.schedule),
  };
  const failedAt = failedFiring(job);
  return {
    ...job,
    words,
    repeatable: repeatableOf(job),
    outputs: job.runs.map(outputText),
    failed: failedAt === undefined ? undefined : { at: failedAt, text: failedFiringText(failedAt) },
    backlog: job.unfinished && backlogOf(job.unfinished),
  };
}

function headlineOf(job: JobView): string {
  const state = stateText(job);
  const last = decisiveRun(job.runs);
  if (state === 'failed' && !isOpenFailure(last)) return 'Firings are unfinished';
  if (state === 'ok' && last?.dismissed) return 'The last failure was dismissed';
  return state === 'failed' && last?.outcome === 'missed' ? 'A firing was missed' : HEADLINES[state]!;
}

function repeatableOf({ runs, unfinished = [] }: JobView): RepeatableFiring[] {
  return runs.flatMap((latest, run) => {
    const own = runs.filter((one) => isOfFiring(one) && one.periodAt === latest.periodAt);
    if (own[0] !== latest || latest.outcome === 'running') return [];
    if (own.some(({ outcome }) => outcome === 'done')) return { run, warning: 'This firing has already succeeded.' };
    const isListed = isUnfinished(unfinished, latest.periodAt);
    return { run, warning: isListed ? undefined : 'This firing is not listed as unfinished.' };
  });
}

function backlogOf(ranges: readonly UnfinishedFirings[]): ShownBacklog {
  const firings: ShownBacklog['firings'][number][] = [];
  const others: ShownBacklog['others'][number][] = [];
  for (const range of ranges) {
    let rest: readonly UnfinishedFirings[] = [range];
    for (let at = nextUnfinished(rest, -1); at !== undefined && firings.length < MAX_BUTTONS;) {
      firings.push({ at, text: formatTime(at), why: range.why });
      rest = without(rest, at);
      at = nextUnfinished(rest, at);
    }
    others.push(...rest.map((one) => ({ from: one.from, until: one.until, text: firingsText(one) })));
  }
  return { count: unfinishedCountText(ranges), firings, others, span: spanOf(ranges) };
}
