/** A simulated cluster under random faults, generated from a seed. */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { DATAGRAM_RATES } from './datagrams.js';
import { DiscoveryChecker } from './discovery-checker.js';
import { faultsOf } from './faults.js';
import { protectBySeed } from './guardians.js';
import { ClusterSimulation, type Process } from './simulation.js';
import { LEASE_MS } from './table.js';

const RATES = {
  'request lost': 0.03,
  'reply lost': 0.03,
  'late landing': 0.02,
  duplicate: 0.02,
  'error 500': 0.02,
  slow: 0.02,
  ...DATAGRAM_RATES,
};

const INCIDENTS = [
  'kill',
  'freeze',
  'cut off',
  'restart',
  'replace',
  'leave',
  'outage',
  'join',
  'set',
  'override',
  'clock step',
  'nothing',
] as const;

/** Injects one random incident. */
function incident(sim: ClusterSimulation, random: SeededRandom, process: Process, number: number): void {
  const rate = random.between(0.991, 1.009);
  const faults = faultsOf(sim, random);
  switch (random.pick(INCIDENTS)) {
    case 'kill':
      if (sim.processes.filter(({ machine }) => machine.alive).length > 2) sim.kill(process);
      break;
    case 'freeze':
      faults.freeze(process);
      process.guardians.checkParent();
      break;
    case 'cut off':
      faults.cutOff(process);
      break;
    case 'restart':
      sim.kill(process);
      sim.start(process.id, { rate });
      break;
    case 'replace': // an operator assumes that it is dead
      faults.freeze(process);
      sim.start(process.id, { rate });
      break;
    case 'leave':
      void process.membership?.leave();
      break;
    case 'outage':
      faults.outage();
      break;
    case 'join':
      sim.start(`late-${number}`, { rate });
      break;
    case 'set':
      for (const status of ['draining', 'up', 'starting'] as const) {
        if (random.withProbability(0.6)) process.membership?.set({ status }).catch(() => {});
      }
      break;
    case 'override':
      process.cluster.override(random.pick(sim.processes).id, random.pick(['down', undefined])).catch(() => {});
      break;
    case 'clock step':
      faults.setClock(process);
      break;
  }
}

/**
 * Injects twelve incidents, then stops all faults and checks that membership converges. Safety is checked throughout.
 * The seed also decides which processes have a guardian and `wake`. If any may, all keep calling `discoverAll()`.
 */
export async function chaos(seed: number, { peers = false } = {}): Promise<ClusterSimulation> {
  const random = new SeededRandom(seed);
  const sim = new ClusterSimulation(seed, RATES, random.pick([16, 4096, 4096]));
  sim.peers = peers;
  const discovery = protectBySeed(sim, seed) ? new DiscoveryChecker(sim) : undefined;
  for (let n = 0; n < 5; n += 1) sim.start(`m${n}`, { rate: random.between(0.991, 1.009) });
  for (let n = 0; n < 12; n += 1) {
    await sim.pass(random.between(0.1, 1.5) * LEASE_MS);
    incident(sim, random, random.pick(sim.processes.filter(({ machine }) => machine.alive)), n);
  }
  sim.cease();
  sim.start('newcomer'); // all others may have left, and a registrar is needed
  await sim.until('L8: all agree', () => sim.hasConverged(), 30 * LEASE_MS);
  if (discovery === undefined) return sim;
  await sim.until('L8: discovery finds the live members', () => discovery.hasConverged(), 30 * LEASE_MS);
  await killGuarded(sim, random);
  return sim;
}

/** Kills all guarded members at once. No lease can end within 0.7 of its length, and the brake would hold for two more. */
async function killGuarded(sim: ClusterSimulation, random: SeededRandom): Promise<void> {
  sim.start('survivor', { rate: random.between(0.991, 1.009) });
  await sim.pass(3 * LEASE_MS); // delayed writes land, and a registrar is elected
  const victims = sim.processes.filter(
    ({ id, machine, protection, membership }) =>
      id !== 'survivor' && machine.alive && protection.guardian && membership?.signal.aborted === false,
  );
  for (const victim of victims) sim.kill(victim, 0);
  const survivor = sim.processes.at(-1)!;
  const areGone = () => victims.every(({ membership }) => !survivor.there.has(membership!.incarnation));
  await sim.until('S13, S21: a proven death waits neither for a lease nor for the brake', areGone, 0.7 * LEASE_MS);
}
