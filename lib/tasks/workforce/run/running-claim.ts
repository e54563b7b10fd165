/** Watches one claim while its handler runs: whether the task is cancelled or taken over, and the pool's token. */
import { sleep } from '../../../base/clock.js';
import { firstOf, Latch, type ReadonlyLatch } from '../../../base/latch.js';
import { WakeUp } from '../../../base/wake-up.js';
import type { Stalls } from '../blame/stalls.js';
import type { WorkerSession } from '../lanes/session.js';
import type { PoolContext } from '../pool/context.js';
import { untilAnswered } from '../pool/requests.js';
import { currentClaimants } from '../store/plan.js';
import type { TaskRecord, WaitingTask } from '../store/task-record.js';
import { timeHandlers } from './handler-timing.js';
import type { LossCause } from './outcome.js';

/** How often a running task is read, in polls. */
const CHECK_POLLS = 2;

export class RunningClaim {
  /** Set when the handler must stop: the claim is lost or is about to be, or the task is cancelled. */
  readonly over = new Latch();
  /** Set when the outcome has been recorded. */
  readonly ended = new Latch();
  /** Set when its worker may start no more tasks. */
  readonly revoked: ReadonlyLatch;
  /** Set when its worker's lease has ended, so that others may take the task over. */
  readonly leaseEnded: ReadonlyLatch;
  readonly #stalls: Stalls;
  #token: number;
  #loss: LossCause | undefined;
  /** When its handler started, in monotonic ms. */
  #startedAt = Number.POSITIVE_INFINITY;
  readonly #checkNow = new WakeUp();

  constructor(
    private readonly context: PoolContext,
    readonly session: WorkerSession,
    readonly place: WaitingTask,
    readonly task: TaskRecord,
    stalls: Stalls,
  ) {
    this.revoked = session.lease.revoked;
    this.leaseEnded = session.lease.over;
    this.#token = task.token;
    this.#stalls = stalls;
    this.judgeAt(this.over);
    this.ended.onceSet(this.leaseEnded.onceSet(() => this.over.set()));
    this.followPlan();
    void this.#watch();
  }

  /** The fencing token, which can rise while the claim lasts. */
  get token(): number {
    return this.#token;
  }

  /** Why the claim was lost. Undefined if this task cannot be at fault, as in a shutdown, a cancellation or an outage. */
  get loss(): LossCause | undefined {
    return this.#stalls.hasOutlastedLease(this) ? 'own block' : this.#loss;
  }

  /** Called when the handler starts. Nothing that has happened before is its fault. */
  start(): void {
    this.#startedAt = this.context.cluster.clock.now().mono;
    // A task that has had a loss needs to know whether a neighbour causes the next.
    if (this.task.claims > 1) timeHandlers(this.ended);
  }

  /** Watches the event loop until the latch is set. If the lease is lost by then, a block is the {@link loss}. */
  judgeAt(stop: ReadonlyLatch): void {
    const { leaseMs } = this.context.cluster.timings;
    const judge = () => {
      if (this.session.isLost) this.#loss = this.#stalls.fatalBlock(this, leaseMs, this.#startedAt);
    };
    this.ended.onceSet(stop.onceSet(judge));
    const until = firstOf(this.ended, stop);
    this.#stalls.watch(until);
    this.ended.onceSet(() => until.release()); // `stop` may outlive the claim
  }

  /** Times the handler's synchronous code, until the returned function is called. */
  startTiming(): () => void {
    return this.#stalls.startTiming(this);
  }

  /** Stops the handler because its worker is closing. That is orderly unless it has run for longer than `allowedMs`. */
  abort(allowedMs = Number.POSITIVE_INFINITY): void {
    if (this.over.isSet) return; // the first reason counts
    this.#loss = this.context.cluster.clock.now().mono - this.#startedAt > allowedMs ? 'time' : undefined;
    this.over.set();
  }

  /**
   * Leaves a handler that may still be running with a lower token than any later try.
   * @returns the lowest token of those tries
   */
  async fenceOff(): Promise<number> {
    await this.session.raiseTokenAbove(this.#token);
    return this.#token + 1;
  }

  /** Sets {@link over} if the time is up, although no timer has run. */
  checkClock(): void {
    this.session.lease.hasLapsed();
  }

  remainingMs(): number {
    if (this.over.isSet) return 0;
    const ms = this.session.lease.remainingMs();
    if (ms === 0) this.checkClock();
    return ms;
  }

  /** Called when the worker has read the plan. */
  followPlan(): void {
    if (this.#poolToken() > this.#token) this.#checkNow.set();
  }

  #poolToken(): number {
    const claimants = currentClaimants(this.session.plan);
    return claimants?.workers.has(this.session.name) ? claimants.token : 0;
  }

  async #watch(): Promise<void> {
    const { context, task } = this;
    const { clock, pollMs } = context.cluster;
    const isTakenOrCancelled = (found: TaskRecord | undefined) =>
      found?.attempt !== task.attempt || found?.state === 'cancelled';
    for (;;) {
      await sleep(clock, CHECK_POLLS * pollMs, this.ended, this.over, this.#checkNow);
      if (this.ended.isSet || this.over.isSet) return;
      this.#checkNow.clear();
      // Whoever takes the task over after a consistent read has a higher token than any that was known before it.
      const token = this.#poolToken();
      const check = async () =>
        (token > this.#token || isTakenOrCancelled(await context.tasks.read(task.key, { eventual: true }))) &&
        isTakenOrCancelled(await context.tasks.read(task.key));
      // The claim lasts as long as the membership, and the write of the outcome reports a permanent failure.
      const hasLost = await untilAnswered(context, this.ended, check, CHECK_POLLS * pollMs).catch(() => undefined);
      if (this.ended.isSet || this.over.isSet) return;
      if (hasLost) this.over.set();
      else if (hasLost === false) this.#token = Math.max(this.#token, token);
    }
  }
}
