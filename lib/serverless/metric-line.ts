/** Formats metrics in CloudWatch Embedded Metric Format (EMF). */
import { METRIC_NAMESPACE } from '../names/metrics.js';

/**
 * Returns an EMF object, which must be logged as JSON on a line of its own.
 * @param table the unit of each metric
 */
export function metricLine<Name extends string>(
  dimensions: Readonly<Record<string, string>>,
  table: Readonly<Record<Name, { readonly unit: string }>>,
  values: Readonly<Partial<Record<Name, number | readonly number[]>>>,
): object {
  const Metrics = (Object.keys(values) as Name[]).map((name) => ({ Name: name, Unit: table[name].unit }));
  const directive = { Namespace: METRIC_NAMESPACE, Dimensions: [Object.keys(dimensions)], Metrics };
  return { _aws: { Timestamp: Date.now(), CloudWatchMetrics: [directive] }, ...dimensions, ...values };
}
