/** How many lanes a pool has. The first process that uses the pool decides that for all; one that wants it otherwise is refused. */
import { bad } from '../../base/option-checks.js';
import { plainTableName } from '../../dynamo/table-name.js';
import type { PlanStore } from './plan.js';

const DEFAULT_LANES = 64;

/** The pool settings that this process asks for. */
interface Wanted {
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
  { tableName, lanes, drainMs }: Wanted,
  leaseMs: number,
): () => Promise<number> {
  let known: Promise<number> | undefined;
  const ask = async () => {
    const table = plainTableName(tableName);
    const made = { lanes: lanes ?? DEFAULT_LANES, leaseMs: drainMs ?? leaseMs, table };
    const plan = (await plans.read()) ?? (await plans.create(made));
    for (const [option, wanted, is] of [
      ['tableName', table, plan.table],
      ['lanes', lanes, plan.lanes.length],
      ['drainMs', drainMs, plan.leaseMs],
    ] as const) {
      if (wanted === undefined || wanted === is) continue;
      throw bad(
        `\`${option}\``,
        `${is}, as when the pool was first used (create a new pool for a different value)`,
        wanted,
      );
    }
    return plan.lanes.length;
  };
  return () => {
    known ??= ask().catch((error) => {
      known = undefined;
      throw error;
    });
    return known;
  };
}
