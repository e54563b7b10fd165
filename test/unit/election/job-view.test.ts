/** The health of a job, and the words for it. */
import { expect, test } from 'vitest';
import { jobStatusOf } from '../../../lib/election/jobs/job-status.js';
import { AFTER_ACTION, healthText, jobViewOf, runText, stateText } from '../../../lib/election/jobs/job-view.js';
import type { JobRun, RunRecord } from '../../../lib/election/jobs/run-record.js';

const HOUR = 3_600_000;

/** An hourly job, some minutes after the firing of its last run. @param outcomes newest first */
function viewOf(outcomes: JobRun['outcome'][], minutes: number, more: Partial<RunRecord> = {}) {
  const term = outcomes.length;
  const history = outcomes.map((outcome, n) => ({ periodAt: (term - n) * HOUR, outcome, term: term - n }));
  const schedule = { periodMs: HOUR, since: 0 };
  const record = { periodAt: term * HOUR, tries: 0, state: 'done', term, mark: 'm', history, schedule, ...more };
  const now = term * HOUR + minutes * 60_000;
  return jobViewOf(jobStatusOf(record, { term, holder: 'ada', renewedAt: now, leaseMs: 10_000 }, now), now);
}

test.each([
  [viewOf([], 59), 'ok', 'waiting', 'has not run yet'],
  [viewOf([], 63), 'overdue', 'overdue', 'check that a host is running'],
  [viewOf(['done', 'failed'], 61), 'ok', 'ok', 'succeeded'],
  [viewOf(['done'], 63), 'overdue', 'overdue', '02:00:00Z has not started'],
  [viewOf(['done'], 63, { pausedAt: HOUR }), 'paused', 'paused', 'until the job is resumed'],
  [viewOf(['timeout', 'done'], 1), 'failed', 'failed', 'timed out'],
  [viewOf(['missed', 'done'], 1), 'failed', 'failed', 'was missed'],
  [viewOf(['running', 'done'], 1), 'ok', 'running', 'succeeded'],
  [viewOf(['running', 'crashed'], 1), 'failed', 'failed, running', 'crashed'],
  [viewOf(['running', 'done'], 63), 'overdue', 'overdue, running', 'an earlier run has not ended'],
  [viewOf(['running'], 1), 'ok', 'running', 'The first run is in progress'],
  [viewOf(['done'], 63, { pausedAt: HOUR, pausedBy: 'deployment' }), 'paused', 'paused', 'deployed without'],
])('case %#', (job, health, state, explanation) => {
  expect([job.health, stateText(job)]).toEqual([health, state]);
  expect(healthText(job)).toContain(explanation);
});

test.each([
  [{ outcome: 'missed', count: 3 }, '3 firings were missed, the last at 1970-01-01 01:00:00Z'],
  [{ outcome: 'done', requested: true, requestedAt: 2 * HOUR }, 'the rerun for 1970-01-01 01:00:00Z succeeded'],
  [{ outcome: 'postponed' }, 'the run for 1970-01-01 01:00:00Z postponed'], // as a later release might record it
  [
    { outcome: 'failed', try: 2, host: 'ada', durationMs: 4_000, error: 'The disk is full.' },
    'try 2 of the run for 1970-01-01 01:00:00Z failed on ada after 4.0 s: The disk is full.',
  ],
])('the run %j in words', (run, text) => {
  expect(runText({ periodAt: HOUR, ...run })).toBe(text);
});

test.each([
  ['run', { state: 'done' }, /when it next reads the table/],
  ['run', { state: 'running' }, /after the run in progress/],
  ['rerun', { state: 'failed', heldUntil: HOUR }, /after the hold, which ends at 1970-01-01 01:00:00Z/],
  ['pause', { state: 'running' }, /^The run in progress continues/],
  ['pause', { state: 'paused' }, /^Firings are skipped/],
  ['resume', { nextAt: HOUR }, /next firing, 1970-01-01 01:00:00Z/],
  ['resume', { suspended: true }, /^The job is suspended/],
])('after `%s` on the job %j, the operator is told what happens next', (action, status, text) => {
  expect(AFTER_ACTION[action](status)).toMatch(text);
});
