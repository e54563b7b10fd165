/** One try of a job whose start is recorded: it runs the work, watches the time, and records the end. */

import { every } from '../base/clock.js';
import { isTenureError } from '../base/errors.js';
import { anySet, Latch, type ReadonlyLatch } from '../base/latch.js';
import { plainText } from '../base/plain-text.js';
import type { Context } from '../candidate/context.js';
import type { Leadership } from '../candidate/term/leadership.js';
import type { Term } from '../candidate/term/term.js';
import type { JobRun } from '../names/job-run.js';
import type { AwaitedWork, JobSettings } from './job-options.js';
import type { Hold } from './remote.js';
import { runsOf, unfinishedRun, withEnd } from './run-history.js';
import type { RunRecord } from './run-record.js';
import { describeError, type RunReports } from './run-reports.js';
import type { RunRequests } from './run-requests.js';

const MAX_ERROR_CHARS = 200;
/** A run that outlasts its period is reported again in each further period, but no more often than this. */
const MIN_REPEAT_MS = 60_000;

export type Ending = { readonly outcome: 'done' } | { readonly outcome: 'failed' | 'timeout'; readonly error: unknown };

export class JobTry {
  readonly #startedAt: number;
  /** The end of this try's hold, once its remote work is known not to be running. */
  #liftedUntil: number | undefined;

  constructor(
    private readonly call: {
      readonly context: Context;
      readonly job: JobSettings;
      readonly work: AwaitedWork;
      readonly requests: RunRequests;
      readonly reports: RunReports;
      readonly stop: ReadonlyLatch;
      /** Is set when the outcome is known, and only remains to be recorded. */
      readonly decided: Latch;
    },
    private readonly term: Term,
    private readonly leadership: Leadership,
    /** The latest version that this try has written. */
    private record: RunRecord,
    private run: JobRun,
  ) {
    this.#startedAt = call.context.clock.now().mono;
  }

  /** @param gapMs the time from this firing to the next */
  async make(gapMs: number): Promise<Ending> {
    const { context, job, reports, stop } = this.call;
    const timedOut = new Latch();
    const timers = [this.#watchOverrun(gapMs)];
    if (job.timeoutMs !== undefined) timers.push(context.clock.after(job.timeoutMs, () => timedOut.set()));
    const cancelTimers = () => {
      for (const cancel of timers) cancel();
    };
    // Work that a stopped call has left behind must not keep the process alive through these timers.
    const unsubscribe = stop.onceSet(() => this.term.ended.onceSet(cancelTimers));
    const working = this.#work();
    let ending = await Promise.race([working, anySet(timedOut).then(() => undefined)]);
    unsubscribe();
    cancelTimers();
    this.call.decided.set();
    if (ending === undefined) ending = await this.#timeOut(working);
    else await this.#recordEnd(ending);
    reports.ended(this.run);
    return ending;
  }

  /** Never rejects. */
  async #work(): Promise<Ending> {
    const { term, leadership, run } = this;
    try {
      const period = new Date(run.periodAt);
      const { work } = this.call;
      const remote = work.is === 'function' && { hold: this.#hold };
      await work.run(leadership, { firing: period.toISOString(), period, tries: run.try! - 1, ...remote });
      // A job that could see that it had to stop may have returned early. One that never looked has finished.
      if (term.wasWatched) leadership.signal.throwIfAborted();
      return { outcome: 'done' };
    } catch (error) {
      return { outcome: isTenureError(error, 'RunTimedOut') ? 'timeout' : 'failed', error };
    }
  }

  /** The write needs this try's `mark` and replaces it, so either the hold or another host's start is refused. */
  readonly #hold: Hold = {
    place: async (ms) => {
      const { context, requests, stop } = this.call;
      const heldUntil = Math.ceil(context.clock.now().wall + ms);
      this.#liftedUntil = undefined;
      const held = await requests.finish(this.record, { ...this.record, heldUntil }, stop);
      this.record = held ?? this.record;
      return held !== undefined;
    },
    lift: () => {
      this.#liftedUntil = this.record.heldUntil;
    },
  };

  /** The record with the end of this try. A later try's hold stays. */
  #ended(record: RunRecord): RunRecord {
    const ended = withEnd(record, this.run);
    return record.heldUntil === this.#liftedUntil ? { ...ended, heldUntil: undefined } : ended;
  }

  /** Tells the work to stop, and waits for it until the lease has ended. The timeout is recorded while the lease still holds. */
  async #timeOut(working: Promise<Ending>): Promise<Ending> {
    const { job, reports } = this.call;
    const timeout: Ending = { outcome: 'timeout', error: reports.timeoutError(this.run, job.timeoutMs!) };
    void this.term.quit({ reason: 'resigned', skipsHoldOff: true });
    await this.#recordEnd(timeout);
    const late = await Promise.race([working, anySet(this.term.ended).then(() => timeout)]);
    if (late.outcome !== 'done') return timeout;
    await this.#recordEnd(late);
    return late;
  }

  async #recordEnd(ending: Ending): Promise<void> {
    const { record } = this;
    const { requests, stop } = this.call;
    const error = ending.outcome === 'failed' ? plainText(describeError(ending.error), MAX_ERROR_CHARS) : undefined;
    this.run = {
      ...this.run,
      outcome: ending.outcome,
      durationMs: this.#runningMs(),
      ...(error && { error }),
      ...(ending.outcome === 'failed' && this.term.mustStop && { interrupted: true }),
    };
    const recorded = await requests.finish(record, this.#ended(record), stop);
    this.record = recorded ?? record;
    const isCertain = ending.outcome === 'done' || this.#liftedUntil !== undefined;
    if (recorded === undefined && isCertain) await this.#correctCrash();
  }

  /** Another host may have taken this try for a crash. A try that has started since needs its `mark` to stay. */
  async #correctCrash(): Promise<void> {
    const { requests, stop } = this.call;
    const found = await requests.read(stop).catch(() => undefined); // the write has reported a permanent failure
    const record = found?.stored;
    if (record === undefined || unfinishedRun(record) !== undefined) return;
    if (this.run.outcome !== 'done' && record.heldUntil !== this.#liftedUntil) return; // a later try has decided
    const isCrashed = runsOf(record).some(({ term, outcome }) => term === this.run.term && outcome === 'crashed');
    if (isCrashed) await requests.finish(record, this.#ended(record), stop);
  }

  #watchOverrun(gapMs: number): () => void {
    const { context, reports } = this.call;
    if (!Number.isFinite(gapMs)) return () => {};
    const report = () => reports.overran(this.run, this.#runningMs());
    let cancel = context.clock.after(gapMs, () => {
      cancel = every(context.clock, Math.max(gapMs, MIN_REPEAT_MS), report);
      report();
    });
    return () => cancel();
  }

  #runningMs(): number {
    return Math.round(this.call.context.clock.now().mono - this.#startedAt);
  }
}
