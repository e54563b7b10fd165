/** Every branch of the decision on a try's outcome. */
import { describe, expect, test } from 'vitest';
import {
  NonRetryableError,
  PostponeError,
  ReleaseTask,
  RetryAfterError,
} from '../../../../../lib/tasks/workforce/pool/handler-errors.js';
import { outcomeOf } from '../../../../../lib/tasks/workforce/run/outcome.js';

const FIRST_TRY = { tries: 0, maxTries: 3 };
const LAST_TRY = { tries: 2, maxTries: 3 };
const CALM = { hadToStop: false, hasReadSignal: false, wasInterrupted: false, transaction: 'none' };
const STOP_UNSEEN = { hadToStop: true };
const STOP_SEEN = { hadToStop: true, hasReadSignal: true };

const error = new Error('no paper');
const fatal = new NonRetryableError();
const later = new RetryAfterError(0);
const returned = { is: 'returned', value: 7 };
const finished = { is: 'program completed', value: 7 };
const abandoned = { is: 'abandoned' };
const timedOut = { is: 'timed out', error };
const threw = (error) => ({ is: 'threw', error });
const postponed = threw(new PostponeError(500));
const lost = (cause, wasAlone = false) => ({ cause, wasAlone });

const COMPLETE = { do: 'complete', value: 7 };
const RELEASE = { do: 'release' };
const POSTPONE = { do: 'release', delayMs: 500 };
const OVERRUN = { do: 'release', hasOverrun: true };
const CULPRIT = { do: 'release as crash', isAtFault: true };
const SUSPECT = { do: 'release as crash', isAtFault: false };
const READ = { do: 'read transaction' };

/** Each row has a title, the ending, the facts that differ from a calm try, the loss and the outcome. */
const check = (rows, task = FIRST_TRY) =>
  test.each(rows)('%s', (_, ending, facts, loss, outcome) => {
    expect(outcomeOf(task, { ...CALM, ending, ...facts }, loss)).toStrictEqual(outcome);
  });

describe('a handler that returns', () => {
  check([
    ['completes its task', returned, {}, undefined, COMPLETE],
    ['also if it has read a signal that has not aborted', returned, { hasReadSignal: true }, undefined, COMPLETE],
    ['also if it has caught an interrupted wait, and gone on', returned, { wasInterrupted: true }, undefined, COMPLETE],
    ['also if it could not know that it had to stop', returned, STOP_UNSEEN, undefined, COMPLETE],
    ['also if it has then lost its claim', returned, STOP_UNSEEN, lost('own block'), COMPLETE],
    ['may have stopped early if it has read its signal', returned, STOP_SEEN, undefined, RELEASE],
    ['or if its wait was interrupted', returned, { ...STOP_UNSEEN, wasInterrupted: true }, undefined, RELEASE],
    ['completes its task if its program has finished', finished, STOP_SEEN, lost('time'), COMPLETE],
  ]);
});

describe('a handler that throws', () => {
  check([
    ['is retried after the backoff', threw(error), {}, undefined, { do: 'retry', error }],
    ['also if it throws no error', threw(undefined), {}, undefined, { do: 'retry', error: undefined }],
    ['also after `fence.complete()`', threw(error), { transaction: 'unread' }, undefined, { do: 'retry', error }],
    [
      'is retried after the delay that it names',
      threw(later),
      {},
      undefined,
      { do: 'retry', error: later, delayMs: 0 },
    ],
    ['fails at once if it says so', threw(fatal), {}, undefined, { do: 'fail', error: fatal }],
    ['spends no try once it had to stop', threw(fatal), STOP_UNSEEN, undefined, RELEASE],
    ['nor after an interrupted wait', threw(error), { wasInterrupted: true }, undefined, RELEASE],
    ['counts a crash if it has lost its claim', threw(error), STOP_UNSEEN, lost('own block'), CULPRIT],
    ['may ask for a release', threw(new ReleaseTask()), {}, undefined, RELEASE],
    ['but not to hide a loss', threw(new ReleaseTask()), STOP_UNSEEN, lost('own block'), CULPRIT],
  ]);
});

describe('a postponement', () => {
  check([
    ['releases the task with its delay', postponed, {}, undefined, POSTPONE],
    ['also in a shutdown', postponed, STOP_SEEN, undefined, POSTPONE],
    ['also at the end of an invocation, without a warning', postponed, STOP_SEEN, lost('time'), POSTPONE],
    ['also after a block that the handler has not noticed', postponed, STOP_UNSEEN, lost('own block'), POSTPONE],
    ['does not hide a block that it has noticed', postponed, STOP_SEEN, lost('own block'), CULPRIT],
    ['whoever has caused it', postponed, STOP_SEEN, lost('unknown block'), SUSPECT],
  ]);
});

describe('a timeout', () => {
  check([
    ['spends a try', timedOut, STOP_SEEN, undefined, { do: 'retry', error }],
    [
      'whatever follows it',
      timedOut,
      { ...STOP_SEEN, transaction: 'unread' },
      lost('own block'),
      { do: 'retry', error },
    ],
  ]);
});

describe('the last try', () => {
  check(
    [
      ['fails the task by an error', threw(error), {}, undefined, { do: 'fail', error }],
      ['also by one that names a delay', threw(later), {}, undefined, { do: 'fail', error: later }],
      ['and by a timeout', timedOut, STOP_SEEN, undefined, { do: 'fail', error }],
      ['is not spent by a postponement', postponed, {}, undefined, POSTPONE],
      ['or by a stop', threw(error), STOP_SEEN, undefined, RELEASE],
    ],
    LAST_TRY,
  );
  check([['is not the one before it', threw(error), {}, undefined, { do: 'retry', error }]], { tries: 1, maxTries: 3 });
});

describe('a stop', () => {
  check([
    ['costs nothing in a shutdown, even if the handler hangs', abandoned, STOP_UNSEEN, undefined, RELEASE],
    ['is only reported if the handler obeys at the end of an invocation', returned, STOP_SEEN, lost('time'), OVERRUN],
    ['is a crash if it hangs then', abandoned, STOP_UNSEEN, lost('time'), CULPRIT],
    ['is its own fault after its own block', returned, STOP_SEEN, lost('own block'), CULPRIT],
    ["may be a neighbour's fault after an unknown block", returned, STOP_SEEN, lost('unknown block'), SUSPECT],
    ['unless it ran alone', returned, STOP_SEEN, lost('unknown block', true), CULPRIT],
  ]);
});

describe('a transaction with `fence.complete()`', () => {
  const unread = { transaction: 'unread' };
  const uncommitted = { transaction: 'uncommitted' };
  const failure = new Error('The transaction with `task.fence.complete()` has not committed.');
  check([
    ['is read', returned, unread, undefined, READ],
    ['also after a stop', returned, { ...STOP_SEEN, ...unread }, undefined, READ],
    ['also if the handler hangs', abandoned, { ...STOP_UNSEEN, ...unread }, lost('time'), READ],
    ['spends a try if it has not committed', returned, uncommitted, undefined, { do: 'retry', error: failure }],
    ['unless the handler had to stop', returned, { ...STOP_UNSEEN, ...uncommitted }, undefined, RELEASE],
    ['which can be a crash', abandoned, { ...STOP_UNSEEN, ...uncommitted }, lost('time'), CULPRIT],
  ]);
});
