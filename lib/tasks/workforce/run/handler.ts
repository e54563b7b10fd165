/** A task's handler: what it receives, and what it may return. */
import type { TaskFence } from '../store/task-fence.js';
import type { TraceContext } from '../store/trace-context.js';

/** A task, as passed to its handler. */
export interface Task<Payload = unknown> extends TraceContext {
  /** The key under which the task was submitted. */
  readonly key: string;
  /** The submitted value. */
  readonly payload: Payload;
  /** The payload's JSON as it was submitted, in which large numbers have all their digits. */
  readonly payloadJson: string;
  /** The number of earlier failed tries. */
  readonly tries: number;
  /**
   * Aborts when the task is cancelled or times out, when a closing worker's grace period ends, or when this worker has lost
   * the task or is about to. Stop then, by returning or throwing: neither completes the task. It also aborts after the
   * handler has thrown anything but a `PostponeError`, so that nothing of a failed try goes on beside the next. Reading it
   * checks the clock, so it is accurate even right after the event loop was blocked. A handler that never reads this
   * property, not even by destructuring or spreading the task, is taken to have finished when it returns.
   */
  readonly signal: AbortSignal;
  /** Protects your writes against a stalled worker that does not know that it has lost the task. */
  readonly fence: TaskFence;
  /**
   * For how many ms this worker is guaranteed to own the task without another read of the table. Like an aborted
   * {@link signal}, 0 tells the handler to stop.
   */
  remainingMs(): number;
  /**
   * Reports progress for `Workforce.get`: any JSON value of up to 1 KB. Call it as often as you like; the latest value is
   * stored about once per poll, in the background.
   * @throws TenureError `BadOption` or `RecordTooLarge`
   */
  progress(value: unknown): void;
}

/**
 * Runs a task. The return value is the result; unless it is at most 8 KB of JSON, the task is `done` without one. If the
 * handler throws, the task is retried later; see also {@link NonRetryableError}, {@link RetryAfterError} and
 * {@link PostponeError}. Once `task.signal` has aborted, the return value of a handler that has read it is ignored.
 */
export type Handler<Payload = unknown, Result = unknown> = (task: Task<Payload>) => Result | PromiseLike<Result>;

/** The result of a handler that watches its signal on behalf of another program, which has finished without being stopped. */
export class Finished {
  constructor(readonly value: unknown) {}
}

/** The result of a program whose value cannot be stored. Its task is done without a value, and says why. */
export const unstorable = (why: unknown): unknown => ({
  toJSON() {
    throw why;
  },
});
