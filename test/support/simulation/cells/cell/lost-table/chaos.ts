/** Gateways are paused, cut off and killed while their table is lost and comes back, several times. */
import { SeededRandom } from '../../../../../../lib/base/seeded-random.js';
import { pendingRescues } from '../../../../../../lib/cells/cell/recovery/rescue.js';
import { deleteItem, keyIn } from '../../../../../../lib/cells/cell/storage/place.js';
import type { Item } from '../../../../../../lib/dynamo/item.js';
import { must } from '../../../tasks/cluster/scenarios.js';
import { keepingData, operate } from './operator.js';
import { PROTOCOLS, type Protocol } from './protocols.js';
import { type Gateway, LostTableSimulation } from './simulation.js';

const LOSSES = 3;

export async function chaosWithLostTables(seed: number): Promise<LostTableSimulation> {
  const protocols: Protocol[] = Object.values(PROTOCOLS);
  const leaseMs = new SeededRandom(seed).fork().pick([2_000, 3_000, 3_000, 8_000]);
  const sim = new LostTableSimulation(seed, protocols[seed % protocols.length]!, leaseMs);
  const backups: Item[][] = [];
  await sim.run(async () => {
    for (let count = sim.world.random.pick([1, 2, 3]); count > 0; count -= 1) sim.start();
    for (let loss = 0; loss < LOSSES; loss += 1) await loseTable(sim, backups);
    await loseHead(sim);
  });
  return sim;
}

const isWell = ({ host, isCutOff }: Gateway): boolean => !host.frozen && !isCutOff;

function disturb({ world: { random } }: LostTableSimulation, gateway: Gateway): void {
  const fault = random.pick(['pause', 'pause', 'cut off', 'kill']);
  if (fault === 'pause') gateway.host.freeze(random.withProbability(0.3));
  else if (fault === 'cut off') gateway.isCutOff = true;
  else gateway.host.alive = false;
}

function heal(gateway: Gateway): void {
  gateway.host.thaw();
  gateway.isCutOff = false;
}

async function loseTable(sim: LostTableSimulation, backups: Item[][]): Promise<void> {
  const { world } = sim;
  const { random } = world;
  if (sim.serving.length === 0) sim.start();
  await sim.wait(4_000);
  backups.push(sim.table.items);
  await sim.wait(sim.leaseMs + 2_000);
  const isCalm = random.withProbability(0.25) && sim.serving.length > 0 && sim.serving.every(isWell);
  const some = (share: number) => sim.gateways.filter(() => !isCalm && random.withProbability(share));

  for (const gateway of some(random.pick([0.3, 1]))) disturb(sim, gateway);
  const newcomer = !isCalm && random.withProbability(0.6) ? sim.start() : undefined;
  await sim.wait(random.between(0, 9_000));
  const lateJoiner = random.withProbability(0.4) ? sim.start() : undefined;
  if (lateJoiner !== undefined) await sim.wait(random.between(50, 250));
  const backup = random.withProbability(0.3) ? (isCalm ? backups.at(-1) : random.pick(backups)) : [];
  await sim.replaceTable(() => {
    for (const gateway of some(0.2)) disturb(sim, gateway);
    if (newcomer !== undefined && random.withProbability(0.5)) disturb(sim, newcomer);
    if (lateJoiner !== undefined) disturb(sim, lateJoiner);
  }, backup);
  // Each wakes before, during or after the repair, or stays away until after another loss.
  for (const gateway of some(0.7)) world.after(random.pick([0, 3_000, 25_000]) * random.unit(), () => heal(gateway));
  if (!isCalm && random.withProbability(0.25)) sim.start();
  await sim.wait(isCalm ? sim.leaseMs + 2_000 : random.between(0, 6_000));
  if (!isCalm && random.withProbability(0.1)) return;

  const said = await keepingData(sim, async () => {
    const killedAfter = random.withProbability(0.3) ? { killedAfter: Math.floor(random.between(1, 22)) } : {};
    const second = random.withProbability(0.2) && sim.wait(random.between(0, 100)).then(() => operate(sim));
    return (await Promise.all([operate(sim, killedAfter), second])).join(' ');
  });
  if (isCalm && lateJoiner === undefined)
    must(`a loss without other faults needs no restore: ${said}`, !/restore/.test(said));
  await sim.wait(sim.leaseMs + 4_000);
  if (isCalm) must('the gateways serve again', sim.serving.length > 0);
  if (random.withProbability(0.3)) await preferLateState(sim);
}

/** The operator gives up the cell's data on purpose. */
async function preferLateState(sim: LostTableSimulation): Promise<void> {
  const { random } = sim.world;
  const state = random.pick(await pendingRescues(sim.place));
  if (state?.chunks !== undefined)
    await operate(sim, { from: state.id, killedAfter: Math.floor(random.between(1, 60)) });
}

/** An ordinary repair, beside whatever states have been saved. */
async function loseHead(sim: LostTableSimulation): Promise<void> {
  for (const gateway of sim.gateways) heal(gateway);
  await sim.wait(sim.leaseMs + 6_000);
  const isServed = sim.serving.length > 0;
  for (const { host } of sim.gateways) host.alive = false;
  await sim.wait(100);
  if (isServed) await deleteItem(sim.place, keyIn(sim.place, 'head'));
  const said = await keepingData(sim, () => operate(sim));
  if (isServed) must(`the cell in the table comes first: ${said}`, said.includes('has lost nothing'));
}
