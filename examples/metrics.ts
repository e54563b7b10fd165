/** Emits the same metrics from a server as the functions do: one EMF line a minute on standard output. */
// #region metrics
import { Metrics } from '@aws-lambda-powertools/metrics';
import type { Election } from 'tenure';
import { METRICS, meter } from 'tenure/lambda';

/** @returns a function that ends the reporting */
export function report(election: Election): () => void {
  const metrics = new Metrics({ namespace: 'Tenure' });
  metrics.clearDefaultDimensions();
  metrics.setDefaultDimensions({ Election: election.name });
  return meter(election, {
    add: (name, value) => void metrics.addMetric(name, METRICS[name].unit, value),
    flush: () => {
      if (metrics.hasStoredMetrics()) metrics.publishStoredMetrics();
    },
  });
}
// #endregion
