/** The ways in which a table fails a share of the requests. */
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import type { ScriptedFault } from '../../../lib/simulation/kernel/network.js';

export const PARTIAL_FAULTS = {
  // Half of the failed writes take effect.
  errors: (random) => ({ answers: false, breaksAfterMs: 20, ...(random.withProbability(0.5) && { landsAfterMs: 5 }) }),
  throttling: () => ({ answers: false, breaksAfterMs: 10 }),
  'slow answers': (random) => ({ landsAfterMs: random.between(5, 2_000), answers: true, answersAfterMs: 2_000 }),
} satisfies Record<string, (random: SeededRandom) => ScriptedFault>;

const SEED = 1;

/** Each fault at 10, 50 and 90 %, for one process and for all. */
export const PARTIAL_OUTAGES = Object.entries(PARTIAL_FAULTS).flatMap(([name, fault]) =>
  [0.1, 0.5, 0.9].flatMap((share) =>
    [false, true].map((hitsAll) => ({
      title: `${name} in ${100 * share} % of the requests of ${hitsAll ? 'all' : 'one'} (seed ${SEED})`,
      fault: name,
      share,
      hitsAll,
      /** Returns a script that decides each request. */
      script() {
        const random = new SeededRandom(SEED);
        return (): ScriptedFault | undefined => (random.withProbability(share) ? fault(random) : undefined);
      },
    })),
  ),
);
