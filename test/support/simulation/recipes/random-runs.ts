/** Random runs of the recipes: their seeds, faults and incidents. */
import { faultsOf } from '../tasks/cluster/faults.js';
import { LEASE_MS } from '../tasks/cluster/table.js';
import { type Process, RecipeSimulation } from './simulation.js';

/** The first seed, and the number of random runs per recipe. */
const { RECIPE_SEED = '1', RECIPE_WORLDS = '4' } = process.env;

const RATES = {
  'request lost': 0.03,
  'reply lost': 0.03,
  'late landing': 0.02,
  duplicate: 0.03,
  'error 500': 0.02,
  slow: 0.02,
};

const INCIDENTS = ['kill', 'clock', 'cut off', 'outage', 'clock', 'start', 'nothing'] as const;

export async function onSeeds(play: (sim: RecipeSimulation) => Promise<void>): Promise<void> {
  const first = Number(RECIPE_SEED);
  for (let seed = first; seed < first + Number(RECIPE_WORLDS); seed += 1) {
    await play(new RecipeSimulation(seed, RATES)).catch((error: Error) => {
      throw new Error(`RECIPE_SEED=${seed} RECIPE_WORLDS=1 reproduces it: ${error.message}`);
    });
  }
}

/** Starts four processes, injects twelve incidents, then stops all faults. */
export async function underFaults(sim: RecipeSimulation, work: (process: Process) => Promise<void>): Promise<void> {
  const { random, processes } = sim;
  const start = () => void work(sim.start(random.between(0.991, 1.009)));
  const faults = faultsOf(sim, random);
  // One of the two clocks must be right, so a run either suspends machines or steps wall clocks.
  const stepsClocks = random.withProbability(0.5);
  for (let n = 0; n < 4; n += 1) start();
  for (let n = 0; n < 12; n += 1) {
    await sim.pass(random.between(0.1, 1.2) * LEASE_MS);
    const living = processes.filter(({ machine }) => machine.alive);
    const victim = random.pick(living);
    const incident = random.pick(INCIDENTS);
    if (incident === 'kill' && living.length > 2) victim.machine.alive = false;
    if (incident === 'clock' && !stepsClocks) faults.freeze(victim);
    if (incident === 'clock' && stepsClocks) victim.machine.stepWall(random.between(-3, 3) * LEASE_MS);
    if (incident === 'cut off') faults.cutOff(victim);
    if (incident === 'outage') faults.outage();
    if (incident === 'start') start();
  }
  sim.cease();
}
