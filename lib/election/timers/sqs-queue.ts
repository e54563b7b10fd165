/** Sends expiry timers through SQS. The client is loaded only by elections that have a queue, which most do not. */
import type { SQSClient } from '@aws-sdk/client-sqs';
import { sendOrResend } from '../../dynamo/resend.js';
import type { ExpiryTimer, ExpiryTimerSender } from './expiry-timer.js';

/** The deadline of one request. A slower timer would be too late to help. */
const TIMEOUT_MS = 2_000;

type Sqs = typeof import('@aws-sdk/client-sqs');

let shared: Promise<{ sqs: Sqs; client: SQSClient }> | undefined;

/**
 * Returns a sender for this queue. All elections in a process share one client. It is created now, so that loading it
 * delays no takeover, and falls in a Lambda function's init phase.
 */
export function sqsTimerSender(queueUrl: string): ExpiryTimerSender {
  shared ??= load();
  const loading = shared;
  loading.catch(() => {}); // each timer reports the failure
  return async (timer: ExpiryTimer, delayS: number) => {
    const { sqs, client } = await loading;
    const message = { QueueUrl: queueUrl, MessageBody: JSON.stringify(timer), DelaySeconds: delayS };
    await sendOrResend(client, new sqs.SendMessageCommand(message), TIMEOUT_MS);
  };
}

async function load(): Promise<{ sqs: Sqs; client: SQSClient }> {
  const sqs = await import('@aws-sdk/client-sqs');
  // The retry mode overrides the environment: adaptive mode could delay timers for minutes.
  return { sqs, client: new sqs.SQSClient({ maxAttempts: 2, retryMode: 'standard' }) };
}
