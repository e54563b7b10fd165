/** The calls of one `Election` that run a job. */

import { sleep } from '../base/clock.js';
import { isTenureError, TenureError } from '../base/errors.js';
import { firstOf } from '../base/latch.js';
import type { Admission } from '../candidate/campaign/admission.js';
import type { Candidate } from '../candidate/campaign/candidate.js';
import { asTenureError } from '../candidate/request.js';
import { isSameSchedule } from './calendar.js';
import { type JobContext, runStoreOf } from './context.js';
import { GivingWay } from './giving-way.js';
import type { Job, RunOnceResult } from './job-options.js';
import { type AnyJobOptions, type JobWork, resolveJob } from './job-options.js';
import { KeptSettings } from './kept-settings.js';
import { keptSchedules, namesakeError, refuseNamesake, type Scheduling } from './namesakes.js';
import { type CallOutcome, PeriodicRun, POLL_MS } from './periodic-run.js';
import { FiringPlan } from './plan.js';
import { RunQueue } from './run-queue.js';
import type { RunRecord } from './run-record.js';
import { RunReports } from './run-reports.js';
import { RunRequests } from './run-requests.js';

/** After a rerun, a host polls this often for one usual interval, because the next of a series may follow. */
const POLL_AFTER_RERUN_MS = 1_000;

export class Jobs {
  readonly #queue = new RunQueue();
  readonly #kept = new KeptSettings();
  readonly #givingWay: GivingWay | undefined;
  #isScheduling = false;
  /** The calls of `runOnce()` and `runDue()` that are in progress. */
  readonly #calls = new Set<Job>();
  /** The job of the call that is campaigning or running. */
  #current: Job | undefined;
  /** Whether the latest read found a damaged list of unfinished firings. */
  #isListDamaged = false;
  /** When the schedule last completed a rerun, on the monotonic clock. */
  #rerunEndedAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly context: JobContext,
    private readonly candidate: Candidate,
    private readonly admission: Admission,
  ) {
    this.#givingWay = context.isFunction ? undefined : new GivingWay(context);
  }

  /** Whether the current call releases the lease by itself after a shutdown, once its try has ended. */
  get finishesOnShutdown(): boolean {
    return this.#current?.finishOnShutdown === true;
  }

  async runOnce(work: JobWork, options: AnyJobOptions): Promise<RunOnceResult> {
    const job = { ...resolveJob('runOnce()', options), work };
    return this.#callOnce(job, new FiringPlan(this.context, job, undefined, this.#givingWay));
  }

  async runDue(work: JobWork, options: AnyJobOptions): Promise<RunOnceResult> {
    const job = { ...resolveJob('runDue()', options), work };
    return this.#callOnce(job, new FiringPlan(this.context, job, this.#kept, this.#givingWay));
  }

  /** A schedule may change between calls. Two at once are two jobs, and one of them would be skipped as done. */
  async #callOnce(job: Job, plan: FiringPlan): Promise<RunOnceResult> {
    const isOther = ({ calendar }: Job) => !isSameSchedule(calendar.schedule, job.calendar.schedule);
    if ([...this.#calls].some(isOther)) throw namesakeError(this.context.election);
    this.#calls.add(job);
    return resultOf(await this.#call(job, plan).finally(() => this.#calls.delete(job)));
  }

  async schedule(work: JobWork, options: AnyJobOptions): Promise<void> {
    const job = { ...resolveJob('schedule()', options), work };
    const { clock, election } = this.context;
    if (this.#isScheduling) {
      throw new TenureError('Busy', `Election "${election}" already keeps a schedule. Give each job its own election.`);
    }
    this.#isScheduling = true;
    const stop = firstOf(job.signal, this.admission.closed);
    const own: Scheduling = { context: this.context, job, stop };
    const onRead = (record: RunRecord): void => {
      if (!keptSchedules().has(own)) return; // a read can outlast the call
      refuseNamesake(own, record);
      this.context.onRunRecord?.(record, clock.now().wall);
    };
    keptSchedules().add(own);
    try {
      do await sleep(clock, await this.#step(job, onRead), stop);
      while (!stop.isSet);
    } finally {
      stop.release();
      this.#isScheduling = false;
      keptSchedules().delete(own);
      this.context.onRunRecord?.(undefined, clock.now().wall);
    }
  }

  /** Runs what is due, and returns the time until the next step. */
  async #step(job: Job, onRead: (record: RunRecord) => void): Promise<number> {
    const { clock, emitter, election } = this.context;
    try {
      const outcome = await this.#call(job, new FiringPlan(this.context, job, this.#kept, this.#givingWay), onRead);
      if (outcome.is === 'thrown') outcome.report();
      const { mono, wall } = clock.now();
      if (outcome.is === 'done' && outcome.isRerun) this.#rerunEndedAt = mono;
      if (outcome.is !== 'skipped') return 0;
      const nextAt = job.calendar.nextAfter(outcome.periodAt) ?? Number.POSITIVE_INFINITY;
      const pollMs = mono - this.#rerunEndedAt < POLL_MS ? POLL_AFTER_RERUN_MS : POLL_MS;
      return Math.min(pollMs, Math.max(0, Math.ceil(nextAt - wall)));
    } catch (cause) {
      if (isTenureError(cause) && ['Busy', 'Closed', 'BadOption'].includes(cause.code)) throw cause;
      const error = asTenureError(cause, `The schedule of election "${election}"`);
      emitter.emit('error', error);
      emitter.warnIfNoListener(error);
      return POLL_MS;
    }
  }

  async #call(job: Job, plan: FiringPlan, onRead?: (record: RunRecord) => void): Promise<CallOutcome> {
    const { context, candidate } = this;
    const requests = new RunRequests(context, runStoreOf(context), (record) => {
      this.#reportDamage(record);
      onRead?.(record);
    });
    const periodAt = plan.periodAt();
    try {
      const outcome = await this.#queue.enqueue(periodAt, [job.signal, this.admission.closed], (superseded) => {
        const { stop, finish } = this.admission.start(job.signal);
        this.#current = job;
        return new PeriodicRun(context, requests, candidate, job, plan, stop).run(superseded).finally(() => {
          this.#current = undefined;
          finish();
        });
      });
      return typeof outcome === 'string' ? { is: 'skipped', why: outcome, periodAt } : outcome;
    } finally {
      await context.expiryTimers.settled(); // Lambda freezes the process once the handler returns
    }
  }

  /** Reports a damaged list once, however many reads find it before it is replaced. */
  #reportDamage({ unfinished }: RunRecord): void {
    const isDamaged = unfinished?.isDamaged === true;
    if (isDamaged && !this.#isListDamaged) new RunReports(this.context, undefined).damagedList();
    this.#isListDamaged = isDamaged;
  }
}

function resultOf(outcome: CallOutcome): RunOnceResult {
  if (outcome.is === 'thrown') throw outcome.error;
  const period = new Date(outcome.periodAt);
  return outcome.is === 'done' ? { ran: true, period, term: outcome.term } : { ran: false, period, why: outcome.why };
}
