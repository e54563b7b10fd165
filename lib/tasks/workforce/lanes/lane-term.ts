/**
 * One use of a lane's fence by its owner's work. It stands in for an election's term, so that a lane has the same fence,
 * checkpoint and health check as a leader.
 */
import { show, TenureError } from '../../../base/errors.js';
import { Latch } from '../../../base/latch.js';
import { type RaiseResult, raiseTermFence } from '../../../candidate/campaign/fence-raising.js';
import { type Context, candidateContext } from '../../../candidate/context.js';
import { Fence } from '../../../candidate/fence/fence.js';
import type { Checkpoint } from '../../../candidate/term/checkpoint.js';
import { electionKeys, type LeaseKeys } from '../../../lease/key.js';
import type { TermOwnership } from '../../../lease/store.js';
import type { PoolContext } from '../pool/context.js';
import { workSignal } from '../pool/work-signal.js';
import type { HeldLane } from './held-lane.js';
import type { OwnedLane } from './owned-lane.js';

type Pool = Pick<PoolContext, 'cluster' | 'pool'>;

/** A lane's fence is that of this election, which has no lease. */
const electionOf = ({ cluster, pool }: Pool, number: number): string => `lane.${cluster.name}.${pool}.${number}`;

export const laneKeys = (context: Pool, number: number): LeaseKeys => ({
  ...electionKeys(electionOf(context, number)),
  title: `lane ${number} of pool ${show(context.pool)}`,
});

/** The context of a lane's fence item. Its errors are the cluster's. */
export function laneContext(context: PoolContext, number: number, worker: string): Context {
  const { cluster, laneLimiter: limiter } = context;
  const { tableName, timings, clock, random, clientHandle } = cluster;
  const place = laneKeys(context, number);
  const lease = { election: electionOf(context, number), tableName, place, store: cluster.leaseAt(place), timings };
  const ofLane = candidateContext({ ...lease, id: worker, clock, random, clientHandle, limiter });
  ofLane.emitter.on('error', (error) => {
    // That error says that a lease is released, which a lane's is not. The lane's runner reports its cause.
    if (error.code !== 'FenceBlocked') cluster.emitter.emit('error', error);
  });
  return ofLane;
}

/** Why a term's work must stop, although the worker keeps the lane. */
type StopCause = 'threw' | 'refused' | 'unhealthy' | 'operator';

export class LaneTerm {
  readonly ownership: TermOwnership;
  readonly fence: Fence;
  /** Set when the work must stop. */
  readonly stopped = new Latch();
  /** Set when its saves are no longer repeated. */
  readonly ended = new Latch();
  /** The first cause; undefined if there is none, or if the lane was revoked or lost first. */
  cause: StopCause | undefined;

  constructor(
    private readonly context: Context,
    private readonly lane: HeldLane,
    token: number,
  ) {
    const { tableName, election, id, random } = context;
    const attempt = random.id();
    this.ownership = { term: token, attempt, holder: id };
    const live = { onRefused: () => this.stop('refused'), remainingMs: () => this.remainingMs() };
    this.fence = new Fence({ tableName, election, term: token, attempt, multiRegion: false, ...live });
    this.ended.onceSet(() => this.stopped.set());
    this.ended.onceSet(lane.revoked.onceSet(() => this.stopped.set()));
    this.ended.onceSet(lane.over.onceSet(() => this.ended.set()));
  }

  /** Shuts out all earlier tokens, and reads the checkpoint that they have left. */
  raise(): Promise<RaiseResult> {
    return raiseTermFence(this.context, this, this.stopped);
  }

  stop(cause: StopCause): void {
    if (!this.stopped.isSet) this.cause = cause;
    this.stopped.set();
  }

  /** The term as its work sees it. */
  asOwnedLane(checkpoint: Checkpoint): OwnedLane {
    const signal = workSignal(this.stopped, () => this.lane.hasLapsed());
    return {
      number: this.lane.number,
      token: this.ownership.term,
      get signal() {
        return signal();
      },
      fence: this.fence,
      checkpoint,
      resetCheckpoint: (effects) => checkpoint.reset(effects),
      remainingMs: () => this.remainingMs(),
    };
  }

  remainingMs(): number {
    return this.ended.isSet ? 0 : this.lane.remainingMs();
  }

  leftMs(): number {
    return this.remainingMs();
  }

  lostError(what: string): TenureError {
    const { election, place } = this.context;
    const { term } = this.ownership;
    const message = `${what}: token ${term} of ${place.title} is no longer valid. Stop the work of this call.`;
    return new TenureError('LeadershipLost', message, { details: { election, term } });
  }
}
