/**
 * `tenure/opentelemetry`: the metrics of elections. Only this entry point needs `@opentelemetry/api`.
 * @module
 */
import { createNoopMeter, type MeterProvider, metrics } from '@opentelemetry/api';
import { badOption, checkKeys } from '../base/option-checks.js';
import { warnOnce } from '../base/warnings.js';
import { measureElections } from '../election/metrics.js';

/** Options of {@link instrumentElections}. */
export interface InstrumentationOptions {
  /** Receives the metrics. Default: the global meter provider at the time of the call. */
  readonly meterProvider?: MeterProvider | undefined;
}

/**
 * Records the [metrics](../../docs/operating/metrics.md) of every election that starts to campaign in this process from
 * now on, including those of clusters, pools and agents. Call it after the OpenTelemetry SDK has started, and before
 * the first campaign. A second call with the same provider has no further effect.
 *
 * @param options see {@link InstrumentationOptions}
 * @returns a function that stops recording
 * @throws TenureError `BadOption`
 * @example
 * instrumentElections();
 * await election.run(work);
 */
export function instrumentElections(options: InstrumentationOptions = {}): () => void {
  checkKeys('instrumentElections()', options, ['meterProvider']);
  const { meterProvider = metrics.getMeterProvider() } = options;
  if (typeof meterProvider?.getMeter !== 'function') {
    throw badOption('`meterProvider`', 'a MeterProvider of OpenTelemetry', meterProvider);
  }
  const meter = meterProvider.getMeter('tenure');
  if (meter === createNoopMeter()) {
    warnOnce(
      'instrumentElections() has no effect, because there is no meter provider. Start the OpenTelemetry SDK first, or ' +
        'pass `meterProvider`.',
      'NoEffect',
    );
  }
  return measureElections(meter);
}
