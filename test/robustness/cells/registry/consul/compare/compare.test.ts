/** Gateways and a real Consul must give the same responses, except for the differences in `differences.ts`. */
import { randomInt } from 'node:crypto';
import { expect, test } from 'vitest';
import { missingProgram } from '../../install.js';
import { compare } from './compare.js';

const OPERATIONS = 5_000;

const missing = missingProgram('consul');
if (missing !== undefined) console.log(`[consul] nothing is compared with a real Consul: ${missing}`);

// Skipped without micromamba or conda, which install Consul.
test.skipIf(missing !== undefined)('clients see the same as on a real Consul', async () => {
  const seed = Number(process.env.TENURE_SEED ?? randomInt(1_000_000));
  const { difference, requests } = await compare(seed, OPERATIONS);
  expect(difference, `npm run compare -- consul --seed ${seed} --seeds 1 --operations ${OPERATIONS}`).toBeUndefined();
  expect(requests).toBeGreaterThan(OPERATIONS);
});
