/** Random runs of a `Once`. For more of them, set `SIMULATION_SEEDS` and `SIMULATION_SEED`. */
import { expect, test } from 'vitest';
import { OnceWorld } from '../../support/simulation/recipes/once-world.js';

const FIRST = Number(process.env.SIMULATION_SEED ?? 1);
const SEEDS = Number(process.env.SIMULATION_SEEDS ?? 150);

test.for([
  ['in the library', false],
  ['over HTTP', true],
] as const)(
  '%s, no fault repeats an effect, gives a wrong result or hangs a call',
  { timeout: 3_600_000 },
  async ([, overHttp]) => {
    const ends = new Set<string | undefined>();
    for (let seed = FIRST; seed < FIRST + SEEDS; seed += 1) {
      const repeat = `SIMULATION_SEED=${seed} SIMULATION_SEEDS=1`;
      const { violations, calls, mode } = await new OnceWorld(seed, { overHttp })
        .run()
        .catch((error) => expect.fail(`${repeat}: ${error}`));
      if (violations.length > 0) expect.fail(`${repeat} (${mode}): ${violations.join('; ')}`);
      for (const { end } of calls) ends.add(end);
    }
    if (SEEDS >= 100)
      expect([...ends]).toEqual(
        expect.arrayContaining(['result', 'OutcomeUnknown', 'InputMismatch', 'gave up', 'refused']),
      );
  },
);
