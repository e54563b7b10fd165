/** A simulated cluster under random faults, generated from a seed. */
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { mishapsOf } from './faults.js';
import { ClusterWorld, type Process } from './simulation.js';
import { LEASE_MS } from './table.js';

const RATES = {
  'request lost': 0.03,
  'reply lost': 0.03,
  'late landing': 0.02,
  duplicate: 0.02,
  'error 500': 0.02,
  slow: 0.02,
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
function incident(world: ClusterWorld, random: SeededRandom, process: Process, number: number): void {
  const rate = random.between(0.991, 1.009);
  const mishaps = mishapsOf(world, random);
  switch (random.pick(INCIDENTS)) {
    case 'kill':
      if (world.processes.filter(({ machine }) => machine.alive).length > 2) world.kill(process);
      break;
    case 'freeze':
      mishaps.freeze(process);
      break;
    case 'cut off':
      mishaps.cutOff(process);
      break;
    case 'restart':
      world.kill(process);
      world.start(process.id, { rate });
      break;
    case 'replace': // an operator assumes that it is dead
      mishaps.freeze(process);
      world.start(process.id, { rate });
      break;
    case 'leave':
      void process.membership?.leave();
      break;
    case 'outage':
      mishaps.outage();
      break;
    case 'join':
      world.start(`late-${number}`, { rate });
      break;
    case 'set':
      for (const status of ['draining', 'up', 'starting'] as const) {
        if (random.chance(0.6)) process.membership?.set({ status }).catch(() => {});
      }
      break;
    case 'override':
      process.cluster.override(random.pick(world.processes).id, random.pick(['down', undefined])).catch(() => {});
      break;
    case 'clock step':
      mishaps.setClock(process);
      break;
  }
}

/**
 * Injects twelve incidents, then stops all faults and checks that membership converges. Safety is checked throughout.
 */
export async function chaos(seed: number, { peers = false } = {}): Promise<ClusterWorld> {
  const random = new SeededRandom(seed);
  const world = new ClusterWorld(seed, RATES, random.pick([16, 4096, 4096]));
  world.peers = peers;
  for (let n = 0; n < 5; n += 1) world.start(`m${n}`, { rate: random.between(0.991, 1.009) });
  for (let n = 0; n < 12; n += 1) {
    await world.pass(random.between(0.1, 1.5) * LEASE_MS);
    incident(world, random, random.pick(world.processes.filter(({ machine }) => machine.alive)), n);
  }
  world.cease();
  world.start('newcomer'); // all others may have left, and a registrar is needed
  await world.until('L8: all agree', () => world.agrees(), 30 * LEASE_MS);
  return world;
}
