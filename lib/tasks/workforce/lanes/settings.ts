/** The settings of a pool that its first user fixes. */
import { badOption } from '../../../base/option-checks.js';
import { plainTableName } from '../../../dynamo/table-name.js';
import type { PlanStore } from '../store/plan-store.js';

const DEFAULT_LANES = 64;
export const MAX_LANES = 1_024;
/** The least default `drainMs` of a pool of shards. A short lease detects crashes sooner, and is no reason to hurry the work. */
export const SHARD_DRAIN_MS = 30_000;

/** The pool settings that this process asks for. */
interface PoolSettings {
  readonly tableName: string;
  readonly lanes?: number | undefined;
  readonly drainMs?: number | undefined;
}

/**
 * Returns a memoized getter of the number of lanes. The first process to use a pool fixes its settings, and one that
 * asks for different settings is rejected.
 */
export function lanesOf(
  plans: PlanStore,
  { tableName, lanes, drainMs }: PoolSettings,
  leaseMs: number,
): (leastDrainMs?: number) => Promise<number> {
  let known: Promise<number> | undefined;
  const load = async (leastDrainMs: number) => {
    const table = plainTableName(tableName);
    const initial = { lanes: lanes ?? DEFAULT_LANES, leaseMs: drainMs ?? Math.max(leaseMs, leastDrainMs), table };
    const plan = (await plans.read()) ?? (await plans.create(initial));
    for (const [option, wanted, is] of [
      ['tableName', table, plan.table],
      ['lanes', lanes, plan.lanes.length],
      ['drainMs', drainMs, plan.leaseMs],
    ] as const) {
      if (wanted === undefined || wanted === is) continue;
      throw badOption(
        `\`${option}\``,
        `${is}, as when the pool was first used (create a new pool for a different value)`,
        wanted,
      );
    }
    return plan.lanes.length;
  };
  return (leastDrainMs = 0) => {
    known ??= load(leastDrainMs).catch((error) => {
      known = undefined;
      throw error;
    });
    return known;
  };
}
