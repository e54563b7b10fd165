/** The shared parts of the programs with generated inputs. Their facts may differ between two builds, but must not get worse. */
import { report } from './report.js';

/** Less is better. It is worse above `factor` times the old amount plus `slack`, which allow for chance. */
export interface Amount {
  readonly amount: number;
  readonly factor?: number;
  readonly slack?: number;
}

export type Fact =
  | Amount
  /** There was nothing to measure, such as the time of a failover where no holder died. */
  | { readonly unmeasured: true }
  /** It is worse if an entry is missing that the old build has. */
  | { readonly kept: readonly string[] }
  /** It is worse if it has an entry that the old build lacks. */
  | { readonly faults: readonly string[] }
  /** Any entry fails, whatever the old build has. */
  | { readonly forbidden: readonly string[] };

export interface Result {
  /** The generated input, for the reader of a failure. */
  readonly input: string;
  /** The new build must report each fact that the old one does. It may have more, as for a new feature. */
  readonly facts: Readonly<Record<string, Fact>>;
}

export interface Family {
  /** The number of consecutive seeds that run in the gate, and in the full comparison. */
  readonly seeds: { readonly short: number; readonly full: number };
  /** The input depends on the seed alone, and the result on the seed and the build. */
  run(seed: number): Result | Promise<Result>;
}

/** Runs each family's seeds and the examples of its prices, and reports each to the parent process as `<family>, seed <n>`. */
export async function runFamilies(families: Record<string, Family>): Promise<never> {
  const { TENURE_SEED, TENURE_FORM, TENURE_FAMILY = '', TENURE_EXAMPLES = '[]' } = process.env;
  const examples: [family: string, seed: number][] = JSON.parse(TENURE_EXAMPLES);
  const first = Number(TENURE_SEED);
  for (const [name, { seeds, run }] of Object.entries(families)) {
    if (!name.includes(TENURE_FAMILY)) continue;
    const count = { one: 1, ...seeds }[TENURE_FORM as 'one' | 'short' | 'full'];
    const consecutive = Array.from({ length: count }, (_, n) => first + n);
    const fixed = examples.filter(([family]) => family === name).map(([, seed]) => seed);
    for (const seed of new Set([...consecutive, ...fixed])) await report(`${name}, seed ${seed}`, () => run(seed));
  }
  process.exit(0);
}
