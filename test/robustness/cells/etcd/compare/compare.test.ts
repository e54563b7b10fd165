/** Gateways and a real etcd must give the same responses and events, except for the differences in `differences.ts`. */
import { randomInt } from 'node:crypto';
import { expect, test } from 'vitest';
import { missingGo } from '../../../../support/go.js';
import { compare } from './compare.js';

const OPERATIONS = 5_000;

const missing = missingGo();
if (missing !== undefined) console.log(`[etcd] nothing is compared with a real etcd: ${missing}`);

// Skipped without Go, which builds etcd.
test.skipIf(missing !== undefined)('clients see the same as on a real etcd', async () => {
  const seed = Number(process.env.TENURE_SEED ?? randomInt(1_000_000));
  const { difference, events } = await compare(seed, OPERATIONS);
  expect(difference, `npm run compare -- etcd --seed ${seed} --seeds 1 --operations ${OPERATIONS}`).toBeUndefined();
  expect(events).toBeGreaterThan(0);
});
