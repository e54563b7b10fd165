/**
 * Keeps a worker in its pool for as long as it runs. Each registration of the member is a new {@link Enlistment}, which
 * inherits no lanes and no claims.
 */
import { sleep } from '../../base/clock.js';
import { anySet, type ReadonlyLatch } from '../../base/latch.js';
import type { Membership } from '../../cluster/membership.js';
import type { PoolContext } from '../context.js';
import { Enlistment, type WorkerRole } from './enlistment.js';
import type { HeldLane } from './held-lane.js';

export class LaneHolder {
  /** The current enlistment, after earlier ones whose work has not ended. */
  readonly #enlistments = new Map<Enlistment, Promise<unknown>>();

  constructor(
    private readonly context: PoolContext,
    private readonly member: Membership,
    private readonly role: WorkerRole,
  ) {}

  /** The lanes currently owned. */
  get lanes(): HeldLane[] {
    return [...this.#enlistments.keys()].flatMap(({ lanes }) => lanes);
  }

  /** Holds lanes until `stop` is set or the membership ends, then waits for all work to stop. */
  async run(stop: ReadonlyLatch): Promise<void> {
    const { context, member } = this;
    const { clock, pollMs, timings } = context.cluster;
    const isBusy = (lane: number) => [...this.#enlistments.keys()].some((one) => one.isBusyOn(lane));
    while (!stop.isSet && !member.signal.aborted) {
      if (member.remainingMs() <= timings.stepDownMs) {
        await sleep(clock, pollMs / 10, stop, member.signal); // it is rejoining
        continue;
      }
      const enlistment = new Enlistment(context, member, this.role, isBusy);
      const ended = enlistment.run(stop).finally(() => this.#enlistments.delete(enlistment));
      this.#enlistments.set(enlistment, ended);
      // Work that hangs must not keep the next registration from working.
      await anySet(enlistment.lease.revoked);
    }
    await Promise.all(this.#enlistments.values());
  }

  /** Aborts all running work. Lanes are still acknowledged only after their work has ended. */
  abandon(): void {
    for (const enlistment of this.#enlistments.keys()) enlistment.abandon();
  }
}
