/** Interprets Lambda's replies. */
import { tryParseJson } from '../../../base/json-text.js';
import { describeThrown, isObject } from '../../../base/thrown.js';
import { type FailureKind, kindOfError } from './invoke-errors.js';
import type { LambdaReply, LambdaResponse } from './lambda-client.js';

export interface Failure {
  readonly is: FailureKind;
  readonly error: Error;
}

export type Outcome = { readonly is: 'done' } | Failure;

/** The outcome of an `Invoke`. The headers decide, because Lambda sends them when the function has ended. */
export function outcomeOf(reply: LambdaReply): Outcome {
  if ('error' in reply || reply.status !== 200) return failureOf(reply);
  const kind = reply.headers['x-amz-function-error'];
  if (kind === undefined) return { is: 'done' };
  const { errorType, errorMessage } = fieldsOf(reply);
  return { is: 'failed', error: namedError(errorType ?? kind, errorMessage ?? "See the function's log.") };
}

/** The function's timeout in ms, from its configuration. The rest is never shown, because it holds the environment. */
export function timeoutOf(reply: LambdaReply): number | Failure {
  if ('error' in reply || reply.status !== 200) return failureOf(reply);
  const { Timeout, DurableConfig } = fieldsOf(reply);
  // A durable function runs on through several invocations.
  const { ExecutionTimeout = 0 } = (DurableConfig ?? {}) as { ExecutionTimeout?: number };
  if (typeof Timeout === 'number' && Timeout > 0) return 1000 * Math.max(Timeout, ExecutionTimeout);
  return { is: 'unknown', error: new Error("Lambda's response has no `Timeout`.") };
}

function failureOf(reply: LambdaReply): Failure {
  if ('error' in reply) {
    const error = reply.error instanceof Error ? reply.error : new Error(describeThrown(reply.error));
    return { is: reply.mayHaveArrived ? 'unknown' : 'unstarted', error };
  }
  const { status, headers } = reply;
  const { __type, Message, message = Message } = fieldsOf(reply);
  const [type] = String(headers['x-amzn-errortype'] ?? __type ?? 'Error').split(':');
  const error = namedError(type, message ?? `Lambda answered with status ${status}.`);
  return { is: kindOfError(error.name) ?? kindOfStatus(status), error };
}

function kindOfStatus(status: number): FailureKind {
  if (status === 429) return 'unstarted';
  // A proxy may send 408 after it has passed the request on.
  return status >= 400 && status < 500 && status !== 408 ? 'failed' : 'unknown';
}

function fieldsOf({ body }: LambdaResponse): Record<string, unknown> {
  const fields = tryParseJson(body);
  return isObject(fields) ? { ...fields } : {};
}

const asText = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value));

const namedError = (name: unknown, message: unknown): Error =>
  Object.assign(new Error(asText(message)), { name: asText(name) });
