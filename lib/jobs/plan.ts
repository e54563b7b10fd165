/** Decides the next step of one call from the run record, and builds the record's next version. It sends no requests. */
import type { Context } from '../candidate/context.js';
import { JITTER_MS } from '../candidate/watch/takeover-plan.js';
import type { JobRun } from '../names/job-run.js';
import { isSameSchedule } from './calendar.js';
import { catchUpToRecord, firingToCatchUp, startedSeries } from './catch-up.js';
import { withoutFarTimes } from './clock-ahead.js';
import {
  backoffLeftMs,
  defaultBackoffLeftMs,
  hasOwnScheduler,
  missedUntil,
  reasonToSkip,
  recordedAs,
  runsEveryPeriod,
  spareMs,
  triesOf,
} from './due.js';
import type { GivingWay } from './giving-way.js';
import { SUSPEND } from './job-control.js';
import type { Job, SkipReason } from './job-options.js';
import type { KeptSettings } from './kept-settings.js';
import { isFinished } from './owed.js';
import { isHeld } from './remote.js';
import { asCrashed, runsOf, trimmed, unfinishedRun, withEarlierMissed } from './run-history.js';
import {
  type FiringRange,
  pendingRequest,
  pendingReruns,
  type RecordedSchedule,
  type RunRecord,
  rerunKey,
  rerunRequestedAt,
  type UnfinishedList,
} from './run-record.js';
import { isUnfinished, listBefore, listUpTo, toStore, withStart } from './unfinished.js';

export type Step =
  | { readonly do: 'start'; readonly periodAt: number; readonly isRequested: boolean }
  | { readonly do: 'wait'; readonly ms: number }
  | { readonly do: 'skip'; readonly periodAt: number; readonly why: SkipReason };

/** The try that a step starts, the firings that it passes over, and the record that announces both. */
interface Start {
  readonly run: JobRun;
  readonly missed: JobRun | undefined;
  /** Whether the record's latest firing still had tries, and loses them to this one. */
  readonly abandoned: boolean;
  readonly record: RunRecord;
}

export class FiringPlan {
  readonly #calledAt: number;
  readonly #calledMono: number;
  /** How long the first read has taken. */
  #readMs: number | undefined;
  /** The end of the backoff after the try of `term`, on this host's monotonic clock. */
  #backoff: { readonly term: number; readonly state: string; readonly until: number } | undefined;
  /** When this call first found the run of `periodAt` due, on this host's monotonic clock. */
  #due: { readonly periodAt: number; readonly since: number; readonly spareMs: number } | undefined;
  #hasRecorded = false;
  #hasRecordedOptions = false;
  #hasListed = false;
  #hasSpokenUp = false;

  /** @param kept given if the call keeps the schedule. It then follows the clock, instead of staying with one firing */
  constructor(
    private readonly context: Context,
    private readonly job: Job,
    private readonly kept?: KeptSettings,
    private readonly givingWay?: GivingWay,
  ) {
    this.#calledAt = job.at ?? this.#wall();
    this.#calledMono = context.clock.now().mono;
    kept?.begin(job, this.#wall());
  }

  /** The firing that the call is for. Before the first one, the time of the call. */
  periodAt(): number {
    return this.#firing() ?? this.#calledAt;
  }

  next(last: RunRecord): Step {
    const wall = this.#wall();
    this.kept?.see(last, this.job.calendar, wall); // a host that waits for the lease sees the record only here
    this.#readMs ??= this.context.clock.now().mono - this.#calledMono;
    this.givingWay?.see(last);
    const step = this.#afterOtherHosts(last, this.#nextWithoutHold(last));
    if (step.do === 'skip' || !isHeld(last, wall)) return step;
    // Only a try that is still running can lift its hold early.
    if (unfinishedRun(last) !== undefined) return { do: 'wait', ms: last.heldUntil! - wall };
    return { do: 'skip', periodAt: this.periodAt(), why: 'started' };
  }

  /** A host whose last try has failed starts later. A retry has its own rule, which is part of the backoff. */
  #afterOtherHosts(last: RunRecord, step: Step): Step {
    const { job, givingWay } = this;
    if (step.do !== 'start' || givingWay === undefined) return step;
    const { periodAt, isRequested } = step;
    if (!isRequested && triesOf(last, periodAt) > 0) return step;
    const { mono, wall } = this.context.clock.now();
    if (this.#due?.periodAt !== periodAt) {
      this.#due = {
        periodAt,
        since: mono,
        spareMs: spareMs(job, isRequested ? undefined : periodAt, wall, this.#readMs!),
      };
    }
    const waitMs = Math.min(givingWay.waitMs(last, !job.rejects && !isRequested), this.#due.spareMs);
    const ms = Math.ceil(this.#due.since + waitMs - mono);
    return ms > 0 ? { do: 'wait', ms } : step;
  }

  /** Whether another host is likely to take this run, so that a random delay saves this one its write. */
  get waitsAtRandom(): boolean {
    return this.givingWay?.isReserve === true && (this.#due?.spareMs ?? 0) >= JITTER_MS;
  }

  /** The hint that asks a failing host to give way to this one. A call writes it at most once. */
  passedOverToRecord(last: RunRecord): Partial<RunRecord> | undefined {
    if (this.job.suspended || this.#hasSpokenUp) return undefined;
    const passedOver = this.givingWay?.toRecord(last);
    this.#hasSpokenUp = passedOver !== undefined;
    return passedOver && { passedOver };
  }

  #nextWithoutHold(last: RunRecord): Step {
    const firing = this.#firing();
    const owed = firingToCatchUp(last, this.job, firing ?? -1, this.#wall());
    const periodAt = owed ?? firing ?? this.#calledAt;
    if (last.container !== undefined) return { do: 'skip', periodAt, why: 'started' };
    const why = owed === undefined ? this.#reasonToSkip(last, firing) : undefined;
    const requestedAt = pendingRequest(last);
    // An operator's clock may be ahead. The regular run then serves the request.
    const rerunAt = pendingReruns(last).find((firing) => firing <= this.#wall());
    const rerun: Step | undefined =
      rerunAt === undefined ? undefined : { do: 'start', periodAt: rerunAt, isRequested: true };
    // A firing that is due also serves a request, and does not wait for its backoff then.
    if (why === undefined) {
      const ms = requestedAt === undefined && triesOf(last, periodAt) > 0 ? this.#backoffLeftMs(last) : 0;
      if (ms <= 0) return { do: 'start', periodAt, isRequested: false };
      // A call ends with its run, and only one that keeps the schedule comes back for the next try.
      // The rerun of a later firing waits, because catch-up will start that firing, and so serve the request.
      return rerun !== undefined && this.job.keepsSchedule && rerunAt! <= periodAt ? rerun : { do: 'wait', ms };
    }
    if (requestedAt !== undefined) return { do: 'start', periodAt: requestedAt, isRequested: true };
    return rerun ?? { do: 'skip', periodAt, why };
  }

  #reasonToSkip(last: RunRecord, periodAt: number | undefined): SkipReason | undefined {
    if (periodAt === undefined) return 'early';
    const wall = this.#wall();
    const why = reasonToSkip(last, { periodAt, since: this.kept?.schedule?.since ?? -1 }, this.job, wall);
    return (why === undefined || why === 'late') && isFinished(last, periodAt, wall) ? 'done' : why;
  }

  /** The list of unfinished firings to store together with `schedule`. It covers at least the firings up to `upTo`. */
  listToRecord(
    last: RunRecord,
    schedule: RecordedSchedule | undefined,
    upTo = -1,
    started?: FiringRange,
  ): UnfinishedList {
    const wall = this.#wall();
    const unfinished: UnfinishedList = {
      ...listBefore(last, schedule, wall),
      sparse: this.#wantsEveryFiring ? undefined : true,
      ...(started && { started }),
    };
    return toStore(listUpTo({ ...last, schedule, unfinished }, upTo, wall));
  }

  /** The changes that record this call's schedule, if the record does not have it. A call writes them at most once. */
  scheduleToRecord(last: RunRecord): Partial<RunRecord> | undefined {
    const { kept, job } = this;
    const wall = this.#wall();
    const schedule = kept?.scheduleToRecord(last, job, wall);
    if (kept === undefined || schedule === undefined || (this.#hasRecorded && kept.schedule)) return undefined;
    kept.missedToRecord(last, job, wall); // confirms an earlier process's list, so that `rivals` moves on
    return {
      schedule,
      rivals: kept.rivalsToRecord(last, schedule, wall),
      unfinished: this.listToRecord(last, schedule),
    };
  }

  /** @returns true once, when other hosts have kept replacing this host's settings */
  recorded({ schedule }: Partial<RunRecord>): boolean {
    if (schedule === undefined) this.#hasRecordedOptions = true;
    else {
      this.kept!.schedule = schedule;
      this.#hasRecorded = true;
    }
    return this.kept!.noteWrite(this.#wall());
  }

  /** The list with the firings that this host has missed while the record had another schedule, once for each call. */
  missedToRecord(last: RunRecord): UnfinishedList | undefined {
    if (this.#hasListed) return undefined;
    const list = this.kept?.missedToRecord(last, this.job, this.#wall());
    this.#hasListed = list !== undefined;
    return list;
  }

  /**
   * The changes that record the options `suspended` and `catchUpMs`. A call writes them at most once, because other
   * hosts may disagree.
   */
  optionsToRecord(last: RunRecord): Partial<RunRecord> | undefined {
    if (this.kept === undefined || this.#hasRecordedOptions) return undefined;
    const wall = this.#wall();
    const suspension = this.job.suspended ? SUSPEND(last, wall) : this.kept.endOfSuspension(last, this.job, wall);
    const catchUp = catchUpToRecord(last, this.job, wall);
    return catchUp === undefined ? suspension : { ...suspension, ...catchUp };
  }

  /** The latest firing that has waited for a container beyond its deadline. */
  lateBehindContainer(last: RunRecord): number | undefined {
    const { calendar, startingDeadlineMs } = this.job;
    if (last.container === undefined || last.pausedAt !== undefined || startingDeadlineMs === undefined)
      return undefined;
    return calendar.latestAt(this.#wall() - startingDeadlineMs - 1);
  }

  /** The firings up to `periodAt` that have passed their deadline, and the changes that record them. */
  late(last: RunRecord, periodAt: number): { missed: JobRun; changes: Partial<RunRecord> } | undefined {
    const schedule = this.#schedule(last, periodAt);
    const since = schedule?.since ?? periodAt - 1;
    const missed = missedUntil(last, this.job.calendar, { since, until: periodAt, wall: this.#wall() });
    return missed && { missed, changes: { schedule, missed: withEarlierMissed(missed, last) } };
  }

  start(found: RunRecord, { periodAt, isRequested }: Extract<Step, { do: 'start' }>, term: number): Start {
    const last = withoutFarTimes(found, this.#wall());
    const requestedAt = rerunRequestedAt(last, periodAt);
    const tries = isRequested ? 1 : triesOf(last, periodAt) + 1;
    const run: JobRun = {
      periodAt,
      outcome: 'running',
      try: tries,
      term,
      host: this.context.id,
      startedAt: this.#wall(),
      ...(isRequested && { requested: true }),
      ...(requestedAt !== undefined && { requestedAt }),
    };
    const schedule = isRequested ? last.schedule : this.#schedule(last, periodAt);
    const missed = isRequested ? undefined : this.#passedOver(last, periodAt, schedule);
    const history = trimmed([run, ...(missed ? [missed] : []), ...asCrashed(runsOf(last))]);
    // A requested run is no try of a firing.
    const firing = isRequested
      ? { state: last.state === 'started' ? 'failed' : last.state }
      : { periodAt, tries, state: 'started', term };
    const unfinished = this.#listAtStart(last, schedule, run);
    const hadTriesLeft = last.tries > 0 && last.tries < this.job.maxTries;
    const replacesFiring = !isRequested && periodAt > last.periodAt;
    const abandoned = replacesFiring && hadTriesLeft && isUnfinished(unfinished.ranges, last.periodAt);
    const record: RunRecord = {
      ...last,
      ...firing,
      unfinished,
      history,
      schedule,
      heldUntil: undefined,
      servedAt: last.requestedAt,
      [rerunKey(periodAt)]: undefined,
    };
    const { work } = this.job;
    const container = work.is === 'container' ? work.containers.open(this.context, run) : undefined;
    return { run, missed, abandoned, record: { ...record, container } };
  }

  /** The list covers each firing before `run`, because the history will drop their runs. */
  #listAtStart(last: RunRecord, schedule: RecordedSchedule | undefined, run: JobRun): UnfinishedList {
    const { periodAt, requested, requestedAt, term } = run;
    // It must also reach the firing of a rerun, or that success would be lost with the history.
    const rerunAt = requestedAt === undefined ? -1 : periodAt;
    const upTo = Math.max(last.periodAt, requested ? rerunAt : periodAt - 1);
    const started = requested ? undefined : startedSeries(last, this.job, periodAt);
    const list = { ...this.listToRecord(last, schedule, upTo, started), term: term! };
    return toStore(requested || run.try !== 1 ? list : withStart(list, periodAt));
  }

  #passedOver(last: RunRecord, periodAt: number, schedule: RecordedSchedule | undefined): JobRun | undefined {
    if (schedule === undefined || !(this.#wantsEveryFiring || runsEveryPeriod(last, this.job.calendar)))
      return undefined;
    return missedUntil(last, this.job.calendar, { since: schedule.since, until: periodAt - 1, wall: this.#wall() });
  }

  /** A period alone does not say which periods the caller's own scheduler wants. */
  get #wantsEveryFiring(): boolean {
    const { calendar, startingDeadlineMs, keepsSchedule } = this.job;
    return keepsSchedule || calendar.schedule.cron !== undefined || startingDeadlineMs !== undefined;
  }

  /** The schedule under which a firing is recorded. */
  #schedule(last: RunRecord, periodAt: number): RecordedSchedule | undefined {
    const { job, kept } = this;
    if (hasOwnScheduler(job)) {
      return last.schedule && isSameSchedule(last.schedule, job.calendar.schedule) ? last.schedule : undefined;
    }
    const recorded = recordedAs(last, job.calendar, Math.max(periodAt, this.#wall()));
    return recorded ?? kept?.schedule ?? { ...job.calendar.schedule, since: periodAt - 1 };
  }

  #backoffLeftMs(last: RunRecord): number {
    const { clock, id, timings } = this.context;
    const { backoffMs } = this.job;
    const { mono, wall } = clock.now();
    const { term, state } = last;
    if (this.#backoff?.term !== term || this.#backoff.state !== state) {
      const leftMs =
        backoffMs === undefined
          ? defaultBackoffLeftMs(last, timings.leaseMs, { id, wall })
          : backoffLeftMs(last, backoffMs, { id, wall, handicapMs: Math.min(backoffMs, timings.renewMs) });
      this.#backoff = { term, state, until: mono + leftMs };
    }
    return Math.ceil(this.#backoff.until - mono);
  }

  #firing(): number | undefined {
    return this.job.calendar.latestAt(this.job.keepsSchedule ? (this.job.at ?? this.#wall()) : this.#calledAt);
  }

  #wall(): number {
    return Math.floor(this.context.clock.now().wall);
  }
}
