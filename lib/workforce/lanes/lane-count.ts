/** How many lanes a pool has. The first process that uses the pool decides that for all; one that wants it otherwise is refused. */
import { bad } from '../../base/option-checks.js';
import { plainTableName } from '../../dynamo/table-name.js';
import type { PlanStore } from './plan.js';

const DEFAULT_LANES = 64;

/** What the options of this process say of the pool. */
interface Wanted {
  readonly tableName: string;
  readonly lanes?: number | undefined;
  readonly drainMs?: number | undefined;
}

/** The number of lanes, asked once: it never changes. */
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
      throw bad(`\`${option}\``, `${is}, as when the pool was first used (for another value make a new pool)`, wanted);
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
