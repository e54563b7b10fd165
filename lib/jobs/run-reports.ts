/** The events that say how a job's runs went. None may go unnoticed, so each causes a process warning if `error` has no listener. */

import { advised } from '../base/advised-command.js';
import { formatDuration } from '../base/durations.js';
import { TenureError } from '../base/errors.js';
import { describeThrown } from '../base/thrown.js';
import type { Context } from '../candidate/context.js';
import type { JobRun } from '../names/job-run.js';
import { type Calendar, MAX_COUNTED } from './calendar.js';
import type { JobContainer, RunRecord } from './run-record.js';

const iso = (time: number): string => new Date(time).toISOString();

export const describeError = describeThrown;

export class RunReports {
  constructor(
    private readonly context: Context,
    /** Undefined if the caller has a scheduler of its own. */
    private readonly calendar: Calendar | undefined,
  ) {}

  /** Emits the `run` event. */
  ended(run: JobRun): void {
    const { emitter, clock } = this.context;
    emitter.emit('run', { ...run, nextAt: this.calendar?.nextAfter(clock.now().wall) });
  }

  failed(run: JobRun, cause: unknown, isLast: boolean): void {
    const what = `failed${isLast ? '' : ', and may be tried again'}: ${describeError(cause)}`;
    this.#report(this.#errorOf('WorkFailed', run, what, cause));
  }

  crashed(run: JobRun): void {
    const what = 'recorded no end: its process crashed, was paused, or could not reach the table.';
    this.ended({ ...run, outcome: 'crashed' });
    this.#report(this.#errorOf('WorkFailed', run, what));
  }

  /** For the latest firing of `last`, which still had tries when a later one started. */
  abandoned({ periodAt, tries, term }: RunRecord, maxTries: number): void {
    const period = iso(periodAt);
    const message =
      `The job of election "${this.context.election}" has given up the firing of ${period} after ${tries} of ${maxTries} ` +
      'tries, because a later firing has started. It stays listed as unfinished.';
    this.#report(new TenureError('WorkFailed', message, { details: { term, period, abandoned: true } }));
  }

  /** The error with which a try fails at its timeout. */
  timeoutError(run: JobRun, timeoutMs: number): TenureError {
    const what = `did not end within its timeout of ${formatDuration(timeoutMs)}, and was told to stop.`;
    return this.#errorOf('RunTimedOut', run, what);
  }

  overran(run: JobRun, runningMs: number): void {
    const what =
      `has been running for ${formatDuration(runningMs)}, which is longer than its period. No later firing runs until ` +
      'it ends. If the job can hang, give it `timeoutMs`.';
    this.#report(this.#errorOf('RunOverran', run, what));
  }

  missed(run: JobRun): void {
    const { periodAt, count = 1 } = run;
    const period = iso(periodAt);
    const isCapped = count === MAX_COUNTED && this.calendar?.schedule.cron !== undefined;
    const firings = count === 1 ? 'its firing' : `${isCapped ? 'at least ' : ''}${count} firings, the last`;
    const message =
      `The job of election "${this.context.election}" missed ${firings} at ${period}: no host was running, the table ` +
      'was unavailable, or an earlier run was still in progress. Missed firings stay listed as unfinished.';
    this.ended(run);
    this.#report(new TenureError('RunMissed', message, { details: { period, count } }));
  }

  ahead(last: RunRecord): void {
    const { clock, election } = this.context;
    const period = iso(last.periodAt);
    const message =
      `The job of election "${election}" has already run for ${period}, but this host's time is ${iso(clock.now().wall)}. ` +
      "Every earlier period is skipped. Check the hosts' clocks and the option `at`. If that run's time was wrong, call " +
      `unblockJob() or run ${advised(`job unblock ${election}`, { table: this.context.tableName })}.`;
    const error = new TenureError('PeriodAhead', message, { details: { term: last.term, period } });
    this.context.emitter.emit('error', error);
    this.context.emitter.warnIfNoListener(error); // only once, because every call finds it again
  }

  damagedList(): void {
    const { election } = this.context;
    const message =
      `The list of unfinished firings of the job of election "${election}" is damaged, so it is unknown which past ` +
      'firings have succeeded. The job goes on. Check them in your own data, and then run ' +
      `${advised(`job dismiss ${election}`, { table: this.context.tableName })}.`;
    this.#report(new TenureError('MalformedRecord', message, { details: { attribute: 'unfinished' } }));
  }

  disputed(): void {
    const message =
      `The hosts of the job of election "${this.context.election}" have disagreed on its schedule, \`suspended\` or ` +
      '`catchUpMs` for five minutes. Each host that is not suspended runs the firings of its own schedule, and missed ' +
      'firings may only be listed, not caught up. Finish the deployment, or give each job its own name.';
    this.#report(new TenureError('Busy', message));
  }

  /** For a job that is due, but cannot get the lease. */
  ledBy(holder: string): void {
    const message =
      `The job of election "${this.context.election}" is overdue, because ${holder} leads that election for other ` +
      'work. If that goes on, give the job an election name of its own.';
    this.#report(new TenureError('Busy', message, { details: { holder } }));
  }

  /** For a host whose work is no container. It cannot ask ECS whether the task has stopped. */
  heldBy({ task, cluster }: JobContainer): void {
    const { emitter, election } = this.context;
    const message =
      `The job of election "${election}" starts nothing while its container may be running (${task ?? cluster}). Only ` +
      'a ScheduledJob with a container records its end. If there is none any more, wait until the task has stopped, and ' +
      `run ${advised(`job abandon ${election}`, { table: this.context.tableName })}.`;
    const error = new TenureError('Busy', message, { details: { task, cluster } });
    emitter.emit('error', error);
    emitter.warnIfNoListener(error);
  }

  #errorOf(code: 'WorkFailed' | 'RunTimedOut' | 'RunOverran', run: JobRun, what: string, cause?: unknown): TenureError {
    const period = iso(run.periodAt);
    const message = `Try ${run.try} of the job of election "${this.context.election}" for ${period} ${what}`;
    return new TenureError(code, message, { cause, details: { term: run.term, period } });
  }

  #report(error: TenureError): void {
    this.context.emitter.emit('error', error);
    this.context.emitter.warnIfNoListener(error, 'always');
  }
}
