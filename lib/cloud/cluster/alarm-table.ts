/** The alarms of a cluster and its pools: what each watches, when it rings, and what its description says to do. */

import type { Metric } from 'aws-cdk-lib/aws-cloudwatch';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import { Duration } from 'aws-cdk-lib/core';
import type { ClusterMetricName, PoolMetricName } from '../../names/cluster-metrics.js';
import { type AlarmSpec, above, belowOrMissing, minutes } from '../monitoring/alarms.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';

/** What is watched. */
export interface MonitoredCluster {
  readonly cluster: string;
  readonly leaseMs: number;
  readonly table: ILeaseTable;
  readonly registrar: IFunction;
  readonly metrics: {
    metric(name: ClusterMetricName): Metric;
    metricOfPool(pool: string, name: PoolMetricName): Metric;
  };
}

const count = ({ registrar }: MonitoredCluster): string =>
  `count by hand: aws lambda invoke --function-name ${registrar.functionName} out.json`;

/** Those of the cluster itself. */
export const CLUSTER_ALARMS = {
  noMembers: (monitored: MonitoredCluster): AlarmSpec => ({
    metric: monitored.metrics.metric('Members'),
    // Silence: nothing is counted, and nobody would hear of the other alarms' causes either.
    ...belowOrMissing(1),
    ...minutes(3),
    describe: ({ threshold }, when) =>
      `Fewer than ${threshold} members were counted ${when}, or nothing was counted at all. ` +
      'FIRST: do the processes run? Those that run and are no members say why in their logs (denied, throttled, no such table). ' +
      `THEN ${count(monitored)}. If that fails, its log has the error. Also rings once after a first deployment.`,
  }),

  brakeOn: (monitored: MonitoredCluster): AlarmSpec => ({
    metric: monitored.metrics.metric('BrakeOn'),
    ...above(0),
    ...minutes(1),
    describe: () =>
      'More than a fifth of the members fell silent at once. As a rule the network or the table has failed then, and not they: so ' +
      `none is taken for dead for two leases (${2 * monitored.leaseMs} ms), and after that a fifth in each lease. ` +
      `FIRST: throttles and errors of table ${monitored.table.tableName}, and the way to it. ` +
      'THEN, if you know that they are dead: `cluster.releaseBrake()` expires them within a lease.',
  }),
} as const satisfies Record<string, (monitored: MonitoredCluster) => AlarmSpec>;

/** Those of each pool. */
export const POOL_ALARMS = {
  lanesUnowned: (monitored: MonitoredCluster, pool: string): AlarmSpec => ({
    metric: monitored.metrics.metricOfPool(pool, 'LanesUnowned'),
    ...above(0),
    ...minutes(5),
    describe: (_, when) =>
      `Lanes had no owner ${when}: their tasks are not begun. ` +
      `FIRST: do workers run, and is their status \`up\`? ${count(monitored)}. ` +
      'THEN: if some run and lanes stay without an owner, nobody deals them; the logs of the workers name the error.',
  }),

  oldestTask: (monitored: MonitoredCluster, pool: string): AlarmSpec => ({
    metric: monitored.metrics.metricOfPool(pool, 'OldestTask'),
    ...above(Duration.minutes(15).toMilliseconds()),
    ...minutes(5),
    describe: ({ threshold }, when) =>
      `A task was due for more than ${threshold / 1000} s, ${when}. It waits, or it runs for so long. ` +
      'FIRST: lanes without an owner, and open tasks, on the dashboard. Many open tasks: too few workers, or slow ones. ' +
      'THEN: a handler that never ends keeps its task. Give what it waits for a time limit.',
  }),

  deadTasks: (monitored: MonitoredCluster, pool: string): AlarmSpec => ({
    metric: monitored.metrics.metricOfPool(pool, 'DeadTasks'),
    ...above(0),
    ...minutes(1),
    describe: () =>
      'A task was given up: worker after worker died at it, or lost it. It is quiet again an hour after the last one. ' +
      `FIRST: which ones? tenure tasks ${monitored.cluster}/${pool} --dead. ` +
      'THEN: what ended the workers? Out of memory, a crash, process.exit(). Mend that, and submit the task again under a new key.',
  }),
} as const satisfies Record<string, (monitored: MonitoredCluster, pool: string) => AlarmSpec>;

/** The name of an alarm. When each rings and what it means is in [clusters on AWS](../../../docs/cluster-on-aws.md). */
export type ClusterAlarmName = keyof typeof CLUSTER_ALARMS | keyof typeof POOL_ALARMS;
