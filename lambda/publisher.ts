/** Publishes leadership and membership changes from the table's stream to the event bus, in order. */

import type { DynamoDBBatchResponse, DynamoDBStreamEvent } from 'aws-lambda';
import { ENVIRONMENT } from '../lib/names/environment.js';
import { METRIC_DIMENSION, METRIC_UNITS, TABLE_DIMENSION, WITHOUT_RUNS } from '../lib/names/metrics.js';
import { logCrashes } from '../lib/serverless/crashes.js';
import { electionOf, type LeadershipChange } from '../lib/serverless/leadership-event.js';
import { publishBatch } from '../lib/serverless/publishing.js';
import { loggerOf, sinkOf, writeMetrics } from '../lib/serverless/telemetry.js';
import { busOf } from './shared/bus.js';
import { deadLettersOf } from './shared/dead-letters.js';
import { required } from './shared/environment.js';

const logger = loggerOf('publisher');
logCrashes('publisher');
const sendDeadLetter = deadLettersOf('publisher', logger);
const deadLetter = (record: unknown, reason: string) => sendDeadLetter(record, reason, electionOf(record));
const put = busOf(required(ENVIRONMENT.bus), logger);
const failed = (what: string, error: unknown) => logger.error(what, { error: error as Error });

export const handler = async ({ Records }: DynamoDBStreamEvent): Promise<DynamoDBBatchResponse> => {
  const from = await publishBatch(Records, { put, count, deadLetter, failed });
  if (from === undefined) return { batchItemFailures: [] };
  return { batchItemFailures: [{ itemIdentifier: Records[from]?.dynamodb?.SequenceNumber ?? '' }] };
};

function count({ election, metrics, followsRun }: LeadershipChange): void {
  const sink = sinkOf(election);
  for (const [name, value] of metrics) sink.add(name, value);
  sink.flush();
  const isCounted = !followsRun && metrics.some(([name]) => name === 'Elections');
  if (!isCounted || process.env[ENVIRONMENT.metricWithoutRuns] !== 'true') return;
  const dimensions = { [METRIC_DIMENSION]: election, [TABLE_DIMENSION]: required(ENVIRONMENT.metricTable) };
  writeMetrics<'Elections'>({ ...dimensions, ...WITHOUT_RUNS }, METRIC_UNITS, { Elections: 1 });
}
