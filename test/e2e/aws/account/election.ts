/** The part with an election in Lambda: its first leader, a hand-over, three crashes, its events and monitoring. */
import { DEMO_STACK, monthly, PRICES } from '../../../support/costs.js';
import { Hearing } from '../bus.js';
import { ORDER_POLL_MS } from '../elections/order.js';
import type { Environment } from '../environment.js';
import { linesOf } from '../logs.js';
import { chain } from '../scenarios/chain.js';
import { appIn } from '../scenarios/deployed-app.js';
import { firstByTick } from '../scenarios/first-leader.js';
import { handOver } from '../scenarios/hand-over.js';
import { Watch } from '../watch.js';
import { BUSY_CHECKS, busyLeaderDies, SAVES_COST } from './election/busy-leader.js';
import { FAILOVER_CHECKS, firstEvent, type Observed, twoKills } from './election/failover.js';
import { checkMonitoring, MONITORING_CHECKS, MONITORING_COST } from './election-monitoring.js';
import type { Part } from './part.js';

const SCENARIOS: Readonly<Record<string, (world: Environment, observed: Observed) => Promise<void>>> = {
  'the first leader, by the tick': firstByTick,
  'the stream starts': firstEvent,
  // Before the kills, because a successor that has to start cold can miss its reservation.
  'a challenge, and a named successor': handOver,
  'two leaders die': twoKills,
  'a busy leader dies': busyLeaderDies,
  'the events on the bus are one chain': chain,
};
/** The record is read 20 times a second. */
const READS_PER_HOUR = 20 * 3600;
const MONTH = DEMO_STACK + monthly({ writes: 0, reads: 1_000 / ORDER_POLL_MS });

export async function checkElection(world: Environment, observed: Observed): Promise<void> {
  for (const [title, scenario] of Object.entries(SCENARIOS)) {
    await world.report.scenario(title, () => scenario(world, observed));
  }
}

export const ELECTION: Part = {
  name: 'election',
  app: appIn('account/election'),
  context: (run) => ({ election: run }),
  cost: { run: MONTH / 730 + READS_PER_HOUR * PRICES.read + SAVES_COST + MONITORING_COST, month: MONTH },
  checks: [
    ...Object.keys(SCENARIOS),
    ...Object.values(FAILOVER_CHECKS),
    ...Object.values(BUSY_CHECKS),
    ...MONITORING_CHECKS,
  ],
  async run(world, { stack, outputs }) {
    const { cloud } = world;
    const at = performance.now();
    const watch = new Watch(cloud.dynamodb, stack.table, stack.election);
    const hearing = await Hearing.on(cloud, stack.bus, outputs.HeardUrl!);
    const heardFrom = ((await watch.fresh())?.record.term ?? 0) + 1;
    const readLog = (logGroup: string) => linesOf(cloud.account, logGroup);
    const observed = { context: {}, at, stack, watch, hearing, heardFrom, readLog, killed: [] };
    await checkElection(world, observed);
    await watch.stop();
    await hearing.stop();
    await checkMonitoring(world, observed);
  },
};
