/**
 * Widgets for the health of queues, functions, the stream and the table. They use AWS's own metrics, which are free.
 */

import { type IMetric, type MetricOptions, type Row, Stats } from 'aws-cdk-lib/aws-cloudwatch';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import { Duration } from 'aws-cdk-lib/core';
import { graph, row, type WidgetFactory } from '../../monitoring/widgets.js';
import { candidateIdOf } from '../candidate-ids.js';
import type { MonitoredElection } from './monitored-parts.js';

const MINUTE = { period: Duration.minutes(1) };
const MAX = { ...MINUTE, statistic: Stats.MAXIMUM };

/** Queue depth and message age. */
export function queueGraphs({ queues: { notices, deadLetters } }: MonitoredElection): readonly WidgetFactory[] {
  if (notices === undefined && deadLetters === undefined) return [];
  const depth: IMetric[] = [];
  const age: IMetric[] = [];
  if (notices) {
    depth.push(notices.metricApproximateNumberOfMessagesDelayed({ ...MAX, label: 'Expiry timers pending' }));
    depth.push(notices.metricApproximateNumberOfMessagesVisible({ ...MAX, label: 'Expiry timers due' }));
    age.push(notices.metricApproximateAgeOfOldestMessage({ ...MAX, label: 'Notices' }));
  }
  if (deadLetters) {
    depth.push(deadLetters.metricApproximateNumberOfMessagesVisible({ ...MAX, label: 'Dead letters' }));
    age.push(deadLetters.metricApproximateAgeOfOldestMessage({ ...MAX, label: 'Dead letters' }));
  }
  return [graph('Queues: messages', { left: depth }), graph('Queues: age of the oldest message (s)', { left: age })];
}

/** Errors, throttles, duration and concurrency of the functions, and the publisher's stream lag. */
export function functionRows({ functions, leaderCheck }: MonitoredElection): readonly Row[] {
  const { publisher } = functions;
  const heartbeaters = functions.heartbeaters.map((one) => ({ name: candidateIdOf(one) ?? one.node.path, one }));
  const others = [
    ...named('Watchdog', functions.watchdog),
    ...named('Publisher', publisher),
    ...named('Crash release', functions.crashRelease),
    ...named('Standby counter', functions.standbyCounter),
    ...named('Leader check', leaderCheck),
  ];
  const all = [...heartbeaters, ...others];
  if (all.length === 0) return [];
  const of = (some: readonly Named[], make: (one: IFunction, options: MetricOptions) => IMetric, more: MetricOptions) =>
    some.map(({ name, one }) => make(one, { ...MINUTE, label: name, ...more }));
  const draws: WidgetFactory[] = [
    graph('Functions: errors', { left: of(all, (one, options) => one.metricErrors(options), {}) }),
    graph('Functions: throttles', { left: of(all, (one, options) => one.metricThrottles(options), {}) }),
  ];
  if (heartbeaters.length > 0) {
    draws.push(
      graph('Heartbeaters: concurrency', {
        left: of(heartbeaters, (one, options) => one.metric('ConcurrentExecutions', options), MAX),
      }),
      graph('Heartbeaters: max duration (ms)', {
        left: of(heartbeaters, (one, options) => one.metricDuration(options), MAX),
      }),
    );
  }
  if (others.length > 0) {
    draws.push(
      graph('Other functions: max duration (ms)', {
        left: of(others, (one, options) => one.metricDuration(options), MAX),
      }),
    );
  }
  if (publisher) {
    draws.push(
      graph('Stream: iterator age (ms)', {
        left: [publisher.metric('IteratorAge', { ...MAX, label: 'Publisher' })],
      }),
    );
  }
  // Three per row keeps titles and legends readable.
  return Array.from({ length: Math.ceil(draws.length / 3) }, (_, index) =>
    row(6, draws.slice(index * 3, index * 3 + 3)),
  );
}

/** Metrics of the whole table, across all of its elections. CloudWatch has none per item. */
export function tableRow({ table }: MonitoredElection): readonly Row[] {
  if (table === undefined) return [];
  const metric = (metricName: string, label: string) => table.table.metric(metricName, { ...SUM, label });
  return [
    row(6, [
      graph('Table: consumed capacity', {
        left: [metric('ConsumedWriteCapacityUnits', 'Written'), metric('ConsumedReadCapacityUnits', 'Read')],
      }),
      graph('Table: throttled', {
        left: [metric('WriteThrottleEvents', 'Writes'), metric('ReadThrottleEvents', 'Reads')],
      }),
      graph('Table: failed conditions (contention)', {
        left: [metric('ConditionalCheckFailedRequests', 'Refused')],
      }),
    ]),
  ];
}

const SUM = { ...MINUTE, statistic: Stats.SUM };

interface Named {
  readonly name: string;
  readonly one: IFunction;
}

/** Gives functions short legend labels. Their real names are long and share a prefix. */
const named = (name: string, one: IFunction | undefined): readonly Named[] => (one ? [{ name, one }] : []);
