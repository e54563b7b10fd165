/**
 * One call of `Election.runOnce`. The lease keeps runs from overlapping. The run record, which is written before the job
 * starts and after it ends, keeps a period from running again once the lease is free.
 */
import { sleep } from '../../base/clock.js';
import { isTenureError, show, TenureError } from '../../base/errors.js';
import { Latch, type ReadonlyLatch } from '../../base/latch.js';
import { backoffMs, retry } from '../../base/retry.js';
import type { Candidate } from '../campaign/candidate.js';
import type { Context } from '../context.js';
import { sendRequest } from '../request.js';
import type { Leadership } from '../term/leadership.js';
import type { Term } from '../term/term.js';
import { runWork } from '../term/work.js';
import { isAhead, type Period, type PeriodicJob, reasonToSkip, type SkipReason, triesOf } from './period.js';
import type { RunRecord, RunStore } from './run-store.js';

/** The end of one term. `failed` leaves tries for another one, and `unstarted` has not used any. */
type TermOutcome =
  | { readonly is: 'done'; readonly term: number }
  | { readonly is: 'thrown'; readonly error: unknown }
  | { readonly is: 'failed' | 'unstarted' };

export class PeriodicRun {
  /** The nonces of this call's writes that announced a start which never happened. Such a write may land late. */
  readonly #unstarted = new Set<string>();

  constructor(
    private readonly context: Context,
    private readonly store: RunStore,
    private readonly candidate: Candidate,
    private readonly period: Period,
    private readonly job: PeriodicJob,
    private readonly stop: ReadonlyLatch,
  ) {}

  /** @returns the term in which this call completed the job, or why it did not */
  async run(): Promise<number | SkipReason> {
    const { context, stop } = this;
    for (;;) {
      // 1. A host that comes after the start of the last try needs only this read.
      const found = await this.#read(stop);
      if (found === undefined || stop.isSet) return 'stopped';
      const why = reasonToSkip(found.last, this.period);
      if (why === 'superseded') this.#reportIfAhead(found.last!);
      if (why !== undefined) return why;
      // 2. Wait for the lease, for as long as the job is due.
      const led = await this.#electWhileDue();
      if (led === undefined) continue;
      // 3. Make one try, and release the lease.
      const outcome = await this.#lead(led.term, led.leadership);
      if (outcome.is === 'done') return outcome.term;
      if (outcome.is === 'thrown') throw outcome.error;
      // 4. After a failure, let the other hosts try first.
      if (outcome.is === 'failed') await sleep(context.clock, context.timings.leaseMs, stop);
    }
  }

  async #electWhileDue(): Promise<{ term: Term; leadership: Leadership } | undefined> {
    const { clock, timings, chance } = this.context;
    const over = new Latch();
    const watch = async () => {
      for (let polls = 1; !over.isSet; polls += 1) {
        await sleep(clock, backoffMs(polls, timings.renewMs, chance.unit()), over);
        const found = await this.#read(over);
        if (found !== undefined && reasonToSkip(found.last, this.period) !== undefined) return;
      }
    };
    // A read that fails for good ends the campaign too, and the next one throws.
    const end = () => over.set();
    watch().then(end, end);
    return this.candidate.elect({ stop: this.stop, keepTrying: false }, over).finally(end);
  }

  async #lead(term: Term, leadership: Leadership): Promise<TermOutcome> {
    // The job may outlive its lease, and a stopped candidate does not wait for it then.
    let outcome: TermOutcome = { is: 'failed' };
    const work = async () => {
      outcome = await this.#try(term, leadership).catch((error) => ({ is: 'thrown', error }));
      void term.quit({ reason: 'resigned', skipsHoldOff: true }); // a hold-off would delay the next period
    };
    await runWork(this.context, term, leadership, work, this.stop, { reason: 'closed' });
    this.candidate.idle();
    return outcome;
  }

  async #try(term: Term, leadership: Leadership): Promise<TermOutcome> {
    const { periodAt, maxTries } = this.period;
    const found = await this.#read(term.stopped);
    if (found === undefined || reasonToSkip(found.last, this.period) || leadership.signal.aborted) {
      return { is: 'unstarted' };
    }
    const { last } = found;
    const tries = triesOf(last, this.period);
    const started = this.#version({ periodAt, tries: tries + 1, state: 'started', term: term.term });
    this.#unstarted.add(started.mark);
    if (!(await this.#replace(last, started, term.stopped))) return { is: 'unstarted' };
    if (last?.state === 'started') this.#reportUnfinished(last);
    if (leadership.signal.aborted) {
      await this.#finish(started, { state: 'failed', tries }); // returns the unused try
      return { is: 'unstarted' };
    }
    this.#unstarted.delete(started.mark);
    try {
      await this.job(leadership, { period: new Date(periodAt), tries });
      // A job that was told to stop may have returned early.
      leadership.signal.throwIfAborted();
    } catch (error) {
      await this.#finish(started, { state: 'failed' });
      if (started.tries >= maxTries) return { is: 'thrown', error };
      const what = error instanceof Error ? `${error.name}: ${error.message}` : show(error);
      this.#reportFailure(started, `failed, and may be tried again: ${what}`, error);
      return { is: 'failed' };
    }
    await this.#finish(started, { state: 'done' });
    return { is: 'done', term: term.term };
  }

  /** Records the end of a try, for up to one lease. If that fails, the try looks like a crash to other hosts. */
  async #finish(started: RunRecord, end: Partial<RunRecord>): Promise<void> {
    const { clock, timings, emitter } = this.context;
    const deadline = new Latch();
    const cancel = clock.after(timings.leaseMs, () => deadline.set());
    await this.#replace(started, this.#version({ ...started, ...end }), deadline)
      .catch((error) => emitter.emit('error', error))
      .finally(cancel);
  }

  #version(fields: Omit<RunRecord, 'mark'>): RunRecord {
    return { ...fields, mark: this.context.chance.id() };
  }

  /** Resolves with undefined if `until` is set before a read succeeds. */
  #read(until: ReadonlyLatch): Promise<{ last: RunRecord | undefined } | undefined> {
    return this.#retried(until, async () => {
      const last = await sendRequest(this.context, 'readRun', (options) => this.store.read(options));
      const isUnused = last !== undefined && this.#unstarted.has(last.mark);
      return { last: isUnused ? { ...last, state: 'failed', tries: last.tries - 1 } : last };
    });
  }

  /** Whether `next` is known to be stored. A refusal that shows its nonce means that an earlier reply was lost. */
  async #replace(seen: RunRecord | undefined, next: RunRecord, until: ReadonlyLatch): Promise<boolean> {
    const reply = await this.#retried(until, () =>
      sendRequest(this.context, 'recordRun', (options) => this.store.replace(seen, next, options)),
    );
    return reply?.record?.mark === next.mark;
  }

  #retried<T>(stop: ReadonlyLatch, request: () => Promise<T>): Promise<T | undefined> {
    const { emitter, timings } = this.context;
    const shouldRetry = (error: unknown) => {
      if (!isTenureError(error, 'RequestFailed')) throw error;
      emitter.emit('error', error);
      return true;
    };
    return retry(this.context, request, { maxDelayMs: timings.renewMs, shouldRetry, stop });
  }

  #reportUnfinished(last: RunRecord): void {
    this.#reportFailure(last, 'recorded no end: its process crashed, was paused, or could not reach the table.');
  }

  #reportFailure({ periodAt, tries, term }: RunRecord, what: string, cause?: unknown): void {
    const period = new Date(periodAt).toISOString();
    const message = `Try ${tries} of the job of election "${this.context.election}" for ${period} ${what}`;
    this.#report(new TenureError('WorkFailed', message, { cause, details: { term, period } }));
  }

  #reportIfAhead(last: RunRecord): void {
    const { clock, election } = this.context;
    const { wall } = clock.now();
    if (!isAhead(last, this.period, wall)) return;
    const [period, now] = [last.periodAt, wall].map((at) => new Date(at).toISOString());
    const message =
      `The job of election "${election}" has already run for ${period}, but this host's time is ${now}. Every earlier ` +
      "period is skipped. Check the hosts' clocks and the option `at`. If that run's time was wrong, set `periodAt` to 0 " +
      `in the item with pk "election#${election}" and sk "run".`;
    this.#report(new TenureError('PeriodAhead', message, { details: { term: last.term, period } }));
  }

  /** A missed run must not go unnoticed, so it causes a process warning if `error` has no listener. */
  #report(error: TenureError): void {
    this.context.emitter.emit('error', error);
    this.context.emitter.warnIfNoListener(error);
  }
}
