/** The watch over an election: metrics, alarms and a dashboard, all from the one table of metrics in lib/names. */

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
import { checkName, checkWhole, refusal } from '../shared/errors.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { resolveTimings, type Timings } from '../shared/timings.js';
import { type Mode, resolveMode } from './mode.js';
import { ALARMS } from './monitoring/alarm-table.js';
import { electionDashboard } from './monitoring/dashboard.js';
import { ElectionMetrics } from './monitoring/metrics.js';
import type { MonitoredElection, MonitoredFunctions, MonitoredQueues } from './monitoring/monitored-parts.js';

/** Settings of an election's alarms and dashboard. */
export interface MonitoringOptions extends MonitorOptions {
  /** Tunes single alarms, leaves them out, or sends them elsewhere. `false`: no alarms. Default: all that apply here. */
  readonly alarms?: false | AlarmsSettings;
  /**
   * How many candidates stand, functions and others. With only one, no standby is expected, and there is no alarm
   * noStandby unless you set it. Default: the number of heartbeaters; with a roll call, more than one.
   */
  readonly candidatesExpected?: number;
}

/** Which monitoring has the alarm of a queue of dead letters. */
const WATCHED = processWide('watched-queues', () => new WeakMap<IQueue, IConstruct>());

/** The timings are those of the candidates: thresholds and windows are computed from them. */
export interface MonitoringProps extends MonitoringOptions, Timings {
  /** The election to watch. Its name is the one dimension of the metrics. */
  readonly election: string;
  /** Default `always`. In `duty`, an election a minute is normal: no alarm flapping unless you set it. */
  readonly mode?: Mode;
  /** The functions whose health is shown. Default: none; they can be added later. */
  readonly functions?: MonitoredFunctions;
  /** The queues whose health is shown; the alarm `deadLetters` needs the second. */
  readonly queues?: MonitoredQueues;
  /** The table of the elections. */
  readonly table?: ILeaseTable;
  /** The log group of the publisher: the leader, since when it leads and why it changed are read from it. */
  readonly changes?: ILogGroup;
}

/**
 * Metrics, alarms and a dashboard for one election. For the alarms noLeader, noStandby and noTick silence is bad:
 * they ring after a first deployment until the first tick has come, which takes a minute or two. CloudWatch looks a few
 * periods further back before it takes missing values for silence.
 *
 * A candidate that is a server reports by `meter()`. Without it, switch off noLeader and noStandby if no function stands.
 * If candidates are on a roster, a `StandbyCounter` counts the standbys, and noStandby depends on its count.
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
  /** The election that is watched. */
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
    if (candidatesExpected !== undefined) checkWhole(this, 'candidatesExpected', candidatesExpected, 0, 1_000_000);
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

  /** The existing alarms, by their names. */
  get alarms(): Readonly<Partial<Record<AlarmName, Alarm>>> {
    return this.#alarms;
  }

  /** Watches more functions: heartbeaters are added to the present ones, any other replaces the present one of its kind. */
  addFunctions(functions: MonitoredFunctions): void {
    const { heartbeaters = [], undertaker, rollCall, ...others } = functions;
    if (undertaker) others.crashRelease = aliased(this, functions, 'crashRelease', 'undertaker');
    if (rollCall) others.standbyCounter = aliased(this, functions, 'standbyCounter', 'rollCall');
    if (others.standbyCounter && this.#alarms.noStandby && !this.#monitored.functions.standbyCounter) {
      throw refusal(
        this,
        'the alarm noStandby exists already, and counts signs of life: pass `standbyCounter` with the first `functions`.',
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
    if (name === 'deadLetters' && deadLetters) WATCHED.set(deadLetters, this);
  }

  /** Whether an alarm makes sense here by default. */
  #isExpected(name: AlarmName): boolean {
    // Elections share the queue of dead letters: one alarm for it is enough.
    const { deadLetters } = this.#monitored.queues;
    if (name === 'deadLetters' && deadLetters) return (WATCHED.get(deadLetters) ?? this) === this;
    if (name === 'flapping') return this.#monitored.mode !== 'scheduled';
    const { candidatesExpected } = this.#props;
    const candidates = candidatesExpected ?? this.#heartbeaters.length;
    // Servers report only if they use a meter: without heartbeaters, there may be nothing but silence.
    if (name === 'noLeader') return candidates > 0 || this.#heartbeaters.length > 0;
    // With a line of succession, a standby is expected.
    if (name === 'noStandby')
      return this.#monitored.functions.standbyCounter ? candidatesExpected !== 1 : candidates > 1;
    return true;
  }
}
