/**
 * Runs the handler of a claimed task, and records the outcome. Every write is conditional on the claim and safe to repeat,
 * so it is retried until it gets a response, and may land twice or late without harm.
 */

import type { Clock } from '../../base/clock.js';
import { isTenureError, show } from '../../base/errors.js';
import { anySignal, type ReadonlyLatch } from '../../base/latch.js';
import { checkMs } from '../../base/option-checks.js';
import { truncateText } from '../../base/plain-text.js';
import { retry } from '../../base/retry.js';
import type { PoolContext } from '../context.js';
import { jsonText, MAX_ERROR_BYTES } from './dynamodb.js';
import { dueOf, type Ending, maxBackoffMs, nudged, type Placement, readDue, type TaskRecord } from './store.js';
import { TaskFence } from './task-fence.js';

const DAY_MS = 86_400_000;
/** For how long an ended task, and so its key, is retained. */
const RETENTION_MS = 7 * DAY_MS;

/** A task, as passed to its handler. */
export interface Task<Payload = unknown> {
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
}

/**
 * Runs a task. The return value is the result, at most 8 KB of JSON. If the handler throws, the task is retried later.
 */
export type Handler<Payload = unknown, Result = unknown> = (task: Task<Payload>) => Result | PromiseLike<Result>;

/** Thrown by a handler to release the task without counting a claim or a failure. */
export class ReleaseTask extends Error {
  constructor() {
    super('The task was released.');
  }
}

/** The TTL of an item that ends now, in epoch seconds. */
export const expiresAt = (now: number): number => Math.floor((now + RETENTION_MS) / 1000);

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
  remainingMs(): number;
}

export class TaskClaim {
  constructor(
    private readonly context: PoolContext,
    private readonly lease: ClaimLease,
    private readonly task: TaskRecord,
  ) {}

  /** Runs the handler, then ends, retries or releases the task. */
  async run(handler: Handler): Promise<void> {
    const { task, lease } = this;
    if (task.claims > task.maxDeaths) {
      const error = `${task.claims - 1} workers crashed or lost the task before it ended.`;
      return this.#end({ state: 'dead', error, ...this.#listing() });
    }
    if (lease.revoked.isSet) return this.release();
    const fence = this.#fence();
    let result: string | undefined;
    try {
      result = jsonText('The result', await this.#callHandler(handler, fence));
    } catch (cause) {
      return lease.over.isSet || cause instanceof ReleaseTask ? this.release() : this.#recordFailure(cause);
    }
    if (!fence.completes) return this.#end({ state: 'done', result });
    const { key, attempt } = task;
    const found = await retryWhileOwned(this.context, lease, () => this.context.tasks.read(key));
    if (found?.state !== 'open' || found.attempt !== attempt) return;
    return this.#recordFailure(new Error('The transaction with `task.fence.complete()` has not committed.'));
  }

  /** Releases the task as if it had never been claimed. */
  release(): Promise<void> {
    const { key, attempt, claims, due } = this.task;
    return this.#write(() => this.context.tasks.release(key, attempt!, { claims: claims - 1, due: nudged(due!) }));
  }

  async #callHandler(handler: Handler, fence: TaskFence): Promise<unknown> {
    const { key, payload, tries } = this.task;
    const { signal, release } = anySignal(this.lease.over);
    const remainingMs = () => this.lease.remainingMs();
    try {
      return await handler({
        key,
        payload: JSON.parse(payload),
        payloadJson: payload,
        tries,
        signal,
        fence,
        remainingMs,
      });
    } finally {
      release();
    }
  }

  async #recordFailure(cause: unknown): Promise<void> {
    const { clock, chance } = this.context.cluster;
    const { key, attempt, claims, tries: before, maxTries, due } = this.task;
    const thrown: unknown = cause instanceof Error ? cause.message : show(cause);
    const message = typeof thrown === 'string' ? thrown : show(thrown);
    const [tries, error] = [before + 1, truncateText(message, MAX_ERROR_BYTES)];
    if (tries >= maxTries) return this.#end({ state: 'failed', error, tries, ...this.#listing() });
    const pause = maxBackoffMs(before) * (1 - chance.unit() / 5);
    const next = dueOf(readDue(due!).priority, clock.now().wall + pause, key, before);
    await this.#write(() => this.context.tasks.retry(key, attempt!, { claims: claims - 1, tries, error, due: next }));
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

  #end(ending: Omit<Ending, 'expiresAt'>): Promise<void> {
    const { key, attempt } = this.task;
    const whole = { ...ending, expiresAt: this.#expiresAt() };
    return this.#write(() => this.context.tasks.end(key, attempt!, whole));
  }

  /** A refusal needs no handling: either an earlier delivery landed, or another worker has the task. */
  async #write(send: () => Promise<unknown>): Promise<void> {
    await retryWhileOwned(this.context, this.lease, send);
  }

  #fence(): TaskFence {
    const { context, lease, task } = this;
    const { tableName, pool, cluster } = context;
    const scope = { tableName, pool, cluster: cluster.name };
    const of = { key: task.key, attempt: task.attempt!, lease };
    return new TaskFence({ scope, ...of, expiresAt: () => this.#expiresAt() });
  }

  #expiresAt(): number {
    return expiresAt(this.context.cluster.clock.now().wall);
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
