/** Metrics, alarms and a dashboard for an election. */

import type { Alarm } from 'aws-cdk-lib/aws-cloudwatch';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import type { ILogGroup } from 'aws-cdk-lib/aws-logs';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import type { Construct, IConstruct } from 'constructs';
import { processWide } from '../../base/process-wide.js';
import type { AlarmName } from '../monitoring/alarm-names.js';
import type { AlarmsSettings } from '../monitoring/alarms.js';
import type { DashboardContent, MonitorOptions } from '../monitoring/monitor.js';
import { aliased } from '../shared/aliases.js';
import { checkInteger, checkName, synthesisError } from '../shared/errors.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { resolveTimings, type Timings } from '../shared/timings.js';
import { type Mode, resolveMode } from './mode.js';
import { ALARMS } from './monitoring/alarm-table.js';
import { electionDashboard } from './monitoring/dashboard.js';
import { ElectionMetrics } from './monitoring/metrics.js';
import type { MonitoredElection, MonitoredFunctions, MonitoredQueues } from './monitoring/monitored-parts.js';

/** Settings of an election's alarms and dashboard. */
export interface MonitoringOptions extends MonitorOptions {
  /** Tunes, disables or reroutes individual alarms. `false` disables all of them. Default: every alarm that applies. */
  readonly alarms?: false | AlarmsSettings;
  /**
   * The number of candidates of any kind. With one, the alarm `noStandby` is created only if you configure it. Default:
   * the number of heartbeaters, or more than one if there is a standby counter.
   */
  readonly candidatesExpected?: number;
}

/** The monitoring that owns the alarm of each dead-letter queue. */
const QUEUE_ALARM_OWNERS = processWide('watched-queues', () => new WeakMap<IQueue, IConstruct>());

/**
 * Properties of {@link Monitoring}. The timings must match the candidates', because thresholds and windows are derived
 * from them.
 */
export interface MonitoringProps extends MonitoringOptions, Timings {
  /** The name of the election, which is the only dimension of its metrics. */
  readonly election: string;
  /**
   * Default `always`. Mode `scheduled` elects every minute, so the alarm `flapping` is created only if you configure
   * it.
   */
  readonly mode?: Mode;
  /** The functions to show on the dashboard. More can be added later. Default: none. */
  readonly functions?: MonitoredFunctions;
  /** The queues to show on the dashboard. The alarm `deadLetters` needs the dead-letter queue. */
  readonly queues?: MonitoredQueues;
  /** The lease table. */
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
  readonly #alarms: Partial<Record<AlarmName, Alarm>> = {};
  readonly #heartbeaters: IFunction[] = [];
  readonly #monitored: MonitoredElection & {
    functions: MonitoredFunctions & { readonly heartbeaters: readonly IFunction[] };
  };
  readonly #props: MonitoringProps;

  constructor(scope: Construct, id: string, props: MonitoringProps) {
    super(scope, id, props, ALARMS);
    const { candidatesExpected, queues = {}, table, changes } = props;
    this.#props = props;
    this.election = checkName(this, 'an election', props.election);
    const mode = resolveMode(this, props.mode ?? 'always');
    if (candidatesExpected !== undefined) checkInteger(this, 'candidatesExpected', candidatesExpected, 0, 1_000_000);
    this.#monitored = {
      election: this.election,
      mode,
      timings: resolveTimings(this, props),
      metrics: this,
      functions: { heartbeaters: this.#heartbeaters },
      queues,
      table,
      changes,
    };
    this.addFunctions(props.functions ?? {});
  }

  /** The alarms that were created, by name. */
  get alarms(): Readonly<Partial<Record<AlarmName, Alarm>>> {
    return this.#alarms;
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
    for (const name of Object.keys(ALARMS) as AlarmName[]) this.#alarm(name);
  }

  protected dashboardContent(): DashboardContent {
    return electionDashboard(this.#monitored, this.#alarms);
  }

  /** Creates an alarm if it applies by default or the user configured it. */
  #alarm(name: AlarmName): void {
    const { alarms = {} } = this.#props;
    const isConfigured = alarms !== false && alarms[name] !== undefined;
    if (!isConfigured && !this.#isExpected(name)) return;
    const spec = ALARMS[name](this.#monitored);
    const alarm = spec && this.ensureAlarm(name, `Election ${this.election}`, spec);
    if (alarm === undefined) return;
    this.#alarms[name] = alarm;
    const { deadLetters } = this.#monitored.queues;
    if (name === 'deadLetters' && deadLetters) QUEUE_ALARM_OWNERS.set(deadLetters, this);
  }

  /** Whether an alarm applies by default. */
  #isExpected(name: AlarmName): boolean {
    // Elections share a dead-letter queue, and one alarm for it is enough.
    const { deadLetters } = this.#monitored.queues;
    if (name === 'deadLetters' && deadLetters) return (QUEUE_ALARM_OWNERS.get(deadLetters) ?? this) === this;
    if (name === 'flapping') return this.#monitored.mode !== 'scheduled';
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
