/**
 * JSON logs and Embedded Metric Format (EMF) metrics for the functions. Written by hand, because a library would add a
 * tenth to a candidate's cold start, which is part of its failover time.
 */
import { isError } from '../base/errors.js';
import { escapeInvisible } from '../base/plain-text.js';
import { fieldOf, guarded, isObject } from '../base/thrown.js';
import { ENVIRONMENT } from '../names/environment.js';
import { dropsInfo } from '../names/log-levels.js';
import { METRIC_DIMENSION, METRIC_UNITS, type OwnMetricName } from '../names/metrics.js';
import { loggedError } from './logged-error.js';
import { metricLine, type SeriesOfTable, seriesOf } from './metric-line.js';
import type { MetricSink } from './metric-sink.js';

/** EMF's limit on the values of one metric per line. */
const MAX_VALUES = 100;

/** Writes one log line with a message and additional fields. */
type LogMethod = (message: string, more?: object) => void;

export interface Logger {
  readonly info: LogMethod;
  readonly warn: LogMethod;
  readonly error: LogMethod;
}

/** Bypasses `console`, to which Lambda adds a timestamp and a request id. EMF requires the whole line to be JSON. */
const write = (text: string): void => void process.stdout.write(text);

const textOf = (line: object): string => `${JSON.stringify(readable(line, []))}\n`;

/** The maximum length of a logged string. Some strings come from candidates. */
const MAX_CHARS = 4_000;

/** Keeps line feeds for stack traces; JSON escapes them. */
const sanitize = (text: string): string => text.slice(0, MAX_CHARS).split('\n').map(escapeInvisible).join('\n');

const MAX_DEPTH = 12;

/**
 * A copy for JSON, in which untrusted strings are safe to display and errors have only their standard fields. It calls
 * no `toJSON()` but that of a date, and leaves out what is circular or cannot be read.
 */
function readable(value: unknown, parents: readonly object[]): unknown {
  if (typeof value === 'string') return sanitize(value);
  if (typeof value === 'bigint') return String(value);
  if (!isObject(value)) return typeof value === 'function' ? undefined : value;
  if (parents.includes(value) || parents.length > MAX_DEPTH) return undefined;
  const within = (part: unknown) => readable(part, [...parents, value]);
  return guarded(() => {
    if (value instanceof Date) return value.toJSON();
    if (Array.isArray(value)) return value.map(within);
    const fields = isError(value) ? (loggedError(value) as object) : value;
    return Object.fromEntries(Object.keys(fields).map((name) => [name, within(fieldOf(fields, name))]));
  });
}

/**
 * Its methods never throw. The field `error` takes whatever was thrown.
 * @param service the function's name in its log lines
 */
export function loggerOf(service: string): Logger {
  const at =
    (level: string): LogMethod =>
    (message, more) =>
      write(logLine(service, level, message, more));
  return { info: at('INFO'), warn: at('WARN'), error: at('ERROR') };
}

/** The text that a logger writes. */
export function logLine(service: string, level: string, message: string, more: object = {}): string {
  const thrown = 'error' in more && more.error !== undefined && { error: loggedError(more.error) };
  return textOf({ ...more, ...thrown, level, message, timestamp: new Date().toISOString(), service });
}

/** Writes one line of metrics. */
export function writeMetrics<Name extends string>(...metrics: Parameters<typeof metricLine<Name>>): void {
  write(metricsText(metricLine(...metrics)));
}

/**
 * Lambda counts a line as INFO unless it has a level and a timestamp. If the function's log level would drop it, and so its
 * metrics, it gets the lowest level that passes.
 */
export function metricsText(line: object, at = Date.now()): string {
  const level = (process.env.AWS_LAMBDA_LOG_LEVEL ?? process.env[ENVIRONMENT.logLevel])?.toUpperCase();
  return textOf(dropsInfo(level) ? { ...line, level, timestamp: new Date(at).toISOString() } : line);
}

/** A sink that also takes the metrics that users' sinks never receive. */
export interface OwnSink extends MetricSink {
  add(name: OwnMetricName, value: number): void;
}

const sinks = new Map<string, OwnSink>();

/** Returns the sink for an election's metrics. */
export function sinkOf(election: string): OwnSink {
  const sink = sinks.get(election) ?? makeSink(election, seriesOf());
  sinks.set(election, sink);
  return sink;
}

/** Returns a new sink, which the caller must flush. */
export function makeSink(election: string, own: SeriesOfTable | undefined): OwnSink {
  const kept = new Map<OwnMetricName, number[]>();
  // Unless the series were chosen, the alarm reads failures by table, and `monitoring.metric()` by name.
  const ofFailures = own && !process.env[ENVIRONMENT.metricSeries] ? { ...own, series: 'both' as const } : own;
  const dimensions = { [METRIC_DIMENSION]: election };
  const flush = () => {
    const { WorkFailed, ...others } = Object.fromEntries(kept);
    if (Object.keys(others).length > 0) writeMetrics<OwnMetricName>(dimensions, METRIC_UNITS, others, own);
    if (WorkFailed) writeMetrics<OwnMetricName>(dimensions, METRIC_UNITS, { WorkFailed }, ofFailures);
    kept.clear();
  };
  const add = (name: OwnMetricName, value: number) => {
    const values = kept.get(name) ?? [];
    kept.set(name, values);
    if (values.push(value) === MAX_VALUES) flush();
  };
  return { add, flush };
}
