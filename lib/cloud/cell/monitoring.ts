/** The watch over a cell: alarms and a dashboard. */

import {
  type Alarm,
  AlarmStatusWidget,
  Dashboard,
  Metric,
  type MetricOptions,
  type Row,
  Stats,
  TextWidget,
} from 'aws-cdk-lib/aws-cloudwatch';
import type { ITable, ITableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { Duration } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';
import { CELL_METRICS, type CellMetricName } from '../../names/cell-metrics.js';
import { METRIC_NAMESPACE } from '../../names/metrics.js';
import type { AlarmPlan } from '../election/monitoring/alarm-table.js';
import { wordsOf } from '../election/monitoring/metrics.js';
import type { MonitoringOptions } from '../election/monitoring.js';
import { type AlarmsSettings, checkAlarms, makeAlarm, settingsOfAlarm } from '../monitoring/alarms.js';
import { Board, type Draw, graph, row } from '../monitoring/widgets.js';
import {
  CELL_ALARMS,
  type CellAlarmName,
  GATEWAY_ALARMS,
  healthy,
  throttled,
  type WatchedGateways,
} from './alarm-table.js';

/** What can be chosen of the watch over a cell; every property is optional. */
export interface CellMonitoringOptions extends Pick<MonitoringOptions, 'topic' | 'actions' | 'runbook' | 'dashboard'> {
  /** Tunes single alarms, leaves them out, or sends them elsewhere. `false`: no alarms. */
  readonly alarms?: false | AlarmsSettings<CellAlarmName>;
}

interface CellMonitoringProps extends CellMonitoringOptions {
  readonly cell: string;
  readonly table: ITable | ITableV2;
  /** Those that run behind the load balancer, if there are any. */
  readonly gateways?: WatchedGateways;
}

/** Made by `Cell`. */
export class CellMonitoring extends Construct {
  /** The dashboard, if there is one. More widgets can be added below. */
  readonly dashboard: Dashboard | undefined;
  readonly #props: CellMonitoringProps;
  readonly #alarms: Alarm[] = [];

  /** @internal */
  constructor(scope: Construct, id: string, props: CellMonitoringProps) {
    super(scope, id);
    this.#props = props;
    const { alarms, dashboard, table, gateways } = props;
    if (alarms) checkAlarms(this, alarms, Object.keys({ ...CELL_ALARMS, ...GATEWAY_ALARMS }));
    this.#alarm('throttled', CELL_ALARMS.throttled(table));
    if (gateways) {
      for (const [name, plan] of Object.entries(GATEWAY_ALARMS)) this.#alarm(name as CellAlarmName, plan(gateways));
    }
    if (dashboard === false) return;
    this.dashboard = new Dashboard(this, 'Dashboard', {
      dashboardName: dashboard?.name,
      defaultInterval: dashboard?.interval ?? Duration.days(1),
    });
    this.dashboard.addWidgets(new Board(() => this.#rows()));
  }

  /** The existing alarms. */
  get alarms(): readonly Alarm[] {
    return this.#alarms;
  }

  /** A metric that the gateways emit, by its name. */
  metric(name: CellMetricName, options: MetricOptions = {}): Metric {
    return new Metric({
      statistic: CELL_METRICS[name].statistic,
      period: Duration.minutes(1),
      label: wordsOf(name),
      ...options,
      namespace: METRIC_NAMESPACE,
      metricName: name,
      dimensionsMap: { Cell: this.#props.cell },
    });
  }

  #alarm(name: CellAlarmName, plan: AlarmPlan): void {
    const settings = settingsOfAlarm(this.#props, name);
    if (settings) this.#alarms.push(makeAlarm(this, name, `Cell ${this.#props.cell}`, plan, settings));
  }

  #rows(): Row[] {
    const { cell, table, gateways } = this.#props;
    const header = `# Tenure: cell ${cell}\nTable \`${table.tableName}\`, pk \`cell#${cell}\`, \`log#${cell}#...\`, \`snap#${cell}#...\`.`;
    const minutely = { period: Duration.minutes(1), statistic: Stats.SUM };
    const units = (name: string, label: string) => table.metric(name, { ...minutely, label });
    return [
      row(2, [(size) => new TextWidget({ markdown: header, ...size })]),
      ...(this.#alarms.length > 0
        ? [row(3, [(size) => new AlarmStatusWidget({ title: 'Alarms', alarms: this.#alarms, ...size })])]
        : []),
      row(6, [
        graph('Gateways and clients', { left: [this.metric('Gateways')], right: [this.metric('Clients')] }),
        graph('Answers a minute', { left: [this.metric('Answers'), this.metric('Outstanding')] }),
        graph('Mean time of an answer (ms)', { left: [this.metric('MeanLatency')] }),
      ]),
      row(6, [
        graph('Table: units a minute', {
          left: [units('ConsumedWriteCapacityUnits', 'Writes'), units('ConsumedReadCapacityUnits', 'Reads')],
        }),
        graph('Table: throttled writes', { left: [throttled(table)] }),
        graph('The tree', { left: [this.metric('Nodes')], right: [this.metric('StateSize')] }),
      ]),
      ...(gateways ? [row(6, graphsOf(gateways))] : []),
    ];
  }
}

const graphsOf = (gateways: WatchedGateways): Draw[] => {
  const most = { period: Duration.minutes(1), statistic: Stats.MAXIMUM };
  const { service } = gateways;
  return [
    graph('Gateways that the load balancer finds healthy', { left: [healthy(gateways)] }),
    graph('Gateways: processor and memory (%)', {
      left: [service.metricCpuUtilization(most), service.metricMemoryUtilization(most)],
    }),
  ];
};
