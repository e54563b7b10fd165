/** Tells the application what has become of a claimed task, through events and metrics. */
import { formatDuration } from '../../../base/durations.js';
import { isTenureError, show, TenureError } from '../../../base/errors.js';
import { plainText } from '../../../base/plain-text.js';
import type { PoolContext } from '../pool/context.js';
import { taskHooks } from '../pool/instrumentation.js';
import type { TaskFailure } from '../store/failure.js';
import type { Ending, TaskRecord } from '../store/task-record.js';

/** A thrown value, and its description. */
interface Thrown {
  readonly error: unknown;
  readonly failure: TaskFailure;
}

/** A parameter `found` is the task as the response to this claim's write shows it. */
export class TryReport {
  /** For how long the handler has run. */
  durationMs = 0;

  /** @param task as it was claimed */
  constructor(
    private readonly context: PoolContext,
    private readonly task: TaskRecord,
  ) {}

  started(): void {
    this.context.events.emit('started', this.#event(this.task));
  }

  retrying(found: TaskRecord, thrown: Thrown, retryAt: number): void {
    this.context.events.emit('retrying', { ...this.#event(found), ...thrown, durationMs: this.durationMs, retryAt });
  }

  overran(): void {
    const message =
      `${this.#title()} was stopped after ${formatDuration(this.durationMs)}, because its invocation was ending. It ` +
      "starts again, and may never end. Raise the function's timeout, or split the task. If the handler continues " +
      'where it stopped, throw `PostponeError` to silence this.';
    this.context.cluster.emitter.emit('error', new TenureError('WorkOverran', message, { details: this.#details() }));
  }

  /** Reports the task's end, if this claim has ended it. */
  ended(found: TaskRecord | undefined, thrown?: Thrown): void {
    if (!this.#isEndedHere(found)) return;
    const { state, result, error = '' } = found;
    if (state === 'done') this.completed(found, result === undefined ? undefined : JSON.parse(result));
    if (state === 'done' || thrown === undefined) return;
    const { events, cluster, fullName } = this.context;
    taskHooks.notify((hooks) => hooks.ended?.(fullName, state));
    if (events.emit('failed', { ...this.#event(found), ...thrown, state, durationMs: this.durationMs })) return;
    const message = `${this.#title()} is ${state}, and runs again only if you retry it: ${plainText(error)}`;
    const details = { ...this.#details(), state };
    cluster.emitter.emit('error', new TenureError('TaskFailed', message, { cause: thrown.error, details }));
  }

  /**
   * Reports the task as done, if this claim has ended it.
   * @param unstored why its value was not stored
   */
  completed(found: TaskRecord | undefined, value: unknown, unstored?: { why: string; cause: unknown }): void {
    if (!this.#isEndedHere(found)) return;
    const { events, cluster, fullName } = this.context;
    const error = unstored && this.#unstoredError(unstored.why, unstored.cause);
    taskHooks.notify((hooks) => hooks.ended?.(fullName, 'done'));
    const event = { ...this.#event(found), value, durationMs: this.durationMs, ...(error && { error }) };
    if (!events.emit('completed', event) && error !== undefined) cluster.emitter.emit('error', error);
  }

  #unstoredError(why: string, cause: unknown): TenureError {
    const code = isTenureError(cause) ? cause.code : 'BadOption';
    return new TenureError(code, `${this.#title()} is done. ${plainText(why)}`, { cause, details: this.#details() });
  }

  /** Whether this claim has ended the task, also by a write whose response was lost, or by the handler's transaction. */
  #isEndedHere(found: TaskRecord | undefined): found is TaskRecord & { state: Ending['state'] } {
    return found?.attempt === this.task.attempt && found?.state !== 'open' && found?.state !== 'cancelled';
  }

  #event({ tries }: TaskRecord) {
    const { key, payload, traceparent } = this.task;
    return { key, payload: JSON.parse(payload) as unknown, tries, traceparent };
  }

  #title(): string {
    return `Task ${show(this.task.key)} of pool ${show(this.context.pool)}`;
  }

  #details(): object {
    return { pool: this.context.pool, key: this.task.key };
  }
}
