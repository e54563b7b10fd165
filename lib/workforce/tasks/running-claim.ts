/** Watches one claim while its handler runs: whether the task is cancelled or taken over, and the pool's token. */
import { sleep } from '../../base/clock.js';
import { anySet, Latch } from '../../base/latch.js';
import type { PoolContext } from '../context.js';
import { currentClaimants, hasOlderOwner } from '../lanes/claimants.js';
import type { Enlistment } from '../lanes/enlistment.js';
import type { ClaimLease } from './claim.js';
import type { TaskRecord } from './store.js';

/** How often a running task is read, in polls. */
const CHECK_POLLS = 2;

export class RunningClaim implements ClaimLease {
  readonly over = new Latch();
  token: number;
  readonly #ended = new Latch();
  #checkNow = new Latch();
  /** Ends the hold on the task's lane, which a mixed pool needs. */
  #unpin: Latch | undefined;

  constructor(
    private readonly context: PoolContext,
    readonly enlistment: Enlistment,
    readonly lane: number,
    readonly task: TaskRecord,
    readonly group: string | undefined,
  ) {
    this.token = task.token;
    this.#ended.onceSet(enlistment.lease.over.onceSet(() => this.over.set()));
    this.followPlan();
    void this.#watch();
  }

  get revoked(): Latch {
    return this.enlistment.lease.revoked;
  }

  get worker(): ClaimLease['worker'] {
    return this.enlistment.lease;
  }

  remainingMs(): number {
    if (this.over.isSet) return 0;
    const laneMs = this.#unpin === undefined ? undefined : this.enlistment.lane(this.lane)?.remainingMs();
    return Math.min(this.enlistment.lease.remainingMs(), laneMs ?? Number.POSITIVE_INFINITY);
  }

  /** Called when the worker has read the plan. */
  followPlan(): void {
    const plan = this.enlistment.plan!;
    if (hasOlderOwner(plan, this.lane)) this.over.set();
    const claimants = currentClaimants(plan);
    if (claimants === undefined || claimants.isMixed) this.#pin();
    else this.#unpin?.set();
    // Its lane is about to move, perhaps to an older worker, and nothing holds it back.
    if (claimants?.isMixed && this.#unpin === undefined && plan.lanes[this.lane]!.drain !== undefined) this.over.set();
    if (this.#poolToken() > this.token) this.#checkNow.set();
  }

  /** Called when the outcome has been recorded. */
  end(): void {
    this.#ended.set();
    this.#unpin?.set();
  }

  /** In a mixed pool, the task keeps its lane from moving, and ends with the lease on it. */
  #pin(): void {
    const lane = this.enlistment.lane(this.lane);
    if (lane === undefined || lane.revoked.isSet || this.#unpin !== undefined) return;
    const unpin = new Latch();
    this.#unpin = unpin;
    unpin.onceSet(lane.over.onceSet(() => this.over.set()));
    unpin.onceSet(() => {
      this.#unpin = undefined;
    });
    void lane.work(() => anySet(unpin));
  }

  #poolToken(): number {
    const claimants = currentClaimants(this.enlistment.plan);
    return claimants?.workers.has(this.enlistment.name) ? claimants.token : 0;
  }

  async #watch(): Promise<void> {
    const { tasks, cluster } = this.context;
    for (;;) {
      await sleep(cluster.clock, CHECK_POLLS * cluster.pollMs, this.#ended, this.over, this.#checkNow);
      if (this.#ended.isSet || this.over.isSet) return;
      this.#checkNow = new Latch();
      // Whoever takes the task over after this read has a higher token than any that was known before it.
      const token = this.#poolToken();
      try {
        const found = await tasks.read(this.task.key);
        if (this.#ended.isSet) return;
        if (found?.attempt !== this.task.attempt || found?.state === 'cancelled') this.over.set();
        else this.token = Math.max(this.token, token);
      } catch {
        // The claim lasts as long as the membership, and the write of the outcome reports a persistent failure.
      }
    }
  }
}
