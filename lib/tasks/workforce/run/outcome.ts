/** Decides the outcome of one try of a task. `call-handler.ts` collects the facts, and `task-try.ts` writes the outcome. */
import { nextTryOf, postponedMs } from '../pool/handler-errors.js';
import type { TaskRecord } from '../store/task-record.js';

/**
 * How the call of a handler has ended.
 *
 * - `program completed`: the handler of `tenure work` or the agent knows that its program has ended without being stopped.
 * - `timed out`, `abandoned`: the worker waits no longer for it, because of `timeoutMs` or because the worker is closing.
 *   A timeout after the handler was told to stop counts as `abandoned`. Either way, the handler may still be running.
 */
export type CallEnding =
  | { readonly is: 'returned' | 'program completed'; readonly value: unknown }
  | { readonly is: 'threw' | 'timed out'; readonly error: unknown }
  | { readonly is: 'abandoned' };

export interface TryFacts {
  readonly ending: CallEnding;
  /** Whether the handler had to stop before the call ended: after a cancellation, a lost claim, a timeout or a grace period. */
  readonly hadToStop: boolean;
  /** Whether the handler has read its signal, or has seen that `remainingMs()` is 0. */
  readonly hasReadSignal: boolean;
  /** Whether its wait for another task was cut short, because its worker is closing. */
  readonly wasInterrupted: boolean;
  /** If it has used `fence.complete()`: `unread` until the task has been read, and `uncommitted` if that was still open. */
  readonly transaction: 'none' | 'unread' | 'uncommitted';
}

/**
 * A stop that the task may bring about at every start, so that it counts towards `maxDeaths`. A shutdown, a cancellation
 * and an outage are no losses.
 *
 * - `own block`: its handler was seen to block the event loop until the lease ended.
 * - `unknown block`: code that is not known did so.
 * - `time`: its worker's Lambda invocation was ending. This counts only if the handler does not stop.
 */
export type LossCause = 'own block' | 'unknown block' | 'time';

export interface Loss {
  readonly cause: LossCause;
  /** Whether no other handler was running in the process. Known only on a start that may be the task's last. */
  readonly wasAlone: boolean;
}

export type Outcome =
  | { readonly do: 'complete'; readonly value: unknown }
  /** The handler's own transaction may have completed the task. */
  | { readonly do: 'read transaction' }
  /** It spends a try. Without `delayMs`, the task's backoff applies. */
  | { readonly do: 'retry'; readonly error: unknown; readonly delayMs?: number }
  | { readonly do: 'fail'; readonly error: unknown }
  /** It costs the task nothing. Without `delayMs`, the task keeps its place. `hasOverrun` asks for a warning. */
  | { readonly do: 'release'; readonly delayMs?: number; readonly hasOverrun?: true }
  /** It counts towards `maxDeaths`. `isAtFault` says that no other task can have caused it; see `blame.ts`. */
  | { readonly do: 'release as crash'; readonly isAtFault: boolean };

type Tries = Pick<TaskRecord, 'tries' | 'maxTries'>;

export function outcomeOf(task: Tries, facts: TryFacts, loss: Loss | undefined): Outcome {
  const { ending, hadToStop, wasInterrupted, transaction } = facts;
  const stopped = outcomeOfStop(ending, loss);
  // A handler that had no way to know that it must stop has done all of its work.
  const mayHaveStopped = hadToStop && (facts.hasReadSignal || wasInterrupted);

  if (ending.is === 'timed out') return outcomeOfFailure(task, ending.error);
  if (ending.is === 'threw') {
    const { error } = ending;
    // An error after the order to stop is not the task's fault.
    if (nextTryOf(error) !== 'release') return hadToStop || wasInterrupted ? stopped : outcomeOfFailure(task, error);
    const delayMs = postponedMs(error);
    // After a block, a postponement counts as a crash if the handler could see the stop, which may be why it postponed.
    const mayHideBlock = mayHaveStopped && loss !== undefined && loss.cause !== 'time';
    return delayMs === undefined || mayHideBlock ? stopped : { do: 'release', delayMs };
  }

  if (transaction === 'unread') return { do: 'read transaction' };
  if (transaction === 'uncommitted') {
    if (hadToStop) return stopped;
    return outcomeOfFailure(task, new Error('The transaction with `task.fence.complete()` has not committed.'));
  }

  if (ending.is === 'program completed' || (ending.is === 'returned' && !mayHaveStopped))
    return { do: 'complete', value: ending.value };
  return stopped;
}

function outcomeOfFailure({ tries, maxTries }: Tries, error: unknown): Outcome {
  const asked = nextTryOf(error);
  if (tries + 1 >= maxTries || asked === 'never') return { do: 'fail', error };
  return typeof asked === 'number' ? { do: 'retry', error, delayMs: asked } : { do: 'retry', error };
}

function outcomeOfStop(ending: CallEnding, loss: Loss | undefined): Outcome {
  if (loss === undefined) return { do: 'release' };
  // A handler that stops when its worker's time is up may have saved its state, and need any number of starts.
  if (loss.cause === 'time' && ending.is !== 'abandoned') return { do: 'release', hasOverrun: true };
  return { do: 'release as crash', isAtFault: loss.wasAlone || loss.cause !== 'unknown block' };
}
