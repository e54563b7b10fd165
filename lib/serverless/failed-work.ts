/** Reports a leader's failed work: one log line with the stack, and the metric that the alarm reads. */

import type { TenureError } from '../base/errors.js';
import { fieldOf, isObject, messageOf } from '../base/thrown.js';
import type { Election } from '../election/election.js';
import { logSinkOf } from './candidate-sink.js';
import { isFailure } from './jobs/metrics.js';
import { loggerOf, type OwnSink } from './telemetry.js';

/** How many errors of a chain of causes are logged. The chain may be circular. */
const MAX_STACKS = 5;

/** Writes at once, because the process may be about to end. */
export function reportFailedWork(election: string, sink: OwnSink, error: unknown): void {
  logFailure(election, error);
  countFailure(sink);
}

/** Reports the failures of a long-lived candidate, counting each term once. Returns a function that stops doing so. */
export function reportFailuresOf(election: Election): () => void {
  const { name } = election;
  let counted: unknown;
  const count = (term: unknown) => {
    if (term !== counted) countFailure(logSinkOf(election));
    counted = term;
  };
  const report = (error: TenureError) => {
    logFailure(name, error);
    count(error.details.term);
  };
  const off = [
    onWorkFailure(election, report),
    // A listener of `error` turns off the process warnings that would report these.
    election.on('error', (error) => {
      if (error.code === 'RunOverran') report(error);
      if (error.code === 'RunMissed') loggerOf('candidate').warn(error.message, { election: name });
    }),
    // `runOnce()` throws the error of a last try to its caller instead of emitting it.
    election.on('run', (run) => isFailure(run) && count(run.term)),
  ];
  return () => {
    for (const unsubscribe of off) unsubscribe();
  };
}

function logFailure(election: string, error: unknown): void {
  loggerOf('candidate').error(`The work failed: ${messageOf(error)}`, { election, stacks: stacksOf(error), error });
}

function countFailure(sink: OwnSink): void {
  sink.add('WorkFailed', 1);
  sink.flush();
}

/** Listens for work that throws, or that outlives its lease. Returns a function that removes the listener. */
export function onWorkFailure(election: Election, listener: (error: TenureError) => void): () => void {
  return election.on('error', (error) => {
    if (error.code === 'WorkFailed' || error.code === 'WorkOverran') listener(error);
  });
}

/** The stacks of an error and its causes. Its other fields are left out: those of HTTP clients hold credentials. */
function stacksOf(error: unknown): string[] {
  const stacks: string[] = [];
  for (let one = error; isObject(one) && stacks.length < MAX_STACKS; one = fieldOf(one, 'cause')) {
    const stack = fieldOf(one, 'stack');
    stacks.push(typeof stack === 'string' ? stack : messageOf(one));
  }
  return stacks;
}
