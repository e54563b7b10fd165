/** The part of OpenTelemetry's API to which elections, locks and pools report. */

export type Attributes = Readonly<Record<string, string>>;

export interface InstrumentOptions {
  readonly description: string;
  readonly unit: string;
  readonly advice?: { readonly explicitBucketBoundaries: number[] };
}

export interface Counter {
  add(value: number, attributes: Attributes): void;
}

export interface Recorder {
  record(value: number, attributes: Attributes): void;
}

/** The part of OpenTelemetry's `Meter` that Tenure uses. */
export interface Meter {
  createCounter(name: string, options: InstrumentOptions): Counter;
  createUpDownCounter(name: string, options: InstrumentOptions): Counter;
  createGauge(name: string, options: InstrumentOptions): Recorder;
  createHistogram(name: string, options: InstrumentOptions): Recorder;
}

/** Bounds the cardinality, because an agent's clients choose the names. All other attributes have fixed values. */
const MAX_NAMES = 1_000;
/** Stands for all further names. No election or lock can have this name. */
export const OTHER = '(other)';

/**
 * Returns a function that keeps the first `max` names that it is given, and replaces all further ones with `(other)`.
 * A name counts once for each kind with which it is given.
 */
export function boundedNames(max = MAX_NAMES): (name: string, kind?: string) => string {
  const names = new Set<string>();
  return (name, kind = '') => {
    const id = `${kind} ${name}`;
    if (names.size < max) names.add(id);
    return names.has(id) ? name : OTHER;
  };
}
