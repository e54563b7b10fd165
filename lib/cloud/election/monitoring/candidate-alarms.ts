/** The alarms of one candidate function. They read Lambda's own metrics, so they work whatever code it runs. */

import type { Alarm, CfnAlarm } from 'aws-cdk-lib/aws-cloudwatch';
import { CfnEventSourceMapping, type IFunction } from 'aws-cdk-lib/aws-lambda';
import { Aspects, Duration } from 'aws-cdk-lib/core';
import { type AlarmSpec, above, belowOrMissing, minutes } from '../../monitoring/alarms.js';
import { timeoutMinutesOf, windowMinutesOf } from '../../monitoring/late-metrics.js';

/** A function, and the longest time between two of its invocations if that is known. */
export interface WatchedFunction {
  readonly fn: IFunction;
  readonly invokedEvery?: Duration | undefined;
}

const MIN_WINDOW_MINUTES = 20;
const MIN_BATCH_PERIOD_MINUTES = 15;
const DAY_MINUTES = 1_440;
/** An alarm can look back for a week. */
export const LONGEST_INTERVAL = Duration.hours(7 * 24 - 1);

export const CANDIDATE_ALARMS = {
  candidateErrors: ({ fn }: WatchedFunction): AlarmSpec => ({
    metric: fn.metricErrors(),
    ...above(0),
    ...minutes(1, windowMinutesOf(fn, MIN_WINDOW_MINUTES)),
    describe: () =>
      `The candidate ${fn.functionName} failed recently: it threw, crashed, timed out or could not load. Other candidates take over, ` +
      "unless they fail too. FIRST read the function's log, which has the error and its stack. Runtime.OutOfMemory: raise its memory. " +
      'An error at start-up: check its bundle and its environment. AccessDenied: check its role.',
  }),

  notInvoked: ({ fn, invokedEvery }: WatchedFunction): AlarmSpec | undefined =>
    invokedEvery && {
      metric: fn.metricInvocations(),
      ...belowOrMissing(1),
      ...longerThan(invokedEvery, windowMinutesOf(fn, MIN_WINDOW_MINUTES)),
      describe: (_, when) =>
        `The candidate ${fn.functionName} was not invoked ${when}, so its work is not done unless another candidate does it. ` +
        'FIRST check that its schedule or rule is enabled, and may invoke it. THEN check whether the function is throttled.',
    },
} as const;

/**
 * Behind a queue or a stream, a healthy candidate fails an invocation to hand its batch back. If the function gets such a
 * trigger, the alarm fires only when all invocations fail, in two periods that each outlast the leader's.
 */
export function tolerateReturnedBatches(alarm: Alarm, fn: IFunction): void {
  const { namespace, dimensions } = fn.metricErrors().toMetricConfig().metricStat!;
  const period = 60 * Math.max(MIN_BATCH_PERIOD_MINUTES, timeoutMinutesOf(fn));
  const sumOf = (id: string, metricName: string) => ({
    id,
    returnData: false,
    metricStat: { metric: { namespace, metricName, dimensions }, period, stat: 'Sum' },
  });
  const isTrigger = (node: unknown) => node instanceof CfnEventSourceMapping && node.functionName === fn.functionName;
  Aspects.of(alarm).add({
    visit(node) {
      if (node !== alarm || !fn.stack.node.findAll().some(isTrigger)) return;
      const resource = alarm.node.defaultChild as CfnAlarm;
      for (const name of ['namespace', 'metricName', 'dimensions', 'period', 'statistic'] as const)
        resource[name] = undefined;
      const allFailed = { id: 'allFailed', expression: 'IF(errors >= invocations, 1, 0)' };
      resource.metrics = [allFailed, sumOf('errors', 'Errors'), sumOf('invocations', 'Invocations')];
      resource.evaluationPeriods = 2;
      resource.datapointsToAlarm = 2;
    },
  });
}

function longerThan(interval: Duration, lateMinutes: number): ReturnType<typeof minutes> {
  const count = Math.ceil(interval.toMinutes({ integral: false }));
  if (count + lateMinutes <= DAY_MINUTES) return minutes(count + lateMinutes);
  return { ...minutes(Math.ceil(count / 60) + 1), period: Duration.hours(1) };
}
