/** The doctor's client. It never retries a throttled request, which would take capacity from live heartbeats. */
import { realClock } from '../../../base/clock.js';
import { systemRandom } from '../../../base/random.js';
import { retry } from '../../../base/retry.js';
import { classifyError, isConditionFailure, isThrottled } from '../../../dynamo/failure.js';
import type { Sender } from '../../../dynamo/send.js';
import { COMMAND_POLICY, type Connection } from '../../connection.js';

const ATTEMPTS = 3;
const MAX_DELAY_MS = 200;
/** Answers, although they are not classified as permanent. */
const ANSWERS = /^(TransactionCanceled|DuplicateItem|UnknownOperation)/;

export interface DoctorClient {
  readonly client: Sender;
  /** This host's clock minus DynamoDB's, by each response so far. Each is within half a second of the truth. */
  readonly clockOffsetsMs: readonly number[];
}

export function doctorClient(connection: Connection): DoctorClient {
  const sdk = connection.clientWith({
    maxAttempts: 1,
    retryMode: 'standard',
    requestHandler: { connectionTimeout: 2_000 },
  });
  const clockOffsetsMs: number[] = [];
  sdk.middlewareStack.add(
    (next) => async (request) => {
      const sentAt = Date.now();
      const reply = await next(request);
      // The header is truncated to a second.
      const datedAt = Date.parse((reply.response as { headers: Record<string, string> }).headers.date ?? '') + 500;
      if (!Number.isNaN(datedAt)) clockOffsetsMs.push((sentAt + Date.now()) / 2 - datedAt);
      return reply;
    },
    { step: 'deserialize', priority: 'low' },
  );
  return { client: retrying(sdk), clockOffsetsMs };
}

/** A view of `sender` that repeats a request after a transient failure, within the deadline of a command. */
function retrying(sender: Sender): Sender {
  function send(command: never, options: { abortSignal?: AbortSignal }): Promise<unknown> {
    const shouldRetry = (error: unknown, failures: number) => {
      if (failures === ATTEMPTS || options.abortSignal?.aborted || !isTransient(error)) throw error;
      return true;
    };
    const policy = { maxDelayMs: MAX_DELAY_MS, shouldRetry };
    return retry({ clock: realClock, random: systemRandom }, () => sender.send(command, options), policy);
  }
  return { send, sendPolicy: { timeoutMs: COMMAND_POLICY.timeoutMs } } as Sender;
}

function isTransient(error: unknown): boolean {
  if (isConditionFailure(error) || ANSWERS.test((error as Error).name)) return false;
  const classified = classifyError('A request', error);
  return classified.code === 'RequestFailed' && !isThrottled(classified);
}
