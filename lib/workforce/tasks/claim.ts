/**
 * Claims a task, runs its handler and records the outcome. Every write is conditional on the claim and safe to repeat,
 * so it is retried until it gets a response, and may land twice or late without harm.
 */

import type { Clock } from '../../base/clock.js';
import { isTenureError, show } from '../../base/errors.js';
import { anySignal } from '../../base/latch.js';
import { checkMs } from '../../base/option-checks.js';
import { truncateText } from '../../base/plain-text.js';
import { retry } from '../../base/retry.js';
import type { PoolContext } from '../context.js';
import type { HeldLane } from '../lanes/held-lane.js';
import { jsonText, MAX_ERROR_BYTES } from './dynamodb.js';
import { dueOf, type Ending, maxBackoffMs, readDue, type TaskRecord } from './store.js';
import { TaskFence } from './task-fence.js';

const DAY_MS = 86_400_000;
/** For how long an ended task, and so its key, is retained. */
const RETENTION_MS = 7 * DAY_MS;

/** A task, as passed to its handler. */
export interface Task {
  readonly key: string;
  readonly payload: unknown;
  /** The number of earlier failed attempts. */
  readonly tries: number;
  /** Aborts when this worker has lost the task or is about to. Stop then: another worker restarts it. */
  readonly signal: AbortSignal;
  /** Protects your writes against a paused worker that does not know that it has lost the task. */
  readonly fence: TaskFence;
  /** For how many ms this worker is guaranteed to own the task without another read of the table. */
  remainingMs(): number;
}

/**
 * Runs a task. The return value is the result, at most 8 KB of JSON. If the handler throws, the task is retried later.
 */
export type Handler = (task: Task) => unknown;

/** Thrown by a handler to release the task without counting a claim or a failure. */
export class ReleaseTask extends Error {
  constructor() {
    super('The task was released.');
  }
}

/** The TTL of an item that ends now, in epoch seconds. */
export const expiresAt = (now: number): number => Math.floor((now + RETENTION_MS) / 1000);

/**
 * Whether a task with this many claims, including the current one, may be crashing its workers. A suspect runs in
 * isolation, so the tasks that crashed with it have used at most half of their `maxDeaths`. One crash is not enough,
 * because the usual cause is the machine.
 */
const isSuspect = (claims: number, { maxDeaths }: TaskRecord): boolean => claims > maxDeaths / 2;

export class TaskClaim {
  private constructor(
    private readonly context: PoolContext,
    private readonly lane: HeldLane,
    private readonly task: TaskRecord,
  ) {}

  /**
   * Claims a task. A suspect is not even claimed alongside other tasks, because a crash caused by one of them would
   * count against it. So the first write requires a task without claims, and a refusal returns the actual count.
   * @returns undefined if the task has ended, is due later, or belongs to a later owner of the lane
   */
  static async take(
    context: PoolContext,
    lane: HeldLane,
    { worker, due, isAlone }: { readonly worker: string; readonly due: string; readonly isAlone: boolean },
  ): Promise<TaskClaim | 'needs isolation' | undefined> {
    const { key } = readDue(due);
    const write = { due, token: lane.token, attempt: context.cluster.chance.attempt(), worker };
    for (let maxClaims = isAlone ? Number.MAX_SAFE_INTEGER : 0; ; ) {
      const reply = await retryWhileOwned(context, lane, () => context.tasks.claim(key, { ...write, maxClaims }));
      const task = reply?.task;
      // A refusal that shows our token means that an earlier request of this worker succeeded, unacknowledged or late.
      const isMine = task?.state === 'open' && task.token === lane.token && task.attempt !== undefined;
      if (isMine) {
        const claim = new TaskClaim(context, lane, task);
        return isAlone || !isSuspect(task.claims, task) ? claim : claim.release().then(() => 'needs isolation');
      }
      if (task?.state !== 'open' || task.due !== due || task.token > lane.token || task.claims <= maxClaims)
        return undefined;
      if (isSuspect(task.claims + 1, task)) return 'needs isolation';
      maxClaims = task.claims;
    }
  }

  /** Runs the handler, then ends, retries or releases the task. */
  async run(handler: Handler): Promise<void> {
    const { task, lane } = this;
    if (task.claims > task.maxDeaths) {
      const error = `${task.claims - 1} workers crashed or lost the task before it ended.`;
      const due = dueOf(1, this.context.cluster.clock.now().wall, task.key);
      return this.#end({ state: 'dead', error, due });
    }
    if (lane.revoked.isSet) return this.release();
    const fence = this.#fence();
    let result: string | undefined;
    try {
      result = jsonText('The result', await this.#callHandler(handler, fence));
    } catch (cause) {
      return lane.over.isSet || cause instanceof ReleaseTask ? this.release() : this.#recordFailure(cause);
    }
    if (!fence.completes) return this.#end({ state: 'done', result });
    const { key, attempt } = task;
    const found = await retryWhileOwned(this.context, lane, () => this.context.tasks.read(key));
    if (found?.state !== 'open' || found.attempt !== attempt) return;
    return this.#recordFailure(new Error('The transaction with `task.fence.complete()` has not committed.'));
  }

  /** Releases the task as if it had never been claimed. */
  release(): Promise<void> {
    const { key, attempt, claims } = this.task;
    return this.#write(() => this.context.tasks.release(key, attempt!, { claims: claims - 1 }));
  }

  async #callHandler(handler: Handler, fence: TaskFence): Promise<unknown> {
    const { key, payload, tries } = this.task;
    const { signal, release } = anySignal(this.lane.over);
    const remainingMs = () => this.lane.remainingMs();
    try {
      return await handler({ key, payload: JSON.parse(payload), tries, signal, fence, remainingMs });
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
    if (tries >= maxTries) return this.#end({ state: 'failed', error, tries });
    const pause = maxBackoffMs(before) * (1 - chance.unit() / 5);
    const next = dueOf(readDue(due!).priority, clock.now().wall + pause, key, before);
    await this.#write(() => this.context.tasks.retry(key, attempt!, { claims: claims - 1, tries, error, due: next }));
  }

  #end(ending: Omit<Ending, 'expiresAt'>): Promise<void> {
    const { key, attempt } = this.task;
    const whole = { ...ending, expiresAt: this.#expiresAt() };
    return this.#write(() => this.context.tasks.end(key, attempt!, whole));
  }

  /** A refusal needs no handling: either an earlier delivery landed, or another worker has the task. */
  async #write(send: () => Promise<unknown>): Promise<void> {
    await retryWhileOwned(this.context, this.lane, send);
  }

  #fence(): TaskFence {
    const { context, lane, task } = this;
    const { tableName, pool, cluster } = context;
    const scope = { tableName, pool, cluster: cluster.name };
    const { number, token } = lane;
    const of = { key: task.key, attempt: task.attempt!, lane: number, token };
    return new TaskFence({ scope, ...of, expiresAt: () => this.#expiresAt() });
  }

  #expiresAt(): number {
    return expiresAt(this.context.cluster.clock.now().wall);
  }
}

/**
 * Retries until there is a response. Returns undefined if the lane is lost first, which leaves the task to the next
 * owner.
 */
export function retryWhileOwned<T>(
  { cluster }: PoolContext,
  { over }: HeldLane,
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
