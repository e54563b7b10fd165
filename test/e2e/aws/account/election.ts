/** The part with an election in Lambda: its first leader, a crash, a hand-over, its events and its monitoring. */
import { DEMO_STACK, PRICES } from '../../../support/costs.js';
import { Hearing } from '../bus.js';
import type { Deployed, Environment } from '../environment.js';
import { chain } from '../scenarios/chain.js';
import { appIn } from '../scenarios/deployed-app.js';
import { firstByTick } from '../scenarios/first-leader.js';
import { handOver } from '../scenarios/hand-over.js';
import { leaderDies } from '../scenarios/shared-table.js';
import { Watch } from '../watch.js';
import { checkMonitoring, MONITORING_CHECKS, MONITORING_COST } from './election-monitoring.js';
import type { Part } from './part.js';

const SCENARIOS: Readonly<Record<string, (world: Environment, deployed: Deployed) => Promise<void>>> = {
  'the first leader, by the tick': firstByTick,
  'the leader dies': (world, { watch, stack }) => leaderDies(world, watch, stack, stack.election),
  'a challenge, and a named successor': handOver,
  'the events on the bus are one chain': chain,
};
/** The record is read 20 times a second. */
const READS_PER_HOUR = 20 * 3600;

export const ELECTION: Part = {
  name: 'election',
  app: appIn('account/election'),
  context: (run) => ({ election: run }),
  cost: { run: DEMO_STACK / 730 + READS_PER_HOUR * PRICES.read + MONITORING_COST, month: DEMO_STACK },
  checks: [...Object.keys(SCENARIOS), ...MONITORING_CHECKS],
  async run(world, { stack, outputs }) {
    const { cloud, report } = world;
    const at = performance.now();
    const watch = new Watch(cloud.dynamodb, stack.table, stack.election);
    const hearing = await Hearing.on(cloud, stack.bus, outputs.HeardUrl!);
    const heardFrom = ((await watch.fresh())?.record.term ?? 0) + 1;
    const deployed = { context: {}, at, stack, watch, hearing, heardFrom };
    for (const [title, scenario] of Object.entries(SCENARIOS)) {
      await report.scenario(title, () => scenario(world, deployed));
    }
    await watch.stop();
    await hearing.stop();
    await checkMonitoring(world, deployed);
  },
};
