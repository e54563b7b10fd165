/**
 * Runs the handler of a claimed task, and records the outcome. Every write is conditional on the claim and safe to repeat,
 * so it is retried until it gets a response, and may land twice or late without harm.
 */

import { formatDuration } from '../../../base/durations.js';
import { isTenureError, show, TenureError } from '../../../base/errors.js';
import { firstOf, Latch, type ReadonlyLatch } from '../../../base/latch.js';
import { plainText } from '../../../base/plain-text.js';
import { backoffMs, isCounted, verdictOn, withLoss, withoutLoss } from '../blame/blame.js';
import { Isolation } from '../blame/isolation.js';
import type { PoolContext } from '../pool/context.js';
import { nextTryOf, postponedMs, ReleaseTask } from '../pool/handler-errors.js';
import { instrumentations } from '../pool/instrumentation.js';
import { untilAnswered } from '../pool/requests.js';
import { workSignal } from '../pool/work-signal.js';
import { Due, delayKindOf } from '../store/due.js';
import { describeFailure, encodeFailure, encodeStack, summaryOf, type TaskFailure } from '../store/failure.js';
import { expiresAt, retryDelayMs } from '../store/policy.js';
import { TaskFence } from '../store/task-fence.js';
import type { Ending, Placement, Release, TaskRecord, TaskReply } from '../store/task-record.js';
import { jsonText } from '../store/task-store.js';
import type { TraceContext } from '../store/trace-context.js';
import { type Parent, parents } from '../submit/parent-wait.js';
import { progressReporter } from './progress.js';
import type { RunningClaim } from './running-claim.js';

/** A task, as passed to its handler. */
export interface Task<Payload = unknown> extends TraceContext {
  /** The key under which the task was submitted. */
  readonly key: string;
  /** The submitted value. */
  readonly payload: Payload;
  /** The payload's JSON as it was submitted, in which large numbers have all their digits. */
  readonly payloadJson: string;
  /** The number of earlier failed attempts. */
  readonly tries: number;
  /**
   * Aborts when the task is cancelled or times out, when a closing worker's grace period ends, or when this worker has lost
   * the task or is about to. Stop then, by returning or throwing: neither completes the task. It also aborts after the
   * handler has thrown, so that nothing of this try goes on beside the next. Reading it checks the clock,
   * so it is accurate even right after the event loop was blocked. A handler that never reads this property, not even by
   * destructuring or spreading the task, is taken to have finished when it returns.
   */
  readonly signal: AbortSignal;
  /** Protects your writes against a paused worker that does not know that it has lost the task. */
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

/** How a worker calls its handler. */
export interface HandlerOptions {
  readonly handler: Handler;
  readonly timeoutMs: number | undefined;
  /** Set when a closing worker waits no longer for its handlers. */
  readonly abandoned: ReadonlyLatch;
  /** Set when the worker is closing. */
  readonly closing: ReadonlyLatch;
  /** Set when its member has left. */
  readonly left: ReadonlyLatch;
  /** Lets other suspects start, if this task has kept them waiting; see `suspects.ts`. */
  readonly isolationOver: Latch;
}

/** An outcome is kept through these failures, because they can be mended while the worker lives. */
const mayPass = ({ code }: TenureError): boolean => ['RequestFailed', 'AccessDenied', 'NoCredentials'].includes(code);

/** A thrown value, and its description. */
interface Thrown {
  readonly error: unknown;
  readonly failure: TaskFailure;
}

export class TaskClaim {
  readonly #task: TaskRecord;
  #durationMs = 0;
  /** Set when the handler is no longer awaited, although it may still be running. */
  readonly #abandoned = new Latch();
  /** Sets the handler's signal. A try that has failed stops too, or its other branches would work beside the next. */
  readonly #mustStop = new Latch();
  /** The lowest token of the next try, if it must be higher than this one's. */
  #token: number | undefined;
  #isReleased = false;
  /** Set when the handler has returned or is abandoned, or will not start. */
  readonly #returned = new Latch();
  /** Whether it was running alone when it had to stop. */
  #wasAlone = false;
  /** The task, as the last response showed it. */
  #seen: TaskRecord | undefined;

  constructor(
    private readonly context: PoolContext,
    private readonly claim: RunningClaim,
    private readonly options: HandlerOptions,
  ) {
    this.#task = claim.task;
  }

  /** Whether it has left the task open for a later try. */
  get isReleased(): boolean {
    return this.#isReleased;
  }

  /** Runs the handler, then ends, retries or releases the task. */
  async run(): Promise<void> {
    await this.#runHandler().finally(() => this.#returned.set());
    if (this.claim.loss === undefined) await this.#excuse();
  }

  async #runHandler(): Promise<void> {
    const task = this.#task;
    const { claim, context } = this;
    const verdict = verdictOn(task);
    if (verdict !== undefined) {
      const error = new Error(verdict);
      const found = await this.#end({ state: 'dead', error: verdict, ...this.#listing() });
      return this.#reportEnd(found, { error, failure: describeFailure(error) });
    }
    const isolation = Isolation.of(context.cluster);
    await isolation.enter(claim, this.#returned, (isAlone) => this.#markAlone(isAlone));
    claim.checkClock();
    if (claim.revoked.isSet || claim.over.isSet) {
      this.#returned.set();
      return this.#handBack();
    }
    claim.start();
    claim.over.onceSet(() => {
      this.#wasAlone = isolation.isAlone(claim);
    });
    const fence = this.#fence();
    const outcome = await this.#callHandler(fence).then(
      (value) => ({ value }),
      (error: unknown) => ({ error }),
    );
    if (this.#abandoned.isSet) this.#token = await claim.fenceOff();
    if ('error' in outcome) {
      const { error } = outcome;
      this.#mustStop.set();
      if (nextTryOf(error) !== 'release') return this.#recordFailure(error);
      const delayMs = postponedMs(error);
      return delayMs === undefined ? this.#recordStop() : this.#handBack(delayMs);
    }
    if (!fence.completes) return this.#recordResult(outcome.value);
    const found = await this.#send(async () => ({ task: await context.tasks.read(task.key) }));
    if (found?.state !== 'open' || found.attempt !== task.attempt) return this.#reportEnd(found);
    this.#mustStop.set();
    if (claim.over.isSet) return this.#recordStop();
    return this.#recordFailure(new Error('The transaction with `task.fence.complete()` has not committed.'));
  }

  #markAlone(isAlone: boolean): Promise<unknown> {
    const { context, claim } = this;
    const giveUp = isAlone ? claim.revoked : claim.ended;
    return untilAnswered(context, giveUp, () => context.tasks.markAlone(this.#task, isAlone));
  }

  /** Takes this claim off the count, if another worker has taken the task over and could not know why it was lost. */
  async #excuse(): Promise<void> {
    const attempt = this.#task.attempt!;
    for (let seen = this.#seen; seen?.state === 'open' && isCounted(seen, attempt);) {
      const counted = seen;
      if (counted.claims <= (counted.attempt === undefined ? 0 : 1)) return; // an earlier release has reset the count
      seen = await this.#send(() => this.context.tasks.excuse(counted, withoutLoss(counted, attempt)));
      if (seen?.losses === counted.losses && seen?.claims === counted.claims) return; // it would be refused again
    }
  }

  /** Releases the task as if it had never been claimed. */
  async #handBack(delayMs?: number): Promise<void> {
    const { key, due } = this.#task;
    const at = this.context.cluster.clock.now().wall + (delayMs ?? 0);
    this.#reportEnd(
      await this.#release({ due: delayMs === undefined ? due! : Due.of(due!.priority, at, key, delayKindOf(delayMs)) }),
    );
  }

  /** Releases the task of a stopped handler. Its claim counts towards `maxDeaths` if it may be at fault. */
  async #recordStop(): Promise<void> {
    if (this.claim.loss === undefined) return this.#handBack();
    // A handler that stops when its worker's time is up may have saved its state, and need any number of starts.
    if (this.claim.loss === 'time' && !this.#abandoned.isSet) {
      const message =
        `${this.#title()} was stopped after ${formatDuration(this.#durationMs)}, because its invocation was ending. It ` +
        "starts again, and may never end. Raise the function's timeout, or split the task. If the handler continues " +
        'where it stopped, throw `PostponeError` to silence this.';
      this.context.cluster.emitter.emit('error', new TenureError('WorkOverran', message, { details: this.#details() }));
      return this.#handBack();
    }
    const { key, due, attempt } = this.#task;
    const { clock, timings } = this.context.cluster;
    const alone = this.#wasAlone || this.claim.loss !== 'unknown block' ? attempt : undefined;
    const delayMs = alone === undefined ? backoffMs(this.#task, timings.leaseMs) : 0;
    const next = delayMs === 0 ? due! : Due.of(due!.priority, clock.now().wall + delayMs, key, delayKindOf(delayMs));
    const found = await this.#release({ due: next, losses: withLoss(this.#task), alone });
    // If the loss is not stored, only a higher token keeps the next worker from taking this for an orderly end.
    if (found === undefined) await this.claim.fenceOff();
    this.#reportEnd(found);
  }

  /** The new position differs from the old one, so that a duplicate of the claim cannot land. */
  #release(next: Release): Promise<TaskRecord | undefined> {
    const { key, attempt, due } = this.#task;
    const { group } = this.claim.place;
    // Release 0.2 records no group, and an operator needs it to free one that waits for this task.
    const place = group !== undefined && { group, ordered: true };
    const write = { ...next, ...place, due: next.due.distinctFrom(due), token: this.#token };
    this.#isReleased = true;
    return this.#send(() => this.context.tasks.release(key, attempt!, write));
  }

  async #callHandler(fence: TaskFence): Promise<unknown> {
    const { context, claim } = this;
    const { handler, timeoutMs = Number.POSITIVE_INFINITY, abandoned } = this.options;
    const { clock } = context.cluster;
    const { key, payload, tries, traceparent, tracestate, worker } = this.#task;
    const { over } = claim;
    const returned = this.#returned;
    const parent: Parent = {
      worker,
      revoked: claim.revoked,
      over,
      returned,
      awaitsTask: this.options.isolationOver,
      noteWait: context.awaited.recorderOf(this.#task),
      startTiming: () => claim.startTiming(),
      isInterrupted: false,
    };
    const startedAt = clock.now().mono;
    let timeout: Error | undefined;
    const timeOut = () => {
      claim.checkClock(); // another task may have blocked the event loop meanwhile
      if (!over.isSet) {
        timeout = new Error(`The handler took longer than ${timeoutMs} ms.`);
        claim.judgeAt(claim.leaseEnded); // it can still block its worker before the failed try is stored
      }
      this.#abandoned.set();
    };
    this.#abandoned.onceSet(() => over.set());
    returned.onceSet(abandoned.onceSet(() => this.#abandoned.set()));
    if (Number.isFinite(timeoutMs)) returned.onceSet(clock.after(timeoutMs, timeOut));
    const checkClock = () => {
      claim.checkClock();
      if (!returned.isSet && clock.now().mono - startedAt >= timeoutMs) timeOut();
    };
    const mustStop = this.#mustStop;
    over.onceSet(() => mustStop.set());
    let signal = workSignal(mustStop, checkClock, () => timeout);
    let isWatching = false;
    /** Whether the handler must stop, and has had a way to know it. */
    const mayHaveStopped = () => over.isSet && (isWatching || parent.isInterrupted);
    const task: Task = {
      key,
      payload: JSON.parse(payload),
      payloadJson: payload,
      tries,
      traceparent,
      tracestate,
      fence,
      get signal() {
        isWatching = true;
        return signal();
      },
      set signal(value) {
        signal = () => value;
      },
      remainingMs() {
        const ms = mustStop.isSet ? 0 : claim.remainingMs();
        isWatching ||= ms === 0;
        return ms;
      },
      progress: progressReporter(context, this.#task, fence, firstOf(returned, over)),
    };
    /** An error after the abort is not the task's fault. A postponement holds, unless it may stem from a blocked event loop. */
    const countsAsStop = (error: unknown) =>
      nextTryOf(error) === 'release' && postponedMs(error) !== undefined
        ? mayHaveStopped() && claim.loss !== undefined && claim.loss !== 'time'
        : parent.isInterrupted || over.isSet;
    let call = async () => {
      const value = await new Promise((resolve, reject) => {
        this.#abandoned.onceSet(() => resolve(undefined));
        const stopTiming = claim.startTiming();
        try {
          Promise.resolve(parents.run(parent, handler, task)).then(resolve, reject);
        } finally {
          stopTiming();
        }
      }).catch((error) => Promise.reject(countsAsStop(error) ? new ReleaseTask() : error));
      if (timeout !== undefined) throw timeout;
      if (value instanceof Finished) return value.value;
      const isUnfinished = this.#abandoned.isSet || mayHaveStopped();
      if (isUnfinished && !fence.completes) throw new ReleaseTask();
      return value;
    };
    for (const hooks of instrumentations()) {
      const inner = call;
      call = () => hooks.around?.(context.fullName, task, inner) ?? inner();
    }
    context.events.emit('started', this.#event(this.#task));
    try {
      return await call();
    } finally {
      this.#durationMs = clock.now().mono - startedAt;
      returned.set();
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
    const ended = await this.#end({ state: 'done', ...ending });
    if (this.#isEndedHere(ended)) this.#reportDone(ended, value, dropped);
  }

  async #recordFailure(thrown: unknown): Promise<void> {
    const { clock, random } = this.context.cluster;
    const { key, tries: before, maxTries, due } = this.#task;
    const failure = describeFailure(thrown);
    const tries = before + 1;
    const stored = { tries, error: summaryOf(failure), failure: encodeFailure(tries, failure) };
    const asked = nextTryOf(thrown);
    if (tries >= maxTries || asked === 'never') {
      const stack = encodeStack(this.#task, thrown);
      const ended = await this.#end({ state: 'failed', ...stored, stack, ...this.#listing() });
      return this.#reportEnd(ended, { error: thrown, failure });
    }
    const delayMs = typeof asked === 'number' ? asked : retryDelayMs(this.#task, before, random.unit());
    const retryAt = Math.round(clock.now().wall + delayMs);
    const found = await this.#release({ ...stored, due: Due.of(due!.priority, retryAt, key, delayKindOf(delayMs)) });
    if (found?.state !== 'open' || found.tries !== tries) return this.#reportEnd(found);
    const event = { ...this.#event(found), error: thrown, failure, durationMs: this.#durationMs, retryAt };
    this.context.events.emit('retrying', event);
  }

  /** Whether this claim has ended the task, also by a write whose response was lost, or by the handler's transaction. */
  #isEndedHere(found: TaskRecord | undefined): found is TaskRecord & { state: Ending['state'] } {
    return found?.attempt === this.#task.attempt && found?.state !== 'open' && found?.state !== 'cancelled';
  }

  #reportEnd(found: TaskRecord | undefined, thrown?: Thrown): void {
    if (!this.#isEndedHere(found)) return;
    const { state, result, error = '' } = found;
    if (state === 'done') this.#reportDone(found, result === undefined ? undefined : JSON.parse(result), undefined);
    if (state === 'done' || thrown === undefined) return;
    const { events, cluster, fullName } = this.context;
    for (const hooks of instrumentations()) hooks.ended?.(fullName, state);
    if (events.emit('failed', { ...this.#event(found), ...thrown, state, durationMs: this.#durationMs })) return;
    const message = `${this.#title()} is ${state}, and runs again only if you retry it: ${plainText(error)}`;
    const details = { ...this.#details(), state };
    cluster.emitter.emit('error', new TenureError('TaskFailed', message, { cause: thrown.error, details }));
  }

  #reportDone(found: TaskRecord, value: unknown, dropped: Error | undefined): void {
    const { events, cluster, fullName } = this.context;
    for (const hooks of instrumentations()) hooks.ended?.(fullName, 'done');
    const event = { ...this.#event(found), value, durationMs: this.#durationMs, ...(dropped && { error: dropped }) };
    if (!events.emit('completed', event) && isTenureError(dropped)) cluster.emitter.emit('error', dropped);
  }

  #event({ tries }: TaskRecord) {
    const { key, payload, traceparent } = this.#task;
    return { key, payload: JSON.parse(payload) as unknown, tries, traceparent };
  }

  #title(): string {
    return `Task ${show(this.#task.key)} of pool ${show(this.context.pool)}`;
  }

  #details(): object {
    return { pool: this.context.pool, key: this.#task.key };
  }

  /** Lists a failed or dead task by the time of its end, and records its place for an explicit retry. */
  #listing(): Placement & { readonly due: Due } {
    const { key, due } = this.#task;
    const { lane, group } = this.claim.place;
    return {
      due: Due.of(1, this.context.cluster.clock.now().wall, key),
      priority: due!.priority,
      home: lane,
      ...(group !== undefined && { group, ordered: true }),
    };
  }

  #end(ending: Omit<Ending, 'expiresAt'>): Promise<TaskRecord | undefined> {
    const { key, attempt } = this.#task;
    const whole = { ...ending, token: this.#token, expiresAt: this.#expiresAt() };
    return this.#send(() => this.context.tasks.end(key, attempt!, whole));
  }

  /**
   * Retries until the table answers, also after the lease has ended, but for at most a lease once the worker is closing. A
   * refusal needs no handling: either an earlier delivery landed, or another worker has the task. If the task has ended,
   * in whatever way, its waiters are notified.
   * @returns the task, as the response shows it
   */
  async #send(send: () => Promise<Pick<TaskReply, 'task'>>): Promise<TaskRecord | undefined> {
    const { context, options } = this;
    const { clock, timings, pollMs } = context.cluster;
    const giveUp = new Latch();
    giveUp.onceSet(options.left.onceSet(() => giveUp.set()));
    giveUp.onceSet(options.closing.onceSet(() => giveUp.onceSet(clock.after(timings.leaseMs, () => giveUp.set()))));
    const whileHeld = firstOf(giveUp, this.claim.leaseEnded);
    try {
      let reply = await untilAnswered(context, whileHeld, send, timings.renewMs, mayPass);
      // Others may now take the task over as soon as the table is back, so the pauses are short.
      if (reply === undefined && !giveUp.isSet) reply = await untilAnswered(context, giveUp, send, pollMs, mayPass);
      this.#seen = reply?.task;
      if (this.#seen !== undefined && this.#seen.state !== 'open') context.ends.announce(this.#task.key);
      return this.#seen;
    } finally {
      giveUp.set();
      whileHeld.release();
    }
  }

  #fence(): TaskFence {
    const { context, claim } = this;
    const task = this.#task;
    const { tableName, pool, cluster } = context;
    const scope = { tableName, pool, cluster: cluster.name };
    const of = { key: task.key, attempt: task.attempt!, lease: claim };
    return new TaskFence({ scope, ...of, expiresAt: () => this.#expiresAt() });
  }

  #expiresAt(): number {
    const { cluster, retentionMs } = this.context;
    return expiresAt(cluster.clock.now().wall, this.#task.retentionMs ?? retentionMs);
  }
}
