/** Consumes expiry timers and expires the leases of dead leaders. */

import type { SQSBatchResponse, SQSEvent, SQSRecord } from 'aws-lambda';
import { DynamoDBClient } from '#dynamodb';
import { realClock } from '../lib/base/clock.js';
import { isTenureError } from '../lib/base/errors.js';
import { leaseClientConfig } from '../lib/dynamo/client.js';
import { DynamoLeaseStore } from '../lib/lease/dynamodb.js';
import { electionPlace } from '../lib/lease/key.js';
import { resolveTimings } from '../lib/lease/timing.js';
import { ENVIRONMENT } from '../lib/names/environment.js';
import { type DueNotice, heed, parseNotice } from '../lib/serverless/watchdog.js';
import { deadLettersOf } from './shared/dead-letters.js';
import { required } from './shared/environment.js';
import { loggerOf, sinkOf } from './shared/telemetry.js';

/** The timeout of one request. It is well within the function's timeout, because a batch is handled concurrently. */
const REQUEST_MS = 4_000;

const logger = loggerOf('watchdog');
const bury = deadLettersOf('watchdog', logger);
const client = new DynamoDBClient(leaseClientConfig(REQUEST_MS));
const table = required(ENVIRONMENT.table);
/** The candidates' timings are in the records. These placeholders are so small that only the drift can be invalid. */
const LEAST = { renewMs: 10, stepDownMs: 0, requestTimeoutMs: 5 };
// With a drift of `NaN`, every timer would be due at once.
const { drift } = resolveTimings({ ...LEAST, drift: numberOf(process.env[ENVIRONMENT.drift]) });

export const handler = async ({ Records }: SQSEvent): Promise<SQSBatchResponse> => {
  const failures = await Promise.all(Records.map(judge));
  return { batchItemFailures: failures.filter((failure) => failure !== undefined) };
};

/** Handles one message. Returns it as a batch failure if a retry may succeed. */
async function judge(record: SQSRecord): Promise<{ itemIdentifier: string } | undefined> {
  try {
    const due = parseNotice(record);
    if ('malformed' in due) await bury(record.body, due.malformed);
    else await settle(due, record);
    return undefined;
  } catch (error) {
    logger.error('An expiry timer failed and will be retried', { error: error as Error, messageId: record.messageId });
    return { itemIdentifier: record.messageId };
  }
}

async function settle(due: DueNotice, record: SQSRecord): Promise<void> {
  const { notice, waitedMs } = due;
  const store = new DynamoLeaseStore(client, table, electionPlace(notice.election));
  try {
    const outcome = await heed(due, { store, clock: realClock, drift });
    if (outcome === 'void' || outcome === 'renewed') return; // the usual outcome, not worth a log line
    const said = outcome === 'expired' ? 'expired' : 'discarded an expiry timer that fired too early';
    logger.info(said, { election: notice.election, waitedMs });
    if (outcome !== 'early') return;
    const sink = sinkOf(notice.election);
    sink.add('EarlyNotices', 1);
    sink.flush();
  } catch (error) {
    // Retrying cannot fix an unreadable record.
    const isHopeless = isTenureError(error, 'MalformedRecord') || isTenureError(error, 'NewerFormat');
    if (!isHopeless) throw error;
    await bury(record.body, error.message);
  }
}

function numberOf(text: string | undefined): number | undefined {
  return text === undefined || text === '' ? undefined : Number(text);
}
