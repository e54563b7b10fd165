/** A pool's plan, which assigns lanes to workers. The assigner writes it; workers acknowledge it, and may raise its token. */
import type { TenureError } from '../../../base/errors.js';

/** A shard, or a partition of a pool's tasks, with one owner at a time. */
export interface Lane {
  /** Undefined until it is first assigned. */
  readonly owner?: string | undefined;
  /** The revision of the plan that assigned it to this owner, so it increases with each owner. */
  readonly token: number;
  /** The revision of the plan that revoked it; undefined while the owner may continue. */
  readonly drain?: number | undefined;
}

/** The last takeover from a lost worker; see `takeovers.ts`. */
export interface Takeover {
  /** When lanes or claims were last taken from a worker that its guardian had released, in epoch ms. */
  readonly retakenAt?: number | undefined;
  /** The number of such takeovers in a row. It is 0 once no further worker has crashed for a while. */
  readonly retakes?: number | undefined;
  /** How much later the last takeover could have come without a guardian. It is 0 after an expiry. */
  readonly savedMs?: number | undefined;
}

/** Whether a pool's workers run tasks, or own its lanes as shards. */
export type PoolUse = 'tasks' | 'shards';

export interface LanePlan extends Takeover {
  /** The revision, which rises with each change of the lanes or the tokens. */
  readonly rev: number;
  /** The term of the assigner that wrote it. */
  readonly term: number;
  /**
   * For how long a worker may rely on one read of the plan, and so how long it has to drain a revoked lane. It stores the
   * option `drainMs`, and is fixed when the pool is created.
   */
  readonly leaseMs: number;
  /** The work table. A task submitted to another table would never run. */
  readonly table: string;
  /** Their number is fixed when the pool is created. */
  readonly lanes: readonly Lane[];
  /** Whether an owner's lease is about to expire, which makes workers poll faster. It affects only latency. */
  readonly expiring: boolean;
  /** Undefined until an assigner has fixed it; see `pool-use.ts`. */
  readonly use?: PoolUse | undefined;
  /** A random value that changes whenever an operator has changed a lane's checkpoint. */
  readonly checkpointsMark?: string | undefined;
  /** Undefined until a pool has had a task worker of this release. */
  readonly claimants?: Claimants | undefined;
}

/** The workers whose claims on tasks are valid. A claim of any other worker may be taken over. */
export interface Claimants {
  /** The revision that wrote this list. It is behind the plan's if the assigner of release 0.2 wrote that last. */
  readonly rev: number;
  /** The fencing token of claims: the last revision that gave up on a worker or a handler which may still be running. */
  readonly token: number;
  /** By worker name. */
  readonly workers: ReadonlyMap<string, Claimant>;
}

export interface Claimant {
  /** Whether it may start tasks. Otherwise it only finishes those that it has. */
  readonly isReady: boolean;
  /** Its address for wake-up datagrams, if it listens. */
  readonly wakeAt?: string | undefined;
}

/** A worker's acknowledgement of revocations. */
export interface WorkerAck {
  /** The highest revocation it has seen; {@link STOPPED} if it takes no more work. */
  readonly ackedRevision: number;
  /** The revoked lanes on which it is still working. */
  readonly busyLanes: readonly number[];
  /** The lanes whose work keeps failing. Undefined for a worker of tasks, and for one of release 0.15. */
  readonly failingLanes?: readonly number[] | undefined;
  /** The lanes that stand still because a call has not returned. */
  readonly hungLanes?: readonly number[] | undefined;
  /** Whether it takes or still runs tasks. Undefined for an owner of shards. */
  readonly hasTasks?: boolean | undefined;
  /** See {@link Claimant.wakeAt}. */
  readonly wakeAt?: string | undefined;
}

export interface PlanWithAcks {
  readonly plan: LanePlan | undefined;
  /** The latest acknowledgement of each worker. */
  readonly acks: ReadonlyMap<string, WorkerAck>;
  /** One error per malformed acknowledgement. */
  readonly malformed: readonly TenureError[];
}

/** The acknowledged revision of a worker that releases all its lanes and wants no more. */
export const STOPPED = Number.MAX_SAFE_INTEGER;

/** Whether the plan gives a worker a lane, or lists it as a claimant. */
export const isInPlan = (plan: LanePlan | undefined, worker: string): boolean =>
  plan?.claimants?.workers.has(worker) === true || plan?.lanes.some(({ owner }) => owner === worker) === true;

/** The plan's list, unless it is outdated, as in a plan that release 0.2 wrote last. */
export const currentClaimants = (plan: LanePlan | undefined): Claimants | undefined =>
  plan?.claimants?.rev === plan?.rev ? plan?.claimants : undefined;

/** A unique name, which also differs from those of the same process's earlier workers. */
export const workerName = (incarnation: string, suffix: string): string => `${incarnation}.${suffix}`;

/** The registration that a worker belongs to. */
export const incarnationOf = (worker: string): string => worker.slice(0, worker.lastIndexOf('.'));

/** The random part of a worker's name, which differs between the pools of a member. */
export const suffixOf = (worker: string): string => /\.([^.]*)$/.exec(worker)?.[1] ?? '';

/** Whether the lane's owner has acknowledged that it has stopped its work, after a revocation or because it has closed. */
export const hasOwnerStopped = ({ drain }: Lane, number: number, ack: WorkerAck | undefined): boolean =>
  ack !== undefined && ack.ackedRevision >= (drain ?? STOPPED) && !ack.busyLanes.includes(number);
