/** Runs the user's work for one term. */

import { sleep } from '../../base/clock.js';
import { TenureError } from '../../base/errors.js';
import { anySet, Latch, type ReadonlyLatch } from '../../base/latch.js';
import { describeThrown } from '../../base/thrown.js';
import type { Context } from '../context.js';
import { isAbortError } from './abort-errors.js';
import type { Leadership } from './leadership.js';
import type { ReleaseRequest } from './release.js';
import type { Term } from './term.js';

/**
 * The function that a leader runs for one term. It must stop when `leadership.signal` aborts. When it returns or its
 * promise settles, the lease is released. If it throws, the election emits `error` with the code `WorkFailed`, unless the
 * signal has aborted and the error is its reason or an `AbortError`, or wraps one.
 */
export type Work = (leadership: Leadership) => unknown;

/** How work has ended by itself. */
export interface WorkEnd {
  readonly afterMs: number;
  /** A description of the error, if it threw. */
  readonly thrown: string | undefined;
}

/**
 * Runs the work to completion, then releases the term.
 * @param stopped how to release if the candidate is stopped. Its successor also applies when the work ends by itself
 * @param onFailure receives what the work has thrown, unless the abort of its signal has caused that
 * @returns undefined if the work was told to stop, or has resigned
 */
export async function runWork(
  context: Context,
  term: Term,
  leadership: Leadership,
  work: Work,
  stop: ReadonlyLatch,
  stopped: ReleaseRequest,
  onFailure?: (error: unknown) => void,
): Promise<WorkEnd | undefined> {
  const unsubscribe = stop.onceSet(() => void term.quit(stopped));
  const done = new Latch();
  const startedAt = context.clock.now().mono;
  let thrown: string | undefined;
  let end: WorkEnd | undefined;
  const working = (async () => work(leadership))()
    .catch((cause) => {
      if (term.mustStop && isAbortError(cause)) return; // the work stopped as asked
      thrown = describeThrown(cause);
      term.noteFailure();
      onFailure?.(cause);
      reportWorkFailure(context, term, thrown, cause);
    })
    .finally(() => {
      if (!term.stopped.isSet) end = { afterMs: context.clock.now().mono - startedAt, thrown };
      done.set();
      term.workEnded();
    });
  await Promise.race([working, watchOverrun(context, term, stop, done)]);
  await term.quit({ reason: 'resigned', to: stopped.to });
  unsubscribe();
  return end;
}

/**
 * Reports work that outlives its lease. Resolves when the work ends, or when the term is over and the candidate is
 * stopped.
 */
async function watchOverrun(context: Context, term: Term, stop: ReadonlyLatch, done: ReadonlyLatch): Promise<void> {
  const { clock, timings, emitter, election } = context;
  await anySet(term.ended, done);
  await sleep(clock, timings.stepDownMs, done);
  if (!done.isSet) {
    const message =
      `The work of term ${term.term} of election "${election}" is still running after its lease ended: it did not stop ` +
      'when `leadership.signal` aborted, or took longer than `drainMs`. Other candidates may lead meanwhile; this one ' +
      'campaigns again when the work ends.';
    emitter.emit('error', new TenureError('WorkOverran', message, { details: { term: term.term } }));
  }
  await anySet(stop, done);
}

function reportWorkFailure({ emitter, election }: Context, term: Term, thrown: string, cause: unknown): void {
  const message = `The work of term ${term.term} of election "${election}" failed, so the leader resigns: ${thrown}`;
  emitter.emit('error', new TenureError('WorkFailed', message, { cause, details: { term: term.term } }));
}
