/** Checks the runs of deployed jobs, through the API that an operator has. */
import type { Election, JobRun, JobStatus } from '../../../../lib/index.js';
import { FUNCTION_MS, LEASE_MS } from '../blocking-job/timing.js';
import type { Provoked } from './alarms.js';
import { attempt, type Checking, settle } from './checking.js';

export const KEEPS_LEASE = 'a job that blocks its event loop for longer than its lease keeps the lease';
export const CONTAINER_CHECKS = {
  succeeds: 'a container that gets its variables and exits with 0 is done',
  fails: 'a container that exits with 3 has failed, with that code',
};
export const FUNCTION_CHECKS = {
  returns: 'a job waits for its Python function, and is done when that returns',
  raises: 'a Python function that gets its payload and raises has failed, with that message',
};
const REQUESTED_CHECKS = { ...CONTAINER_CHECKS, ...FUNCTION_CHECKS };

const EXPECTED = {
  succeeds: ({ outcome }: JobRun) => outcome === 'done',
  // A task that could not start has failed too.
  fails: ({ outcome, error = '' }: JobRun) => outcome === 'failed' && /\bexit code 3\b/i.test(error),
  returns: ({ outcome, durationMs = 0 }: JobRun) => outcome === 'done' && durationMs >= FUNCTION_MS,
  raises: ({ outcome, error = '' }: JobRun) => outcome === 'failed' && error.includes('The printer upstairs is empty'),
};
const NO_TICK = 'No tick has reached the job.';
/** A new schedule's first tick, and a few more for a role that is still propagating. */
const TICK_LIMIT_MS = 5 * 60_000;
/** A tick, the work, and for a task its start, its end and another tick. */
const RUN_LIMIT_MS = 9 * 60_000;

export type Job = Pick<Election, 'name' | 'jobStatus' | 'requestRun'>;

/** The oldest try that has ended. A later one must not make up for it. */
export const firstEnded = (status: JobStatus | undefined): JobRun | undefined =>
  status?.runs.findLast(({ outcome }) => outcome !== 'running' && outcome !== 'missed');

/** The job's alarm is right to fire after a run that has failed, whether or not it should have. */
export const failuresOf = (job: Job, run: JobRun | undefined): Provoked[] =>
  run === undefined || run.outcome === 'done'
    ? []
    : [{ metric: 'JobFailed', of: job.name, since: run.startedAt ?? run.periodAt }];

/** @returns the run's failure, if any */
export async function checkBlockingJob({ report }: Checking, job: Job): Promise<Provoked[]> {
  let run: JobRun | undefined;
  await attempt(report, KEEPS_LEASE, async () => {
    const hasEnded = (status: JobStatus | undefined) => {
      const first = firstEnded(status);
      // Until the next try has recorded it, a crash is only inferred from this machine's clock.
      return first !== undefined && (first.outcome !== 'crashed' || first !== status?.runs[0]);
    };
    const status = await settle(() => job.jobStatus(), hasEnded, RUN_LIMIT_MS);
    run = firstEnded(status);
    const hasKept = run?.outcome === 'done' && (run.durationMs ?? 0) > LEASE_MS;
    report.check(KEEPS_LEASE, hasKept, run ?? status ?? NO_TICK);
  });
  return failuresOf(job, run);
}

/** Requests one run, which the job's next tick starts. */
export async function requestRun(job: Job): Promise<void> {
  if (!(await settle(() => job.jobStatus(), Boolean, TICK_LIMIT_MS))) throw new Error(NO_TICK);
  await job.requestRun();
}

/** @returns the run's failure, if any */
export async function checkRequestedRun(
  { report, isEmulated }: Checking,
  name: keyof typeof REQUESTED_CHECKS,
  job: Job,
): Promise<Provoked[]> {
  const what = REQUESTED_CHECKS[name];
  const read = () => job.jobStatus();
  const runsForEver = (status: JobStatus | undefined) => isEmulated && status?.container?.task !== undefined;
  let run: JobRun | undefined;
  await attempt(report, what, async () => {
    await requestRun(job);
    const status = await settle(read, (one) => firstEnded(one) !== undefined || runsForEver(one), RUN_LIMIT_MS);
    run = firstEnded(status);
    if (runsForEver(status)) report.unchecked(what, 'its task has started, but the emulator runs no container');
    else report.check(what, run !== undefined && EXPECTED[name](run), run ?? status);
  });
  return failuresOf(job, run);
}
