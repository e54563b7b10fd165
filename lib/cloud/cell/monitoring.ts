/** Metrics, alarms and a dashboard for a cell. */

import { type Alarm, type Metric, type MetricOptions, type Row, Stats } from 'aws-cdk-lib/aws-cloudwatch';
import type { ITable, ITableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { CfnService, FargateService } from 'aws-cdk-lib/aws-ecs';
import { Duration, Stack } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { ALL_CELL_METRICS, CELL_METRICS, type CellMetricName } from '../../names/cell-metrics.js';
import type { MetricSeries } from '../../names/metrics.js';
import type { ProtocolName } from '../../names/protocols.js';
import type { AlarmSpec, AlarmsSettings } from '../monitoring/alarms.js';
import { tenureMetric } from '../monitoring/metrics.js';
import { type DashboardContent, Monitor, type MonitorOptions } from '../monitoring/monitor.js';
import { SHARED_NOTE, tableDimension } from '../monitoring/series.js';
import { graph, row } from '../monitoring/widgets.js';
import { afterAspects } from '../shared/after-aspects.js';
import {
  CELL_ALARMS,
  type CellAlarmName,
  fewServing,
  GATEWAY_ALARMS,
  healthyGateways,
  type MonitoredGateways,
  massExpiry,
  notServing,
  quota,
  snapshotOverdue,
  throttledWrites,
} from './alarm-table.js';

/** Settings of a cell's alarms and dashboard. */
export interface CellMonitoringOptions extends MonitorOptions {
  /** Tunes, disables or reroutes individual alarms. `false` disables all of them. */
  readonly alarms?: false | AlarmsSettings<CellAlarmName>;
}

interface CellMonitoringProps extends CellMonitoringOptions {
  readonly cell: string;
  readonly protocol: ProtocolName;
  readonly table: ITable | ITableV2;
  /** The standalone gateways, if there are any. */
  readonly gateways?: MonitoredGateways;
  /** The series that all gateways emit. Called at synthesis. */
  readonly emitted: () => MetricSeries;
}

/** Metrics, alarms and a dashboard for a cell. Created by `Cell`. */
export class CellMonitoring extends Monitor<CellAlarmName> {
  readonly #props: CellMonitoringProps;

  /** @internal */
  constructor(scope: Construct, id: string, props: CellMonitoringProps) {
    super(scope, id, props, {
      ...CELL_ALARMS,
      ...GATEWAY_ALARMS,
      notServing,
      fewServing,
      quota,
      snapshotOverdue,
      massExpiry,
    });
    this.#props = props;
    const { cell, table, gateways } = props;
    this.ensureAlarm('throttled', `Cell ${cell}`, CELL_ALARMS.throttled(table));
    const serving = this.metric('Gateways', { period: Duration.minutes(1), statistic: Stats.MINIMUM });
    this.#watch('notServing', notServing(serving, gateways !== undefined));
    this.#watch('quota', quota(this.metric('QuotaUsage')));
    this.#watch('snapshotOverdue', snapshotOverdue(this.metric('RingUsage')));
    if (props.protocol === 'registry') this.#watch('massExpiry', massExpiry(this.metric('BrakeOn')));
    if (gateways === undefined) return;
    this.#watch('fewServing', fewServing(this.metric('Gateways'), gateways.count));
    for (const [name, spec] of Object.entries(GATEWAY_ALARMS)) {
      this.ensureAlarm(name as CellAlarmName, `Cell ${cell}`, spec(gateways));
    }
  }

  /** The alarms that were created. */
  get alarms(): readonly Alarm[] {
    return this.createdAlarms;
  }

  /** Returns a metric that the gateways emit. */
  metric(name: CellMetricName, options: MetricOptions = {}): Metric {
    return this.#metric(name, this.isByTable, options);
  }

  #metric(name: CellMetricName, byTable: boolean, options: MetricOptions = {}): Metric {
    const dimensions = { Cell: this.#props.cell, ...tableDimension(byTable && this.#props.table) };
    return tenureMetric(name, dimensions, { statistic: ALL_CELL_METRICS[name].statistic, ...options });
  }

  #shown(name: CellMetricName): Metric {
    return this.#metric(name, this.#props.emitted() !== 'name');
  }

  /** Creates an alarm on a metric of the gateways. Its series depends on gateways that may be added later. */
  #watch(alarmName: CellAlarmName, spec: AlarmSpec): void {
    const { cell, gateways } = this.#props;
    const finalMetric = () => this.#shown(spec.metric.metricName as CellMetricName);
    const alarm = this.ensureAlarm(alarmName, `Cell ${cell}`, { ...spec, finalMetric });
    if (alarm && gateways) updateAfter(alarm, gateways.service);
  }

  protected dashboardContent(): DashboardContent {
    const { cell, table, gateways } = this.#props;
    const isRegistry = this.#props.protocol === 'registry';
    const note = this.#props.emitted() === 'name' ? SHARED_NOTE : '';
    const units = (name: string, label: string) =>
      table.metric(name, { period: Duration.minutes(1), statistic: Stats.SUM, label });
    return {
      header: `# Tenure: cell ${cell}\nTable \`${table.tableName}\`, pk \`cell#${cell}\`, \`log#${cell}#...\`, \`snap#${cell}#...\`.${note}`,
      rows: [
        row(6, [
          graph('Gateways and clients', { left: [this.#shown('Gateways')], right: [this.#shown('Clients')] }),
          graph('Responses per minute', { left: [this.#shown('Answers'), this.#shown('Outstanding')] }),
          graph('Mean latency (ms)', { left: [this.#shown('MeanLatency')] }),
        ]),
        ...(isRegistry ? [this.#registryRow()] : []),
        row(6, [
          graph('Table: capacity units per minute', {
            left: [units('ConsumedWriteCapacityUnits', 'Writes'), units('ConsumedReadCapacityUnits', 'Reads')],
          }),
          graph('Table: throttled writes', { left: [throttledWrites(table)] }),
          graph('Nodes or keys, and state size', { left: [this.#shown('Nodes')], right: [this.#shown('StateSize')] }),
          graph('Quota: usage (%) and size', { left: [this.#shown('QuotaUsage')], right: [this.#shown('Quota')] }),
        ]),
        this.#healthRow(),
        ...(gateways ? [gatewayRow(gateways)] : []),
      ],
      metrics: isRegistry ? ALL_CELL_METRICS : CELL_METRICS,
    };
  }

  #healthRow(): Row {
    const metrics = (...names: CellMetricName[]) => names.map((name) => this.#shown(name));
    return row(6, [
      graph('Table: errors, and latency (ms)', {
        left: metrics('TableErrors', 'TableThrottles'),
        right: metrics('TableLatency'),
      }),
      graph("This cell's units, and forwarding", {
        left: metrics('WriteUnits', 'ReadUnits'),
        right: metrics('UnreachableWriters'),
      }),
      graph('Snapshots: age (s) and failures', { left: metrics('SnapshotAge'), right: metrics('SnapshotFailures') }),
      graph('Ring usage (%)', { left: metrics('RingUsage') }),
    ]);
  }

  #registryRow(): Row {
    const metrics = (...names: CellMetricName[]) => names.map((name) => this.#shown(name));
    return row(6, [
      graph('Instances, and the brake', { left: metrics('Instances', 'CriticalInstances'), right: metrics('BrakeOn') }),
      graph('Sessions', { left: metrics('Sessions', 'EndlessSessions') }),
      graph('Waiting queries', { left: metrics('WaitingQueries') }),
    ]);
  }
}

/**
 * Makes a deployment that changes the series replace the gateways first, so that the alarm finds data. Not if the service
 * has deployment alarms: it may depend on this one.
 */
function updateAfter(alarm: Alarm, service: FargateService): void {
  const resource = service.node.defaultChild as CfnService;
  afterAspects(alarm, () => {
    const { alarms } = Stack.of(service).resolve(resource.deploymentConfiguration) ?? {};
    if (!alarms?.alarmNames?.length) alarm.node.defaultChild!.node.addDependency(resource);
  });
}

function gatewayRow(gateways: MonitoredGateways): Row {
  const max = { period: Duration.minutes(1), statistic: Stats.MAXIMUM };
  const { service } = gateways;
  return row(6, [
    graph(gateways.hasLoadBalancer ? 'Healthy gateways at the load balancer' : 'Running gateways', {
      left: [healthyGateways(gateways)],
    }),
    graph('Gateways: CPU and memory (%)', {
      left: [service.metricCpuUtilization(max), service.metricMemoryUtilization(max)],
    }),
  ]);
}
