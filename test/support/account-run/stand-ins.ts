/** Stand-ins for CloudWatch and ECS, with the replies that the SDK's models describe. */
import type { Call } from '../../e2e/aws/account/checking.js';

type Operations = Readonly<Record<string, (input: never) => object>>;

const callOf =
  (operations: Operations): Call =>
  async <T>(_: string, operation: string, input: object) =>
    operations[operation]!(input as never) as T;

export interface StandInAlarm {
  readonly metric: string;
  readonly of: string;
  /** Its states, each with the epoch ms from which it holds. */
  readonly states: readonly (readonly [at: number, state: 'OK' | 'ALARM'])[];
}

/** Each page of history has one item. */
export function alarmsStandIn(alarms: Readonly<Record<string, StandInAlarm>>): Call {
  const past = (name: string) => alarms[name]!.states.filter(([at]) => at <= Date.now()).toReversed();
  return callOf({
    DescribeAlarms: () => ({
      MetricAlarms: Object.entries(alarms).map(([AlarmName, { metric, of }]) => ({
        AlarmName,
        MetricName: metric,
        Dimensions: [{ Name: 'Election', Value: of }],
        StateValue: past(AlarmName)[0]?.[1] ?? 'INSUFFICIENT_DATA',
      })),
    }),
    DescribeAlarmHistory({ AlarmName, NextToken = '0' }: { AlarmName: string; NextToken?: string }) {
      const items = past(AlarmName).map(([at, stateValue]) => ({
        Timestamp: at / 1_000,
        HistoryData: JSON.stringify({ version: '1.0', newState: { stateValue, stateReason: 'Threshold Crossed' } }),
      }));
      const next = Number(NextToken) + 1;
      return { AlarmHistoryItems: items.slice(next - 1, next), ...(next < items.length && { NextToken: `${next}` }) };
    },
  });
}

export interface DashboardFaults {
  readonly withoutData?: string;
  readonly forbidden?: string;
  /** A log query with this text ends as `Failed`. */
  readonly failing?: string;
  /** A log query with this text returns an earlier leader. */
  readonly stale?: string;
}

interface MetricQuery {
  readonly Id: string;
  readonly MetricStat: { readonly Metric: { readonly MetricName: string } };
}

/** Data arrives after two minutes, and a log query is running at its first poll. */
export function dashboardStandIn(DashboardBody: string, holder: string, faults: DashboardFaults): Call {
  const arrivesAt = Date.now() + 120_000;
  const queries: { text: string; polls: number }[] = [];
  return callOf({
    GetDashboard: () => ({ DashboardBody }),
    GetMetricData: ({ MetricDataQueries }: { MetricDataQueries: MetricQuery[] }) => ({
      MetricDataResults: MetricDataQueries.map(({ Id, MetricStat: { Metric } }) => ({
        Id,
        StatusCode: Metric.MetricName === faults.forbidden ? 'Forbidden' : 'Complete',
        Values: Date.now() < arrivesAt || Metric.MetricName === faults.withoutData ? [] : [0],
      })),
    }),
    StartQuery({ queryString, logGroupNames }: { queryString: string; logGroupNames: string[] }) {
      if (logGroupNames.length === 0 || !queryString.startsWith('fields ')) throw new Error('MalformedQueryException');
      return { queryId: String(queries.push({ text: queryString, polls: 0 }) - 1) };
    },
    GetQueryResults({ queryId }: { queryId: string }) {
      const query = queries[Number(queryId)]!;
      const has = (text?: string) => text !== undefined && query.text.includes(text);
      if (query.polls++ === 0) return { status: 'Running', results: [] };
      if (has(faults.failing)) return { status: 'Failed', results: [] };
      const value = has(faults.stale) ? 'earlier' : holder;
      return { status: 'Complete', results: Date.now() < arrivesAt ? [] : [[{ field: 'holder', value }]] };
    },
  });
}

/** A cluster whose tasks take a minute to stop. */
export class ClusterStandIn {
  status = 'ACTIVE';
  /** When each task has stopped. */
  readonly tasks = new Map<string, number>();
  /** How many deletions meet a task that a tick has just started. */
  lateTasks = 0;

  start(): void {
    this.tasks.set(`task-${this.tasks.size}`, Number.POSITIVE_INFINITY);
  }

  #having(desiredStatus: string): string[] {
    const wanted = desiredStatus === 'STOPPED';
    return [...this.tasks].filter(([, at]) => Number.isFinite(at) === wanted).map(([task]) => task);
  }

  readonly call = callOf({
    DescribeClusters: () => ({ clusters: [{ status: this.status }] }),
    ListTasks: ({ desiredStatus }: { desiredStatus: string }) => ({ taskArns: this.#having(desiredStatus) }),
    StopTask: ({ task }: { task: string }) => {
      this.tasks.set(task, Date.now() + 60_000);
      return {};
    },
    DescribeTasks: ({ tasks }: { tasks: string[] }) => ({
      tasks: tasks.map((task) => ({ lastStatus: this.tasks.get(task)! <= Date.now() ? 'STOPPED' : 'DEPROVISIONING' })),
    }),
    DeleteCluster: () => {
      if (this.status === 'INACTIVE') throw new Error('ClusterNotFoundException');
      if (this.lateTasks-- > 0) this.start();
      if (this.#having('RUNNING').length > 0) throw new Error('ClusterContainsTasksException');
      this.status = 'INACTIVE';
      return {};
    },
  });
}
