/**
 * A pool runs either tasks or shards. A worker of tasks would own shards that nobody then works on, and the tasks in a
 * shard owner's lanes would never start. So the assigner fixes the pool's use with its first workers.
 */
import { show, TenureError } from '../../../base/errors.js';
import type { LanePlan, PoolUse, WorkerAck } from '../store/plan.js';

export const useOfWorker = ({ hasTasks }: Pick<WorkerAck, 'hasTasks'>): PoolUse =>
  hasTasks === undefined ? 'shards' : 'tasks';

/** Undefined before the pool's first worker. Release 0.15 stores no use, but lists the claimants of a pool of tasks. */
export function useOfPlan({ use, claimants, lanes }: LanePlan): PoolUse | undefined {
  if (use !== undefined || lanes.every(({ owner }) => owner === undefined)) return use;
  return claimants === undefined ? 'shards' : 'tasks';
}

/**
 * The use for which the next plan assigns lanes. If a plan has none, it is that of most lanes' owners, or else of the first worker.
 * Owners that are gone count only as workers of tasks, because an early release did not mark those.
 * @param ready the workers that may be given lanes
 */
export function nextUse(
  plan: LanePlan,
  acks: ReadonlyMap<string, WorkerAck>,
  ready: readonly string[],
): PoolUse | undefined {
  if (plan.use !== undefined) return plan.use;
  const uses = new Map(ready.map((worker) => [worker, useOfWorker(acks.get(worker)!)]));
  const owners = plan.lanes.flatMap(({ owner = '' }) => uses.get(owner) ?? []);
  const hasRunTasks = plan.lanes.some(({ owner = '' }) => acks.get(owner)?.hasTasks !== undefined);
  if (owners.length === 0) return hasRunTasks ? 'tasks' : uses.values().next().value;
  return 2 * owners.filter((use) => use === 'shards').length >= owners.length ? 'shards' : 'tasks';
}

/**
 * The use that may be stored for good. An early release's worker of tasks looks like an owner of shards, and looks alive for
 * a lease after its death. So shards are stored only once a current owner of shards has appeared.
 */
export const provenUse = (use: PoolUse | undefined, acks: ReadonlyMap<string, WorkerAck>): PoolUse | undefined =>
  use === 'tasks' || acks.values().some(({ failingLanes }) => failingLanes !== undefined) ? use : undefined;

const CALLS = { tasks: 'work()', shards: 'own()' } as const;

/** The error for a worker of the other use. */
export function otherUseError(pool: string, use: PoolUse): TenureError {
  const refused = use === 'tasks' ? 'shards' : 'tasks';
  const message =
    `Pool ${show(pool)} is used for ${use}, with ${CALLS[use]}, so it takes no worker for ${refused}. ` +
    `Give ${CALLS[refused]} a pool with another name.`;
  return new TenureError('BadOption', message, { details: { pool, use } });
}
