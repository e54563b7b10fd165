/** Pollers of shards under random faults, generated from a seed. */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import type { OwnedLane } from '../../../../../lib/tasks/workforce/index.js';
import { DATAGRAM_RATES } from '../cluster/datagrams.js';
import { faultsOf } from '../cluster/faults.js';
import { protectBySeed } from '../cluster/guardians.js';
import { LEASE_MS } from '../cluster/table.js';
import { effectOf, Ledger, offsetOf } from './ledger.js';
import { type Call, type Owner, ShardSimulation } from './simulation.js';

const RATES = {
  'request lost': 0.03,
  'reply lost': 0.03,
  'late landing': 0.03,
  duplicate: 0.03,
  'error 500': 0.02,
  slow: 0.02,
  ...DATAGRAM_RATES,
};

/** Each lane receives a record this often. */
const RECORD_EVERY_MS = 2_000;
const MAX_BATCH = 3;
/** An operator skips or replays at most so many records at once. */
const MAX_MOVE = 5;
const MAX_HANG_MS = 6 * LEASE_MS;

const INCIDENTS = [
  'restart',
  'freeze',
  'cut off',
  'outage',
  'clock step',
  'deployment',
  'override',
  'nothing',
] as const;

class Pollers {
  /** Whether the work still fails at random. */
  misbehaves = true;
  /** The calls that hang, and whose health check says so. */
  readonly #unhealthy = new WeakSet<OwnedLane>();

  constructor(
    private readonly sim: ShardSimulation,
    private readonly random: SeededRandom,
  ) {}

  /** The number of records that each lane has received. */
  get received(): number {
    return Math.floor(this.sim.world.now / RECORD_EVERY_MS);
  }

  start(): Owner {
    return this.sim.addOwner(`p${this.sim.workers.length}`, (call) => this.#poll(call), {
      rate: this.random.between(0.991, 1.009),
      healthCheck: (_, lane) => !this.#unhealthy.has(lane),
    });
  }

  /** It does not look at its signal between reading a batch and saving it, so only the fence stops a late save. */
  async #poll({ lane, owner: { documents }, sleep }: Call): Promise<void> {
    const { number, signal, checkpoint } = lane;
    for (let offset = offsetOf(checkpoint.value); !signal.aborted;) {
      const size = Math.min(MAX_BATCH, this.received - offset);
      await sleep(this.random.between(0, 1_000));
      if (size <= 0) continue;
      const items = Array.from({ length: size }, (_, n) => effectOf(number, offset + 1 + n));
      const save = () => checkpoint.save({ offset: offset + size }, { documents, items });
      if (this.#happens(0.03)) return;
      if (this.#happens(0.05)) {
        // One branch of the work fails, and another saves later.
        sleep(this.random.between(0, 4_000))
          .then(save)
          .catch(() => {});
        throw new Error('The partner is busy');
      }
      if (this.#happens(0.01)) {
        if (this.random.withProbability(0.5)) this.#unhealthy.add(lane);
        await sleep(this.random.between(0, MAX_HANG_MS));
      }
      await save();
      offset += size;
    }
  }

  #happens(probability: number): boolean {
    return this.misbehaves && this.random.withProbability(probability);
  }
}

function incident(sim: ShardSimulation, random: SeededRandom, pollers: Pollers): void {
  const faults = faultsOf(sim, random);
  const owner = random.pick(sim.workers.filter(({ machine }) => machine.alive));
  switch (random.pick(INCIDENTS)) {
    case 'restart':
      sim.kill(owner);
      pollers.start();
      break;
    case 'freeze':
      faults.freeze(owner);
      owner.guardians.checkParent();
      break;
    case 'cut off':
      faults.cutOff(owner);
      break;
    case 'outage':
      faults.outage();
      break;
    case 'clock step':
      faults.setClock(owner);
      break;
    case 'deployment':
      pollers.start();
      owner.machine.run(() => void owner.worker?.close());
      sim.world.after(random.between(0.1, 3) * LEASE_MS, () => sim.kill(owner));
      break;
    case 'override':
      owner.cluster.override(owner.id, random.pick(['down', 'draining'] as const)).catch(() => {});
      pollers.start();
      break;
  }
}

/**
 * Injects twenty incidents while the pollers save their checkpoints with `items`, fail, return and hang. A near and a distant
 * operator skip and replay records, often on the same lane at once. Then all faults stop, and every lane must catch up.
 * The seed also decides which processes have a guardian and `wake`.
 */
export async function chaos(seed: number): Promise<ShardSimulation> {
  const random = new SeededRandom(seed);
  const sim = new ShardSimulation(seed, RATES);
  protectBySeed(sim, seed);
  sim.lanes = random.pick([2, 5]);
  sim.drainMs = random.pick([undefined, LEASE_MS / 2]);
  const ledger = new Ledger(sim);
  const pollers = new Pollers(sim, random);
  const operators = [sim.addOperator(), sim.addOperator(300)];
  for (let n = 0; n < 3; n += 1) pollers.start();
  for (let n = 0; n < 20; n += 1) {
    const lane = Math.floor(random.between(0, sim.lanes));
    for (const operator of operators.filter(() => random.withProbability(0.4))) {
      const records = Math.round(random.between(-MAX_MOVE, MAX_MOVE));
      const move = () => void ledger.move(operator, lane, records, random.withProbability(0.5)).catch(ignoreFailure);
      sim.world.after(random.between(0, 1_500), move);
    }
    await sim.pass(random.between(0.1, 1.5) * LEASE_MS);
    incident(sim, random, pollers);
  }
  sim.cease();
  pollers.misbehaves = false;
  await sim.pass(MAX_HANG_MS); // late requests land, and hung calls return
  const target = pollers.received + MAX_MOVE;
  const lanes = Array.from({ length: sim.lanes }, (_, lane) => lane);
  const haveCaughtUp = () => lanes.every((lane) => offsetOf(sim.checkpoint(lane)) > target);
  await sim.until('L7: every lane catches up', haveCaughtUp, 20 * LEASE_MS);
  await sim.pass(2 * LEASE_MS);
  if ((await sim.view()).some(({ isFailing }) => isFailing)) sim.broken('L7', 'a lane that works is shown as failing');
  const blocked = sim.errors.find(({ code }) => code === 'FenceBlocked');
  if (blocked !== undefined) sim.broken('S15', blocked.message);
  ledger.check(pollers.received + MAX_MOVE);
  await sim.pass(LEASE_MS / 10); // it reports what the checks have found
  return sim;

  /** Only the failures that an operator's change documents may happen. */
  function ignoreFailure({ code, message }: Error & { code?: string }): void {
    if (code !== 'RequestFailed' && code !== 'Busy') sim.broken('S27', `an operator's change failed: ${message}`);
  }
}
