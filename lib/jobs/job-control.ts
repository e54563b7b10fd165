/** An operator's view of a job, and the actions on it. They need no lease, and give up when the table does not answer. */

import { advised } from '../base/advised-command.js';
import { formatTime } from '../base/durations.js';
import { TenureError } from '../base/errors.js';
import { Latch, type ReadonlyLatch } from '../base/latch.js';
import { checkFlag, checkKeys, checkMs } from '../base/option-checks.js';
import type { Context } from '../candidate/context.js';
import { readNow } from '../candidate/request.js';
import { isPaused } from '../lease/reasons.js';
import type { LeaseRecord } from '../lease/record.js';
import { storedCalendar } from './calendar.js';
import { blockedUntil, isFarAhead, TOLERATED_SKEW_MS, unblocked } from './clock-ahead.js';
import { withContainer } from './container.js';
import { type JobContext, runStoreOf } from './context.js';
import { missedUntil, runsEveryPeriod } from './due.js';
import { MAX_TRIES } from './job-options.js';
import { isAlive, type JobStatus, jobStatusOf, mayBeWorking, OVERDUE_MS } from './job-status.js';
import { standingOf } from './owed.js';
import { parking, withParked } from './parked-requests.js';
import { checkPastFiring, parseFiring } from './rerun.js';
import { runsOf, unfinishedRun, withEarlierMissed } from './run-history.js';
import {
  type FiringRange,
  isRemoved,
  NO_RUN,
  pendingRequest,
  pendingReruns,
  REMOVED_MARK,
  type RunRecord,
  rerunKey,
  rerunRequestedAt,
  rerunsNamed,
} from './run-record.js';
import { RunRequests } from './run-requests.js';
import { listNow, listUpTo, spans, toStore, without } from './unfinished.js';

/** Keeps the item small. */
const MAX_RERUNS = 12;

/** The rest of the job's situation, for the actions that need it. */
interface Situation {
  readonly election: string;
  readonly tableName: string;
  readonly isRunning: boolean;
  readonly lease: LeaseRecord | undefined;
  /** The election's latest term. */
  readonly term: number;
  /** A new write nonce. */
  readonly mark: string;
}

/** The changes that an action makes, or undefined if it is already in effect. */
type Action = (last: RunRecord, wall: number) => Partial<RunRecord> | undefined;
/** An action that changes what otherwise only the holder of the lease may. */
type IdleAction = (last: RunRecord, wall: number, situation: Situation) => ReturnType<Action>;

/** The change that stores the list, for a write that loses a fact from which the list is derived. */
const currentList = (last: RunRecord, wall: number): Partial<RunRecord> => ({
  unfinished: toStore(listNow(last, wall)),
});

const hasNoOpenTry = (last: RunRecord): boolean =>
  unfinishedRun(last) === undefined && last.container === undefined && last.heldUntil === undefined;

export const PAUSE: Action = ({ pausedAt, pausedBy }, wall) => {
  if (pausedAt === undefined) return { pausedAt: wall, pausedBy: undefined };
  return pausedBy === 'deployment' ? { pausedBy: 'both' } : undefined;
};

/** A new `mark` keeps a host that has already read a request from starting it. After an open try, a host reads again. */
export const PARK_REQUESTS: IdleAction = (last, _wall, { mark }) => {
  const changes = parking(last);
  return changes && { ...changes, ...(hasNoOpenTry(last) && { mark }) };
};

/** Ends an operator's pause. Only a deployment ends a suspension. */
export const RESUME: Action = (last, wall) => {
  if (last.pausedBy === undefined) return END_PAUSE(last, wall);
  if (last.pausedBy !== 'both') return undefined;
  // Hosts without `suspended` may be running too. They overrule the suspension, and must still skip the pause.
  const isDisputed = wall - (last.overruled?.until ?? 0) <= OVERDUE_MS;
  const ended = END_PAUSE(isDisputed ? { ...last, pausedBy: undefined } : last, wall);
  return { ...ended, pausedAt: wall, pausedBy: 'deployment' };
};

/** The action of a host that has the option `suspended`. */
export const SUSPEND: Action = (last, wall) => {
  if (last.pausedAt === undefined) return { pausedAt: wall, pausedBy: 'deployment' };
  return last.pausedBy === undefined ? { ...currentList(last, wall), pausedBy: 'both' } : undefined;
};

/** The action of any other host. It keeps an operator's pause. */
export const END_SUSPENSION: Action = (last, wall) => {
  if (last.pausedBy === undefined) return undefined;
  return { ...(last.pausedBy === 'deployment' ? END_PAUSE(last, wall) : currentList(last, wall)), pausedBy: undefined };
};

/** Erases a suspension during which a host without the option was running. Unlike its end, this skips no firing. */
export const OVERRULE_SUSPENSION: Action = ({ pausedBy }) =>
  pausedBy === undefined
    ? undefined
    : { pausedBy: undefined, ...(pausedBy === 'deployment' && { pausedAt: undefined }) };

/** Ends a suspension that may have been none. Its firings are listed, and only those of the last two minutes run. */
export const DOUBT_SUSPENSION: Action = (last, wall) => {
  const endedAt = wall - OVERDUE_MS;
  if (last.pausedBy !== 'deployment' || last.pausedAt! >= endedAt) return OVERRULE_SUSPENSION(last, wall);
  return { ...END_PAUSE({ ...last, pausedBy: undefined }, endedAt), pausedBy: undefined };
};

/** Hosts look no further back than `resumedAt`, so this lists the firings that were overdue when the pause began. */
const END_PAUSE: Action = (last, wall) => {
  const { pausedAt, schedule } = last;
  if (pausedAt === undefined) return undefined;
  const calendar = storedCalendar(schedule);
  const isRegular = calendar !== undefined && (schedule!.cron !== undefined || runsEveryPeriod(last, calendar));
  const missed =
    isRegular &&
    missedUntil(last, calendar, { since: schedule!.since, until: Math.min(pausedAt, wall) - OVERDUE_MS, wall });
  const ended = { ...currentList(last, wall), pausedAt: undefined, resumedAt: wall };
  return { ...ended, ...(missed && { missed: withEarlierMissed(missed, last) }) };
};

export const REQUEST_RUN: Action = (last, wall) => {
  if (pendingRequest(last) !== undefined) return undefined;
  // The run receives the time of the request, so an earlier request from a wrong clock must not move it.
  if (isFarAhead(last.servedAt, wall)) return { requestedAt: wall, servedAt: undefined };
  return { requestedAt: Math.max(wall, (last.servedAt ?? 0) + 1) };
};

/** The options of `Election.rerunJob`. */
export interface RerunOptions {
  /**
   * Accepts a firing from before the job had its schedule. With `false`, such a firing must be among the job's runs or
   * its unfinished firings, which catches a mistyped year. Default `true`.
   */
  readonly backfill?: boolean | undefined;
  /**
   * Refuses a firing that may be running, or is not known to be unfinished, so that two operators cannot repeat it.
   * After a crash, the error's `details.until` says when to ask again. Default `false`.
   */
  readonly ifUnfinished?: boolean | undefined;
}

/** @throws TenureError `BadOption` */
export function rerunOf(firing: string | Date, options: RerunOptions = {}): IdleAction {
  const periodAt = parseFiring(firing);
  checkKeys('rerunJob()', options, ['backfill', 'ifUnfinished']);
  const backfill = options.backfill === undefined || checkFlag('backfill', options.backfill);
  const ifUnfinished = checkFlag('ifUnfinished', options.ifUnfinished);
  return (last, wall, { lease }) => {
    const pending = pendingReruns(last);
    if (pending.includes(periodAt)) return undefined;
    if (ifUnfinished) checkUnfinished(last, periodAt, lease, wall);
    checkPastFiring(last, periodAt, wall, backfill);
    const others = pendingReruns(withParked(last)).filter((firing) => firing !== periodAt).length;
    if (others >= MAX_RERUNS) {
      const message = `${others} firings already wait to run again. Ask again when one has started.`;
      throw new TenureError('Busy', message);
    }
    return { [rerunKey(periodAt)]: wall };
  };
}

/** @throws TenureError `Busy`. If the firing's try looks crashed, `details.until` says when that is certain */
function checkUnfinished(last: RunRecord, periodAt: number, lease: LeaseRecord | undefined, wall: number): void {
  const firing = `The firing of ${new Date(periodAt).toISOString()}`;
  const run = unfinishedRun(last);
  if (run?.periodAt === periodAt) {
    const { state, container, heldUntil = 0 } = jobStatusOf(last, lease, wall);
    if (state === 'running') throw new TenureError('Busy', `${firing} is running.`);
    if (container !== undefined) throw new TenureError('Busy', `${firing} may still be running in its container.`);
    // By a clock that is ahead, a healthy try looks crashed, and the rerun would follow its success.
    const mayBeAlive = lease !== undefined && isAlive(run, lease, wall - TOLERATED_SKEW_MS);
    const aliveUntil = mayBeAlive ? lease.renewedAt + lease.leaseMs + TOLERATED_SKEW_MS + 1 : 0;
    // The message shows whole seconds.
    const until = 1_000 * Math.ceil(Math.max(aliveUntil, heldUntil) / 1_000);
    if (until > 0) {
      const why = heldUntil > aliveUntil ? 'its function can outlast its host' : "the hosts' clocks may differ";
      const message = `${firing} looks crashed, but may still be running until ${formatTime(until)}, because ${why}.`;
      throw new TenureError('Busy', `${message} Ask again then.`, { details: { until } });
    }
  }
  if (!['failed', 'missed', 'paused'].includes(standingOf(last, periodAt, wall)))
    throw new TenureError('Busy', `${firing} is finished, or is not known to be unfinished.`);
}

export const UNBLOCK: IdleAction = (last, wall, { isRunning, mark, ...job }) => {
  if (blockedUntil(last, wall) === undefined) return undefined;
  if (isRunning) throw runningError('unblocked', job, last);
  const changes = unblocked(last, wall);
  // First the runs of the wrong clock are entered. Then the future firings that it has passed over are dropped.
  const entered = listUpTo(last, last.periodAt, wall);
  const unfinished = toStore(listUpTo({ ...last, ...changes, unfinished: entered }, wall, wall));
  return { ...changes, unfinished, mark };
};

/**
 * The new `mark` keeps a host that has already read the list from starting a dismissed firing.
 * @throws TenureError `BadOption`
 */
export function dismissalOf(firings: FiringRange): IdleAction {
  // The last two let a range of the status pass as it is.
  checkKeys('dismissFirings()', firings, ['from', 'until', 'why', 'schedule']);
  const from = checkMs('from', firings.from, 0, Number.MAX_SAFE_INTEGER);
  const until = checkMs('until', firings.until, from, Number.MAX_SAFE_INTEGER);
  return (last, wall, { isRunning, mark, ...job }) => {
    const list = listNow(last, wall);
    const ranges = without(list.ranges, from, Math.min(until, wall));
    if (list.ranges.every((range) => ranges.includes(range))) return undefined;
    if (isRunning) throw runningError('changed', job, last);
    const reruns = pendingReruns(withParked(last)).filter((firing) => spans({ from, until }, firing));
    const withdrawn = Object.fromEntries(reruns.map((firing) => [rerunKey(firing), undefined]));
    // The latest firing may have tries left. With this count, the hosts of every release give it up.
    const isLatest = last.tries > 0 && last.state !== 'done' && spans({ from, until }, last.periodAt);
    const givenUp = isLatest && { tries: MAX_TRIES };
    return { ...withdrawn, ...givenUp, unfinished: toStore({ ...list, ranges, dismissedAt: wall }), mark };
  };
}

export const ABANDON: IdleAction = (last, _wall, { mark }) => {
  const { container } = last;
  if (container === undefined) return undefined;
  const failed = { ...container.run, outcome: 'failed', error: 'An operator abandoned the container.' } as const;
  const { state, history } =
    container.run.outcome === 'running' ? withContainer(last, { ...container, run: failed }) : last;
  return { state, history, container: undefined, mark };
};

/** The record forgets all but the time up to which nothing may run, in case a host is left. The lease keeps its term. */
const REMOVE: IdleAction = (last, wall, { isRunning, term, mark, ...job }) => {
  if (last === NO_RUN || isRemoved(last)) return undefined;
  if (isRunning) throw runningError('removed', job, last);
  const settledAt = last.pausedAt === undefined ? last.periodAt : Math.max(last.periodAt, wall);
  return {
    ...Object.fromEntries(Object.keys(last).map((name) => [name, undefined])),
    ...NO_RUN,
    periodAt: (isFarAhead(settledAt, wall) ? wall : settledAt) + 1,
    term: Math.max(last.term, term),
    mark: REMOVED_MARK + mark,
  };
};

/** Gives an election without a job the mark of a removed one. A term that starts after the read is above it. */
export const RETIRE: IdleAction = (last, _wall, { election, lease, term, mark }) => {
  const refusal = (why: string) => new TenureError('Busy', `Election "${election}" was not removed, because ${why}.`);
  if (last !== NO_RUN && !isRemoved(last)) throw refusal('it has a job');
  if (lease?.holder !== undefined) throw refusal(`${lease.holder} leads term ${term}. Stop its candidates first`);
  // An unlisted pause would keep a new election of that name from ever leading.
  if (isPaused(lease)) throw refusal(`it is paused, by ${lease?.previous}. Stop its candidates, and resume it first`);
  return { term, mark: REMOVED_MARK + mark };
};

/** The record does not show whether anything still watches a container. */
function runningError(
  what: string,
  { election, tableName }: Pick<Situation, 'election' | 'tableName'>,
  { container }: RunRecord,
): TenureError {
  const message = `The job cannot be ${what} while a try is running. Wait for its end, and try again.`;
  const unwatched =
    ' If its ScheduledJob is gone, nothing records that end: wait until the ECS task has stopped, and run ' +
    `${advised(`job abandon ${election}`, { table: tableName })}.`;
  return new TenureError('Busy', container === undefined ? message : message + unwatched);
}

/** @returns whether there was a job */
export async function removeJob(context: JobContext): Promise<boolean> {
  if ((await readJob(context)) === undefined) return false;
  await actOnJob(context, REMOVE);
  return true;
}

export async function readJob(context: JobContext): Promise<JobStatus | undefined> {
  const store = runStoreOf(context);
  const lease = await readNow(context);
  const { stored } = await withinTimeout(context, (until) => new RunRequests(context, store).read(until));
  return stored && !isRemoved(stored) ? jobStatusOf(stored, lease, context.clock.now().wall) : undefined;
}

/** Creates the record if there is none, so that a job can be paused before its first deployment. */
export async function actOnJob(context: JobContext, action: Action | IdleAction): Promise<JobStatus> {
  const requests = new RunRequests(context, runStoreOf(context));
  const lease = await readNow(context);
  const record = await withinTimeout(context, async (until) => {
    let changes: Partial<RunRecord> | undefined;
    for (let found = await requests.read(until); found !== undefined; found = await requests.read(until)) {
      // The reply to the last write may have been lost, and a host may have served the request since.
      if (changes !== undefined && isStored(changes, found.last)) return found.last;
      const wall = Math.floor(context.clock.now().wall);
      const isRunning = mayBeWorking(jobStatusOf(found.last, lease, wall));
      const { election, tableName, random } = context;
      changes = action(found.last, wall, {
        election,
        tableName,
        isRunning,
        lease,
        term: lease?.term ?? 0,
        mark: random.id(),
      });
      if (changes === undefined) return found.last;
      const amended = await requests.amend(found, changes, until);
      if (amended !== undefined) return amended;
    }
    return undefined;
  });
  return jobStatusOf(record, lease, context.clock.now().wall);
}

/** Whether the record has all of these changes. A rerun that has started is in its history instead. */
function isStored(changes: Partial<RunRecord>, record: RunRecord): boolean {
  const hasRerun = (periodAt: number) => {
    const requestedAt = rerunRequestedAt(changes, periodAt);
    if (rerunRequestedAt(record, periodAt) === requestedAt) return true;
    return runsOf(record).some((run) => run.periodAt === periodAt && run.requestedAt === requestedAt);
  };
  if (!rerunsNamed(Object.keys(changes)).every(hasRerun)) return false;
  const names = ['pausedAt', 'pausedBy', 'resumedAt', 'requestedAt', 'mark'] as const;
  return names.every((name) => !(name in changes) || changes[name] === record[name]);
}

async function withinTimeout<T>(context: Context, send: (until: ReadonlyLatch) => Promise<T | undefined>): Promise<T> {
  const { clock, timings, election } = context;
  const deadline = new Latch();
  const cancel = clock.after(timings.leaseMs, () => deadline.set());
  const result = await send(deadline).finally(cancel);
  if (result !== undefined) return result;
  const message = `Requests for the job of election "${election}" kept failing. A change may have been stored: try again.`;
  throw new TenureError('RequestFailed', message);
}
