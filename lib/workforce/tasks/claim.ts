/**
 * One task, claimed by this worker. Each write says outright what is to be, and compares the claim: so it is sent until it is
 * answered, and whether it landed once, twice or late makes no difference.
 */

import { isTenureError, show } from '../../base/errors.js';
import { anySignal } from '../../base/latch.js';
import { beginning } from '../../base/plain-text.js';
import { retry } from '../../base/retry.js';
import type { PoolContext } from '../context.js';
import type { HeldLane } from '../lanes/held-lane.js';
import { MAX_ERROR_BYTES } from './dynamodb.js';
import { jsonText } from './json-text.js';
import { dueOf, type Ending, longestPauseMs, readDue, type TaskRecord } from './store.js';
import { TaskFence } from './task-fence.js';

/** How long the table keeps a task that has ended, and so its key. */
const KEPT_MS = 7 * 86_400_000;

/** A task, as its handler is given it. */
export interface Task {
  readonly key: string;
  readonly payload: unknown;
  /** How often it has failed before. */
  readonly tries: number;
  /** Aborts when this worker has lost the task, or will in a moment: stop then. Another begins it anew. */
  readonly signal: AbortSignal;
  /** Makes your own writes safe against a worker that was paused and does not know that it has lost the task. */
  readonly fence: TaskFence;
  /** How long this worker surely has the task without hearing from the table again, in ms. */
  remainingMs(): number;
}

/** What is done for a task. What it returns is the result, 8 KB of JSON at most; when it throws, the task is tried again later. */
export type Handler = (task: Task) => unknown;

/** Thrown by a handler: the task is given back as if it had not been claimed, and no failure is counted. */
export class GiveBack extends Error {
  constructor() {
    super('The task is given back.');
  }
}

/** When the table may forget what ends now: epoch seconds. */
export const expiresAt = (now: number): number => Math.floor((now + KEPT_MS) / 1000);

/**
 * With so many claims, the present one included, it may be what kills its workers. It then runs alone, and so kills no more of other
 * tasks' claims: these have died with it at most half as often as they may. One death makes no suspect: as a rule it was the machine.
 */
const isSuspect = (claims: number, { maxDeaths }: TaskRecord): boolean => claims > maxDeaths / 2;

export class Claim {
  private constructor(
    private readonly context: PoolContext,
    private readonly lane: HeldLane,
    private readonly task: TaskRecord,
  ) {}

  /**
   * A suspect is not even claimed beside other tasks: if one of those killed the worker, that would count as another of its deaths. So
   * the first try is for a task without claims, and its refusal shows any other.
   * @returns undefined if there is nothing to do: it has ended, is due later, or another has its lane
   */
  static async take(
    context: PoolContext,
    lane: HeldLane,
    { worker, due, isAlone }: { readonly worker: string; readonly due: string; readonly isAlone: boolean },
  ): Promise<Claim | 'must be alone' | undefined> {
    const { key } = readDue(due);
    const write = { due, token: lane.token, attempt: context.cluster.chance.attempt(), worker };
    for (let mostClaims = isAlone ? Number.MAX_SAFE_INTEGER : 0; ; ) {
      const reply = await insist(context, lane, () => context.tasks.claim(key, { ...write, mostClaims }));
      const task = reply?.task;
      // Refused, but claimed under this token: by an earlier request of this very worker, whose answer was lost or which landed late.
      const isMine = task?.state === 'open' && task.token === lane.token && task.attempt !== undefined;
      if (isMine) {
        const claim = new Claim(context, lane, task);
        return isAlone || !isSuspect(task.claims, task) ? claim : claim.release().then(() => 'must be alone');
      }
      if (task?.state !== 'open' || task.due !== due || task.token > lane.token || task.claims <= mostClaims)
        return undefined;
      if (isSuspect(task.claims + 1, task)) return 'must be alone';
      mostClaims = task.claims;
    }
  }

  /** Runs it to its end; or gives it back, or puts it off. */
  async run(handler: Handler): Promise<void> {
    const { task, lane } = this;
    if (task.claims > task.maxDeaths) {
      const error = `${task.claims - 1} workers have died at it, or lost it, before it ended.`;
      const due = dueOf(1, this.context.cluster.clock.now().wall, task.key);
      return this.#end({ state: 'dead', error, due });
    }
    if (lane.askedBack.isSet) return this.release();
    const fence = this.#fence();
    let result: string | undefined;
    try {
      result = jsonText('The result', await this.#handled(handler, fence));
    } catch (cause) {
      return lane.over.isSet || cause instanceof GiveBack ? this.release() : this.#failed(cause);
    }
    if (!fence.completes) return this.#end({ state: 'done', result });
    const { key, attempt } = task;
    const found = await insist(this.context, lane, () => this.context.tasks.read(key));
    if (found?.state !== 'open' || found.attempt !== attempt) return;
    return this.#failed(new Error('The transaction with `task.fence.complete()` has not committed.'));
  }

  /** Gives it back as if it had not been claimed. */
  release(): Promise<void> {
    const { key, attempt, claims } = this.task;
    return this.#write(() => this.context.tasks.release(key, attempt!, { claims: claims - 1 }));
  }

  async #handled(handler: Handler, fence: TaskFence): Promise<unknown> {
    const { key, payload, tries } = this.task;
    const { signal, release } = anySignal(this.lane.over);
    const remainingMs = () => this.lane.remainingMs();
    try {
      return await handler({ key, payload: JSON.parse(payload), tries, signal, fence, remainingMs });
    } finally {
      release();
    }
  }

  async #failed(cause: unknown): Promise<void> {
    const { clock, chance } = this.context.cluster;
    const { key, attempt, claims, tries: before, maxTries, due } = this.task;
    const said: unknown = cause instanceof Error ? cause.message : show(cause);
    const message = typeof said === 'string' ? said : show(said);
    const [tries, error] = [before + 1, beginning(message, MAX_ERROR_BYTES)];
    if (tries >= maxTries) return this.#end({ state: 'failed', error, tries });
    const pause = longestPauseMs(before) * (1 - chance.unit() / 5);
    const next = dueOf(readDue(due!).priority, clock.now().wall + pause, key, before);
    await this.#write(() => this.context.tasks.retry(key, attempt!, { claims: claims - 1, tries, error, due: next }));
  }

  #end(ending: Omit<Ending, 'expiresAt'>): Promise<void> {
    const { key, attempt } = this.task;
    const whole = { ...ending, expiresAt: this.#expiresAt() };
    return this.#write(() => this.context.tasks.end(key, attempt!, whole));
  }

  /** Refused is as good as applied: an earlier delivery has landed, or another has the task. */
  async #write(send: () => Promise<unknown>): Promise<void> {
    await insist(this.context, this.lane, send);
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

/** Sends until there is an answer, or the lane is over: then somebody else sees to it. Undefined if there was none. */
export function insist<T>(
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
