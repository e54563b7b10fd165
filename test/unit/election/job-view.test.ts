/** The health of a job, and the words for it. */
import { expect, test } from 'vitest';
import { jobStatusOf } from '../../../lib/election/jobs/job-status.js';
import { healthText, jobViewOf, stateText } from '../../../lib/election/jobs/job-view.js';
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
])('case %#', (job, health, state, explanation) => {
  expect([job.health, stateText(job)]).toEqual([health, state]);
  expect(healthText(job)).toContain(explanation);
});
