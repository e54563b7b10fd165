/** The end of an operator's pause of a job: the wait for its run, during which pending requests are held back. */

import { sleep } from '../base/clock.js';
import { readWhileWaiting } from '../base/read-while-waiting.js';
import { readNow } from '../candidate/request.js';
import { AgeTracker } from '../lease/observed-age.js';
import { versionKey } from '../lease/record.js';
import type { JobContext } from './context.js';
import { actOnJob, PARK_REQUESTS, readJob } from './job-control.js';
import { type JobStatus, mayBeWorking } from './job-status.js';

/** How often an operator reads the job while waiting. */
export const JOB_POLL_MS = 500;

export interface PauseWait {
  readonly timeoutMs: number;
  /** Called once, if there is a run to wait for. */
  readonly onWait: () => void;
  /** Ends the wait as its timeout does, and holds back no request afterwards. */
  readonly signal?: AbortSignal;
}

export interface PauseEnd {
  /** Only `idle` says that nothing of the job is working, or will start. */
  readonly is: 'idle' | 'resumed' | 'removed' | 'timedOut';
  /** The last status that was read. */
  readonly job: JobStatus;
}

/** @param paused the status after the pause */
export async function untilIdle(context: JobContext, paused: JobStatus, wait: PauseWait): Promise<PauseEnd> {
  const { clock } = context;
  const until = clock.now().mono + wait.timeoutMs;
  const tryOnce = <T>(request: () => Promise<T>) => readWhileWaiting(until, request, clock);
  const mayBeAlive = watchCrashedRun(context);
  const isBusy = async (job: JobStatus) => mayBeWorking(job) || ((await tryOnce(() => mayBeAlive(job))) ?? true);
  let job = paused;
  let isWaiting = false;
  while (job.pausedAt !== undefined) {
    // A host would start a pending request right after its run, or whenever it is back.
    const hasRequests = job.requestedAt !== undefined || job.reruns !== undefined;
    if (hasRequests && !wait.signal?.aborted) {
      const parked = await tryOnce(() => actOnJob(context, PARK_REQUESTS));
      if (parked === undefined) {
        await sleep(clock, JOB_POLL_MS);
        continue;
      }
      job = parked;
      if (job.pausedAt === undefined) break;
    }
    if (!(await isBusy(job)) && !wait.signal?.aborted) return { is: 'idle', job };
    if (clock.now().mono >= until || wait.signal?.aborted) return { is: 'timedOut', job };
    if (!isWaiting) wait.onWait();
    isWaiting = true;
    await sleep(clock, JOB_POLL_MS);
    const read = (await tryOnce(async () => ({ job: await readJob(context) }))) ?? { job };
    if (read.job === undefined) return { is: 'removed', job };
    job = read.job;
  }
  return { is: 'resumed', job };
}

/**
 * A status calls a run crashed by comparing wall clocks, which may be wrong. The returned function says that such a run
 * may be alive until its lease is free, or has had no heartbeat for its whole length.
 */
function watchCrashedRun(context: JobContext): (job: JobStatus) => Promise<boolean> {
  const ages = new AgeTracker(context.timings.drift);
  return async ({ runs }) => {
    if (!runs.some(({ outcome }) => outcome === 'crashed')) return false;
    const lease = await readNow(context);
    if (lease?.holder === undefined || !runs.some((run) => run.term === lease.term && run.outcome === 'crashed'))
      return false;
    const hasExpired = ages.beginRead(context.clock.now());
    return !hasExpired(versionKey(lease), lease.leaseMs);
  };
}
