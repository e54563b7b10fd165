/** The simulation of unfinished firings, in which some hosts and operators are of the last release. */
import { expect, test } from 'vitest';
import { load } from '../../compat/builds.js';
import { buildLastRelease } from '../../compat/release-table.js';
import { Colours, DISAGREEMENTS, KINDS } from '../../support/simulation/jobs/colours.js';
import { simulateFirings } from '../../support/simulation/jobs/firings-simulation.js';

const { Election } = await load(await buildLastRelease(), 'tenure');

test('beside the last release, no firing is forgotten or repeated', { timeout: 3_600_000 }, async () => {
  const violations = await simulateFirings(200, Election);
  expect(violations.length, violations.join('\n')).toBe(0);
});

test.each(KINDS.flatMap((kind) => Object.entries(DISAGREEMENTS).map(([what, pair]) => [kind, what, pair] as const)))(
  '%s lose no firing if those of the last release disagree on %s',
  async (kind, _, pair) => {
    expect(await new Colours(kind).disagree(pair, Election)).toEqual({ lost: [], repeated: [], wronglyListed: [] });
  },
);
