/** A cell under random faults of all kinds, determined by a seed. */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { faultsOf } from '../../tasks/cluster/faults.js';
import type { Gateway } from './gateway.js';
import { ledger } from './ledger.js';
import { expiryCheck, SHORTEST_RING } from './overload.js';
import { CellSimulation, LEASE_MS } from './simulation.js';

/** The probability of each fault per request. */
export const RATES = {
  'request lost': 0.03,
  'reply lost': 0.03,
  'late landing': 0.02,
  duplicate: 0.02,
  'error 500': 0.02,
  'stale read': 0.1,
  slow: 0.02,
};

const INCIDENTS = [
  'kill',
  'freeze',
  'cut off',
  'outage',
  'close',
  'start',
  'clock step',
  'client dies',
  'client disconnects',
  'notifications',
  'nothing',
] as const;

function incident(on: CellSimulation, random: SeededRandom, gateway: Gateway, rate: number): void {
  const faults = faultsOf(on, random);
  const clients = on.clients.filter(({ alive }) => alive);
  switch (random.pick(INCIDENTS)) {
    case 'kill':
      gateway.machine.alive = false;
      on.start(rate);
      break;
    case 'freeze':
      faults.freeze(gateway);
      break;
    case 'cut off':
      faults.cutOff(gateway);
      break;
    case 'outage':
      faults.outage();
      break;
    case 'close':
      if (gateway.isOpen) gateway.close();
      on.start(rate);
      break;
    case 'start':
      if (on.gateways.filter(({ machine }) => machine.alive).length < 5) on.start(rate);
      break;
    case 'clock step':
      faults.setClock(gateway);
      break;
    case 'client dies':
      if (clients.length > 2) random.pick(clients).kill();
      break;
    case 'client disconnects':
      random.pick(clients).disconnect();
      break;
    case 'notifications':
      for (let n = 0; n < 20; n += 1) on.world.after(random.between(0, LEASE_MS), () => gateway.cell?.notify());
      break;
  }
}

/**
 * Injects twelve incidents, then checks recovery: clients are served, dead sessions end, replicas converge, closing
 * ends.
 */
export async function chaos(
  seed: number,
  { hasNotifications = false, isForwarding = false } = {},
): Promise<CellSimulation> {
  const random = new SeededRandom(seed);
  const on = new CellSimulation(seed, RATES, random.pick([SHORTEST_RING, 40, 1_000]));
  if (seed % 2 === 0) on.table.mostCopiedBytes = 0;
  on.hasNotifications = hasNotifications;
  const peers = isForwarding ? on.connectPeers(random.pick([0, 0.02, 0.1])) : undefined;
  const rate = () => random.between(0.991, 1.009);
  for (let n = 0; n < 3; n += 1) on.start(rate());
  for (let n = 0; n < 5; n += 1) on.client(`c${n}`, random.pick([1, 2, 3]) * LEASE_MS, random.pick([50, 300, 2_000]));
  for (let n = 0; n < 12; n += 1) {
    await on.pass(random.between(0.1, 1.5) * LEASE_MS);
    peers?.repartition();
    incident(on, random, random.pick(on.gateways.filter(({ machine }) => machine.alive)), rate());
  }
  on.cease();
  await settled(on);
  return on;
}

/** The same, with notifications between gateways. */
export const chaosWithNotifications = (seed: number): Promise<CellSimulation> =>
  chaos(seed, { hasNotifications: true });

/** The same, with gateways that forward to a writer over a network that loses, delays, duplicates and forges frames. */
export const chaosWithForwarding = (seed: number): Promise<CellSimulation> => chaos(seed, { isForwarding: true });

export async function settled(on: CellSimulation): Promise<void> {
  const living = on.clients.filter(({ alive }) => alive);
  const before = living.map(({ acknowledged }) => acknowledged);
  const isServed = () => living.every(({ acknowledged }, n) => acknowledged > before[n]!);
  await on.until('R1: every client is served', isServed);
  const longest = 3 * LEASE_MS;
  await on.pass(LEASE_MS + longest * 1.03 + 2_000);
  const { replicated } = on.checker;
  for (const client of living) client.kill();
  await on.until('R4: closing gateways exit', () => !on.gateways.some((one) => one.isClosing && one.machine.alive));
  const open = on.gateways.filter(({ machine }) => machine.alive);
  const stateOf = (state: typeof replicated.state) => JSON.stringify([...ledger.save(state)]);
  const isSame = ({ cell }: Gateway) =>
    cell?.index === replicated.index && stateOf(cell.state) === stateOf(replicated.state);
  // Gateways that compete for the shortest ring have late writes, which add up to two leases.
  const endsWithinMs = 3 * LEASE_MS + longest * 1.03 + 2_000;
  await expiryCheck(on)('R2: dead sessions end', () => replicated.sessions.size === 0, longest, endsWithinMs);
  const allServe = () => open.every(({ cell }) => cell?.isServing);
  if (on.table.log.ring === SHORTEST_RING) await on.until('R2: gateways serve again', allServe, 3 * LEASE_MS);
  await on.until('R3: all gateways have the same state', () => open.every(isSame), 2 * LEASE_MS);
}
