/** Metrics, alarms and a dashboard for an election. */

import type { Alarm, Metric, MetricOptions } from 'aws-cdk-lib/aws-cloudwatch';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import type { ILogGroup } from 'aws-cdk-lib/aws-logs';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { Duration, Stack, Stage, Token } from 'aws-cdk-lib/core';
import { Construct, type IConstruct } from 'constructs';
import { processWide } from '../../base/process-wide.js';
import { METRIC_DIMENSION, METRICS, type MetricName, type OwnMetricName, WORK_METRICS } from '../../names/metrics.js';
import type { ElectionAlarmName } from '../monitoring/alarm-names.js';
import type { AlarmsSettings } from '../monitoring/alarms.js';
import { tenureMetric } from '../monitoring/metrics.js';
import type { DashboardContent, MonitorOptions } from '../monitoring/monitor.js';
import { isBundled, requestSeries, tableDimension } from '../monitoring/series.js';
import { aliased } from '../shared/aliases.js';
import { checkInteger, checkName, synthesisError } from '../shared/errors.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { resolveTimings, type Timings } from '../shared/timings.js';
import { type Mode, resolveMode } from './mode.js';
import { ALARMS } from './monitoring/alarm-table.js';
import {
  CANDIDATE_ALARMS,
  LONGEST_INTERVAL,
  tolerateReturnedBatches,
  type WatchedFunction,
} from './monitoring/candidate-alarms.js';
import { electionDashboard } from './monitoring/dashboard.js';
import { ElectionMetrics } from './monitoring/metrics.js';
import type { MonitoredElection, MonitoredFunctions, MonitoredQueues } from './monitoring/monitored-parts.js';
import { isCompleteByTable } from './monitoring/series.js';

/** Settings of an election's alarms and dashboard. */
export interface MonitoringOptions extends MonitorOptions {
  /** Tunes, disables or reroutes individual alarms. `false` disables all of them. Default: every alarm that applies. */
  readonly alarms?: false | AlarmsSettings<ElectionAlarmName>;
  /**
   * The number of candidates of any kind. With one, the alarm `noStandby` is created only if you configure it. Default:
   * the number of heartbeaters, or more than one if there is a standby counter.
   */
  readonly candidatesExpected?: number;
}

/** The monitoring that owns the alarm of each dead-letter queue. */
const QUEUE_ALARM_OWNERS = processWide('watched-queues', () => new WeakMap<IQueue, IConstruct>());
const SHARED_ALARM_OWNERS = processWide('watched-shared-queues', () => new WeakMap<IQueue, IConstruct>());
const ownersOf = (name: ElectionAlarmName) => (name === 'deadLetters' ? QUEUE_ALARM_OWNERS : SHARED_ALARM_OWNERS);

/**
 * Properties of {@link Monitoring}. The timings must match the candidates', because thresholds and windows are derived
 * from them.
 */
export interface MonitoringProps extends MonitoringOptions, Timings {
  /** The name of the election. */
  readonly election: string;
  /**
   * Default `always`. Mode `scheduled` elects every minute, so the alarm `flapping` is created only if you configure
   * it.
   */
  readonly mode?: Mode;
  /** @internal The mode of the heartbeaters, if they all override `mode`. */
  readonly modeOfAll?: Mode;
  /** The functions to show on the dashboard. More can be added later. Default: none. */
  readonly functions?: MonitoredFunctions;
  /** The queues to show on the dashboard. The alarm `deadLetters` needs the dead-letter queue. */
  readonly queues?: MonitoredQueues;
  /** The lease table. Without it, metrics are read by the election's name alone. */
  readonly table?: ILeaseTable;
  /** The publisher's log group, from which the dashboard reads the current leader and the history of changes. */
  readonly changes?: ILogGroup;
}

/**
 * Metrics, alarms and a dashboard for one election.
 *
 * The alarms `noLeader`, `noStandby` and `noTick` treat missing data as breaching, so they fire after the first
 * deployment until the first tick, a minute or two later. CloudWatch looks back a few extra periods before it treats
 * data as missing.
 *
 * Candidates that are servers report through `meter()`. If there are no Lambda candidates and the servers do not use
 * it, disable `noLeader` and `noStandby`. If candidates are on a roster, `noStandby` uses the count of a
 * `StandbyCounter`.
 *
 * @example
 * const monitoring = new Monitoring(this, 'Monitoring', {
 *   election: 'billing',
 *   topic: pager,
 *   functions: { heartbeaters: [a.function, b.function], watchdog: watchdog.function, publisher: events.function },
 *   queues: { notices: watchdog.queue, deadLetters },
 *   alarms: { flapping: { threshold: 2 }, noStandby: { topic: mail }, marginTooSmall: false },
 * });
 * monitoring.metricFailoverTime({ period: Duration.hours(1) });
 */
export class Monitoring extends ElectionMetrics {
  /** The name of the election. */
  readonly election: string;
  readonly #alarms: Partial<Record<ElectionAlarmName, Alarm>> = {};
  readonly #heartbeaters: IFunction[] = [];
  readonly #monitored: MonitoredElection & {
    functions: MonitoredFunctions & { readonly heartbeaters: readonly IFunction[] };
  };
  readonly #props: MonitoringProps;
  #watchesFunctions = false;

  constructor(scope: Construct, id: string, props: MonitoringProps) {
    super(scope, id, props, { ...ALARMS, ...CANDIDATE_ALARMS });
    const { candidatesExpected, queues = {}, table, changes } = props;
    this.#props = props;
    this.election = checkName(this, 'an election', props.election);
    const mode = resolveMode(this, props.modeOfAll ?? props.mode ?? 'always');
    if (candidatesExpected !== undefined) checkInteger(this, 'candidatesExpected', candidatesExpected, 0, 1_000_000);
    if (this.isByTable && table === undefined)
      throw synthesisError(this, `\`series: '${props.series}'\` needs \`table\`.`);
    this.#monitored = {
      election: this.election,
      mode,
      electsPerRun: false,
      timings: resolveTimings(this, props),
      metric: (name, options, election) => this.#metric(name, this.#readsByTable(name), options, election),
      functions: { heartbeaters: this.#heartbeaters },
      queues,
      table,
      changes,
    };
    this.addFunctions(props.functions ?? {});
  }

  /** The alarms that were created, by name. `candidateErrors` and `notInvoked` are those of the first function that has them. */
  get alarms(): Readonly<Partial<Record<ElectionAlarmName, Alarm>>> {
    return this.#alarms;
  }

  metric(name: MetricName | 'WorkFailed', options?: MetricOptions): Metric {
    return this.#metric(name, this.isByTable, options);
  }

  /** Monitors more functions. Heartbeaters are appended; any other function replaces the previous one of its kind. */
  addFunctions(functions: MonitoredFunctions): void {
    const { heartbeaters = [], undertaker, rollCall, ...others } = functions;
    if (undertaker) others.crashRelease = aliased(this, functions, 'crashRelease', 'undertaker');
    if (rollCall) others.standbyCounter = aliased(this, functions, 'standbyCounter', 'rollCall');
    if (others.standbyCounter && this.#alarms.noStandby && !this.#monitored.functions.standbyCounter) {
      throw synthesisError(
        this,
        'the alarm noStandby already exists and uses the metric Candidates. Pass `standbyCounter` to the constructor, in `functions`.',
      );
    }
    this.#heartbeaters.push(...heartbeaters);
    this.#monitored.functions = { ...this.#monitored.functions, ...others, heartbeaters: this.#heartbeaters };
    const { table, series = table ? 'both' : 'name', alarms } = this.#props;
    for (const fn of [...heartbeaters, ...Object.values(others)]) requestSeries(fn, series);
    for (const name of Object.keys(ALARMS) as (keyof typeof ALARMS)[]) this.#alarm(name);
    // The ticks of the user's own function are read by name, so another stack's could hide that they have stopped.
    const sharesTicks = !this.isByTable && alarms !== false && alarms?.noTick !== false;
    for (const fn of heartbeaters)
      this.watchFunction(fn, sharesTicks && !isBundled(fn) ? Duration.minutes(1) : undefined);
  }

  /**
   * Adds the alarms of a candidate function that has its own trigger. If it is in another stack, so are its alarms. In
   * another account, Region or stage it gets none.
   * @param invokedEvery the longest time between two invocations, for the alarm `notInvoked`. Default: no such alarm
   */
  watchFunction(fn: IFunction, invokedEvery?: Duration): void {
    if (invokedEvery !== undefined) this.#checkInterval(invokedEvery);
    const here = Stack.of(this);
    const there = Stack.of(fn);
    const differs = (one: string, other: string) => one !== other && ![one, other].every(Token.isUnresolved);
    if (differs(here.account, there.account) || differs(here.region, there.region)) return;
    // The function's stack usually depends on this one, so an alarm here would make a cycle.
    const isElsewhere = here !== there && !this.#heartbeaters.includes(fn);
    if (isElsewhere && Stage.of(this) !== Stage.of(fn)) return;
    const [parent, other] = isElsewhere ? [fn, this] : [this, fn];
    const id = `Candidate${other.node.addr.slice(-8)}`;
    const scope = parent.node.tryFindChild(id) ?? new Construct(parent, id);
    this.#watchesFunctions = true;
    this.#alarm('workFailed');
    const { candidateErrors } = this.#props.alarms || {};
    const { threshold, period, evaluationPeriods } = candidateErrors || {};
    const isTuned = (threshold ?? period ?? evaluationPeriods) !== undefined;
    const watched: WatchedFunction = { fn, invokedEvery };
    for (const name of ['candidateErrors', 'notInvoked'] as const) {
      const spec = CANDIDATE_ALARMS[name](watched);
      const alarm = spec && this.ensureAlarm(name, `Election ${this.election}`, spec, scope);
      if (alarm === undefined) continue;
      this.#alarms[name] ??= alarm;
      if (name === 'candidateErrors' && !isTuned && !isBundled(fn)) tolerateReturnedBatches(alarm, fn);
    }
  }

  /** @internal Called for a candidate that is elected for each run. A threshold that the user set keeps its meaning. */
  expectRuns(): void {
    const { flapping } = this.#props.alarms || {};
    if (!flapping || flapping.threshold === undefined) this.#monitored.electsPerRun = this.#isExpected('flapping');
  }

  #checkInterval(interval: Duration): void {
    const isKnown = typeof interval?.isUnresolved === 'function' && !interval.isUnresolved();
    if (isKnown && interval.toMilliseconds() <= LONGEST_INTERVAL.toMilliseconds()) return;
    throw synthesisError(
      this,
      `\`invokedEvery\` must be a Duration of at most ${LONGEST_INTERVAL.toHumanString()}, because an alarm looks back for a ` +
        `week at most, but is ${interval}. For a rarer job, use ScheduledJob.`,
    );
  }

  #metric(name: OwnMetricName, byTable: boolean, options: MetricOptions = {}, election = this.election): Metric {
    const dimensions = { [METRIC_DIMENSION]: election, ...tableDimension(byTable && this.#props.table) };
    return tenureMetric(name, dimensions, { statistic: { ...METRICS, ...WORK_METRICS }[name].statistic, ...options });
  }

  #readsByTable(name: OwnMetricName): boolean {
    const { series, alarms, candidatesExpected = 0 } = this.#props;
    if (series !== undefined) return this.isByTable;
    const noStandby = alarms ? alarms.noStandby : undefined;
    const threshold = noStandby ? (noStandby.threshold ?? 2) : 0;
    return isCompleteByTable(name, this.#monitored, Math.max(candidatesExpected, threshold));
  }

  protected dashboardContent(): DashboardContent {
    return electionDashboard(this.#monitored, this.#alarms);
  }

  /** Creates an alarm if it applies by default or the user configured it. */
  #alarm(name: keyof typeof ALARMS): void {
    const { alarms = {} } = this.#props;
    const isConfigured = alarms !== false && alarms[name] !== undefined;
    if (!isConfigured && !this.#isExpected(name)) return;
    const spec = ALARMS[name](this.#monitored);
    const alarm = spec && this.ensureAlarm(name, `Election ${this.election}`, spec);
    if (alarm === undefined) return;
    this.#alarms[name] = alarm;
    const queue = this.#queueOf(name);
    // An election that has the queue as its own keeps its alarm, even if it is created later.
    if (queue) ownersOf(name).set(queue, this);
  }

  #queueOf(name: ElectionAlarmName): IQueue | undefined {
    return name === 'deadLetters' || name === 'sharedDeadLetters' ? this.#monitored.queues[name] : undefined;
  }

  /** Whether an alarm applies by default. */
  #isExpected(name: keyof typeof ALARMS): boolean {
    // Elections share a dead-letter queue, and one alarm for it is enough.
    const queue = this.#queueOf(name);
    if (queue) return (QUEUE_ALARM_OWNERS.get(queue) ?? ownersOf(name).get(queue) ?? this) === this;
    if (name === 'workFailed') return this.#watchesFunctions;
    if (name === 'flapping') return resolveMode(this, this.#props.mode ?? 'always') !== 'scheduled';
    const { candidatesExpected } = this.#props;
    const candidates = candidatesExpected ?? this.#heartbeaters.length;
    // Servers report only through `meter()`, so without heartbeaters there may never be any data.
    if (name === 'noLeader') return candidates > 0 || this.#heartbeaters.length > 0;
    // A roster implies standbys.
    if (name === 'noStandby')
      return this.#monitored.functions.standbyCounter ? candidatesExpected !== 1 : candidates > 1;
    return true;
  }
}
