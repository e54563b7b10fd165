/** The watch over a cluster and its pools: metrics, alarms and a dashboard. */

import {
  type Alarm,
  AlarmStatusWidget,
  Dashboard,
  Metric,
  type MetricOptions,
  PeriodOverride,
  type Row,
  Stats,
  TextWidget,
} from 'aws-cdk-lib/aws-cloudwatch';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import { Duration } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';
import {
  CLUSTER_METRICS,
  type ClusterMetricName,
  POOL_METRICS,
  type PoolMetricName,
} from '../../names/cluster-metrics.js';
import { METRIC_NAMESPACE } from '../../names/metrics.js';
import type { AlarmPlan } from '../election/monitoring/alarm-table.js';
import { wordsOf } from '../election/monitoring/metrics.js';
import type { MonitoringOptions } from '../election/monitoring.js';
import { type AlarmsSettings, checkAlarms, makeAlarm, settingsOfAlarm } from '../monitoring/alarms.js';
import { Board, graph, row } from '../monitoring/widgets.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { CLUSTER_ALARMS, type ClusterAlarmName, type MonitoredCluster, POOL_ALARMS } from './alarm-table.js';

/** What can be chosen of the watch over a cluster; every property is optional. */
export interface ClusterMonitoringOptions
  extends Pick<MonitoringOptions, 'topic' | 'actions' | 'runbook' | 'dashboard'> {
  /** Tunes single alarms, leaves them out, or sends them elsewhere: alike for all pools. `false`: no alarms. */
  readonly alarms?: false | AlarmsSettings<ClusterAlarmName>;
}

interface ClusterMonitoringProps extends ClusterMonitoringOptions {
  readonly cluster: string;
  readonly leaseMs: number;
  readonly table: ILeaseTable;
  /** What counts. */
  readonly registrar: IFunction;
}

/** Made by `TenureCluster`. */
export class ClusterMonitoring extends Construct implements MonitoredCluster {
  readonly cluster: string;
  /** The dashboard, if there is one. More widgets can be added below. */
  readonly dashboard: Dashboard | undefined;
  /** @internal */
  readonly leaseMs: number;
  readonly #props: ClusterMonitoringProps;
  readonly #pools: string[] = [];
  readonly #functions = new Map<IFunction, string>();
  readonly #alarms = new Map<string, Alarm>();

  /** @internal */
  constructor(scope: Construct, id: string, props: ClusterMonitoringProps) {
    super(scope, id);
    this.#props = props;
    this.cluster = props.cluster;
    this.leaseMs = props.leaseMs;
    const { alarms, dashboard } = props;
    this.addFunction('Registrar', props.registrar);
    if (alarms) checkAlarms(this, alarms, Object.keys({ ...CLUSTER_ALARMS, ...POOL_ALARMS }));
    this.#alarm(this, 'brakeOn', CLUSTER_ALARMS.brakeOn(this));
    if (dashboard === false) return;
    this.dashboard = new Dashboard(this, 'Dashboard', {
      dashboardName: dashboard?.name,
      defaultInterval: dashboard?.interval ?? Duration.days(1),
      periodOverride: PeriodOverride.INHERIT,
    });
    this.dashboard.addWidgets(new Board(() => this.#rows()));
  }

  /** @internal */
  get tableName(): string {
    return this.#props.table.tableName;
  }

  /** @internal */
  get functionName(): string {
    return this.#props.registrar.functionName;
  }

  /** The existing alarms. */
  get alarms(): readonly Alarm[] {
    return [...this.#alarms.values()];
  }

  /** A metric of the cluster, by its name. */
  metric(name: ClusterMetricName, options: MetricOptions = {}): Metric {
    return this.#metric(name, { Cluster: this.cluster }, options);
  }

  /** A metric of a pool, by its name. */
  metricOfPool(pool: string, name: PoolMetricName, options: MetricOptions = {}): Metric {
    return this.#metric(name, { Cluster: this.cluster, Pool: pool }, options);
  }

  /** @internal */
  addFunction(label: string, one: IFunction): void {
    this.#functions.set(one, label);
  }

  /** @internal There are members all the time. */
  expectMembers(): void {
    this.#alarm(this, 'noMembers', CLUSTER_ALARMS.noMembers(this));
  }

  /** @internal */
  addPool(pool: string): void {
    this.#pools.push(pool);
    const scope = new Construct(this, `Pool-${pool}`);
    for (const name of ['oldestTask', 'deadTasks'] as const)
      this.#alarm(scope, name, POOL_ALARMS[name](this, pool), pool);
  }

  /** @internal There are workers all the time. */
  expectWorkers(pool: string): void {
    const scope = this.node.findChild(`Pool-${pool}`) as Construct;
    this.#alarm(scope, 'lanesUnowned', POOL_ALARMS.lanesUnowned(this, pool), pool);
  }

  #metric(metricName: string, dimensionsMap: Record<string, string>, options: MetricOptions): Metric {
    const { Pool } = dimensionsMap;
    const label = Pool === undefined ? wordsOf(metricName) : `${Pool}: ${wordsOf(metricName)}`;
    const [namespace, period] = [METRIC_NAMESPACE, Duration.minutes(1)];
    return new Metric({ statistic: Stats.MAXIMUM, period, label, ...options, namespace, metricName, dimensionsMap });
  }

  /** Makes an alarm, unless it exists or is not wanted. */
  #alarm(scope: Construct, name: ClusterAlarmName, plan: AlarmPlan, pool?: string): void {
    const settings = settingsOfAlarm(this.#props, name);
    const key = `${name} ${pool ?? ''}`;
    if (settings === false || this.#alarms.has(key)) return;
    const of = `Cluster ${this.cluster}${pool === undefined ? '' : `, pool ${pool}`}`;
    this.#alarms.set(key, makeAlarm(scope, name, of, plan, settings));
  }

  #rows(): Row[] {
    const { cluster, leaseMs, tableName, alarms } = this;
    const errors = [...this.#functions].map(([one, label]) => one.metricErrors({ period: Duration.minutes(1), label }));
    const header = `# Tenure: cluster ${cluster}\nLease ${leaseMs} ms. Table \`${tableName}\`, pk \`cluster#${cluster}\`.`;
    const names = Object.entries({ ...CLUSTER_METRICS, ...POOL_METRICS });
    const lines = names.map(([name, { label }]) => `${wordsOf(name)} | ${label}`);
    const meanings = ['Metric | What it says', '--- | ---', ...lines].join('\n');
    const ofPools = (name: PoolMetricName) => ({ left: this.#pools.map((pool) => this.metricOfPool(pool, name)) });
    return [
      row(2, [(size) => new TextWidget({ markdown: header, ...size })]),
      ...(alarms.length > 0
        ? [row(3, [(size) => new AlarmStatusWidget({ title: 'Alarms', alarms: [...alarms], ...size })])]
        : []),
      row(6, [
        graph('Members', { left: [this.metric('Members'), this.metric('Suspects')] }),
        graph('Brake: so many are silent that none is taken for dead', { left: [this.metric('BrakeOn')] }),
        graph('Functions: errors', { left: errors }),
      ]),
      ...(this.#pools.length > 0
        ? [
            row(6, [
              graph('Open tasks', ofPools('OpenTasks')),
              graph('The oldest task is due for (ms)', ofPools('OldestTask')),
              graph('Lanes without an owner', ofPools('LanesUnowned')),
              graph('Dead tasks of the last hour', ofPools('DeadTasks')),
            ]),
          ]
        : []),
      row(6, [(size) => new TextWidget({ markdown: meanings, ...size })]),
    ];
  }
}
