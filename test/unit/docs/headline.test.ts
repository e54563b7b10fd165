/** The manual's tables of benchmarks are those that `npm run bench` generates from its saved results. */
import { expect, test } from 'vitest';
import { headline } from '../../../bench/headline.js';
import { tables } from '../../../bench/report.js';
import type { Results } from '../../../bench/results.js';
import { read } from '../../support/markdown.js';
import { sectionOf, tableAt } from '../../support/markers.mjs';

const RESULTS: Results = JSON.parse(read('bench/results.json'));

test('the short table of failover times', () => {
  expect(RESULTS.failover?.defaults, 'the rows of servers').toBeDefined();
  expect(tableAt('failover-times')).toBe(headline(RESULTS).trim());
});

test('the short table takes its times from the default lease, and never from the comparison', () => {
  const tenure = { crashes: [{ gapMs: 8_765, beyondLeaseMs: 0 }], shutdowns: [43] };
  const defaults = { leaseMs: 10_000, heartbeatMs: 3_000, systems: { tenure } };
  const results = { setting: RESULTS.setting, failover: { ...RESULTS.failover, defaults } };
  expect(headline(results).trim().split('\n').slice(2)).toEqual([expect.stringMatching(/10 s \| 8,765 ms \| 43 ms/)]);
  expect(tables(results)).toContain('| Tenure | 8,765 / 8,765 | 43 / 43 |');
});

test('the tables of all results', () => {
  expect(sectionOf('benchmarks').trim()).toBe(tables(RESULTS).trim());
});
