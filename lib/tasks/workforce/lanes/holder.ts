/**
 * Keeps a worker in its pool for as long as it runs. Each registration of the member is a new {@link WorkerSession}, which
 * inherits no lanes and no claims.
 */
import { sleep } from '../../../base/clock.js';
import { anySet, type ReadonlyLatch } from '../../../base/latch.js';
import type { Membership } from '../../cluster/membership.js';
import type { PoolContext } from '../pool/context.js';
import type { HeldLane } from './held-lane.js';
import { otherUseError } from './pool-use.js';
import { type WorkerRole, WorkerSession } from './session.js';

export class LaneHolder {
  /** The current session, after earlier ones whose work has not ended. */
  readonly #sessions = new Map<WorkerSession, Promise<unknown>>();

  constructor(
    private readonly context: PoolContext,
    private readonly member: Membership,
    private readonly role: WorkerRole,
  ) {}

  /** The lanes currently owned. */
  get lanes(): HeldLane[] {
    return [...this.#sessions.keys()].flatMap(({ lanes }) => lanes);
  }

  /** Holds lanes until `stop` is set, the membership ends or the pool has another use, then waits for all work to stop. */
  async run(stop: ReadonlyLatch): Promise<void> {
    const { context, member } = this;
    const { clock, pollMs, timings, emitter } = context.cluster;
    const isBusy = (lane: number) => [...this.#sessions.keys()].some((one) => one.isBusyOn(lane));
    while (!stop.isSet && !member.signal.aborted) {
      if (member.remainingMs() <= timings.stepDownMs) {
        await sleep(clock, pollMs / 10, stop, member.signal); // it is rejoining
        continue;
      }
      const session = new WorkerSession(context, member, this.role, isBusy);
      const ended = session.run(stop).finally(() => this.#sessions.delete(session));
      this.#sessions.set(session, ended);
      // Work that hangs must not keep the next registration from working.
      await anySet(session.lease.revoked);
      if (session.refusedBy === undefined) continue;
      emitter.emit('error', otherUseError(context.pool, session.refusedBy));
      break;
    }
    await Promise.all(this.#sessions.values());
  }

  /** Aborts the work on all lanes. They are still acknowledged only after it has ended. */
  endLanes(): void {
    for (const session of this.#sessions.keys()) session.endLanes();
  }
}
