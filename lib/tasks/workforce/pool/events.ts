/** The events of the tasks that one `Workforce` runs. */
import type { TaskFailure } from '../store/failure.js';

/** The fields of every task event. */
export interface TaskEvent<Payload = unknown> {
  readonly key: string;
  readonly payload: Payload;
  /** How often its handler has thrown so far. */
  readonly tries: number;
  /** The submitter's W3C trace context. */
  readonly traceparent: string | undefined;
}

/** A try that ended in an error. */
export interface TaskErrorEvent<Payload = unknown> extends TaskEvent<Payload> {
  /** The very value that the handler threw. For a dead task, an error that says why. */
  readonly error: unknown;
  /** Its description, which is safe to serialize. */
  readonly failure: TaskFailure;
  /** For how long the handler ran. */
  readonly durationMs: number;
}

/**
 * The events of a {@link Workforce}, by name, for the tasks that its own workers run. An outcome is emitted once the table
 * has recorded it. A try that is cancelled, handed back or lost has none.
 */
export interface TaskEvents<Payload = unknown, Result = unknown> {
  /** A handler is about to be called. */
  started: TaskEvent<Payload>;
  /**
   * A task is `done`. If `error` is set, `value` could not be stored. Without a listener, that becomes an `error` event of
   * the cluster.
   */
  completed: TaskEvent<Payload> & {
    readonly value: Result | undefined;
    readonly error?: Error;
    readonly durationMs: number;
  };
  /** A handler threw, and its task is due again at `retryAt`, in epoch ms. */
  retrying: TaskErrorEvent<Payload> & { readonly retryAt: number };
  /** A task is `failed` or `dead`. Without a listener, that becomes a `TaskFailed` error of the cluster. */
  failed: TaskErrorEvent<Payload> & { readonly state: 'failed' | 'dead' };
}

export const TASK_EVENTS = ['started', 'completed', 'retrying', 'failed'] as const;
