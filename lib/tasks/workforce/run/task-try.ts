/**
 * Takes a claimed task through one try: it calls the handler (`call-handler.ts`), has the outcome decided (`outcome.ts`),
 * and writes it. Every write is conditional on the claim and safe to repeat, so it is retried until it gets a response, and
 * may land twice or late without harm.
 */

import type { TenureError } from '../../../base/errors.js';
import { firstOf, Latch, type ReadonlyLatch } from '../../../base/latch.js';
import { backoffMs, isCounted, verdictOn, withLoss, withoutLoss } from '../blame/blame.js';
import { Isolation } from '../blame/isolation.js';
import type { PoolContext } from '../pool/context.js';
import { untilAnswered } from '../pool/requests.js';
import { Due, delayKindOf } from '../store/due.js';
import { describeFailure, encodeFailure, encodeStack, summaryOf, type TaskFailure } from '../store/failure.js';
import { expiresAt, retryDelayMs } from '../store/policy.js';
import { TaskFence } from '../store/task-fence.js';
import type { Ending, Placement, Release, TaskRecord, TaskReply } from '../store/task-record.js';
import { jsonText } from '../store/task-store.js';
import { callHandler, type HandlerOptions } from './call-handler.js';
import { outcomeOf, type TryFacts } from './outcome.js';
import type { RunningClaim } from './running-claim.js';
import { TryReport } from './try-report.js';

export interface TryOptions extends HandlerOptions {
  /** Set when the worker is closing. */
  readonly closing: ReadonlyLatch;
  /** Set when its member has left. */
  readonly left: ReadonlyLatch;
}

/** An outcome is kept through these failures, because they can be fixed while the worker lives. */
const mayPass = ({ code }: TenureError): boolean => ['RequestFailed', 'AccessDenied', 'NoCredentials'].includes(code);

export class TaskTry {
  readonly #task: TaskRecord;
  readonly #report: TryReport;
  /** Aborts the handler's signal. */
  readonly #mustStop = new Latch();
  /** Set when the handler has returned or is abandoned, or will not start. */
  readonly #returned = new Latch();
  /** The lowest token of the next try, if it must be higher than this one's. */
  #token: number | undefined;
  #isLeftOpen = false;
  /** Whether it was running alone when it had to stop. */
  #wasAlone = false;
  /** The task, as the last response showed it. */
  #seen: TaskRecord | undefined;

  constructor(
    private readonly context: PoolContext,
    private readonly claim: RunningClaim,
    private readonly options: TryOptions,
  ) {
    this.#task = claim.task;
    this.#report = new TryReport(context, claim.task);
  }

  /** Whether it has left the task open for a later try. */
  get isLeftOpen(): boolean {
    return this.#isLeftOpen;
  }

  /** Runs the handler, then ends, retries or releases the task. */
  async run(): Promise<void> {
    await this.#try().finally(() => this.#returned.set());
    if (this.claim.loss === undefined) await this.#excuse();
  }

  async #try(): Promise<void> {
    const { claim, context } = this;
    // 1. A task that has crashed too many workers does not start.
    const verdict = verdictOn(this.#task);
    if (verdict !== undefined) return this.#giveUp(verdict);

    // 2. Store whether it runs alone. The worker may have been told to stop meanwhile.
    const isolation = Isolation.of(context.cluster);
    await isolation.enter(claim, this.#returned, (isAlone) => this.#markAlone(isAlone));
    claim.checkClock();
    if (claim.revoked.isSet || claim.over.isSet) {
      this.#returned.set();
      return this.#handBack();
    }

    // 3. Call the handler.
    claim.start();
    claim.over.onceSet(() => {
      this.#wasAlone = isolation.isAlone(claim);
    });
    const facts = await callHandler({
      ...this.options,
      context,
      claim,
      fence: this.#fence(),
      mustStop: this.#mustStop,
      returned: this.#returned,
      onStart: () => this.#report.started(),
    });
    this.#report.durationMs = facts.durationMs;

    // 4. Fence off a handler that may still be running, and write the outcome.
    if (facts.ending.is === 'timed out' || facts.ending.is === 'abandoned') this.#token = await claim.fenceOff();
    return this.#record(facts);
  }

  #record(facts: TryFacts): Promise<void> {
    const cause = this.claim.loss;
    const outcome = outcomeOf(this.#task, facts, cause && { cause, wasAlone: this.#wasAlone });
    switch (outcome.do) {
      case 'complete':
        return this.#complete(outcome.value);
      case 'read transaction':
        return this.#readTransaction(facts);
      case 'retry':
        return this.#retry(outcome.error, outcome.delayMs);
      case 'fail':
        return this.#fail(outcome.error);
      case 'release':
        if (outcome.hasOverrun) this.#report.overran();
        return this.#handBack(outcome.delayMs);
      case 'release as crash':
        return this.#releaseAsCrash(outcome.isAtFault);
    }
  }

  /** A handler that has succeeded must not run again, so a value that cannot be stored is dropped. */
  async #complete(value: unknown): Promise<void> {
    let ending: Pick<Ending, 'result' | 'error'>;
    let unstored: { why: string; cause: unknown } | undefined;
    try {
      ending = { result: jsonText('The result', value) };
    } catch (error) {
      const { message, cause } = describeFailure(error);
      const why = `The handler succeeded, but its result was not stored. ${cause?.message ?? message}`;
      ending = { error: summaryOf({ name: 'Error', message: why }) };
      unstored = { why, cause: error };
    }
    this.#report.completed(await this.#end({ state: 'done', ...ending }), value, unstored);
  }

  async #readTransaction(facts: TryFacts): Promise<void> {
    const { key, attempt } = this.#task;
    const found = await this.#send(async () => ({ task: await this.context.tasks.read(key) }));
    if (found?.state !== 'open' || found.attempt !== attempt) return this.#report.ended(found);
    this.#mustStop.set();
    return this.#record({ ...facts, transaction: 'uncommitted', hadToStop: this.claim.over.isSet });
  }

  async #retry(error: unknown, askedMs: number | undefined): Promise<void> {
    const { clock, random } = this.context.cluster;
    const { key, tries, due } = this.#task;
    const failure = describeFailure(error);
    const failed = this.#failedTry(failure);
    const delayMs = askedMs ?? retryDelayMs(this.#task, tries, random.unit());
    const retryAt = Math.round(clock.now().wall + delayMs);
    const found = await this.#release({ ...failed, due: Due.of(due!.priority, retryAt, key, delayKindOf(delayMs)) });
    if (found?.state !== 'open' || found.tries !== failed.tries) return this.#report.ended(found);
    this.#report.retrying(found, { error, failure }, retryAt);
  }

  async #fail(error: unknown): Promise<void> {
    const failure = describeFailure(error);
    const stack = encodeStack(this.#task, error);
    const found = await this.#end({ state: 'failed', ...this.#failedTry(failure), stack, ...this.#listing() });
    this.#report.ended(found, { error, failure });
  }

  /** The attributes that record a failed try. */
  #failedTry(failure: TaskFailure): { tries: number; error: string; failure: string } {
    const tries = this.#task.tries + 1;
    return { tries, error: summaryOf(failure), failure: encodeFailure(tries, failure) };
  }

  async #giveUp(verdict: string): Promise<void> {
    const error = new Error(verdict);
    const found = await this.#end({ state: 'dead', error: verdict, ...this.#listing() });
    this.#report.ended(found, { error, failure: describeFailure(error) });
  }

  /** Releases the task as if it had never been claimed. */
  async #handBack(delayMs?: number): Promise<void> {
    this.#report.ended(await this.#release({ due: this.#dueAfter(delayMs) }));
  }

  /** Only a task that may share the blame backs off, so that it restarts apart from the others. */
  async #releaseAsCrash(isAtFault: boolean): Promise<void> {
    const task = this.#task;
    const delayMs = isAtFault ? 0 : backoffMs(task, this.context.cluster.timings.leaseMs);
    const due = this.#dueAfter(delayMs === 0 ? undefined : delayMs);
    const found = await this.#release({ due, losses: withLoss(task), alone: isAtFault ? task.attempt : undefined });
    // If the loss is not stored, only a higher token keeps the next worker from taking this for an orderly end.
    if (found === undefined) await this.claim.fenceOff();
    this.#report.ended(found);
  }

  /** The task's next position. Without a delay, it keeps its place. */
  #dueAfter(delayMs: number | undefined): Due {
    const { key, due } = this.#task;
    if (delayMs === undefined) return due!;
    return Due.of(due!.priority, this.context.cluster.clock.now().wall + delayMs, key, delayKindOf(delayMs));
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
      if (counted.claims <= (counted.attempt === undefined ? 0 : 1)) return; // a worker of an older version has reset the count
      seen = await this.#send(() => this.context.tasks.excuse(counted, withoutLoss(counted, attempt)));
      if (seen?.losses === counted.losses && seen?.claims === counted.claims) return; // it would be refused again
    }
  }

  /** The new position differs from the old one, so that a duplicate of the claim cannot land. */
  #release(next: Release): Promise<TaskRecord | undefined> {
    const { key, attempt, due } = this.#task;
    const { group } = this.claim.place;
    // Release 0.2 records no group, and an operator needs it to free one that waits for this task.
    const place = group !== undefined && { group, ordered: true };
    const write = { ...next, ...place, due: next.due.distinctFrom(due), token: this.#token };
    this.#isLeftOpen = true;
    return this.#send(() => this.context.tasks.release(key, attempt!, write));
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
    using subscriptions = new DisposableStack();
    const giveUpAfterLease = () => subscriptions.defer(clock.after(timings.leaseMs, () => giveUp.set()));
    subscriptions.defer(options.left.onceSet(() => giveUp.set()));
    subscriptions.defer(options.closing.onceSet(giveUpAfterLease));
    const whileHeld = subscriptions.adopt(firstOf(giveUp, this.claim.leaseEnded), (latch) => latch.release());
    let reply = await untilAnswered(context, whileHeld, send, timings.renewMs, mayPass);
    // Others may now take the task over as soon as the table is back, so the pauses are short.
    if (reply === undefined && !giveUp.isSet) reply = await untilAnswered(context, giveUp, send, pollMs, mayPass);
    this.#seen = reply?.task;
    if (this.#seen !== undefined && this.#seen.state !== 'open') context.ends.announce(this.#task.key);
    return this.#seen;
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
