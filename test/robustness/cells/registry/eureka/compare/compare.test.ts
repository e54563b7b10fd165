/** Gateways and a real Eureka server must give the same responses, except for the differences in `differences.ts`. */
import { randomInt } from 'node:crypto';
import { expect, test } from 'vitest';
import { missingSpring } from '../../spring.js';
import { compare } from './compare.js';

const OPERATIONS = 20_000;

const missing = missingSpring('eureka-server');
if (missing !== undefined) console.log(`[eureka] nothing is compared with a real Eureka server: ${missing}`);

// Skipped without a JDK and Maven, which build the server.
test.skipIf(missing !== undefined)('clients see the same as on a real Eureka server', async () => {
  const seed = Number(process.env.TENURE_SEED ?? randomInt(1_000_000));
  const { difference } = await compare(seed, OPERATIONS);
  expect(difference, `npm run compare -- eureka --seed ${seed}`).toBeUndefined();
});
