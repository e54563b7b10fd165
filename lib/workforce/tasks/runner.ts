/** Polls a pool's lanes for due tasks and runs them, up to a worker's concurrency. */

import { sleep } from '../../base/clock.js';
import { show, TenureError } from '../../base/errors.js';
import { Latch, type ReadonlyLatch } from '../../base/latch.js';
import { bindAdvice, openUdp, type UdpOptions, type UdpSocket } from '../../base/udp.js';
import type { Membership } from '../../cluster/membership.js';
import { asTenureError } from '../../election/request.js';
import type { PoolContext } from '../context.js';
import { currentClaimants, mayClaim } from '../lanes/claimants.js';
import type { Enlistment, WorkerRole } from '../lanes/enlistment.js';
import { LaneHolder } from '../lanes/holder.js';
import { type Handler, retryWhileOwned, TaskClaim } from './claim.js';
import { expiresAt } from './policy.js';
import { RunningClaim } from './running-claim.js';
import { isDue, readDue } from './store.js';
import { Suspects } from './suspects.js';
import { isRunningElsewhere, type Taken, take } from './take.js';
import { type LaneAccess, TaskQueue, titleOf, type WaitingTask } from './task-queue.js';
import { parseHint } from './wake.js';

/** For how many polls a task is skipped after an unexpected error, which usually needs an operator. */
const POLLS_AFTER_FAULT = 60;
/** For how many polls a suspect is skipped that cannot start yet, and a worker pauses after a permanent failure. */
const POLLS_WHEN_BLOCKED = 10;
/** A query returns at least this many tasks, so that a worker of low concurrency needs few. */
const MIN_PAGE = 10;
/** Anyone can send datagrams, so a worker acts on at most this many in one poll. */
const MAX_HINTS_PER_POLL = 200;

export interface RunnerOptions {
  readonly concurrency: number;
  readonly wake?: UdpOptions | undefined;
}

export class TaskRunner implements WorkerRole {
  readonly holder: LaneHolder;
  readonly tasks: { wakeAt: string | undefined } = { wakeAt: undefined };
  readonly #claims = new Set<RunningClaim>();
  /** The tasks that are being claimed or run. */
  readonly #keys = new Set<string>();
  readonly #suspects = new Suspects();
  #freeSlots: number;
  /** The current enlistment, with its view of the lanes. Undefined until the plan has been read. */
  #current: { readonly me: Enlistment; readonly access: LaneAccess; readonly rev: number } | undefined;
  #queue: TaskQueue | undefined;
  /** Whether polling has paused because all slots stayed busy. The queue is then too old to choose from. */
  #isPaused = true;
  /** Whether a task has ended since the last poll. */
  #hasEndedTask = false;
  #hints = 0;
  /** Since when the plan has not allowed this worker to start tasks, in monotonic ms. */
  #blockedSince: number | undefined;
  /** Set to query lanes before the next poll is due. */
  #wake = new Latch();

  constructor(
    private readonly context: PoolContext,
    member: Membership,
    private readonly handler: Handler,
    private readonly options: RunnerOptions,
  ) {
    this.#freeSlots = options.concurrency;
    this.holder = new LaneHolder(context, member, this);
  }

  /** A worker that cannot read tasks must not get lanes. */
  prepare(): Promise<unknown> {
    return this.context.tasks.due(0, 0, 1);
  }

  onPlan(me: Enlistment): boolean {
    const { plan, name } = me;
    if (plan === undefined) return false;
    for (const claim of this.#claims) if (claim.enlistment === me) claim.followPlan();
    if (me.lease.revoked.isSet) return false;
    const { clock, pollMs, chance } = this.context.cluster;
    this.#queue ??= new TaskQueue(plan.lanes.length, pollMs, chance);
    if (this.#current?.me !== me || this.#current.rev !== plan.rev) {
      this.#current = { me, access: accessOf(me), rev: plan.rev };
      this.#queue.planChanged(this.#current.access, clock.now().mono);
      this.#isPaused = true;
      this.#wake.set();
    }
    const isReady = currentClaimants(plan)?.workers.get(name)?.isReady === true;
    this.#reportIfBlocked(isReady, me);
    return isReady && this.#queue.isEmpty && this.#claims.size === 0;
  }

  /** Aborts the handler of a task that this process has cancelled. */
  cancelled(key: string): void {
    for (const claim of this.#claims) if (claim.task.key === key) claim.over.set();
  }

  /** Runs tasks until `stop` is set. */
  async run(stop: ReadonlyLatch): Promise<void> {
    const { clock, pollMs } = this.context.cluster;
    const listening = this.#listen();
    for (let pollAt = 0; !stop.isSet; await sleep(clock, pollAt - clock.now().mono, stop, this.#wake)) {
      const isPollDue = !this.#wake.isSet || clock.now().mono >= pollAt;
      this.#wake = new Latch();
      if (isPollDue || this.#isPaused) {
        await this.#poll();
        pollAt = clock.now().mono + pollMs;
      } else if (this.#current !== undefined) {
        await this.#query(this.#queue!.lanesToRefill(this.#current.access));
      }
      this.#startTasks();
    }
    (await listening)?.close();
  }

  async #poll(): Promise<void> {
    const { doorbell, cluster } = this.context;
    const isFull = this.#freeSlots === 0 && !this.#hasEndedTask;
    this.#hasEndedTask = false;
    this.#hints = 0;
    this.#isPaused ||= isFull;
    if (isFull || this.#current === undefined) return;
    const queue = this.#queue!;
    try {
      queue.heard(await doorbell.read(), cluster.clock.now().mono);
    } catch (cause) {
      cluster.emitter.emit('error', asTenureError(cause, 'Polling for tasks'));
    }
    const current = this.#current;
    await this.#query(queue.lanesToPoll(current.access, cluster.clock.now().mono));
    this.#isPaused = current !== this.#current;
  }

  async #query(lanes: readonly number[]): Promise<void> {
    const { tasks, cluster, laneLimiter } = this.context;
    const queue = this.#queue!;
    const query = async (lane: number) => {
      const { me, access } = this.#current!;
      if (me.lease.revoked.isSet) return queue.failed(lane);
      const { wall, mono } = cluster.clock.now();
      const wanted = access.isOwn(lane) ? this.options.concurrency : this.#freeSlots;
      const size = queue.pageSize(lane, Math.max(MIN_PAGE, wanted));
      try {
        const { due, nextAt } = await tasks.peek(lane, wall, size);
        queue.see(
          lane,
          { due, isCut: due.length >= size, nextDueAt: mono + nextAt - wall },
          access,
          cluster.clock.now().mono,
        );
      } catch (cause) {
        queue.failed(lane);
        cluster.emitter.emit('error', asTenureError(cause, 'Polling for tasks'));
      }
    };
    await Promise.all(lanes.map((lane) => laneLimiter.run(() => query(lane))));
  }

  /** Fills the free slots. */
  #startTasks(): void {
    if (this.#isPaused || this.#current === undefined || this.#current.me.lease.revoked.isSet) return;
    const { me, access } = this.#current;
    const queue = this.#queue!;
    while (this.#freeSlots > 0) {
      const task = queue.next(access);
      if (task === undefined) break;
      this.#freeSlots -= 1;
      void this.#process(me, task).finally(() => {
        this.#freeSlots += 1;
        this.#hasEndedTask = true;
        if (this.#isPaused) this.#wake.set();
        else this.#startTasks();
      });
    }
    if (queue.lanesToRefill(access).length > 0) this.#wake.set();
  }

  /** Runs a task, or the successive tasks of a group. */
  async #process(me: Enlistment, first: WaitingTask): Promise<void> {
    const { clock, emitter, pollMs } = this.context.cluster;
    const queue = this.#queue!;
    let task = first;
    let skip: Parameters<TaskQueue['finished']>[2] = { polls: 1 };
    const steps = async () => {
      for (let readsFirst = !first.isLikelyFree; ; readsFirst = false) {
        const taken = await this.#run(me, task, readsFirst);
        if (taken.is === 'elsewhere') skip = taken;
        if (taken.is === 'suspect') skip = { polls: POLLS_WHEN_BLOCKED };
        if ((taken.is !== 'claimed' && taken.is !== 'gone') || task.group === undefined) return;
        const next = await this.#advance(me, task.group);
        if (next === undefined || next === task.due || !isDue(next, clock.now().wall)) return;
        // A group continues without the lagging index, but yields to waiting work after each task.
        this.#hasEndedTask = true;
        const isWanted = this.#freeSlots === 0 && (queue.hasWaiting || this.#isPaused);
        if (taken.is === 'claimed' && isWanted) return queue.offer({ ...task, due: next }, true);
        task = { ...task, due: next };
      }
    };
    try {
      if (!me.lease.revoked.isSet) await me.lease.work(steps);
    } catch (cause) {
      const error = asTenureError(cause, titleOf(task));
      emitter.emit('error', error);
      skip = { polls: error.permanent ? 1 : POLLS_AFTER_FAULT };
      // Every other task would fail too, so keep the slot instead of trying them all.
      if (error.permanent) await sleep(clock, POLLS_WHEN_BLOCKED * pollMs, me.lease.revoked);
    }
    queue.finished(task, clock.now().mono, skip);
  }

  /** Advances a group past its ended tasks. Returns the `due` of its next task, if it has one. */
  async #advance(me: Enlistment, group: string): Promise<string | undefined> {
    const { groups, cluster } = this.context;
    const step = () =>
      groups.advance(group, expiresAt(cluster.clock.now().wall), (task) => isRunningElsewhere(this.context, me, task));
    while (!me.lease.over.isSet) {
      const next = await retryWhileOwned(this.context, me.lease, step);
      if (next !== 'again') return next?.due;
    }
    return undefined;
  }

  /** Claims and runs one task. */
  async #run(me: Enlistment, waiting: WaitingTask, readsFirst: boolean): Promise<Taken> {
    const { context } = this;
    const { lane, due, group } = waiting;
    const title = titleOf(waiting);
    const { key } = readDue(due);
    if (this.#keys.has(key)) return { is: 'later' }; // a false hint has named it in another lane
    this.#keys.add(key);
    try {
      const taken = await take(context, me, {
        lane,
        due,
        group,
        readsFirst,
        admits: (task) => this.#suspects.enter(title, task),
      });
      if (taken.is !== 'claimed') return taken;
      if (!taken.task.rings && readDue(due).waits === '#') void context.doorbell.reportSilentSubmitter();
      const claim = new RunningClaim(context, me, lane, taken.task, group);
      this.#claims.add(claim);
      await new TaskClaim(context, claim, taken.task).run(this.handler).finally(() => {
        claim.end();
        this.#claims.delete(claim);
      });
      return taken;
    } finally {
      this.#keys.delete(key);
      this.#suspects.leave(title);
    }
  }

  /** Starts a task that was just submitted, if a slot is free. */
  offer(task: WaitingTask): boolean {
    const current = this.#current;
    if (current === undefined || current.me.lease.revoked.isSet || !current.access.mayClaim(task.lane)) return false;
    const hasSlot = this.#freeSlots > 0 && !this.#isPaused;
    if (hasSlot) this.#queue!.offer(task);
    this.#queue!.touch(task.lane, this.context.cluster.clock.now().mono);
    this.#startTasks();
    return hasSlot;
  }

  async #listen(): Promise<UdpSocket | undefined> {
    const { waker, cluster, pool } = this.context;
    const { wake } = this.options;
    if (wake === undefined) return undefined;
    const onMessage = (bytes: Buffer) => {
      const hint = this.#hints < MAX_HINTS_PER_POLL ? parseHint(bytes, waker.pool) : undefined;
      const me = this.#current?.me;
      if (hint === undefined || me?.plan?.lanes[hint.lane] === undefined) return;
      this.#hints += 1;
      const { lane, due, hops } = hint;
      if (!this.offer({ lane, due })) waker.send({ lane, due, hops: hops + 1 }, me.plan, me.name);
    };
    try {
      const socket = await (cluster.openSocket ?? openUdp)(wake, onMessage);
      this.tasks.wakeAt = socket.address;
      return socket;
    } catch (cause) {
      const message = `A worker of pool ${show(pool)} cannot listen for datagrams, and only polls. ${bindAdvice('wake')}`;
      cluster.emitter.emit('error', new TenureError('WakeFailed', message, { cause }));
      return undefined;
    }
  }

  /** Reports once if the plan has kept this worker from starting tasks for two leases. */
  #reportIfBlocked(isReady: boolean, { plan, name }: Enlistment): void {
    const { cluster, pool } = this.context;
    const now = cluster.clock.now().mono;
    this.#blockedSince = isReady ? undefined : (this.#blockedSince ?? now);
    if (this.#blockedSince === undefined || now - this.#blockedSince < 2 * cluster.timings.leaseMs) return;
    this.#blockedSince = Number.POSITIVE_INFINITY;
    const why = currentClaimants(plan)?.workers.has(name)
      ? "its member's status is not `up`. Set the status, or remove the operator's override."
      : `the pool's leader has not admitted it. Check the election "work.${cluster.name}.${pool}" and its errors.`;
    cluster.emitter.emit(
      'error',
      new TenureError('WorkerBlocked', `A worker of pool ${show(pool)} starts no tasks: ${why}`),
    );
  }
}

/** Always answers from the newest plan. */
const accessOf = (me: Enlistment): LaneAccess => ({
  isOwn(lane) {
    const { owner } = me.plan!.lanes[lane]!;
    return owner === me.name || me.plan!.claimants?.workers.get(owner!)?.isReady === false;
  },
  mayClaim: (lane) => mayClaim(me.plan, me.name, lane),
  isListed: (worker) => me.plan!.claimants?.workers.has(worker) === true,
  workers: Math.max(1, me.plan!.claimants?.workers.size ?? 1),
});
