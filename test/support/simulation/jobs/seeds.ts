/** Runs a simulation of a job on a series of seeds. */

interface Outcome {
  readonly timeline: readonly string[];
  readonly violation: string | undefined;
}

/**
 * Runs `SIMULATION_SEEDS` seeds from `SIMULATION_SEED` on. A single seed prints its timeline.
 * @returns the violation of each seed, with the variables that repeat it
 */
export async function onEachSeed(defaultSeeds: number, run: (seed: number) => Promise<Outcome>): Promise<string[]> {
  const first = Number(process.env.SIMULATION_SEED ?? 1);
  const seeds = Number(process.env.SIMULATION_SEEDS ?? defaultSeeds);
  const violations: string[] = [];
  for (let seed = first; seed < first + seeds; seed += 1) {
    const { timeline, violation } = await run(seed);
    if (seeds === 1) console.log(timeline.join('\n'));
    if (violation !== undefined) violations.push(`${violation} (SIMULATION_SEED=${seed} SIMULATION_SEEDS=1)`);
  }
  return violations;
}
