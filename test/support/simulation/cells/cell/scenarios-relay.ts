/** Scenarios of a gateway that cannot reach the table, and relays its requests through another. */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import type { Relay } from '../../../../../lib/cells/cell/peers/relay.js';
import { optional, required } from '../../../required-faults.js';
import { must, runFirstSeeds, scenario } from '../../tasks/cluster/scenarios.js';
import { RATES, settled } from './chaos.js';
import { answer, served, write, writeOn } from './directed.js';
import type { Gateway } from './gateway.js';
import type { FaultScript } from './gateway-simulation.js';
import { CellSimulation, LEASE_MS } from './simulation.js';

const QUICK = { landsAfterMs: 2, answers: true, answersAfterMs: 2 };
const HANGS: FaultScript = () => 'hangs';

/** Gateways of which the first is the writer. Every eventually consistent read lags. Each follows its entry of `scripts`, once it has one. */
async function cellOf(count: number, ring?: number) {
  const on = new CellSimulation(1, { 'stale read': 1 }, ring);
  const peers = on.connectPeers();
  const scripts = new Map<number, FaultScript>();
  const gateways: Gateway[] = [];
  for (let n = 0; n < count; n += 1) gateways.push(await served(on, (what) => scripts.get(n)?.(what) ?? QUICK));
  await on.pass(LEASE_MS);
  return { on, peers, scripts, gateways: gateways as [Gateway, Gateway, ...Gateway[]] };
}

/** Cuts one gateway after another off from the table for up to five leases, while everything else fails at random. */
export async function chaosWithRelays(seed: number): Promise<CellSimulation> {
  const random = new SeededRandom(seed);
  const on = new CellSimulation(seed, RATES, random.pick([40, 1_000]));
  const peers = on.connectPeers(random.pick([0, 0.02, 0.1]));
  let cut: number | undefined;
  for (let n = 0; n < 3; n += 1)
    on.start(
      random.between(0.991, 1.009),
      optional(() => (cut === n ? 'hangs' : undefined)),
    );
  for (let n = 0; n < 5; n += 1) on.client(`c${n}`, random.pick([1, 2, 3]) * LEASE_MS, random.pick([50, 300]));
  for (let n = 0; n < 5; n += 1) {
    await on.pass(random.between(1, 5) * LEASE_MS);
    cut = random.pick([0, 1, 2]);
    peers.repartition();
    const { machine } = random.pick(on.gateways);
    if (random.withProbability(0.7)) continue;
    machine.freeze(false);
    await on.pass(random.between(0, 2) * LEASE_MS);
    machine.thaw();
  }
  cut = undefined;
  on.cease();
  await settled(on);
  return on;
}

const keepsItsClients = (role: string, n: number) =>
  scenario(`the ${role} keeps its clients while it alone cannot reach the table`, async () => {
    const { on, scripts, gateways } = await cellOf(2);
    const cut = gateways[n]!;
    scripts.set(n, required(HANGS));
    await on.pass(4 * LEASE_MS);
    must('no gateway has disconnected its clients', gateways[0].hangUps + gateways[1].hangUps === 0);
    must('it says that it relays', cut.cell!.isRelaying && !gateways[1 - n]!.cell!.isRelaying);
    const writers = gateways.map((gateway, n) => writeOn(on, gateway, `w${n}`));
    let isSynced = false;
    cut.cell!.sync(() => {
      isSynced = true;
    });
    await on.pass(LEASE_MS / 6);
    must('a sync is answered', isSynced);
    const lines = writers.map((writer) => writer.lines);
    must(`both write at full speed: ${lines}`, Math.min(...lines) > 30);
    scripts.delete(n);
    await on.until('it returns to the table', () => !cut.cell!.isRelaying, 2 * LEASE_MS);
  });

export const RELAY_SCENARIOS = [
  scenario('C17: lost, late, duplicated or forged relays change nothing', () =>
    runFirstSeeds('cell-relays', 5, chaosWithRelays),
  ),

  keepsItsClients('writer', 0),
  keepsItsClients('follower', 1),

  scenario('an idle gateway that relays soon returns to the table', async () => {
    const { on, scripts, gateways } = await cellOf(2);
    const relay = relayOf(gateways[1].cell!);
    for (let n = 0; n < 5; n += 1) {
      scripts.set(1, required(HANGS));
      await on.pass(3 * LEASE_MS + 370 * n);
      must('it relays', relay.isRelaying);
      scripts.delete(1);
      await on.until('it returns to the table', () => relay.isDirect, 1.5 * LEASE_MS);
    }
  }),

  scenario('a relayed sync shows every write that was acknowledged before it', async () => {
    const { on, peers, scripts, gateways } = await cellOf(3);
    const [cut, , other] = gateways;
    // The third gateway then writes to the table itself and tells nobody.
    peers.mute.add(other!);
    peers.deaf.add(other!);
    scripts.set(0, required(HANGS));
    await on.pass(2 * LEASE_MS);
    for (let n = 1; n <= 20; n += 1) {
      const { index } = await answer(on, write(other!.cell!, `a.${n}`));
      const synced = await answer<number>(on, (then) =>
        cut.cell!.sync(() => then({ ok: true, value: 0, index: cut.cell!.index })),
      );
      must(`a sync shows the write: ${synced.index} of ${index}`, synced.index >= index);
    }
  }),

  scenario('a gateway relays through another member when the first stops or does not relay', async () => {
    const { on, scripts, gateways } = await cellOf(6);
    const [cut, ...others] = gateways;
    // These take a request to relay and ignore it.
    for (const { cell } of others.slice(0, 3)) ignoreRelays(cell!);
    scripts.set(0, required(HANGS));
    await on.pass(2 * LEASE_MS);
    const serving = others.find(({ cell }) => relayOf(cell!).serves(cut.cell!.gateway));
    must('it has found a member that relays', serving !== undefined);
    serving!.kill();
    await on.pass(3 * LEASE_MS);
    must('it has kept its clients', cut.hangUps === 0 && cut.cell!.isServing);
  }),

  scenario('a follower that can neither reach the table nor relay gives up its clients', async () => {
    const { on, scripts, gateways } = await cellOf(2);
    ignoreRelays(gateways[0].cell!);
    scripts.set(1, required(HANGS));
    await on.until('it stops serving', () => !gateways[1].cell!.isServing, 3 * LEASE_MS);
  }),

  scenario('a gateway that relays serves for no longer than a lease once no member reaches the table', async () => {
    const { on, scripts, gateways } = await cellOf(2);
    scripts.set(0, required(HANGS));
    await on.pass(2 * LEASE_MS);
    scripts.set(1, required(HANGS));
    await on.pass(LEASE_MS);
    must('neither serves', !gateways[0].cell!.isServing && !gateways[1].cell!.isServing);
    scripts.delete(1);
    await on.until('it serves again through the other', () => gateways[0].cell!.isServing, 2 * LEASE_MS);
  }),

  scenario('a gateway that is cut off in the middle of a snapshot leaves the snapshots to another', async () => {
    const { on, scripts, gateways } = await cellOf(2, 200);
    let isCut = false;
    const hangFromSave: FaultScript = (what) => {
      isCut ||= what === 'save';
      return isCut ? 'hangs' : undefined;
    };
    scripts.set(0, required(hangFromSave));
    let leastRoom = Number.POSITIVE_INFINITY;
    for (let n = 1; n <= 500; n += 1) {
      await answer(on, write(gateways[0].cell!, `a.${n}`));
      await on.pass(LEASE_MS / 6);
      if (n > 250) leastRoom = Math.min(leastRoom, gateways[0].cell!.health.ringRoom);
    }
    must('it was cut off, and has kept its clients', isCut && gateways[0].hangUps === 0);
    must(`snapshots are taken in time, and it learns of them: ${leastRoom} slots were left`, leastRoom > 110);
  }),
];

// biome-ignore lint/complexity/useLiteralKeys: it is private
const relayOf = (cell: NonNullable<Gateway['cell']>) => cell['context'].relay as Relay;

function ignoreRelays(cell: NonNullable<Gateway['cell']>): void {
  relayOf(cell).receive = () => {};
}
