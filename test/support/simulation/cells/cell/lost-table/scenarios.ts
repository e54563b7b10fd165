/** Repairs after a lost table that random runs rarely reach. */
import { pendingRescues } from '../../../../../../lib/cells/cell/recovery/rescue.js';
import { must, runFirstSeeds, scenario } from '../../../tasks/cluster/scenarios.js';
import { chaosWithLostTables } from './chaos.js';
import { keepingData, operate, repair } from './operator.js';
import { PROTOCOLS, type Protocol } from './protocols.js';
import { type Gateway, LostTableSimulation } from './simulation.js';

/** Starts with gateways whose clients have written for a while. */
function withGateways(
  count: number,
  script: (sim: LostTableSimulation, ...gateways: Gateway[]) => Promise<void>,
  { leaseMs, protocol = PROTOCOLS.etcd }: { leaseMs?: number; protocol?: Protocol } = {},
) {
  const sim = new LostTableSimulation(1, protocol, leaseMs);
  return sim.run(async () => {
    const gateways = Array.from({ length: count }, () => sim.start());
    await sim.wait(6_000);
    await script(sim, ...gateways);
  });
}

/** The first gateway sleeps while another serves, and dies with the table. */
async function sleepThroughLoss(sim: LostTableSimulation, { host }: Gateway): Promise<void> {
  host.freeze(false);
  const newcomer = sim.start();
  await sim.wait(6_000);
  await sim.replaceTable(() => (newcomer.host.alive = false));
  host.thaw();
}

const isRestore = (said: string): boolean => said.includes('this was a restore');

/** To the gateway that is left, this looks like a loss without other faults. */
async function joinUnnoticed(sim: LostTableSimulation, { host }: Gateway): Promise<void> {
  host.freeze(false);
  const joiner = sim.start();
  await sim.wait(900);
  await sim.replaceTable(() => {
    joiner.host.alive = false;
    host.thaw();
  });
  const said = await operate(sim);
  const kept = await sim.inCell();
  const isLost = (token: string) => token.startsWith('write') && !kept.has(token);
  must(`the sessions go on: ${said}`, !isRestore(said));
  must("the joiner's writes are lost", sim.history.beforeContinuation.some(isLost));
  await sim.wait(10_000);
  must('clients have got new numbers', sim.history.highestIndexHere > 0);
}

export const LOST_TABLE_SCENARIOS = [
  scenario('cells whose tables are lost', () => runFirstSeeds('cell-lost-table', 12, chaosWithLostTables)),

  scenario('a gateway sleeps through the loss of its table, within a long lease', () =>
    withGateways(
      1,
      async (sim, sleeper) => {
        await sleepThroughLoss(sim, sleeper!);
        must('its state proves nothing', isRestore(await operate(sim)));
      },
      { leaseMs: 20_000 },
    ),
  ),

  scenario('a gateway joins, writes and dies with the table before another has noticed it', async () => {
    for (const protocol of Object.values(PROTOCOLS)) await withGateways(1, joinUnnoticed, { protocol });
  }),

  scenario('an evicted gateway saves its state, and a member does not', () =>
    withGateways(3, async (sim, evicted, killed) => {
      evicted!.host.freeze(false);
      await sim.wait(6_000);
      await sim.replaceTable(() => (killed!.host.alive = false));
      evicted!.host.thaw();
      must('it does not count for the member', (await operate(sim)).includes('1 of its 2 gateways saved nothing'));
    }),
  ),

  scenario('a gateway wakes after a second loss, of which nothing else is left', () =>
    withGateways(2, async (sim, first, second) => {
      first!.host.freeze(false);
      await sleepThroughLoss(sim, second!);
      await operate(sim);
      await sim.wait(10_000);
      await sim.replaceTable(() => (second!.host.alive = false));
      first!.host.thaw();
      must('its state proves nothing', isRestore(await operate(sim, { isForgetful: true })));
      await sim.wait(10_000);
      must('its clients have got new numbers', sim.history.highestIndexHere > 0);
    }),
  ),

  scenario('a repair that discards a used cell is killed at each of its writes', async () => {
    for (let killedAfter = 1; killedAfter <= 24; killedAfter += 1) {
      await withGateways(1, async (sim, old) => {
        await sim.replaceTable(() => old!.host.freeze(false));
        const fresh = sim.start();
        await sim.wait(500);
        old!.host.thaw();
        await sim.wait(5_000);
        fresh.host.alive = false;
        const [state] = await pendingRescues(sim.place);
        must('the loss is announced', isRestore(await operate(sim, { from: state!.id, killedAfter })));
      });
    }
  }),

  scenario('clients use a new cell before the old gateway has saved its state', () =>
    withGateways(1, async (sim, old) => {
      await sim.replaceTable(() => old!.host.freeze(false));
      sim.start();
      await sim.wait(5_000);
      old!.host.thaw();
      await sim.wait(5_000);
      const said = await repair(sim, sim.newCaller(), { skip: 1 });
      must(`the operator is asked to choose: ${said}`, /--from .*--accept-loss.*Nothing was changed/.test(said));
    }),
  ),

  scenario('a gateway wakes beside a backup of the cell that was repaired without it', () =>
    withGateways(2, async (sim, sleeper) => {
      sleeper!.host.freeze(false);
      await sim.wait(6_000);
      await sim.replaceTable();
      await operate(sim);
      await sim.replaceTable(undefined, sim.table.items);
      sleeper!.host.thaw();
      await sim.wait(10_000);
      must('no gateway serves the backup', sim.serving.length === 0);
    }),
  ),

  scenario('two operators repair a cell at the same time', () =>
    withGateways(2, async (sim) => {
      await sim.replaceTable();
      await sim.wait(3_000);
      const said = await keepingData(sim, () => Promise.all([operate(sim), sim.wait(30).then(() => operate(sim))]));
      must(`one continues it: ${said}`, /It has every write/.test(said[0]) && /^Nothing that/.test(said[1]));
    }),
  ),
];
