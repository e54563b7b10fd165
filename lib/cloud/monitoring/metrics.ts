/** Tenure's own metrics as CloudWatch objects. */

import { Metric, type MetricOptions } from 'aws-cdk-lib/aws-cloudwatch';
import { Duration } from 'aws-cdk-lib/core';
import { METRIC_NAMESPACE } from '../../names/metrics.js';

/** Splits a metric name into words: `TimeWithoutLeader` becomes `Time without leader`. */
export function labelOf(name: string): string {
  return name.replace(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}

/** A metric with a default period of one minute. `options` cannot override its namespace, name or dimensions. */
export function tenureMetric(
  metricName: string,
  dimensionsMap: Record<string, string>,
  options: MetricOptions,
): Metric {
  return new Metric({
    period: Duration.minutes(1),
    label: labelOf(metricName),
    ...options,
    namespace: METRIC_NAMESPACE,
    metricName,
    dimensionsMap,
  });
}
