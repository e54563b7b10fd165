/** Seeded lives of a job, in which the list of unfinished firings must agree with what the handler did. */
import { expect, test } from 'vitest';
import { simulateBrokenHosts } from '../../support/simulation/jobs/broken-hosts.js';
import { simulateFirings } from '../../support/simulation/jobs/firings-simulation.js';

test('each firing has succeeded, is pending or is listed, and none is repeated', { timeout: 3_600_000 }, async () => {
  const violations = await simulateFirings(10);
  expect(violations.length, violations.join('\n')).toBe(0);
});

test('a healthy host gets the firings beside broken ones', { timeout: 3_600_000 }, async () => {
  const violations = await simulateBrokenHosts(20);
  expect(violations.length, violations.join('\n')).toBe(0);
});
