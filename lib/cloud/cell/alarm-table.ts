/** The alarms of a cell: what each watches, when it rings, and what its description says to do. All are of metrics that AWS counts by itself. */

import { type Metric, Stats } from 'aws-cdk-lib/aws-cloudwatch';
import type { ITable, ITableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { FargateService } from 'aws-cdk-lib/aws-ecs';
import type { NetworkTargetGroup } from 'aws-cdk-lib/aws-elasticloadbalancingv2';
import { Duration } from 'aws-cdk-lib/core';
import { type AlarmSpec, above, belowOrMissing, minutes } from '../monitoring/alarms.js';

/** The gateways of a cell that run behind a load balancer. */
export interface MonitoredGateways {
  readonly service: FargateService;
  readonly targets: NetworkTargetGroup;
  /** How many there should be. */
  readonly count: number;
}

/** How many gateways answer: the least of a minute. */
export const healthyGateways = ({ targets }: MonitoredGateways): Metric =>
  targets.metrics.healthyHostCount({ period: Duration.minutes(1), statistic: Stats.MINIMUM, label: 'Gateways' });

/** Of the table, which gateways of other places may share. */
export const throttledWrites = (table: ITable | ITableV2): Metric =>
  table.metric('WriteThrottleEvents', { period: Duration.minutes(1), statistic: Stats.SUM, label: 'Throttled writes' });

/** That of a cell, wherever its gateways run. */
export const CELL_ALARMS = {
  throttled: (table: ITable | ITableV2): AlarmSpec => ({
    metric: throttledWrites(table),
    ...above(0),
    ...minutes(5),
    describe: (_, when) =>
      `Writes were throttled ${when}. Gateways then gather more commands for each write: answers take longer, and no session ends for it. ` +
      "FIRST: how many writes there are a second, on the dashboard. A cell's log is one partition, with room for 1000 write units a second. " +
      'THEN: write less, or move a part of the tree to a cell of its own.',
  }),
} as const satisfies Record<string, (table: ITable | ITableV2) => AlarmSpec>;

/** Those of gateways behind a load balancer. */
export const GATEWAY_ALARMS = {
  noGateway: (monitored: MonitoredGateways): AlarmSpec => ({
    metric: healthyGateways(monitored),
    ...belowOrMissing(1),
    ...minutes(2),
    describe: (_, when) =>
      `No gateway answered ${when}: clients cannot connect. Their sessions wait, and none expires until a gateway is back. ` +
      'FIRST: the logs of the service. A gateway that cannot reach or read the table says so there, and is not healthy. ' +
      'THEN: the events of the ECS service, if no task starts. Also rings once after a first deployment.',
  }),

  gatewaysMissing: (monitored: MonitoredGateways): AlarmSpec => ({
    metric: healthyGateways(monitored),
    ...belowOrMissing(monitored.count),
    ...minutes(10),
    describe: ({ threshold }, when) =>
      `Fewer than ${threshold} gateways answered ${when}. The others serve all clients. ` +
      'FIRST: why tasks of the ECS service stop: its events name the reason, such as too little memory.',
  }),

  memory: (monitored: MonitoredGateways): AlarmSpec => ({
    metric: monitored.service.metricMemoryUtilization({ period: Duration.minutes(1), statistic: Stats.MAXIMUM }),
    ...above(80),
    ...minutes(5),
    describe: ({ threshold }, when) =>
      `A gateway used more than ${threshold} % of its memory ${when}. Each of them holds the whole tree. ` +
      'FIRST: whether the tree grows, and who writes there. THEN: give the gateways more memory (`memoryLimitMiB`).',
  }),

  cpu: (monitored: MonitoredGateways): AlarmSpec => ({
    metric: monitored.service.metricCpuUtilization({ period: Duration.minutes(1), statistic: Stats.MAXIMUM }),
    ...above(80),
    ...minutes(10),
    describe: ({ threshold }, when) =>
      `A gateway used more than ${threshold} % of its processor ${when}: answers take longer. ` +
      'FIRST: if clients read much, run more gateways. If they write much, give each one more (`cpu`): all of them apply every write.',
  }),
} as const satisfies Record<string, (monitored: MonitoredGateways) => AlarmSpec>;

/** The name of an alarm. When each rings and what it means is in [cells on AWS](../../../docs/cell-on-aws.md). */
export type CellAlarmName = keyof typeof CELL_ALARMS | keyof typeof GATEWAY_ALARMS;
