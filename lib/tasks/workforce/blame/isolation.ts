/**
 * Stores whether a task runs alone in a start that may be its last, because a crashed worker cannot report it; see `blame.ts`. All pools of a
 * `Cluster` share one event loop, and so one instance.
 */
import { sleep } from '../../../base/clock.js';
import { Latch, type ReadonlyLatch } from '../../../base/latch.js';
import type { ClusterContext } from '../../cluster/context.js';
import type { TaskRecord } from '../store/task-record.js';
import { isSuspect, mayBeLastStart, runsApart } from './blame.js';
import { Stalls } from './stalls.js';
import { Suspects } from './suspects.js';

interface Claim {
  readonly task: TaskRecord;
  /** Set when its worker may start no more tasks. */
  readonly revoked: ReadonlyLatch;
  /** Set when its outcome has been recorded. */
  readonly ended: ReadonlyLatch;
}

/** A claim that is stored as running alone. */
interface Sole {
  readonly claim: Claim;
  /** Set when another task wants to start. */
  readonly isJoined: Latch;
  /** Set when its mark is gone. */
  readonly unmarked: Latch;
}

/** Stores whether a claim runs alone. */
type Mark = (isAlone: boolean) => Promise<unknown>;

const instances = new WeakMap<ClusterContext, Isolation>();

export class Isolation {
  readonly stalls: Stalls;
  readonly suspects: Suspects;
  /** The claims whose handlers are running or about to. */
  readonly #running = new Set<Claim>();
  #sole: Sole | undefined;

  static of(cluster: ClusterContext): Isolation {
    if (!instances.has(cluster)) instances.set(cluster, new Isolation(cluster));
    return instances.get(cluster)!;
  }

  private constructor(private readonly cluster: ClusterContext) {
    this.stalls = new Stalls(cluster);
    this.suspects = new Suspects(cluster);
  }

  /** Whether no other handler has run since this claim's started. Known only in a start that may be its last. */
  isAlone(claim: Claim): boolean {
    return this.#sole?.claim === claim && !this.#sole.isJoined.isSet;
  }

  /**
   * Resolves when the claim's handler may start. It waits for the removal of another's mark, for at most a lease.
   * @param returned set when the handler has returned, or will not start
   */
  async enter(claim: Claim, returned: ReadonlyLatch, mark: Mark): Promise<void> {
    const { clock, timings } = this.cluster;
    const { revoked } = claim;
    this.#running.add(claim);
    returned.onceSet(() => this.#running.delete(claim));
    if (this.#sole !== undefined) {
      this.#sole.isJoined.set();
      await sleep(clock, timings.leaseMs, this.#sole.unmarked, revoked);
    }
    // Being kept apart must not cost a task its last start.
    const isJudged = mayBeLastStart(claim.task) && !runsApart(claim.task);
    if (isJudged && !revoked.isSet && this.#running.size === 1) await this.#mark(claim, mark);
  }

  /** The mark stays until the claim's outcome is stored, or is removed before another handler starts. */
  async #mark(claim: Claim, mark: Mark): Promise<void> {
    const sole = { claim, isJoined: new Latch(), unmarked: new Latch() };
    this.#sole = sole;
    claim.ended.onceSet(() => sole.unmarked.set());
    sole.unmarked.onceSet(() => {
      if (this.#sole === sole) this.#sole = undefined;
    });
    // It is not alone by chance if it keeps another suspect waiting.
    if (isSuspect(claim.task)) claim.ended.onceSet(this.suspects.contested.onceSet(() => sole.isJoined.set()));
    await mark(true);
    const unmarked = () => sole.unmarked.set();
    sole.isJoined.onceSet(() => void mark(false).then(unmarked, unmarked));
  }
}
