/** Derives a job's metrics from its run record alone, for a job whose hosts emit none. */
import type { Clock } from '../../base/clock.js';
import type { JobStatus } from '../../jobs/job-status.js';
import { spans } from '../../jobs/unfinished.js';
import { type JobMetricName, MAX_TICK_DELAY_MS } from '../../names/job-metrics.js';
import type { JobRun } from '../../names/job-run.js';
import { isFailure, jobMetricsOf } from './metrics.js';

/** How long a try that a shutdown has interrupted may wait for its retry. A deployment may have to start a host first. */
const RETRY_WAIT_MS = 5 * 60_000;
/** After a longer gap, another execution environment has made the checks in between. */
const MAX_GAP_MS = 5 * 60_000;

/** The result of one check. */
export interface JobFinding {
  /** Undefined if the job has no record. */
  readonly status: JobStatus | undefined;
  readonly metrics: Record<JobMetricName, number>;
}

export class JobChecker {
  /** The time of the previous check, and the term of the latest failure that was known then. */
  #last: { readonly at: number; readonly failedTerm: number } | undefined;

  constructor(
    private readonly read: () => Promise<JobStatus | undefined>,
    private readonly clock: Clock,
  ) {}

  /** @throws TenureError if the record cannot be read */
  async check(): Promise<JobFinding> {
    const status = await this.read();
    const { wall } = this.clock.now();
    const judged = status && withoutInterruptions(status, wall);
    const metrics = jobMetricsOf(judged, wall);
    // A success since the previous check must not hide a failure.
    const failure = judged?.runs.find((run) => isFailure(run) && !run.dismissed);
    if (failure !== undefined && this.#isNew(failure, wall)) metrics.JobFailed = 1;
    this.#last = { at: wall, failedTerm: failure?.term ?? 0 };
    return { status, metrics };
  }

  #isNew(failure: JobRun, wall: number): boolean {
    const last = this.#last;
    if (last !== undefined && wall - last.at <= MAX_GAP_MS) return (failure.term ?? 0) > last.failedTerm;
    return wall - endOf(failure) <= MAX_TICK_DELAY_MS;
  }
}

/** A try that has crashed has no recorded end, so its start stands in. */
const endOf = ({ periodAt, startedAt = periodAt, durationMs = 0 }: JobRun): number => startedAt + durationMs;

/** Leaves out each try that a shutdown has interrupted, if its firing was tried again, or still may be. */
function withoutInterruptions(status: JobStatus, wall: number): JobStatus {
  const { behind, ...rest } = status;
  const { runs, unfinished = [] } = rest;
  const interruptions = runs.filter((run, index) => {
    if (!run.interrupted) return false;
    if (index === 0) return wall - endOf(run) < RETRY_WAIT_MS;
    // The history keeps its latest failure longer than the retry that has finished that firing.
    if (!run.requested && !unfinished.some((range) => spans(range, run.periodAt))) return true;
    return runs.slice(0, index).some(({ periodAt }) => periodAt === run.periodAt);
  });
  // A firing is listed as unfinished until its retry succeeds.
  const isBehind = unfinished.some(
    ({ from, until }) => from !== until || interruptions.every(({ periodAt }) => periodAt !== from),
  );
  return { ...rest, runs: runs.filter((run) => !interruptions.includes(run)), ...(behind && isBehind && { behind }) };
}
