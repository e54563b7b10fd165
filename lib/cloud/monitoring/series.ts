/**
 * Which series the functions and gateways emit. A series by name alone mixes all stacks of an account and Region that use
 * the name. A series by table is a stack's own, but only emitters that were told to write it do.
 */
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda';
import { Lazy } from 'aws-cdk-lib/core';
import type { Construct, IConstruct } from 'constructs';
import { processWide } from '../../base/process-wide.js';
import { ENVIRONMENT } from '../../names/environment.js';
import { isMetricSeries, METRIC_SERIES, type MetricSeries, TABLE_DIMENSION } from '../../names/metrics.js';
import { show, synthesisError } from '../shared/errors.js';

/** The functions that are bundled from this package, and the series that their readers have asked for. */
const REQUESTS = processWide('metric-series', () => new WeakMap<IConstruct, Set<MetricSeries>>());

/** Marks a function as bundled from this package, so that it can emit any series. */
export function markAsBundled(fn: LambdaFunction): void {
  REQUESTS.set(fn, new Set());
}

export const isBundled = (fn: IConstruct): boolean => REQUESTS.has(fn);

/** Makes a bundled function emit these series. One that several elections share emits all that any of them needs. */
export function requestSeries(fn: IConstruct | undefined, series: MetricSeries): void {
  const requests = fn && REQUESTS.get(fn);
  if (requests === undefined) return;
  const produce = () => (requests.size === 1 ? [...requests][0] : 'both');
  if (requests.size === 0) (fn as LambdaFunction).addEnvironment(ENVIRONMENT.metricSeries, Lazy.string({ produce }));
  requests.add(series);
}

/** @throws Error unless the option is omitted or known */
export function checkSeries(scope: Construct, series: unknown): void {
  if (series === undefined || isMetricSeries(series)) return;
  throw synthesisError(scope, `\`series\` must be one of ${METRIC_SERIES.join(', ')}, but is ${show(series)}.`);
}

/** The dimension that makes a series one stack's own. Without a table there is none. */
export const tableDimension = (table: { readonly tableName: string } | undefined | false): Record<string, string> =>
  table ? { [TABLE_DIMENSION]: table.tableName } : {};

/** Tells the readers of a dashboard that it may show other stacks' data. */
export const SHARED_NOTE =
  ' Some graphs include other stacks that use this name: see docs/reference/monitoring.md#several-stacks-with-one-name.';
