/** What an operator is told about a job: its health, its unfinished firings, and the result of an action. */
import { describe, expect, test } from 'vitest';
import { type JobStatus, OVERDUE_MS } from '../../../lib/jobs/job-status.js';
import {
  AFTER_ACTION,
  firingsText,
  healthText,
  jobViewOf,
  newKeyText,
  stateText,
  unfinishedCountText,
} from '../../../lib/jobs/job-view.js';
import type { UnfinishedFirings } from '../../../lib/jobs/run-record.js';
import type { JobRun } from '../../../lib/names/job-run.js';

const FIRING = Date.UTC(2026, 2, 1, 9);
const jobWith = (fields: Partial<JobStatus>): JobStatus => ({ state: 'done', runs: [], ...fields }) as JobStatus;
const firing = (outcome: JobRun['outcome']): JobRun => ({ periodAt: FIRING, outcome });
const plainRun = (outcome: JobRun['outcome']): JobRun => ({ periodAt: FIRING + 5_000, outcome, requested: true });
const rerun = (outcome: JobRun['outcome']): JobRun => ({ ...firing(outcome), requested: true, requestedAt: 1 });

const NOW = FIRING + OVERDUE_MS + 1;
const RUNNING = { state: 'running' } as const;
const lastTry = { ...firing('failed'), try: 2, host: 'ada', durationMs: 4_000, error: 'The disk is full.' };

test.for<[Partial<JobStatus>, string, string]>([
  [{}, 'ok', 'The job has not run yet.'],
  [RUNNING, 'running', 'The first run is in progress.'],
  [{ runs: [firing('done')] }, 'ok', 'The run for 2026-03-01 09:00:00Z succeeded.'],
  [{ runs: [plainRun('done')] }, 'ok', 'The run requested at 2026-03-01 09:00:05Z succeeded.'],
  [{ runs: [rerun('done')] }, 'ok', 'The rerun for 2026-03-01 09:00:00Z succeeded.'],
  [{ runs: [lastTry] }, 'failed', 'Try 2 of the run for 2026-03-01 09:00:00Z failed on ada after 4.0 s: The disk'],
  [{ ...RUNNING, runs: [firing('running'), firing('crashed')] }, 'failed, running', 'crashed.'],
  [{ runs: [{ ...firing('timeout'), dismissed: true }] }, 'ok', 'timed out. An operator has dismissed that.'],
  [{ runs: [firing('missed')] }, 'failed', 'The firing of 2026-03-01 09:00:00Z was missed.'],
  [{ runs: [{ ...firing('missed'), count: 3 }] }, 'failed', '3 firings were missed, the last at'],
  [{ behind: true, runs: [firing('done')] }, 'failed', 'Not every firing has succeeded.'],
  [{ dueAt: FIRING + 1 }, 'ok', 'The job has not run yet.'],
  [{ dueAt: FIRING }, 'overdue', 'check that a host is running'],
  [{ ...RUNNING, dueAt: FIRING }, 'overdue, running', 'an earlier run has not ended'],
  [{ dueAt: FIRING, heldUntil: NOW }, 'overdue', 'has not started. The job is held until'],
  [{ blockedUntil: NOW }, 'overdue', '`tenure job unblock nightly`'],
  [{ pausedAt: FIRING, dueAt: FIRING }, 'paused', 'Firings are skipped from 2026-03-01 09:00:00Z'],
  [{ pausedAt: FIRING, suspended: true }, 'paused', 'deployed without `suspended`'],
  [{ electionPausedBy: 'ada', pausedAt: FIRING }, 'paused', 'Only `tenure resume nightly` ends that.'],
])('a job with %j is %s', ([fields, state, reason]) => {
  const view = jobViewOf(jobWith(fields), NOW);
  expect(stateText(view)).toBe(state);
  expect(healthText(view, 'nightly')).toContain(reason);
});

describe('unfinished firings', () => {
  const HOUR = 3_600_000;
  const one: UnfinishedFirings = { from: FIRING, until: FIRING, why: 'failed' };
  const three = { ...one, until: FIRING + 2 * HOUR, schedule: { periodMs: HOUR } };
  const countless = { ...one, until: FIRING + 9_000 * HOUR, schedule: { cron: '* * * * *', timeZone: 'UTC' } };
  const unknown = { ...three, why: 'unknown' as const };

  test.for<[UnfinishedFirings, RegExp]>([
    [one, /^1 failed: 2026-03-01 09:00:00Z$/],
    [three, /^3 failed: 2026-03-01 09:00:00Z to 2026-03-01 11:00:00Z$/],
    [{ ...three, schedule: undefined }, /^some failed/],
    [countless, /^at least \d+ failed/],
    [unknown, /^unknown, so any may have succeeded/],
    [{ ...unknown, from: 0 }, /^unknown, because the stored list was damaged/],
  ])('%j reads as %s', ([range, text]) => {
    expect(firingsText(range)).toMatch(text);
  });

  test('have an exact count only if that of every range is known', () => {
    expect(unfinishedCountText([one, three])).toBe('4');
    expect(unfinishedCountText([three, unknown])).toBe('at least 3');
    expect(unfinishedCountText([countless])).toMatch(/^at least /);
    expect(unfinishedCountText([unknown])).toBe('unknown');
  });
});

test('a pause names a requested run only if one is pending', () => {
  expect(AFTER_ACTION.pause(jobWith({ requestedAt: 1 }))).toContain('still starts');
  expect(AFTER_ACTION.pause(jobWith({ reruns: [FIRING] }))).toContain('still starts');
  expect(AFTER_ACTION.pause(jobWith({}))).not.toContain('request');
});

describe('the refusal of a new idempotency key', () => {
  test.for<[string, JobRun[]]>([
    ['has failed', [firing('failed')]],
    ['has crashed', [firing('crashed')]],
    ['has failed, and so has a plain run', [plainRun('failed'), firing('failed')]],
    ['has failed twice', [rerun('failed'), firing('failed')]],
  ])('names the firing that %s', ([, runs]) => {
    const text = newKeyText(jobWith({ runs }), 'nightly --table prod');
    expect(text).toContain('`tenure job run nightly --table prod --firing 2026-03-01T09:00:00.000Z`');
  });

  test.for<[string, JobRun[]]>([
    ['nothing has run', []],
    ['the firing has succeeded', [firing('done')]],
    ['a rerun has succeeded', [rerun('done'), firing('failed')]],
    ['a plain run has done the work', [plainRun('done'), firing('failed')]],
    ['only a plain run has failed', [plainRun('failed'), firing('done')]],
  ])('is absent if %s', ([, runs]) => {
    expect(newKeyText(jobWith({ runs }), 'nightly')).toBeUndefined();
  });
});
