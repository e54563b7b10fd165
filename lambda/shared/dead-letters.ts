/** The dead-letter queue of a function. */
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs';
import { idleLimitedAgents } from '../../lib/base/idle-connections.js';
import { sendOrResend } from '../../lib/dynamo/resend.js';
import { ENVIRONMENT } from '../../lib/names/environment.js';
import { UNKNOWN_ELECTION } from '../../lib/names/metrics.js';
import { sendMalformed } from '../../lib/serverless/dead-letters.js';
import { type Logger, sinkOf } from '../../lib/serverless/telemetry.js';
import { required } from './environment.js';

/** The deadline of one request. Two fit in the shortest timeout of the functions, the watchdog's 10 s. */
const TIMEOUT_MS = 3_000;

/**
 * @param election where to count it. Pass only a name that the table has, because each is a billed series. Default: the
 * function's own election, or `unknown`
 */
type DeadLetter = (input: unknown, reason: string, election?: string) => Promise<void>;

/** Returns a function that logs and counts malformed input, and sends it to the dead-letter queue with the reason. */
export function deadLettersOf(source: string, logger: Logger): DeadLetter {
  const sqs = new SQSClient({ requestHandler: idleLimitedAgents() });
  return async (input, reason, election = process.env[ENVIRONMENT.election] ?? UNKNOWN_ELECTION) => {
    logger.warn('Sending malformed input to the dead-letter queue', { election, reason: reason.slice(0, 1_000) });
    // Before sending, so that input is counted even if the queue refuses it.
    const sink = sinkOf(election);
    sink.add('Malformed', 1);
    sink.flush();
    await sendMalformed(
      async (body, attributes) => {
        const texts = Object.entries(attributes).map(([name, value]) => [
          name,
          { DataType: 'String', StringValue: value },
        ]);
        const command = new SendMessageCommand({
          QueueUrl: required(ENVIRONMENT.deadLetterQueue),
          MessageBody: body,
          MessageAttributes: Object.fromEntries(texts),
        });
        await sendOrResend(sqs, command, TIMEOUT_MS);
      },
      input,
      source,
      reason,
    );
  };
}
