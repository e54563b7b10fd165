/**
 * Prometheus's text format, for every `/metrics` route. The client libraries of Prometheus and OpenTelemetry are not
 * used, because each would make `@opentelemetry/api` a dependency of all users.
 */
import type { Attributes, Counter, InstrumentOptions, Meter, Recorder } from '../../base/meter.js';

interface Sample {
  /** Follows the family's name, as `_sum` does. */
  readonly suffix?: string;
  readonly labels?: Attributes;
  value: number;
}

export interface MetricFamily {
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** One line without backslashes. */
  readonly help?: string;
  readonly samples: readonly Sample[];
}

export function metricsResponse(families: readonly MetricFamily[]): Response {
  const lines = families.flatMap(({ name, type, help, samples }) => [
    ...(help === undefined ? [] : [`# HELP ${name} ${help}\n`]),
    `# TYPE ${name} ${type}\n`,
    ...samples.map(({ suffix = '', labels = {}, value }) => `${name}${suffix}${labelsText(labels)} ${value}\n`),
  ]);
  return new Response(lines.join(''), { headers: { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' } });
}

function labelsText(labels: Attributes): string {
  const escaped = (value: string) => value.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n');
  const pairs = Object.entries(labels).map(([key, value]) => `${underscored(key)}="${escaped(value)}"`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}

const underscored = (name: string): string => name.replaceAll('.', '_');

/** Keeps measurements in memory, under the names into which OpenTelemetry's specification translates them. */
export class PrometheusMeter implements Meter {
  readonly #families: (() => MetricFamily)[] = [];

  families(): MetricFamily[] {
    return this.#families.map((collect) => collect());
  }

  createCounter(name: string, options: InstrumentOptions): Counter {
    return this.#sum('counter', name, options);
  }

  createUpDownCounter(name: string, options: InstrumentOptions): Counter {
    return this.#sum('gauge', name, options);
  }

  createGauge(name: string, options: InstrumentOptions): Recorder {
    const seriesOf = this.#register('gauge', name, options, (labels) => [{ labels, value: 0 }]);
    return {
      record(value, attributes) {
        seriesOf(attributes)[0]!.value = value;
      },
    };
  }

  createHistogram(name: string, options: InstrumentOptions): Recorder {
    const bounds = options.advice?.explicitBucketBoundaries ?? [];
    const seriesOf = this.#register('histogram', name, options, (labels) => [
      ...[...bounds, '+Inf'].map((le) => ({ suffix: '_bucket', labels: { ...labels, le: `${le}` }, value: 0 })),
      { suffix: '_count', labels, value: 0 },
      { suffix: '_sum', labels, value: 0 },
    ]);
    return {
      record(value, attributes) {
        for (const [n, sample] of seriesOf(attributes).entries()) {
          if (sample.suffix === '_sum') sample.value += value;
          else if (value <= (bounds[n] ?? Number.POSITIVE_INFINITY)) sample.value += 1;
        }
      },
    };
  }

  #sum(type: 'counter' | 'gauge', name: string, options: InstrumentOptions): Counter {
    const seriesOf = this.#register(type, name, options, (labels) => [{ labels, value: 0 }]);
    return {
      add(value, attributes) {
        seriesOf(attributes)[0]!.value += value;
      },
    };
  }

  /** @returns a function that finds or creates the samples for a set of attributes */
  #register(
    type: MetricFamily['type'],
    instrument: string,
    { description, unit }: InstrumentOptions,
    create: (labels: Attributes) => Sample[],
  ): (attributes: Attributes) => Sample[] {
    const name = `${underscored(instrument)}${unit === 's' ? '_seconds' : ''}${type === 'counter' ? '_total' : ''}`;
    const series = new Map<string, Sample[]>();
    this.#families.push(() => ({ name, type, help: description, samples: [...series.values()].flat() }));
    return (attributes) => {
      const key = labelsText(attributes);
      if (!series.has(key)) series.set(key, create(attributes));
      return series.get(key)!;
    };
  }
}
