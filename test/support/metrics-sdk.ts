/** OpenTelemetry's SDK for tests of metrics. */
import {
  AggregationTemporality,
  InMemoryMetricExporter,
  MeterProvider,
  type MetricData,
  PeriodicExportingMetricReader,
} from '@opentelemetry/sdk-metrics';
import { onTestFinished } from 'vitest';

/** The SDK with its in-memory exporter. */
export function startSdk() {
  const exporter = new InMemoryMetricExporter(AggregationTemporality.CUMULATIVE);
  const reader = new PeriodicExportingMetricReader({ exporter, exportIntervalMillis: 3_600_000 });
  const meterProvider = new MeterProvider({ readers: [reader] });
  onTestFinished(() => meterProvider.shutdown());
  const exported = async (): Promise<MetricData[]> => {
    exporter.reset();
    await reader.forceFlush();
    return exporter.getMetrics().flatMap(({ scopeMetrics }) => scopeMetrics.flatMap((scope) => scope.metrics));
  };
  const value = async (name: string, wanted: Record<string, string> = {}) => {
    const points = (await exported()).find(({ descriptor }) => descriptor.name === name)?.dataPoints ?? [];
    return points.find(({ attributes }) => Object.entries(wanted).every(([k, v]) => attributes[k] === v))?.value;
  };
  return { meterProvider, exported, value };
}
