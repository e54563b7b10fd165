/** Makes a family from a generator of workloads, and keeps chance from passing for a regression. */
import type { Amount, Fact, Family } from '../../generated.js';
import { Inputs } from './inputs.js';
import { World } from './world.js';

/** How often a workload runs by default, each time with other random numbers in the library. */
const RUNS = 3;

/** An amount of one run, of which less is better, and by how much it may grow. */
export type Measure = Amount & { readonly isViolation?: boolean };
/** A measure is undefined if the run had nothing to measure. */
export type Measures = Record<string, Measure | undefined>;

export interface Workload {
  readonly text: string;
  /** One is enough where each measure is a mean of many. */
  readonly runs?: number;
  run(world: World): Promise<Measures>;
}

export const count = (amount: number): Measure => ({ amount, factor: 1.5, slack: 1 });
/** Breaches of a guarantee, which chance does not excuse. */
export const violations = (amount: number): Measure => ({ amount, isViolation: true });
export const cost = (amount: number): Measure => ({ amount, factor: 1.25 });
export const duration = (ms: number, slackMs: number): Measure => ({
  amount: ms / 1_000,
  factor: 1.3,
  slack: slackMs / 1_000,
});

export const sum = (amounts: readonly number[]): number => amounts.reduce((total, amount) => total + amount, 0);
export const mean = (amounts: readonly number[]): number => sum(amounts) / Math.max(1, amounts.length);

export function familyOf(seeds: Family['seeds'], generate: (inputs: Inputs, seed: number) => Workload): Family {
  return {
    seeds,
    async run(seed) {
      const workload = generate(new Inputs(seed), seed);
      const runs: Measures[] = [];
      for (let run = 0; run < (workload.runs ?? RUNS); run++)
        runs.push(await workload.run(new World(-(seed * RUNS + run))));
      const facts = Object.keys(runs[0]!).map((name) => [name, worstOf(runs.map((run) => run[name]))]);
      return { input: workload.text, facts: Object.fromEntries(facts) };
    },
  };
}

/**
 * The worst run, with the range of all runs added to its slack. So a build is worse only if even its best run exceeds
 * the tolerance around the old build's worst. Violations get no slack, so one bad run is enough.
 */
function worstOf(measures: readonly (Measure | undefined)[]): Fact {
  if (!measures.every((one) => one !== undefined)) return { unmeasured: true };
  const amounts = measures.map(({ amount }) => amount);
  const { factor = 1, slack = 0, isViolation } = measures[0]!;
  const worst = Math.max(...amounts);
  if (isViolation) return { amount: worst };
  return { amount: worst, factor, slack: slack + worst - Math.min(...amounts) };
}
