/** Consumes expiry timers and expires the leases of dead leaders. */

import type { SQSBatchResponse, SQSEvent, SQSRecord } from 'aws-lambda';
import type { CallOptions } from '../lib/base/call-options.js';
import { realClock } from '../lib/base/clock.js';
import { isTenureError } from '../lib/base/errors.js';
import { hedge, hedgePolicy } from '../lib/base/hedge.js';
import { acquireClient } from '../lib/dynamo/client.js';
import { DynamoLeaseStore } from '../lib/lease/dynamodb.js';
import { electionKeys } from '../lib/lease/key.js';
import type { LeaseStore } from '../lib/lease/store.js';
import { resolveTimings } from '../lib/lease/timing.js';
import { ENVIRONMENT } from '../lib/names/environment.js';
import { logCrashes } from '../lib/serverless/crashes.js';
import { loggerOf, sinkOf } from '../lib/serverless/telemetry.js';
import { type DueTimer, handleTimer, parseTimer } from '../lib/serverless/watchdog.js';
import { deadLettersOf } from './shared/dead-letters.js';
import { required } from './shared/environment.js';

/** A request fails after three times this. A read, the longest wait and a write fit in the function's 10 s. */
const REQUEST_MS = 1_250;

const logger = loggerOf('watchdog');
logCrashes('watchdog');
const deadLetter = deadLettersOf('watchdog', logger);
const table = required(ENVIRONMENT.table);
const { client } = acquireClient({ tableName: table, requestTimeoutMs: REQUEST_MS });
/** The candidates' timings are in the records. These placeholders are so small that only the drift can be invalid. */
const MIN_TIMINGS = { renewMs: 10, stepDownMs: 0, requestTimeoutMs: 5 };
// With a drift of `NaN`, every timer would be due at once.
const { drift } = resolveTimings({ ...MIN_TIMINGS, drift: numberOf(process.env[ENVIRONMENT.drift]) });

export const handler = async ({ Records }: SQSEvent): Promise<SQSBatchResponse> => {
  const failures = await Promise.all(Records.map(handleRecord));
  return { batchItemFailures: failures.filter((failure) => failure !== undefined) };
};

/** Handles one message. Returns it as a batch failure if a retry may succeed. */
async function handleRecord(record: SQSRecord): Promise<{ itemIdentifier: string } | undefined> {
  try {
    const due = parseTimer(record);
    if ('malformed' in due) await deadLetter(record.body, due.malformed);
    else await handleDueTimer(due, record);
    return undefined;
  } catch (error) {
    logger.error('An expiry timer failed and will be retried', { error: error as Error, messageId: record.messageId });
    return { itemIdentifier: record.messageId };
  }
}

async function handleDueTimer(due: DueTimer, record: SQSRecord): Promise<void> {
  const { notice, waitedMs } = due;
  const store = storeOf(notice.election);
  try {
    const outcome = await handleTimer(due, { store, clock: realClock, drift });
    if (outcome === 'void' || outcome === 'renewed') return; // the usual outcome, not worth a log line
    const message = outcome === 'expired' ? 'expired' : 'discarded an expiry timer that fired too early';
    logger.info(message, { election: notice.election, waitedMs });
    if (outcome !== 'early') return;
    const sink = sinkOf(notice.election);
    sink.add('EarlyNotices', 1);
    sink.flush();
  } catch (error) {
    // Retrying cannot fix an unreadable record.
    const isPermanent = isTenureError(error, 'MalformedRecord') || isTenureError(error, 'NewerFormat');
    if (!isPermanent) throw error;
    await deadLetter(record.body, error.message, notice.election);
  }
}

/** Repeats a slow or failed request at once. A redelivered timer would come too late to speed up the failover. */
function storeOf(election: string): Pick<LeaseStore, 'read' | 'expire'> {
  const store = new DynamoLeaseStore(client, table, electionKeys(election));
  const request = <T>(operation: string, send: (options: CallOptions) => Promise<T>): Promise<T> =>
    hedge({ ...hedgePolicy(REQUEST_MS), clock: realClock, operation, retries: true, send });
  return {
    read: () => request('read', (options) => store.read(options)),
    expire: (write) => request('expire', (options) => store.expire(write, options)),
  };
}

function numberOf(text: string | undefined): number | undefined {
  return text === undefined || text === '' ? undefined : Number(text);
}
