/**
 * Runs the handler of a claimed task, and records the outcome. Every write is conditional on the claim and safe to repeat,
 * so it is retried until it gets a response, and may land twice or late without harm.
 */

import type { Clock } from '../../base/clock.js';
import { isTenureError, show, TenureError } from '../../base/errors.js';
import { anySignal, Latch, type ReadonlyLatch } from '../../base/latch.js';
import { checkMs } from '../../base/option-checks.js';
import { plainText } from '../../base/plain-text.js';
import { retry } from '../../base/retry.js';
import type { PoolContext } from '../context.js';
import { jsonText } from './dynamodb.js';
import { describeFailure, encodeFailure, summaryOf, type TaskFailure } from './failure.js';
import { nextTryOf, ReleaseTask } from './handler-errors.js';
import { instrumentations } from './instrumentation.js';
import { type Parent, parents } from './parent-wait.js';
import { DAY_MS, expiresAt, retryDelayMs } from './policy.js';
import { progressReporter } from './progress.js';
import {
  delayKindOf,
  dueOf,
  type Ending,
  nudged,
  type Placement,
  readDue,
  type TaskRecord,
  type TaskReply,
} from './store.js';
import { TaskFence } from './task-fence.js';
import type { TraceContext } from './trace-context.js';

/** A task, as passed to its handler. */
export interface Task<Payload = unknown> extends TraceContext {
  readonly key: string;
  readonly payload: Payload;
  /** The payload's JSON as it was submitted, in which large numbers have all their digits. */
  readonly payloadJson: string;
  /** The number of earlier failed attempts. */
  readonly tries: number;
  /** Aborts when the task is cancelled, or this worker has lost it or is about to. Stop then. */
  readonly signal: AbortSignal;
  /** Protects your writes against a paused worker that does not know that it has lost the task. */
  readonly fence: TaskFence;
  /** For how many ms this worker is guaranteed to own the task without another read of the table. */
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
 * handler throws, the task is retried later; see also {@link NonRetryableError} and {@link RetryAfterError}.
 */
export type Handler<Payload = unknown, Result = unknown> = (task: Task<Payload>) => Result | PromiseLike<Result>;

/** How long one claim lasts. */
export interface ClaimLease {
  /** The lane that the task is in. */
  readonly lane: number;
  /** Its ordered group. */
  readonly group?: string | undefined;
  /** The fencing token, which can rise while the claim lasts. */
  readonly token: number;
  /** Set when the worker starts no more tasks. */
  readonly revoked: ReadonlyLatch;
  /** Set when the claim is lost or is about to be, or the task is cancelled. */
  readonly over: ReadonlyLatch;
  /** The worker's own lease. No other worker takes the task over before that is `over`. */
  readonly worker: { readonly over: ReadonlyLatch };
  remainingMs(): number;
}

/** A thrown value, and its description. */
interface Thrown {
  readonly error: unknown;
  readonly failure: TaskFailure;
}

export class TaskClaim {
  #durationMs = 0;

  constructor(
    private readonly context: PoolContext,
    private readonly lease: ClaimLease,
    private readonly task: TaskRecord,
  ) {}

  /** Runs the handler, then ends, retries or releases the task. */
  async run(handler: Handler): Promise<void> {
    const { task, lease } = this;
    if (task.claims > task.maxDeaths) {
      const error = new Error(`${task.claims - 1} workers crashed or lost the task before it ended.`);
      const reply = await this.#end({ state: 'dead', error: error.message, ...this.#listing() });
      return this.#reportEnd(reply?.task, { error, failure: describeFailure(error) });
    }
    if (lease.revoked.isSet || lease.over.isSet) return this.#release();
    const fence = this.#fence();
    let value: unknown;
    try {
      value = await this.#callHandler(handler, fence);
    } catch (error) {
      return lease.over.isSet || nextTryOf(error) === 'release' ? this.#release() : this.#recordFailure(error);
    }
    if (!fence.completes) return this.#recordResult(value);
    const { key, attempt } = task;
    const found = await retryWhileOwned(this.context, lease.worker, () => this.context.tasks.read(key));
    if (found?.state !== 'open' || found.attempt !== attempt) return this.#reportEnd(found);
    return this.#recordFailure(new Error('The transaction with `task.fence.complete()` has not committed.'));
  }

  /** Releases the task as if it had never been claimed. */
  async #release(): Promise<void> {
    const { key, attempt, claims, due } = this.task;
    const next = { claims: claims - 1, due: nudged(due!) };
    this.#reportEnd((await this.#write(() => this.context.tasks.release(key, attempt!, next)))?.task);
  }

  async #callHandler(handler: Handler, fence: TaskFence): Promise<unknown> {
    const { context, lease } = this;
    const { clock } = context.cluster;
    const { key, payload, tries, traceparent, tracestate, worker } = this.task;
    const { signal, release } = anySignal(lease.over);
    const returned = new Latch();
    const parent: Parent = { worker, revoked: lease.revoked, over: lease.over, returned, isInterrupted: false };
    const task: Task = {
      key,
      payload: JSON.parse(payload),
      payloadJson: payload,
      tries,
      traceparent,
      tracestate,
      signal,
      fence,
      remainingMs: () => lease.remainingMs(),
      progress: progressReporter(context, this.task, fence, returned, lease.over),
    };
    let call = async () => {
      try {
        return await parents.run(parent, handler, task);
      } catch (error) {
        throw parent.isInterrupted || lease.over.isSet ? new ReleaseTask() : error;
      }
    };
    for (const hooks of instrumentations()) {
      const inner = call;
      call = () => hooks.around?.(context.waker.pool, task, inner) ?? inner();
    }
    context.events.emit('started', this.#event(this.task));
    const startedAt = clock.now().mono;
    try {
      return await call();
    } finally {
      this.#durationMs = clock.now().mono - startedAt;
      returned.set();
      release();
    }
  }

  /** A handler that has succeeded must not run again, so a value that cannot be stored is dropped. */
  async #recordResult(value: unknown): Promise<void> {
    let ending: Pick<Ending, 'result' | 'error'>;
    let dropped: Error | undefined;
    try {
      ending = { result: jsonText('The result', value) };
    } catch (error) {
      const { message, cause } = describeFailure(error);
      const why = `The handler succeeded, but its result was not stored. ${cause?.message ?? message}`;
      ending = { error: summaryOf({ name: 'Error', message: why }) };
      const code = isTenureError(error) ? error.code : 'BadOption';
      dropped = new TenureError(code, `${this.#title()} is done. ${plainText(why)}`, {
        cause: error,
        details: this.#details(),
      });
    }
    const ended = (await this.#end({ state: 'done', ...ending }))?.task;
    if (this.#isEndedHere(ended)) this.#reportDone(ended, value, dropped);
  }

  async #recordFailure(thrown: unknown): Promise<void> {
    const { clock, chance } = this.context.cluster;
    const { key, attempt, claims, tries: before, maxTries, due } = this.task;
    const failure = describeFailure(thrown);
    const tries = before + 1;
    const stored = { tries, error: summaryOf(failure), failure: encodeFailure(tries, failure) };
    const asked = nextTryOf(thrown);
    if (tries >= maxTries || asked === 'never') {
      const reply = await this.#end({ state: 'failed', ...stored, ...this.#listing() });
      return this.#reportEnd(reply?.task, { error: thrown, failure });
    }
    const delayMs = typeof asked === 'number' ? asked : retryDelayMs(this.task, before, chance.unit());
    const retryAt = Math.round(clock.now().wall + delayMs);
    const wanted = dueOf(readDue(due!).priority, retryAt, key, delayKindOf(delayMs));
    const next = { ...stored, claims: claims - 1, due: wanted === due ? nudged(wanted) : wanted };
    const found = (await this.#write(() => this.context.tasks.retry(key, attempt!, next)))?.task;
    if (found?.due !== next.due) return this.#reportEnd(found);
    const event = { ...this.#event(found), error: thrown, failure, durationMs: this.#durationMs, retryAt };
    this.context.events.emit('retrying', event);
  }

  /** Whether this claim has ended the task, also by a write whose response was lost, or by the handler's transaction. */
  #isEndedHere(found: TaskRecord | undefined): found is TaskRecord & { state: Ending['state'] } {
    return found?.attempt === this.task.attempt && found?.state !== 'open' && found?.state !== 'cancelled';
  }

  #reportEnd(found: TaskRecord | undefined, thrown?: Thrown): void {
    if (!this.#isEndedHere(found)) return;
    const { state, result, error = '' } = found;
    if (state === 'done') this.#reportDone(found, result === undefined ? undefined : JSON.parse(result), undefined);
    if (state === 'done' || thrown === undefined) return;
    const { events, cluster, waker } = this.context;
    for (const hooks of instrumentations()) hooks.ended?.(waker.pool, state);
    if (events.emit('failed', { ...this.#event(found), ...thrown, state, durationMs: this.#durationMs })) return;
    const message = `${this.#title()} is ${state}, and runs again only if you retry it: ${plainText(error)}`;
    const details = { ...this.#details(), state };
    cluster.emitter.emit('error', new TenureError('TaskFailed', message, { cause: thrown.error, details }));
  }

  #reportDone(found: TaskRecord, value: unknown, dropped: Error | undefined): void {
    const { events, cluster, waker } = this.context;
    for (const hooks of instrumentations()) hooks.ended?.(waker.pool, 'done');
    const event = { ...this.#event(found), value, durationMs: this.#durationMs, ...(dropped && { error: dropped }) };
    if (!events.emit('completed', event) && isTenureError(dropped)) cluster.emitter.emit('error', dropped);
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

  /** Lists a failed or dead task by the time of its end, and records its place for an explicit retry. */
  #listing(): Placement & { readonly due: string } {
    const { key, due } = this.task;
    const { lane, group } = this.lease;
    return {
      due: dueOf(1, this.context.cluster.clock.now().wall, key),
      priority: readDue(due!).priority,
      home: lane,
      ...(group !== undefined && { group, ordered: true }),
    };
  }

  #end(ending: Omit<Ending, 'expiresAt'>): Promise<TaskReply | undefined> {
    const { key, attempt } = this.task;
    const whole = { ...ending, expiresAt: this.#expiresAt() };
    return this.#write(() => this.context.tasks.end(key, attempt!, whole));
  }

  /** A refusal needs no handling: either an earlier delivery landed, or another worker has the task. */
  #write(send: () => Promise<TaskReply>): Promise<TaskReply | undefined> {
    return retryWhileOwned(this.context, this.lease.worker, send);
  }

  #fence(): TaskFence {
    const { context, lease, task } = this;
    const { tableName, pool, cluster } = context;
    const scope = { tableName, pool, cluster: cluster.name };
    const of = { key: task.key, attempt: task.attempt!, lease };
    return new TaskFence({ scope, ...of, expiresAt: () => this.#expiresAt() });
  }

  #expiresAt(): number {
    const { cluster, retentionMs } = this.context;
    return expiresAt(cluster.clock.now().wall, this.task.retentionMs ?? retentionMs);
  }
}

/**
 * Retries until there is a response. Returns undefined if the lease is lost first, which leaves the task to another
 * worker.
 */
export function retryWhileOwned<T>(
  { cluster }: PoolContext,
  { over }: Pick<ClaimLease, 'over'>,
  send: () => Promise<T>,
): Promise<T | undefined> {
  return retry(cluster, send, {
    maxDelayMs: cluster.timings.renewMs,
    wake: over,
    shouldRetry(error) {
      if (!isTenureError(error, 'RequestFailed')) throw error;
      return !over.isSet;
    },
  });
}

/**
 * Wraps a handler so that after `timeoutMs` its signal aborts and the attempt fails, without waiting for the handler.
 */
export function withTimeLimit(handler: Handler, clock: Clock, timeoutMs: number | undefined): Handler {
  if (timeoutMs === undefined) return handler;
  checkMs('timeoutMs', timeoutMs, 1, DAY_MS);
  return async (task) => {
    const late = new AbortController();
    const cancel = clock.after(timeoutMs, () => late.abort(new Error(`The handler took longer than ${timeoutMs} ms.`)));
    const timedOut = new Promise((_, reject) =>
      late.signal.addEventListener('abort', () => reject(late.signal.reason)),
    );
    // Subscribe after `timedOut`, so that a value returned in response to the abort does not become the result.
    const { signal, release } = anySignal(task.signal, late.signal);
    try {
      return await Promise.race([timedOut, handler({ ...task, signal })]);
    } finally {
      cancel();
      release();
    }
  };
}
