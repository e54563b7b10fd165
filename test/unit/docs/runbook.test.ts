/** The manual covers every alarm and metric of the constructs. */
import { expect, test } from 'vitest';
import {
  CELL_ALARMS,
  fewServing,
  GATEWAY_ALARMS,
  massExpiry,
  notServing,
  quota,
  snapshotOverdue,
} from '../../../lib/cloud/cell/alarm-table.js';
import { CLUSTER_ALARMS, POOL_ALARMS } from '../../../lib/cloud/cluster/alarm-table.js';
import { ALARMS } from '../../../lib/cloud/election/monitoring/alarm-table.js';
import { CANDIDATE_ALARMS } from '../../../lib/cloud/election/monitoring/candidate-alarms.js';
import { JOB_ALARMS } from '../../../lib/cloud/job/monitoring.js';
import { ALL_CELL_METRICS } from '../../../lib/names/cell-metrics.js';
import { CLUSTER_METRICS, OPTIONAL_POOL_METRICS, POOL_METRICS } from '../../../lib/names/cluster-metrics.js';
import { JOB_METRICS } from '../../../lib/names/job-metrics.js';
import { METRICS, WORK_METRICS } from '../../../lib/names/metrics.js';
import { ONCE_METRICS } from '../../../lib/names/once-metrics.js';
import { sectionOf } from '../../support/markers.mjs';

// The `runbook` option links each alarm of a construct to the heading of its name on one page.
test.each([
  ['election-alarms', { ...ALARMS, ...CANDIDATE_ALARMS }],
  ['job-alarms', JOB_ALARMS],
  ['cluster-alarms', { ...CLUSTER_ALARMS, ...POOL_ALARMS }],
  ['cell-alarms', { ...CELL_ALARMS, ...GATEWAY_ALARMS, notServing, fewServing, quota, snapshotOverdue, massExpiry }],
])('%s: each has a heading', (marker, alarms) => {
  expect(
    sectionOf(marker)
      .match(/(?<=^#+ ).*/gm)
      ?.sort(),
  ).toEqual(Object.keys(alarms).sort());
});

test('every metric has a row with its unit, its statistic and a meaning', () => {
  const section = sectionOf('cloudwatch-metrics');
  const groups: Record<string, { unit: string; statistic?: string }>[] = [
    METRICS,
    WORK_METRICS,
    JOB_METRICS,
    ONCE_METRICS,
    CLUSTER_METRICS,
    POOL_METRICS,
    OPTIONAL_POOL_METRICS,
    ALL_CELL_METRICS,
  ];
  const defined = groups
    .flatMap((group) => Object.entries(group))
    .map(([name, { unit, statistic = 'Maximum' }]) => `\`${name}\` | ${unit} | ${statistic}`);
  const listed = [...section.matchAll(/^\| (`\w+` \| \w+ \| \w+) \| \S.* \|$/gm)].map(([, row]) => row);
  expect(listed.sort()).toEqual(defined.sort());
});
