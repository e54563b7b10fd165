/**
 * One step of `schedule()`, or one call of `runOnce()` or `runDue()`. The lease keeps runs from overlapping. The run
 * record, which is written before the job starts and after it ends, keeps a firing from running again once the lease is free.
 */
import { sleep } from '../base/clock.js';
import { anySet, Latch, type ReadonlyLatch } from '../base/latch.js';
import { backoffMs } from '../base/retry.js';
import type { Candidate } from '../candidate/campaign/candidate.js';
import { ONE_RUN } from '../candidate/campaign/owner-token.js';
import type { Context } from '../candidate/context.js';
import { readNow } from '../candidate/request.js';
import type { Leadership } from '../candidate/term/leadership.js';
import type { Term } from '../candidate/term/term.js';
import { runWork } from '../candidate/term/work.js';
import type { JobRun } from '../names/job-run.js';
import { gapAfter, hasOwnScheduler, isAhead } from './due.js';
import type { Job, SkipReason } from './job-options.js';
import { isAlive } from './job-status.js';
import { type Ending, JobTry } from './job-try.js';
import { KeptOut } from './kept-out.js';
import type { FiringPlan, Step } from './plan.js';
import { asCrashed, runsOf, unfinishedRun } from './run-history.js';
import { type RunRecord, withoutTry } from './run-record.js';
import { RunReports } from './run-reports.js';
import type { Found, RunRequests } from './run-requests.js';

/** The end of a call: the run that it completed, the error of the last try, or why it ran nothing. */
export type CallOutcome = { readonly periodAt: number } & (
  | { readonly is: 'done'; readonly term: number; readonly isRerun: boolean }
  | { readonly is: 'thrown'; readonly error: unknown; report(): void }
  | { readonly is: 'skipped'; readonly why: SkipReason }
);

/** The end of one term. `failed` leaves tries for another one, and `unstarted` has not used any. */
type TermOutcome = CallOutcome | { readonly is: 'failed' | 'unstarted' };

/** How far the try of one term has come. */
interface Progress {
  readonly started: Latch;
  /** Its outcome is known, but may not be recorded yet. */
  readonly decided: Latch;
}

/** The longest time for which a waiting host does not notice a pause or a requested run. */
export const POLL_MS = 10_000;

export class PeriodicRun {
  readonly #reports: RunReports;

  constructor(
    private readonly context: Context,
    private readonly requests: RunRequests,
    private readonly candidate: Candidate,
    private readonly job: Job,
    private readonly plan: FiringPlan,
    private readonly stop: ReadonlyLatch,
  ) {
    this.#reports = new RunReports(context, hasOwnScheduler(job) ? undefined : job.calendar);
  }

  /** @param superseded set when a call for a later firing is waiting, which ends a backoff */
  async run(superseded: ReadonlyLatch): Promise<CallOutcome> {
    const { context, job, requests, stop } = this;
    const { work, calendar, startingDeadlineMs, suspended } = job;
    const containers = work.is === 'container' ? work.containers : undefined;
    const call = { context, calendar, startingDeadlineMs, suspended, requests, reports: this.#reports, stop };
    await containers?.advance(call);
    const outcome = await this.#run(superseded);
    if (outcome.is === 'done') await containers?.advance(call);
    return outcome;
  }

  async #run(superseded: ReadonlyLatch): Promise<CallOutcome> {
    const { context, job, plan, requests, stop } = this;
    for (;;) {
      // 1. A host that comes after the start of the last try needs only this read.
      const found = await requests.read(stop);
      if (found === undefined || stop.isSet) return { is: 'skipped', why: 'stopped', periodAt: plan.periodAt() };
      if ((await this.#recordSettings(found)) || (await this.#recordOwnMissed(found))) continue;
      await this.#replaceDamagedList(found);
      const step = plan.next(found.last);
      if (step.do === 'skip') await this.#reportSkip(found, step);
      if (step.do !== 'start') await this.#recordPassedOver(found);
      if (step.do !== 'start' && !(await this.#looksCrashed(found))) {
        if (step.do === 'skip') return { is: 'skipped', why: step.why, periodAt: step.periodAt };
        await sleep(context.clock, Math.min(step.ms, POLL_MS), stop, superseded);
        if (superseded.isSet) return { is: 'skipped', why: 'superseded', periodAt: plan.periodAt() };
        continue;
      }
      // 2. Wait for the lease, for as long as the job is due, or its last run has no end.
      const led = await this.#electWhile((last) =>
        step.do === 'start' ? plan.next(last).do === 'start' : last.mark === found.last.mark,
      );
      if (led === undefined) continue;
      // 3. Make one try, and release the lease.
      const outcome = await this.#lead(led.term, led.leadership);
      if ('periodAt' in outcome) return outcome;
      // 4. After a failure, let the other hosts try first.
      if (outcome.is === 'failed' && job.backoffMs === undefined) {
        await sleep(context.clock, context.timings.leaseMs, stop);
      }
    }
  }

  /** Resolves true if the record must be read again. */
  async #recordSettings(found: Found): Promise<boolean> {
    const { plan } = this;
    const changes = plan.scheduleToRecord(found.last) ?? plan.optionsToRecord(found.last);
    if (changes === undefined) return false;
    if ((await this.requests.amend(found, changes, this.stop)) && plan.recorded(changes)) this.#reports.disputed();
    return true;
  }

  /** Resolves true if the record must be read again. */
  async #recordOwnMissed(found: Found): Promise<boolean> {
    const unfinished = this.plan.missedToRecord(found.last);
    if (unfinished !== undefined) await this.requests.amend(found, { unfinished }, this.stop);
    return unfinished !== undefined;
  }

  async #recordPassedOver(found: Found): Promise<void> {
    const changes = this.plan.passedOverToRecord(found.last);
    if (changes !== undefined) await this.requests.amend(found, changes, this.stop);
  }

  /** Until the replacement is stored, its `unknown` range grows with each firing that passes. */
  async #replaceDamagedList(found: Found): Promise<void> {
    const { last } = found;
    if (!last.unfinished?.isDamaged) return;
    await this.requests.amend(found, { unfinished: this.plan.listToRecord(last, last.schedule) }, this.stop);
  }

  async #reportSkip(found: Found, { why, periodAt }: Extract<Step, { do: 'skip' }>): Promise<void> {
    const { last } = found;
    if (last.container && this.job.work.is !== 'container') this.#reports.heldBy(last.container);
    if (why === 'superseded' && isAhead(last, periodAt, this.context.clock.now().wall)) this.#reports.ahead(last);
    const lateUntil = why === 'late' ? periodAt : this.plan.lateBehindContainer(last);
    const late = lateUntil === undefined ? undefined : this.plan.late(last, lateUntil);
    if (late === undefined) return;
    // With a new nonce, only one of the hosts that notice together reports it. A running try still needs the old one.
    const isIdle = unfinishedRun(found.stored ?? last) === undefined;
    const changes = isIdle ? { ...late.changes, mark: this.context.random.id() } : late.changes;
    if (await this.requests.amend(found, changes, this.stop)) this.#reports.missed(late.missed);
  }

  /** A host that keeps the schedule reports a crash now, because the next firing may be a month away. */
  async #looksCrashed({ last }: Found): Promise<boolean> {
    const { context, requests, stop } = this;
    const run = this.job.keepsSchedule ? unfinishedRun(last) : undefined;
    if (run === undefined || last.container !== undefined) return false;
    const lease = await requests.retried(stop, () => readNow(context));
    if (isAlive(run, lease, context.clock.now().wall)) return false;
    return (await requests.read(stop))?.last.mark === last.mark; // otherwise it has just ended
  }

  async #electWhile(
    isWanted: (last: RunRecord) => boolean,
  ): Promise<{ term: Term; leadership: Leadership } | undefined> {
    const { clock, timings, random } = this.context;
    const over = new Latch();
    const keptOut = new KeptOut(this.context, this.#reports);
    const watch = async () => {
      for (let polls = 1; !over.isSet; polls += 1) {
        await sleep(clock, backoffMs(polls, timings.renewMs, random.unit()), over);
        const found = await this.requests.read(over, () => !over.isSet); // it can outlast even `close()`
        if (found !== undefined && !isWanted(found.last)) return;
        keptOut.check(found?.last);
      }
    };
    // A read that fails for good ends the campaign too, and the next one throws.
    const end = () => over.set();
    watch().then(end, end);
    const conditions = { stop: this.stop, keepTrying: false, suffix: ONE_RUN, waitsAtRandom: this.plan.waitsAtRandom };
    return this.candidate.elect(conditions, over).finally(end);
  }

  async #lead(term: Term, leadership: Leadership): Promise<TermOutcome> {
    // The job may outlive its lease, and a stopped candidate does not wait for it then.
    let outcome = Promise.resolve<TermOutcome>({ is: 'failed' });
    const progress: Progress = { started: new Latch(), decided: new Latch() };
    const work = async () => {
      const trying = this.#try(term, leadership, progress);
      // Recording the outcome may outlast the lease. An error is thrown below, once the lease is released.
      await Promise.race([trying.catch(() => {}), anySet(progress.decided).then(() => anySet(term.ended))]);
      outcome = trying;
      void term.quit({ reason: 'resigned', skipsHoldOff: true }); // a hold-off would delay the next period
    };
    const stop = new Latch();
    const unsubscribe = this.stop.onceSet(() => {
      if (this.job.finishOnShutdown && progress.started.isSet) term.ended.onceSet(() => stop.set());
      else stop.set();
    });
    await runWork(this.context, term, leadership, work, stop, { reason: 'closed' }).finally(unsubscribe);
    this.candidate.idle();
    return outcome;
  }

  /** After an outage, a try without an end may have finished, so its host gets the time to say so. A later firing does not wait. */
  async #readAsHolder({ stopped }: Term): Promise<Found | undefined> {
    const { context, requests } = this;
    const found = await requests.read(stopped);
    if (found === undefined || unfinishedRun(found.last) === undefined || requests.recoveryLeftMs <= 0) return found;
    const step = this.plan.next(found.last);
    if (step.do === 'start' && !step.isRequested && step.periodAt > found.last.periodAt) return found;
    await sleep(context.clock, requests.recoveryLeftMs, stopped);
    return requests.read(stopped);
  }

  async #try(term: Term, leadership: Leadership, progress: Progress): Promise<TermOutcome> {
    const { context, job, plan, requests } = this;
    const reports = this.#reports;
    const found = await this.#readAsHolder(term);
    if (found === undefined || term.mustStop) return { is: 'unstarted' };
    const { last } = found;
    const step = plan.next(last);
    if (step.do !== 'start') {
      await this.#recordCrash(found);
      return { is: 'unstarted' };
    }
    const { work } = job;
    if (work.is === 'function' && !(await work.invoker.admit()))
      return { is: 'skipped', why: 'stopped', periodAt: step.periodAt };
    const { run, missed, abandoned, record } = plan.start(last, step, term.term);
    const started = await requests.announce(found, record, term.stopped);
    if (started === undefined) return { is: 'unstarted' };
    // An operator who has just paused the job has seen no run.
    if (term.mustStop || (started.pausedAt !== undefined && !run.requested)) {
      await requests.finish(started, withoutTry(started, last));
      return { is: 'unstarted' };
    }
    requests.confirm(started);
    progress.started.set();
    const crashed = unfinishedRun(last);
    if (crashed !== undefined) reports.crashed(crashed);
    if (abandoned) reports.abandoned(last, job.maxTries);
    if (missed !== undefined) reports.missed(missed);
    const isRerun = run.requestedAt !== undefined;
    const done: TermOutcome = { is: 'done', term: term.term, periodAt: run.periodAt, isRerun };
    if (work.is === 'container') return done;
    const gapMs = gapAfter(run.requested ? plan.periodAt() : run.periodAt, last, job);
    const call = { context, job, work, requests, reports, stop: this.stop, decided: progress.decided };
    const isLast = run.requested || run.try! >= job.maxTries;
    const reportLoss = isLast && job.rejects ? term.deferReport() : undefined;
    let ending: Ending | undefined;
    try {
      ending = await new JobTry(call, term, leadership, started, run).make(gapMs);
      return ending.outcome === 'done' ? done : this.#failure(run, ending.error, isLast);
    } finally {
      reportLoss?.(ending?.outcome === 'failed' ? ending.error : undefined);
    }
  }

  #failure(run: JobRun, error: unknown, isLast: boolean): TermOutcome {
    const report = () => this.#reports.failed(run, error, isLast);
    if (isLast) return { is: 'thrown', error, periodAt: run.periodAt, report };
    report();
    return { is: 'failed' };
  }

  /** The holder of the lease knows that no earlier try may still run. */
  async #recordCrash({ stored, last }: Found): Promise<void> {
    const crashed = unfinishedRun(last);
    if (crashed === undefined || last.container !== undefined) return;
    const state = last.state === 'started' ? 'failed' : last.state;
    const record = await this.requests.finish(stored!, { ...last, state, history: asCrashed(runsOf(last)) });
    if (record !== undefined) this.#reports.crashed(crashed);
    else await sleep(this.context.clock, this.context.timings.renewMs, this.stop); // no tight loop of terms
  }
}
