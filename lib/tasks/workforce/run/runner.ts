/** Polls a pool's lanes for due tasks and runs them, up to a worker's concurrency. */

import { isDeepStrictEqual } from 'node:util';
import { bindContext } from '../../../base/async-context.js';
import { sleep } from '../../../base/clock.js';
import { show, TenureError } from '../../../base/errors.js';
import { anySet, firstOf, Latch, type ReadonlyLatch } from '../../../base/latch.js';
import { bindAdvice, type UdpOptions, type UdpSocket } from '../../../base/udp.js';
import { WakeUp } from '../../../base/wake-up.js';
import { asTenureError } from '../../../candidate/request.js';
import { shareSocket } from '../../../election/wake/datagrams.js';
import type { Membership } from '../../cluster/membership.js';
import { Isolation } from '../blame/isolation.js';
import { assignmentOf, mayClaim } from '../lanes/claimants.js';
import { LaneHolder } from '../lanes/holder.js';
import type { WorkerRole, WorkerSession } from '../lanes/session.js';
import { reportCounts } from '../operator/overview.js';
import type { PoolContext } from '../pool/context.js';
import { parseRequest } from '../pool/end-datagrams.js';
import { taskHooks } from '../pool/instrumentation.js';
import { untilAnswered } from '../pool/requests.js';
import { parseHint, type TaskHint } from '../pool/wake.js';
import type { Due } from '../store/due.js';
import { currentClaimants } from '../store/plan.js';
import { expiresAt } from '../store/policy.js';
import type { WaitingTask } from '../store/task-record.js';
import { RunningClaim } from './running-claim.js';
import { isRunningElsewhere, type Taken, take } from './take.js';
import { type QueuedTask, TaskQueue, titleOf } from './task-queue.js';
import { TaskTry, type TryOptions } from './task-try.js';

/** For how many polls a task is skipped that runs elsewhere, waits for another suspect or has caused an unexpected error. */
const LONG_SKIP_POLLS = 60;
/** For how many polls a slot stays empty after a permanent failure, which every other task would meet too. */
const POLLS_AFTER_FAILURE = 10;
/** Anyone can send datagrams, so a worker acts on at most this many in one poll. */
const MAX_HINTS_PER_POLL = 200;

export interface RunnerOptions extends Pick<TryOptions, 'handler' | 'timeoutMs'> {
  readonly concurrency: number;
  readonly wake?: UdpOptions | undefined;
}

export class TaskRunner implements WorkerRole {
  readonly holder: LaneHolder;
  readonly tasks: { wakeAt: string | undefined } = { wakeAt: undefined };
  /** See {@link TryOptions.abandoned}. */
  readonly abandoned = new Latch();
  readonly #claims = new Set<RunningClaim>();
  /** The tasks that are being claimed or run. */
  readonly #keys = new Set<string>();
  /** See {@link TryOptions.closing}. */
  readonly #closing = new Latch();
  /** One listener on the member's signal serves all claims. */
  readonly #left: ReadonlyLatch & { release(): void };
  #freeSlots: number;
  /** The current session, and the parts of the plan that the queue follows. Undefined until the plan has been read. */
  #current: { readonly me: WorkerSession; readonly layout: unknown } | undefined;
  #queue: TaskQueue | undefined;
  /** When the next poll is due, in monotonic ms. A worker whose slots stay busy lets it pass. */
  #pollAt = Number.NEGATIVE_INFINITY;
  /** Whether the pool is paused, or may be. */
  #isPaused = true;
  #hints = 0;
  /** Its socket outlasts the loop, so that the waiters also hear of the tasks that a closing worker finishes. */
  #listening: Promise<UdpSocket | undefined> | undefined;
  /** Since when the plan has not allowed this worker to start tasks, in monotonic ms. */
  #blockedSince: number | undefined;
  /** Set when lanes may need a query before the next poll. */
  readonly #wake = new WakeUp();
  /** Each task starts in the context of `work()`, whoever has submitted it or freed its slot. */
  readonly #start = bindContext((me: WorkerSession, task: QueuedTask) => void this.#process(me, task));

  constructor(
    private readonly context: PoolContext,
    private readonly member: Membership,
    private readonly options: RunnerOptions,
  ) {
    this.#freeSlots = options.concurrency;
    this.#left = firstOf(member.signal);
    this.holder = new LaneHolder(context, member, this);
  }

  /** A worker that cannot read tasks must not get lanes. */
  prepare(): Promise<unknown> {
    return this.context.tasks.peek(0, 0, 1);
  }

  onPlan(me: WorkerSession): boolean {
    const { plan, name } = me;
    if (plan === undefined) return false;
    for (const claim of this.#claims) if (claim.session === me) claim.followPlan();
    if (me.lease.revoked.isSet) return false;
    this.#queue ??= new TaskQueue(plan.lanes.length, this.options.concurrency, this.context.cluster);
    const layout = [name, plan.lanes, currentClaimants(plan)?.workers];
    if (!isDeepStrictEqual(layout, this.#current?.layout)) {
      this.#current = { me, layout };
      this.#queue.assign(assignmentOf(plan, name));
      this.#pollAt = Number.NEGATIVE_INFINITY;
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

  /** Called when all of its work has ended. */
  end(): void {
    this.#left.release();
    void this.#listening?.then((socket) => socket?.close());
  }

  abortAll(allowedMs?: number): void {
    for (const claim of this.#claims) claim.abort(allowedMs);
  }

  /** Runs tasks until `stop` is set. */
  async run(stop: ReadonlyLatch): Promise<void> {
    const { context } = this;
    const { clock } = context.cluster;
    stop.onceSet(() => this.#closing.set());
    context.waker.local.add(this);
    taskHooks.notify((hooks) => hooks.working?.(context.fullName));
    void reportCounts(context, stop);
    this.#listening = this.#listen();
    while (!stop.isSet) {
      this.#wake.clear();
      const current = this.#current;
      if (current !== undefined) {
        await (clock.now().mono >= this.#pollAt ? this.#poll() : this.#query(this.#queue!.lanesToRefill()));
        this.#fillSlots();
      }
      if (current === undefined || this.#freeSlots === 0) await anySet(stop, this.#wake);
      else await sleep(clock, Math.max(1, this.#pollAt - clock.now().mono), stop, this.#wake);
    }
    const socket = await this.#listening;
    // A successor on this host may need a fixed port, unless the member keeps it anyway. The last results are then polled.
    const port = this.options.wake?.port;
    if (port && port !== this.member.channels.wake?.port) socket?.close();
  }

  async #poll(): Promise<void> {
    const { doorbell, cluster } = this.context;
    const current = this.#current;
    const queue = this.#queue!;
    this.#hints = 0;
    try {
      const state = await doorbell.read();
      cluster.outages.succeeded('poll');
      queue.applyDoorbell(state);
      this.#isPaused = state.pausedAt !== undefined;
    } catch (cause) {
      cluster.outages.failed('poll');
      cluster.emitter.emit('error', asTenureError(cause, 'Polling for tasks'));
    }
    await this.#query(this.#isPaused ? [] : queue.lanesToPoll());
    if (current === this.#current) this.#pollAt = cluster.clock.now().mono + cluster.pollMs;
  }

  async #query(lanes: readonly number[]): Promise<void> {
    const { tasks, cluster, laneLimiter } = this.context;
    const queue = this.#queue!;
    const query = async (lane: number) => {
      if (this.#current!.me.lease.revoked.isSet) return queue.queryFailed(lane);
      const size = queue.pageSize(lane);
      try {
        const { due, nextAt } = await tasks.peek(lane, cluster.clock.now().wall, size);
        queue.applyQuery(lane, due, due.length >= size, nextAt);
      } catch (cause) {
        queue.queryFailed(lane);
        cluster.emitter.emit('error', asTenureError(cause, 'Polling for tasks'));
      }
    };
    await Promise.all(lanes.map((lane) => laneLimiter.run(() => query(lane))));
  }

  /** Whether tasks may start: the pool is not paused, and the last poll is recent enough to choose by. */
  get #mayStart(): boolean {
    const { clock, pollMs } = this.context.cluster;
    return !this.#isPaused && clock.now().mono < this.#pollAt + pollMs && !this.#current!.me.lease.revoked.isSet;
  }

  #fillSlots(): void {
    if (!this.#mayStart) return;
    const queue = this.#queue!;
    while (this.#freeSlots > 0) {
      const task = queue.next();
      if (task === undefined) break;
      this.#freeSlots -= 1;
      queue.start(task);
      this.#start(this.#current!.me, task);
    }
    if (queue.lanesToRefill().length > 0) this.#wake.set();
  }

  /** Takes and runs a task in one slot, and then queues the next task of its group. */
  async #process(me: WorkerSession, task: QueuedTask): Promise<void> {
    const { doorbell, cluster } = this.context;
    const { clock, emitter, pollMs } = cluster;
    const queue = this.#queue!;
    let taken: Taken | undefined;
    let next: Due | undefined;
    let skipPolls = 1;
    try {
      await me.lease.work(async () => {
        taken = await this.#run(me, task);
        if (taken.is === 'elsewhere' || taken.is === 'yields') skipPolls = LONG_SKIP_POLLS;
        else if (taken.is !== 'later' && task.group !== undefined) next = await this.#advance(me, task.group);
      });
    } catch (cause) {
      const error = asTenureError(cause, titleOf(task));
      emitter.emit('error', error);
      if (error.permanent) await sleep(clock, POLLS_AFTER_FAILURE * pollMs, me.lease.revoked);
      else skipPolls = LONG_SKIP_POLLS;
    }
    const until = clock.now().mono + skipPolls * pollMs;
    const holder = taken?.is === 'elsewhere' ? taken.worker : undefined;
    const isHolderGone = () => holder !== undefined && !this.#current!.me.plan?.claimants?.workers.has(holder);
    const hasRoom = () => taken?.is === 'yields' && Isolation.of(cluster).suspects.hasRoomFor(taken.next);
    queue.finish(task, () => clock.now().mono >= until || isHolderGone() || hasRoom());
    // A group continues without the lagging index, but behind the tasks that are waiting.
    if (next?.isReached(clock.now().wall)) queue.offer({ lane: task.lane, group: task.group, due: next });
    this.#freeSlots += 1;
    this.#fillSlots();
    this.#wake.set();
    const isLeftOpen = next !== undefined || taken?.is === 'released';
    if (isLeftOpen && !queue.isRunning(task)) void doorbell.ring([task.lane]); // any worker may take it
  }

  /** Advances a group past its ended tasks. Returns the position of its next task, if it has one. */
  async #advance(me: WorkerSession, group: string): Promise<Due | undefined> {
    const { context } = this;
    const step = () =>
      context.groups.advance(group, expiresAt(context.cluster.clock.now().wall), (task) =>
        isRunningElsewhere(context, me, task),
      );
    let next: Due | 'again' | undefined = 'again';
    while (next === 'again' && !me.lease.over.isSet) next = await untilAnswered(context, me.lease.revoked, step);
    return next === 'again' ? undefined : next;
  }

  /** Claims and runs one task. */
  async #run(me: WorkerSession, waiting: QueuedTask): Promise<Taken> {
    const { context, abandoned } = this;
    const { key } = waiting.due;
    if (this.#keys.has(key)) return { is: 'later' }; // a false hint has named it in another lane
    this.#keys.add(key);
    const { stalls, suspects } = Isolation.of(context.cluster);
    const isolationOver = new Latch();
    try {
      const taken = await take(context, me, waiting, (next) => suspects.admit(next, isolationOver));
      if (taken.is !== 'claimed') return taken;
      const running = new RunningClaim(context, me, waiting, taken.task, stalls);
      const taskTry = new TaskTry(context, running, {
        ...this.options,
        abandoned,
        closing: this.#closing,
        left: this.#left,
        isolationOver,
      });
      this.#claims.add(running);
      await taskTry.run().finally(() => {
        running.ended.set();
        this.#claims.delete(running);
      });
      return taskTry.isLeftOpen ? { is: 'released' } : taken;
    } finally {
      isolationOver.set();
      this.#keys.delete(key);
    }
  }

  /** Starts a task that was just submitted, if a slot is free. */
  offer(task: WaitingTask): boolean {
    const me = this.#current?.me;
    if (me === undefined || !mayClaim(me.plan, me.name, task.lane)) return false;
    this.#queue!.touch(task.lane);
    if (this.#freeSlots === 0 || !this.#mayStart) return false;
    this.#queue!.offer(task);
    this.#fillSlots();
    return true;
  }

  async #listen(): Promise<UdpSocket | undefined> {
    const { ends, cluster, pool, fullName } = this.context;
    const { wake } = this.options;
    if (wake === undefined) return undefined;
    let socket: UdpSocket | undefined;
    const onMessage = (bytes: Buffer, from: string) => {
      const me = this.#current?.me;
      if (me === undefined || socket === undefined) return false;
      const awaited = parseRequest(bytes, me.name);
      ends.remember(awaited, from, socket);
      const hint = parseHint(bytes, fullName);
      if (hint !== undefined) this.#onHint(hint, me);
      return awaited.length > 0 || hint !== undefined;
    };
    try {
      socket = await (cluster.openSocket ?? shareSocket)(wake, onMessage);
      this.tasks.wakeAt = socket.address;
      return socket;
    } catch (cause) {
      const message = `A worker of pool ${show(pool)} cannot listen for datagrams, and only polls. ${bindAdvice('wake')}`;
      cluster.emitter.emit('error', new TenureError('WakeFailed', message, { cause }));
      return undefined;
    }
  }

  /** Starts the task that a datagram names, or else passes the hint on. */
  #onHint({ lane, due, hops }: TaskHint, { plan, name }: WorkerSession): void {
    if (this.#hints >= MAX_HINTS_PER_POLL || plan?.lanes[lane] === undefined) return;
    this.#hints += 1;
    if (this.offer({ lane, due })) return;
    if (this.#freeSlots === 0) this.#queue!.noteUnlisted({ lane, due });
    this.context.waker.send({ lane, due, hops: hops + 1 }, plan, name);
  }

  /** Reports once if the plan has kept this worker from starting tasks for two leases. */
  #reportIfBlocked(isReady: boolean, { plan, name }: WorkerSession): void {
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
