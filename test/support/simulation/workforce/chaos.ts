/** A simulated workforce under random faults, generated from a seed. */
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { mishapsOf } from '../cluster/faults.js';
import { LEASE_MS } from '../cluster/table.js';
import { type Duty, type Hand, WorkWorld } from './simulation.js';

const RATES = {
  'request lost': 0.03,
  'reply lost': 0.03,
  'late landing': 0.02,
  duplicate: 0.03,
  'error 500': 0.02,
  slow: 0.02,
};

const INCIDENTS = [
  'kill',
  'freeze',
  'cut off',
  'restart',
  'leave',
  'close',
  'outage',
  'clock step',
  'override',
  'cancel',
  'hire',
  'nothing',
] as const;

/** Injects one random incident. */
function incident(world: WorkWorld, random: SeededRandom, hand: Hand, number: number): void {
  const rate = random.between(0.991, 1.009);
  const mishaps = mishapsOf(world, random);
  switch (random.pick(INCIDENTS)) {
    case 'kill':
      if (world.hands.filter(({ machine }) => machine.alive).length > 2) world.kill(hand);
      break;
    case 'freeze':
      mishaps.freeze(hand);
      break;
    case 'cut off':
      mishaps.cutOff(hand);
      break;
    case 'restart':
      world.kill(hand);
      world.hire(`again-${number}`, { rate });
      break;
    case 'leave':
      void hand.membership?.leave();
      break;
    case 'close':
      if (hand.worker === undefined) break;
      void hand.worker.close();
      if (random.chance(0.5)) world.employ(hand);
      break;
    case 'outage':
      mishaps.outage();
      break;
    case 'clock step':
      mishaps.setClock(hand);
      break;
    case 'override':
      hand.cluster
        .override(random.pick(world.hands).id, random.pick(['down', 'draining', undefined] as const))
        .catch(() => {});
      break;
    case 'cancel':
      hand.pool.cancel(random.pick([...world.submitted])).catch(() => {});
      break;
    case 'hire':
      world.hire(`late-${number}`, { rate });
      break;
  }
}

const dutyOf = (random: SeededRandom): Duty => ({
  takesMs: random.pick([5, 300, 3_000, 15_000]),
  fails: random.pick([0, 0, 0, 1, 2]),
  pays: random.chance(0.4),
  isStubborn: random.chance(0.1),
  ...(random.chance(0.3) && { group: random.pick(['g', 'h', 'i']) }),
});

/**
 * Injects twenty incidents while tasks arrive, then stops all faults and checks that every task finishes and every lane
 * has an owner.
 */
export async function chaos(seed: number): Promise<WorkWorld> {
  const random = new SeededRandom(seed);
  const world = new WorkWorld(seed, RATES);
  world.drainMs = random.pick([undefined, 3 * LEASE_MS]);
  for (let n = 0; n < 4; n += 1) world.hire(`w${n}`, { rate: random.between(0.991, 1.009) });
  for (let n = 0; n < 20; n += 1) {
    await world.pass(random.between(0.1, 1.5) * LEASE_MS);
    const living = world.hands.filter(({ machine }) => machine.alive);
    const tasks = [0, 1, 2, 3].map((more) => [`t${n}-${more}`, dutyOf(random)] as const);
    if (random.chance(0.5)) world.scatter(random.pick(living), tasks).catch(() => {});
    else for (const [key, duty] of tasks) world.submit(random.pick(living), key, duty).catch(() => {});
    incident(world, random, random.pick(living), n);
  }
  world.cease();
  const last = world.hire('last');
  // A submitter may have crashed or got no response, so submit every task again.
  await Promise.all([world.pass(LEASE_MS), ...[...world.submitted].map((key) => world.submit(last, key))]);
  await world.until('L7: all tasks have ended', () => world.isDone(), 60 * LEASE_MS);
  await world.until('L7: all lanes are owned', () => world.isOwned(), 20 * LEASE_MS);
  return world;
}
