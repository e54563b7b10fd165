/** The checks of jobs and CloudWatch in `npm run e2e -- --aws`, which the emulator can neither pass nor fail. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { JobRun, JobStatus } from '../../../lib/index.js';
import { checkFailureAlarm, checkQuietStart } from '../../e2e/aws/account/alarms.js';
import type { Call, Checking } from '../../e2e/aws/account/checking.js';
import { checkDashboard, DASHBOARD_CHECKS } from '../../e2e/aws/account/dashboard.js';
import { deleteCluster } from '../../e2e/aws/account/ecs-cluster.js';
import { checkBlockingJob, checkRequestedRun, type Job } from '../../e2e/aws/account/job-runs.js';
import { type Line, Report } from '../../e2e/aws/report.js';
import {
  alarmsStandIn,
  ClusterStandIn,
  type DashboardFaults,
  dashboardStandIn,
  type StandInAlarm,
} from '../../support/account-run/stand-ins.js';
import { startVirtualTime } from '../../support/virtual-time.js';

beforeEach(startVirtualTime);

const denied: Call = () => Promise.reject(new Error('AccessDenied'));
const inMinutes = (count: number) => Date.now() + count * 60_000;

async function linesOf(call: Call, check: (checking: Checking) => Promise<unknown>, isEmulated = false) {
  const report = new Report(() => {});
  await check({ report, call, isEmulated });
  return report.lines;
}
const outcomesOf = (lines: readonly Line[]) => lines.map(({ outcome }) => outcome);

describe('a run of a job', () => {
  /** @param runs newest first */
  function jobWith(...runs: Partial<JobRun>[]): Job {
    const endsAt = inMinutes(3);
    const jobStatus = async () =>
      ({ runs: Date.now() < endsAt ? [{ outcome: 'running' }] : runs }) as unknown as JobStatus;
    return { name: 'job', jobStatus, requestRun: jobStatus };
  }
  const blocked = { outcome: 'done', durationMs: 40_010 } as const;

  it.each<[string, Partial<JobRun>[], string]>([
    ['is done', [blocked], 'passed'],
    ['did not outlast the lease', [{ outcome: 'done', durationMs: 5 }], 'failed'],
    ['lost its lease, although the next one did not', [blocked, { ...blocked, outcome: 'crashed' }], 'failed'],
    ['never ends', [{ outcome: 'running' }], 'failed'],
  ])('that blocks and %s', async (_, runs, outcome) => {
    const lines = await linesOf(denied, (checking) => checkBlockingJob(checking, jobWith(...runs)));
    expect(outcomesOf(lines)).toEqual([outcome]);
  });

  it('that blocks is not failed for looking crashed to a clock that is ahead', async () => {
    const endsAt = inMinutes(1);
    const jobStatus = async () => ({ runs: [Date.now() < endsAt ? { outcome: 'crashed' } : blocked] }) as never;
    const lines = await linesOf(denied, (checking) => checkBlockingJob(checking, { ...jobWith(), jobStatus }));
    expect(outcomesOf(lines)).toEqual(['passed']);
  });

  it.each([
    ['succeeds', { outcome: 'done' }, 'passed'],
    ['succeeds', { outcome: 'failed', error: 'Exit code 1' }, 'failed'],
    ['fails', { outcome: 'failed', error: 'Exit code 3' }, 'passed'],
    ['fails', { outcome: 'failed', error: 'TaskFailedToStart: CannotPullContainerError' }, 'failed'],
    ['fails', { outcome: 'done' }, 'failed'],
    ['returns', { outcome: 'done', durationMs: 5_200 }, 'passed'],
    ['returns', { outcome: 'done', durationMs: 40 }, 'failed'],
    ['returns', { outcome: 'failed', durationMs: 5_200 }, 'failed'],
    ['raises', { outcome: 'failed', error: 'RuntimeError: The printer upstairs is empty.' }, 'passed'],
    ['raises', { outcome: 'failed', error: 'AccessDeniedException' }, 'failed'],
    ['raises', { outcome: 'done' }, 'failed'],
  ] as const)('whose work %s, with %o, has %s', async (name, run, outcome) => {
    const lines = await linesOf(denied, (checking) => checkRequestedRun(checking, name, jobWith(run)));
    expect(outcomesOf(lines)).toEqual([outcome]);
  });
});

describe('the alarms', () => {
  type States = readonly (readonly [minute: number, state: 'OK' | 'ALARM'])[];
  const alarm = (of: string, states: States): StandInAlarm => ({
    metric: 'JobFailed',
    of,
    states: states.map(([minute, state]) => [inMinutes(minute), state]),
  });
  const calm: States = [[10, 'OK']];
  const firesAt = (minute: number): States => [
    [minute, 'ALARM'],
    [minute + 1, 'OK'],
  ];

  it.each<[string, States, States, string[]]>([
    ['only the failed job fires', firesAt(2), calm, ['passed', 'passed']],
    ['none fires', calm, calm, ['failed', 'passed']],
    ['it fired before the failure, and has cleared', firesAt(-3), calm, ['failed', 'failed']],
    ['another fires instead', calm, firesAt(2), ['failed', 'failed']],
    ['another fires at the end of its warm-up', firesAt(2), firesAt(10), ['passed', 'failed']],
    ['another is never evaluated', firesAt(2), [], ['passed', 'unchecked']],
  ])('if %s', async (_, fails, succeeds, outcomes) => {
    const call = alarmsStandIn({ a: alarm('fails', fails), b: alarm('succeeds', succeeds) });
    const failure = { metric: 'JobFailed', of: 'fails', since: Date.now() };
    const lines = await linesOf(call, async (checking) => {
      await checkFailureAlarm(checking, ['a', 'b'], failure);
      await checkQuietStart(checking, ['a', 'b'], [failure]);
    });
    expect(outcomesOf(lines)).toEqual(outcomes);
  });

  it.each([[[]], [['a', 'absent']]])('are not quiet for being absent: %j', async (names) => {
    const call = alarmsStandIn({ a: alarm('job', calm) });
    expect(outcomesOf(await linesOf(call, (checking) => checkQuietStart(checking, names, [])))).toEqual(['failed']);
  });
});

describe('the dashboard', () => {
  const names =
    'LeaderSeen Candidates Ticks HeartbeatLatency LeaseLeft Term Duration ConsumedWriteCapacityUnits TermFell';
  const metrics = names.split(' ').map((name) => ['Tenure', name, 'Election', 'e', { period: 60, stat: 'Sum' }]);
  const logs = ['Leader', 'Since', 'Last failover', 'Leader history'].map((title) => ({
    title,
    query: `SOURCE 'one' | SOURCE 'two' | fields holder\n| filter widget = "${title}"`,
  }));
  const body = JSON.stringify({ widgets: [{ metrics }, ...logs].map((properties) => ({ properties })) });
  const check = (checking: Checking) => checkDashboard(checking, 'board', async () => 'leader');

  it.each<[DashboardFaults, string[]]>([
    [{}, []],
    [{ withoutData: 'TermFell' }, []],
    [{ withoutData: 'Term' }, [DASHBOARD_CHECKS.arrive]],
    [{ forbidden: 'TermFell' }, [DASHBOARD_CHECKS.metrics]],
    [{ failing: 'Last failover' }, [DASHBOARD_CHECKS.logs]],
    [{ stale: 'Since' }, [DASHBOARD_CHECKS.leader]],
  ])('with %o fails %j', async (faults, failed) => {
    const lines = await linesOf(dashboardStandIn(body, 'leader', faults), check);
    const expected = Object.values(DASHBOARD_CHECKS).map((what) => [what, failed.includes(what) ? 'failed' : 'passed']);
    expect(Object.fromEntries(lines.map(({ what, outcome }) => [what, outcome]))).toEqual(Object.fromEntries(expected));
  });

  it('fails each check if it cannot be read', async () => {
    expect(outcomesOf(await linesOf(denied, check))).toEqual(Array(4).fill('failed'));
  });

  it('passes no check on the emulator', async () => {
    const lines = await linesOf(dashboardStandIn(body, 'leader', {}), check, true);
    expect(outcomesOf(lines)).toEqual(Array(4).fill('unchecked'));
  });
});

describe('the removal of a cluster', () => {
  it('outlasts a running task and one that starts meanwhile, and can be repeated', async () => {
    const cluster = new ClusterStandIn();
    cluster.start();
    cluster.lateTasks = 1;
    await deleteCluster(cluster.call, 'cluster');
    const hasStopped = [...cluster.tasks.values()].map((at) => at <= Date.now());
    expect([cluster.status, hasStopped]).toEqual(['INACTIVE', [true, true]]);
    await deleteCluster(cluster.call, 'cluster');
  });

  it('gives up with the reason', async () => {
    await expect(deleteCluster(denied, 'cluster')).rejects.toThrow('AccessDenied');
  });
});
