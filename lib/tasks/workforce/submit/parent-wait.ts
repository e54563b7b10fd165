/**
 * A handler's wait for the result of another task. It outlasts `close()`, so that the handler can finish. But a closing
 * worker starts no task, so if no other worker runs the awaited one either, the wait ends and the parent is handed back.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { show, TenureError } from '../../../base/errors.js';
import { Latch, type ReadonlyLatch } from '../../../base/latch.js';
import { processWide } from '../../../base/process-wide.js';
import { isLive } from '../../cluster/member.js';
import type { PoolContext } from '../pool/context.js';
import type { Awaited } from '../store/awaited.js';
import { incarnationOf } from '../store/plan.js';
import type { TaskRecord } from '../store/task-record.js';

/** A running handler. */
export interface Parent {
  readonly worker: string | undefined;
  /** Set when its worker starts no more tasks. */
  readonly revoked: ReadonlyLatch;
  /** Set when it must stop. */
  readonly over: ReadonlyLatch;
  readonly returned: ReadonlyLatch;
  /** Set when it waits for an open task. That ends its isolation, because the awaited task may be a suspect that waits for it. */
  readonly awaitsTask: Latch;
  /** Records for operators which task it awaits. */
  readonly noteWait: (awaited: Awaited) => void;
  /** Times its synchronous code, until the returned function is called. */
  readonly startTiming: () => () => void;
  /** Whether a wait was cut short because its worker is closing. If the handler then throws, that is not a failure. */
  isInterrupted: boolean;
}

/** The handler on whose behalf code is running. */
export const parents = processWide('taskParents', () => new AsyncLocalStorage<Parent>());

/** For how long the awaited task may wait for a worker: without other workers in polls, and with them in leases. */
const PATIENCE = { polls: 3, leases: 2 };

/** A wait is recorded once this many polls have found its task open, so that a short one costs no write. */
const NOTED_AFTER_POLLS = 4;

export class ParentWait {
  /** Set when the wait must end. */
  readonly stop = new Latch();
  /** The awaited task that no worker is running, and since when, in monotonic ms. */
  #idle: { readonly key: string; readonly since: number } | undefined;

  #polls = 0;

  /** Returns undefined unless the caller is a running handler. @param left set when the wait has ended */
  static ofCaller(context: PoolContext, left: ReadonlyLatch): ParentWait | undefined {
    const parent = parents.getStore();
    return parent === undefined || parent.returned.isSet ? undefined : new ParentWait(context, parent, left);
  }

  private constructor(
    private readonly context: PoolContext,
    private readonly parent: Parent,
    left: ReadonlyLatch,
  ) {
    const subscriptions = new DisposableStack();
    const stopWithParent = () => subscriptions.defer(parent.over.onceSet(() => this.stop.set()));
    subscriptions.defer(parent.revoked.onceSet(stopWithParent));
    left.onceSet(() => subscriptions.dispose());
  }

  /** Called after each poll that found the awaited task open. */
  async observe({ key, worker }: TaskRecord): Promise<void> {
    this.parent.awaitsTask.set();
    this.#polls += 1;
    if (this.#polls >= NOTED_AFTER_POLLS && !this.parent.returned.isSet)
      this.parent.noteWait({ pool: this.context.fullName, key });
    if (!this.parent.revoked.isSet || this.parent.returned.isSet) return;
    const { clock, pollMs, timings, store } = this.context.cluster;
    const members = await store.list().catch(() => undefined);
    const live = members && new Set(members.entries.filter(isLive).map(({ incarnation }) => incarnation));
    const isAlive = (name: string) => live?.has(incarnationOf(name)) ?? true;
    if (worker !== undefined && isAlive(worker)) {
      this.#idle = undefined;
      return;
    }
    if (this.#idle?.key !== key) this.#idle = { key, since: clock.now().mono };
    const idleMs = clock.now().mono - this.#idle.since;
    if (idleMs < PATIENCE.polls * pollMs) return;
    // The plan stands still once all workers are closing, so even a ready worker is not waited for without limit.
    const workers = (await this.context.plans.read().catch(() => undefined))?.claimants?.workers ?? [];
    const hasOthers = [...workers].some(
      ([name, { isReady }]) => isReady && name !== this.parent.worker && isAlive(name),
    );
    if (!hasOthers || idleMs >= PATIENCE.leases * timings.leaseMs) this.stop.set();
  }

  /** Notes that the wait was cut short. Returns the error for the handler, if its own worker is the reason. */
  interrupted(): TenureError | undefined {
    if (!this.parent.revoked.isSet) return undefined;
    this.parent.isInterrupted = true;
    return new TenureError(
      'Closed',
      `The handler's worker is stopping before the awaited task of pool ${show(this.context.pool)} can end. ` +
        'Let this error propagate: the waiting task is then handed back without counting as a failure.',
    );
  }
}
