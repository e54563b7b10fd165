/** The alarms of a cluster and its pools. */

import type { Metric, MetricOptions } from 'aws-cdk-lib/aws-cloudwatch';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { Duration } from 'aws-cdk-lib/core';
import type { ClusterMetricName, PoolMetricName } from '../../names/cluster-metrics.js';
import { type AlarmSpec, above, belowOrMissing, minutes } from '../monitoring/alarms.js';
import { windowMinutesOf } from '../monitoring/late-metrics.js';
import { UNTIL_STARTED } from '../monitoring/warm-up.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';

/** The parts of a cluster that alarms watch or name. */
export interface MonitoredCluster {
  readonly cluster: string;
  readonly leaseMs: number;
  readonly table: ILeaseTable;
  readonly registrar: IFunction;
  readonly deadLetterQueue: IQueue;
  readonly metrics: {
    metric(name: ClusterMetricName, options?: MetricOptions): Metric;
    metricOfPool(pool: string, name: PoolMetricName | 'DueTasks', options?: MetricOptions): Metric;
  };
}

const invokeRegistrar = ({ registrar }: MonitoredCluster): string =>
  `invoke the registrar: aws lambda invoke --function-name ${registrar.functionName} out.json`;

/** Alarms for the cluster as a whole. */
export const CLUSTER_ALARMS = {
  noMembers: (monitored: MonitoredCluster): AlarmSpec => ({
    metric: monitored.metrics.metric('Members'),
    // Missing data means that the registrar is not counting, which would also silence the other alarms.
    ...belowOrMissing(1),
    ...minutes(3),
    warmsUp: UNTIL_STARTED,
    describe: ({ threshold }, when) =>
      `Fewer than ${threshold} members were counted ${when}, or no count was reported. ` +
      'FIRST check that the processes run. One that cannot join logs the reason (access denied, throttling, missing table). ' +
      `THEN ${invokeRegistrar(monitored)}. If that fails, check its log.`,
  }),

  brakeOn: (monitored: MonitoredCluster): AlarmSpec => ({
    metric: monitored.metrics.metric('BrakeOn'),
    ...above(0),
    ...minutes(1),
    describe: () =>
      'More than a fifth of the members became unresponsive at once, which usually means a network or table failure. ' +
      `No member is expired for two leases (${2 * monitored.leaseMs} ms); after that, at most a fifth per lease. ` +
      `FIRST check throttles and errors of table ${monitored.table.tableName}, and the network path to it. ` +
      'THEN, if the members really are down, call `cluster.releaseBrake()` to expire them within one lease.',
  }),

  registrarErrors: (monitored: MonitoredCluster): AlarmSpec => ({
    metric: monitored.registrar.metricErrors(),
    ...above(0),
    // The next tick makes up for one failure. An invocation that acts as the registrar lasts minutes, hence at least ten.
    ...minutes(2, windowMinutesOf(monitored.registrar, 10)),
    describe: (_, when) =>
      `The registrar function failed or timed out ${when}. While it fails, members and tasks are not counted, so the other ` +
      'alarms may be silent, and dead members stay listed unless a member is the registrar. ' +
      `FIRST ${invokeRegistrar(monitored)}, and read its log (access denied, throttling, missing table). ` +
      'THEN raise `registrarTimeout` if it times out, or `functionProps.memorySize` if it runs out of its 128 MB, or let ' +
      'some members campaign for registrar.',
  }),

  deadLetters: ({ deadLetterQueue }: MonitoredCluster): AlarmSpec => ({
    metric: deadLetterQueue.metricApproximateNumberOfMessagesVisible(),
    // SQS stops reporting on a queue that has been idle for hours.
    ...above(0),
    ...minutes(1),
    describe: () =>
      'A tick or an event could not be delivered or published, so a membership event may be missing. These are not ' +
      'dead tasks. The alarm fires until the queue is empty. ' +
      `FIRST read the message: aws sqs receive-message --queue-url ${deadLetterQueue.queueUrl} --message-attribute-names All. ` +
      'THEN fix the cause that its attributes name, and delete the messages. SQS keeps them for two weeks.',
  }),
} as const satisfies Record<string, (monitored: MonitoredCluster) => AlarmSpec>;

/** Alarms for each pool. */
export const POOL_ALARMS = {
  lanesUnowned: (monitored: MonitoredCluster, pool: string): AlarmSpec => ({
    metric: monitored.metrics.metricOfPool(pool, 'LanesUnowned'),
    ...above(0),
    ...minutes(5),
    warmsUp: UNTIL_STARTED,
    describe: (_, when) =>
      `Lanes had no owner ${when}, so their tasks do not start. ` +
      `FIRST check that workers run and have the status \`up\`, and ${invokeRegistrar(monitored)}. ` +
      'THEN, if workers run and lanes stay unowned, the assigner is failing: check the logs of the workers.',
  }),

  lanesFailing: (monitored: MonitoredCluster, pool: string): AlarmSpec => ({
    metric: monitored.metrics.metricOfPool(pool, 'LanesFailing'),
    ...above(0),
    ...minutes(5),
    describe: (_, when) =>
      `The work on some lanes kept failing, or hung, ${when}, so their shards stand still. ` +
      `FIRST list them with their owners: tenure lanes ${monitored.cluster}/${pool}. Read the errors that those owners log. ` +
      'THEN fix the cause, skip a bad message with `tenure checkpoint set`, or restart an owner whose work hangs.',
  }),

  oldestTask: (monitored: MonitoredCluster, pool: string): AlarmSpec => ({
    metric: monitored.metrics.metricOfPool(pool, 'OldestTask'),
    ...above(Duration.minutes(15).toMilliseconds()),
    ...minutes(5),
    describe: ({ threshold }, when) =>
      `A task was overdue by more than ${threshold / 1000} s ${when}. It is either waiting or still running. ` +
      'FIRST check unowned lanes and open tasks on the dashboard. A large backlog means too few workers, or slow ones. ' +
      'THEN look for a handler that hangs, since it keeps its task. Put a timeout on whatever it waits for.',
  }),

  failedTasks: (monitored: MonitoredCluster, pool: string): AlarmSpec => ({
    metric: monitored.metrics.metricOfPool(pool, 'FailedTasks'),
    ...above(0),
    ...minutes(1),
    describe: ({ threshold }) =>
      `More than ${threshold} tasks failed for good in the last hour: their handler threw on every try, or ruled out a retry. ` +
      'The alarm clears when they are retried, or an hour after they failed. ' +
      `FIRST list them with their errors: tenure tasks ${monitored.cluster}/${pool} --failed. ` +
      `THEN fix the cause, and run them again: tenure task retry ${monitored.cluster}/${pool} --failed.`,
  }),

  deadTasks: (monitored: MonitoredCluster, pool: string): AlarmSpec => ({
    metric: monitored.metrics.metricOfPool(pool, 'DeadTasks'),
    ...above(0),
    ...minutes(1),
    describe: () =>
      'A task was abandoned because its workers repeatedly crashed or lost it. The alarm clears an hour after the last such task. ' +
      `FIRST list them: tenure tasks ${monitored.cluster}/${pool} --dead. ` +
      'THEN find what stopped the workers (out of memory, a crash, process.exit()), fix it, and run the tasks again: ' +
      `tenure task retry ${monitored.cluster}/${pool} --dead.`,
  }),
} as const satisfies Record<string, (monitored: MonitoredCluster, pool: string) => AlarmSpec>;

/** The name of a cluster's alarm. The [runbook](../../../docs/tasks/alarms.md) explains each. */
export type ClusterAlarmName = keyof typeof CLUSTER_ALARMS | keyof typeof POOL_ALARMS;
