/** A job as an operator sees it. */

import { isPaused } from '../lease/reasons.js';
import type { LeaseRecord } from '../lease/record.js';
import type { JobRun } from '../names/job-run.js';
import { type JobSchedule, storedCalendar } from './calendar.js';
import { blockedUntil, isFarAhead, nextToRun } from './clock-ahead.js';
import { timeoutAt } from './container.js';
import { HOUR_MS, OVERDUE_MS, settledUntil } from './due.js';
import { nextOwed } from './owed.js';
import { unparkedIfResumed, withParked } from './parked-requests.js';
import { isHeld } from './remote.js';
import { asCrashed, decisiveRun, isOpenFailure, runsOf, unfinishedRun } from './run-history.js';
import {
  pendingRequest,
  pendingReruns,
  type RunRecord,
  type UnfinishedFirings,
  type UnfinishedList,
} from './run-record.js';
import { listNow, spans, without } from './unfinished.js';

export { OVERDUE_MS };

/** The state of a scheduled job. Times are in epoch ms. */
export interface JobStatus {
  /**
   * What the job is doing. The value is the first of the following that applies.
   *
   * - `running`: a try is in progress.
   * - `paused`: an operator has paused the job or its election, or it is deployed suspended.
   * - `overdue`: `dueAt` is more than two minutes ago, or `blockedUntil` is set.
   * - `waiting`: nothing has run yet.
   * - `done`: the last try has completed.
   * - `failed`: it has failed, timed out or crashed, the last firing was missed, or `behind` is set.
   */
  readonly state: 'running' | 'paused' | 'overdue' | 'waiting' | 'done' | 'failed';
  /** When the job runs. It is undefined if no host has recorded it, as when they pass `periodMs` with `at`. */
  readonly schedule: JobSchedule | undefined;
  /** Up to ten runs, newest first. They include the latest success and the latest failure. */
  readonly runs: readonly JobRun[];
  /** The next firing, unless the job is paused. */
  readonly nextAt: number | undefined;
  /** The oldest firing since the last run that should have started, and is still owed. None while it waits for a container. */
  readonly dueAt: number | undefined;
  /** When the job was paused; undefined unless it is paused. */
  readonly pausedAt: number | undefined;
  /** Set if the job is paused because it is deployed with `suspended`. Resuming does not end that. */
  readonly suspended?: true;
  /** The operator who has paused the job's election. Not even a requested run starts until `tenure resume`. */
  readonly electionPausedBy?: string;
  /**
   * The firings that have not succeeded, oldest first, until a rerun succeeds or they are dismissed. Absent if there
   * are none.
   */
  readonly unfinished?: readonly UnfinishedFirings[] | undefined;
  /**
   * Set if `unfinished` makes the job unhealthy. With `catchUpMs`, any firing does. Otherwise a paused firing does
   * until a later one succeeds, unless the next firing is within an hour of it.
   */
  readonly behind?: true;
  /** Set while an operator's request for a run is waiting for a host. */
  readonly requestedAt: number | undefined;
  /** Set if `tenure job pause` has found requests pending. They start after the resume, unless they are made again. */
  readonly requestsParked?: true;
  /** Set while the ECS task of a try may be running. `task` is its ARN, once ECS has accepted it. */
  readonly container?: { readonly cluster: string; readonly task: string | undefined } | undefined;
  /** Set if the last try invoked a function whose outcome is unknown. No run starts before this time. */
  readonly heldUntil?: number | undefined;
  /** The firings that wait to be run again, oldest first. Absent if there are none. */
  readonly reruns?: readonly number[] | undefined;
  /** Set if a clock that was ahead has recorded this future time, before which no firing starts. Call `unblockJob()`. */
  readonly blockedUntil?: number | undefined;
}

/** Whether a try is running, or its container or function may still be. */
export const mayBeWorking = ({ state, container, heldUntil }: JobStatus): boolean =>
  state === 'running' || container !== undefined || heldUntil !== undefined;

type Lease = Pick<LeaseRecord, 'term' | 'holder' | 'renewedAt' | 'leaseMs' | 'reason' | 'previous'>;

/** Whether the lease shows that the run's process is alive. It compares wall clocks, so it must not decide who leads. */
export const isAlive = (run: JobRun, lease: Lease | undefined, wall: number): boolean =>
  lease?.holder !== undefined &&
  lease.term === run.term &&
  wall - lease.renewedAt <= lease.leaseMs &&
  !isFarAhead(lease.renewedAt, wall);

/** The listed firings that an operator can act on. A future one or one in its first try is not unfinished yet. */
function shownFirings({ ranges }: UnfinishedList, runs: readonly JobRun[], wall: number): readonly UnfinishedFirings[] {
  const past = without(ranges, wall + 1, Number.POSITIVE_INFINITY);
  const firstTry = runs.find((run) => run.outcome === 'running' && run.try === 1 && !run.requested);
  return firstTry === undefined ? past : without(past, firstTry.periodAt);
}

/** Marks each failure from before the last dismissal whose firing is no longer listed. */
function withDismissals(runs: readonly JobRun[], { ranges, dismissedAt = -1 }: UnfinishedList): JobRun[] {
  const isDismissed = ({ outcome, periodAt, startedAt = periodAt }: JobRun): boolean =>
    outcome !== 'done' &&
    outcome !== 'running' &&
    startedAt <= dismissedAt &&
    !ranges.some((range) => spans(range, periodAt));
  return runs.map((run) => (isDismissed(run) ? { ...run, dismissed: true } : run));
}

/** See {@link JobStatus.behind}. */
function isBehindOn(firings: readonly UnfinishedFirings[], record: RunRecord, runs: readonly JobRun[]): boolean {
  const latest = firings.at(-1);
  if (latest === undefined || record.pausedAt !== undefined) return false;
  if (record.catchUpSince !== undefined) return true;
  if (latest.why !== 'paused') return false;
  if (runs.some(({ outcome, periodAt }) => outcome === 'done' && periodAt > latest.until)) return false;
  // A monthly job must alarm after a pause, and a cleanup job must not.
  const nextAt = storedCalendar(record.schedule)?.nextAfter(latest.until);
  return nextAt !== undefined && nextAt - latest.until > HOUR_MS;
}

/** @param lease a run that ends between the two reads looks crashed if the lease was read last, so read it first */
export function jobStatusOf(record: RunRecord, lease: Lease | undefined, wall: number): JobStatus {
  const unfinished = unfinishedRun(record);
  const isNewer = lease !== undefined && (unfinished?.term ?? 0) > lease.term;
  const isJustStarted = wall - (unfinished?.startedAt ?? 0) < 1_000 && !isFarAhead(unfinished?.startedAt, wall);
  const { container } = record;
  // A container holds no lease. If no tick has recorded its end or its timeout in time, nothing watches it.
  const isContainerRunning = container?.run.outcome === 'running' && wall - timeoutAt(container) <= OVERDUE_MS;
  const isRunning =
    unfinished !== undefined && (isContainerRunning || isNewer || isJustStarted || isAlive(unfinished, lease, wall));
  const list = listNow(record, wall);
  const runs = withDismissals(isRunning ? runsOf(record) : asCrashed(runsOf(record)), list);
  const firings = shownFirings(list, runs, wall);
  const isBehind = isBehindOn(firings, record, runs);
  const { pausedAt, servedAt = 0, missed } = record;
  const { since = 0, ...schedule } = record.schedule ?? {};
  const calendar = pausedAt === undefined ? storedCalendar(record.schedule) : undefined;
  // A requested run makes up for the firings that were late before it.
  const madeUpUntil = Math.min(servedAt, missed?.periodAt ?? 0);
  const first = calendar && nextOwed(record, Math.max(settledUntil(record, since, wall), madeUpUntil), wall);
  const dueAt = first !== undefined && first <= wall && !isContainerRunning ? first : undefined;
  const blocked = blockedUntil(record, wall);
  const requests = withParked(record);
  const reruns = pendingReruns(requests);
  const state = (): JobStatus['state'] => {
    if (isRunning) return 'running';
    if (pausedAt !== undefined || isPaused(lease)) return 'paused';
    if (blocked !== undefined || (dueAt !== undefined && wall - dueAt > OVERDUE_MS)) return 'overdue';
    if (isBehind || isOpenFailure(decisiveRun(runs))) return 'failed';
    return runs.length === 0 ? 'waiting' : 'done';
  };
  return {
    state: state(),
    schedule: record.schedule && schedule,
    runs,
    nextAt: calendar && nextToRun(record, calendar, Math.max(wall, record.periodAt)),
    dueAt,
    pausedAt,
    ...(pausedAt !== undefined && record.pausedBy !== undefined && { suspended: true }),
    ...(isPaused(lease) && { electionPausedBy: lease?.previous ?? 'an operator' }),
    ...(firings.length > 0 && { unfinished: firings }),
    ...(isBehind && { behind: true }),
    requestedAt: pendingRequest(requests),
    ...(unparkedIfResumed(record).parked && { requestsParked: true }),
    ...(container && { container: { cluster: container.cluster, task: container.task } }),
    ...(!isRunning && isHeld(record, wall) && { heldUntil: record.heldUntil }),
    ...(reruns.length > 0 && { reruns }),
    ...(blocked !== undefined && { blockedUntil: blocked }),
  };
}
