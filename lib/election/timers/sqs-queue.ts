/** Sends expiry timers through SQS. The client is loaded on first use, because most users do not need it. */
import type { SQSClient } from '@aws-sdk/client-sqs';
import { TenureError } from '../../base/errors.js';
import type { ExpiryTimer, ExpiryTimerSender } from './expiry-timer.js';

/** The timeout of one try. A slower timer would be too late to help. */
const ATTEMPT_MS = 1_000;

type Sqs = typeof import('@aws-sdk/client-sqs');

let shared: Promise<{ sqs: Sqs; client: SQSClient }> | undefined;

/** Returns a sender for this queue. All elections in a process share one client. */
export function sqsTimerSender(queueUrl: string): ExpiryTimerSender {
  return async (timer: ExpiryTimer, delayS: number) => {
    shared ??= load();
    const { sqs, client } = await shared;
    await client.send(
      new sqs.SendMessageCommand({ QueueUrl: queueUrl, MessageBody: JSON.stringify(timer), DelaySeconds: delayS }),
    );
  };
}

async function load(): Promise<{ sqs: Sqs; client: SQSClient }> {
  // Let the electing write go out first. Loading the client is slow in a small Lambda function.
  await new Promise(setImmediate);
  let sqs: Sqs;
  try {
    sqs = await import('@aws-sdk/client-sqs');
  } catch (cause) {
    throw new TenureError(
      'NoticeFailed',
      'The option `noticeQueueUrl` needs the package @aws-sdk/client-sqs, which could not be loaded: install it next to ' +
        'tenure, or remove the option.',
      { cause },
    );
  }
  const client = new sqs.SQSClient({
    maxAttempts: 2,
    retryMode: 'standard', // overrides the environment: adaptive mode could delay timers for minutes
    requestHandler: { connectionTimeout: 500, requestTimeout: ATTEMPT_MS, throwOnRequestTimeout: true },
  });
  return { sqs, client };
}
