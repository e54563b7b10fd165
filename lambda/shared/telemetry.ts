/**
 * Logs and metrics of the functions: lines of JSON, and metrics within them in CloudWatch's embedded metric format (EMF).
 * By hand, because a candidate's start is part of its failover, and a library for this takes a tenth of it.
 */
import { visible } from '../../lib/base/plain-text.js';
import { ENVIRONMENT } from '../../lib/names/environment.js';
import { METRIC_DIMENSION, METRICS, type MetricName } from '../../lib/names/metrics.js';
import type { MetricSink } from '../../lib/serverless/meter.js';
import { metricLine } from '../../lib/serverless/metric-line.js';

/** EMF takes this many values of a metric in one line. */
const MAX_VALUES = 100;

/** Writes one line: a message, and what belongs to it. */
type Say = (message: string, more?: object) => void;

export interface Logger {
  readonly info: Say;
  readonly warn: Say;
  readonly error: Say;
}

/** Past `console`, into whose lines Lambda writes a time and a request id: a line is whole JSON, or no metric. */
const write = (line: object): void => void process.stdout.write(`${JSON.stringify(line, readable)}\n`);

/** No text in a line of a log is longer: what candidates have written is among them. */
const MOST_CHARS = 4_000;

/** JSON writes line feeds as text, and a stack keeps them. */
const logged = (text: string): string => text.slice(0, MOST_CHARS).split('\n').map(visible).join('\n');

/** Lines are safe to show, whatever they quote. An error has no fields that JSON would show. */
function readable(_key: string, value: unknown): unknown {
  if (typeof value === 'string') return logged(value);
  if (typeof value === 'bigint') return String(value);
  if (!(value instanceof Error)) return value;
  const { name, message, stack, cause } = value;
  return { ...value, name, message, stack, ...(cause !== undefined && { cause }) };
}

/** @param service the name of the function in its log lines */
export function loggerOf(service: string): Logger {
  const at =
    (level: string): Say =>
    (message, more) =>
      write({ ...more, level, message, timestamp: new Date().toISOString(), service });
  return { info: at('INFO'), warn: at('WARN'), error: at('ERROR') };
}

/** Writes one line of metrics. */
export function writeMetrics<Name extends string>(...metrics: Parameters<typeof metricLine<Name>>): void {
  write(metricLine(...metrics));
}

const sinks = new Map<string, MetricSink>();

/** Where an election's metrics go. */
export function sinkOf(election: string): MetricSink {
  const sink = sinks.get(election) ?? makeSink(election);
  sinks.set(election, sink);
  return sink;
}

function makeSink(election: string): MetricSink {
  const kept = new Map<MetricName, number[]>();
  const flush = () => {
    if (kept.size === 0) return;
    writeMetrics({ [METRIC_DIMENSION]: election }, METRICS, Object.fromEntries(kept));
    kept.clear();
  };
  const add = (name: MetricName, value: number) => {
    const values = kept.get(name) ?? [];
    kept.set(name, values);
    if (values.push(value) === MAX_VALUES) flush();
  };
  return { add, flush };
}

/** Malformed input cannot be attributed to the election that it names: it is counted for the function's own election. */
export const ownSink = (): MetricSink => sinkOf(process.env[ENVIRONMENT.election] ?? 'unknown');
