/** The manual's tables of benchmarks are those that `npm run bench` generates from its saved results. */
import { expect, test } from 'vitest';
import { headline } from '../../../bench/headline.js';
import { tables } from '../../../bench/report.js';
import type { Results } from '../../../bench/results.js';
import { read } from '../../support/markdown.js';
import { sectionOf, tableAt } from '../../support/markers.mjs';

const RESULTS: Results = JSON.parse(read('bench/results.json'));

test('the short table of failover times', () => {
  expect(tableAt('failover-times')).toBe(headline(RESULTS.failover!, RESULTS.functions).trim());
});

test('the tables of all results', () => {
  expect(sectionOf('benchmarks').trim()).toBe(tables(RESULTS).trim());
});
