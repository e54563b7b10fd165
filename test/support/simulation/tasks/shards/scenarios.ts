/** The directed scenarios of shards. Every mutant of their code must fail one of them (`npm run mutants`). */
import type { Scenario } from '../../election/directed.js';
import { must, runFirstSeeds, scenario } from '../cluster/scenarios.js';
import { chaos } from './chaos.js';
import { CALLERS } from './scenarios-callers.js';
import { FAILURES } from './scenarios-failures.js';
import { OPERATOR } from './scenarios-operator.js';
import { POOLS } from './scenarios-pools.js';
import { TERMS } from './scenarios-terms.js';

export const SHARD_SCENARIOS: Readonly<Record<string, Scenario>> = Object.fromEntries([
  scenario('shards under random faults', async () => {
    let [conflicts, changes] = [0, 0];
    await runFirstSeeds('shards', 3, async (seed) => {
      const sim = await chaos(seed);
      conflicts += sim.data.conflicts;
      changes += Number(sim.fence(0)!.changedBy !== undefined);
    });
    must("the seeds have conflicts and operators' changes", conflicts > 0 && changes > 0);
  }),
  ...TERMS,
  ...FAILURES,
  ...OPERATOR,
  ...POOLS,
  ...CALLERS,
]);
