/**
 * The election metrics, shared by the functions, the dashboard and the alarms. `Election` is their only dimension,
 * because a dimension for the holder would create a billed metric for each candidate.
 */
export const METRIC_NAMESPACE = 'Tenure';
export const METRIC_DIMENSION = 'Election';

/** The definition of a metric. */
export interface Metric {
  readonly unit: 'Milliseconds' | 'Count' | 'None';
  /** The CloudWatch statistic to aggregate it with. */
  readonly statistic: 'Maximum' | 'Minimum' | 'Sum' | 'p99';
  /** A description for the dashboard and the docs. */
  readonly label: string;
  /** The component that emits it. `roll call` is the standby counter. */
  readonly emitter: 'candidate' | 'publisher' | 'candidate or publisher' | 'watchdog' | 'roll call' | 'any function';
}

/** The metrics that candidates and functions emit: namespace `Tenure`, dimension `Election`. */
export const METRICS = {
  LeaderSeen: {
    unit: 'Count',
    statistic: 'Maximum',
    label: 'A candidate led, or saw a leader (1), or saw none (0)',
    emitter: 'candidate',
  },
  Candidates: {
    unit: 'Count',
    statistic: 'Sum',
    label: 'Candidates that were active within the minute',
    emitter: 'candidate',
  },
  Standbys: {
    unit: 'Count',
    // One count a minute. A second one means that the counter was invoked by hand.
    statistic: 'Maximum',
    label: 'Live candidates on the roster that are not leading',
    emitter: 'roll call',
  },
  Ticks: { unit: 'Count', statistic: 'Sum', label: 'Minute ticks that woke a heartbeater', emitter: 'candidate' },
  HeartbeatLatency: {
    unit: 'Milliseconds',
    statistic: 'p99',
    label: 'Round-trip time of a heartbeat',
    emitter: 'candidate',
  },
  LeaseLeft: {
    unit: 'Milliseconds',
    statistic: 'Minimum',
    label: 'Time left of the lease when a heartbeat was sent',
    emitter: 'candidate',
  },
  UnknownOutcomes: {
    unit: 'Count',
    statistic: 'Sum',
    label: 'Writes whose outcome is unknown',
    emitter: 'candidate',
  },
  RefusedFencedWrites: {
    unit: 'Count',
    statistic: 'Sum',
    label: 'Writes of a deposed leader that the fence rejected',
    emitter: 'candidate',
  },
  TermFell: {
    unit: 'Count',
    statistic: 'Maximum',
    label: 'The term decreased: the table was restored, replaced or edited',
    emitter: 'candidate or publisher',
  },
  Term: { unit: 'None', statistic: 'Maximum', label: 'The term, which is the fencing token', emitter: 'publisher' },
  Elections: { unit: 'Count', statistic: 'Sum', label: 'Leaders elected, excluding relays', emitter: 'publisher' },
  Relays: {
    unit: 'Count',
    statistic: 'Sum',
    label: 'Hand-overs from one invocation to the next of the same candidate',
    emitter: 'publisher',
  },
  Expirations: {
    unit: 'Count',
    statistic: 'Sum',
    label: 'Leaders whose lease expired, or that crashed',
    emitter: 'publisher',
  },
  TimeWithoutLeader: {
    unit: 'Milliseconds',
    statistic: 'Maximum',
    label: 'Time from the release or expiry of the lease to the next leader',
    emitter: 'publisher',
  },
  FailoverTime: {
    unit: 'Milliseconds',
    statistic: 'Maximum',
    label: 'Time from the last heartbeat of a lost leader to the next leader',
    emitter: 'publisher',
  },
  EarlyNotices: {
    unit: 'Count',
    statistic: 'Sum',
    label: 'Expiry timers that arrived too early and were discarded',
    emitter: 'watchdog',
  },
  Malformed: {
    unit: 'Count',
    statistic: 'Sum',
    label: 'Messages, records and events that were sent to the dead-letter queue',
    emitter: 'any function',
  },
} as const satisfies Record<string, Metric>;

/** The name of a metric. */
export type MetricName = keyof typeof METRICS;
