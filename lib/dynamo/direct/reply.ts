/** Turns a response into a command's output or error. */
import { Readable } from 'node:stream';
import { ConditionalCheckFailedException } from '@aws-sdk/client-dynamodb';
import type { Reply } from './exchange.js';
import { conditionFailure, type Operation } from './operations.js';

const CONDITION_FAILED = 'com.amazonaws.dynamodb.v20120810#ConditionalCheckFailedException';

/**
 * Reads the two frequent responses: a success, and a failed condition.
 * @returns the output, or undefined for any other response
 * @throws ConditionalCheckFailedException
 */
export function outputOf(operation: Operation, reply: Reply): object | undefined {
  const { statusCode, headers, body } = reply;
  const parsed = parse(body);
  const $metadata = {
    httpStatusCode: statusCode,
    requestId: (headers['x-amzn-requestid'] ?? headers['x-amzn-request-id'] ?? headers['x-amz-request-id']) as string,
    extendedRequestId: headers['x-amz-id-2'] as string,
    cfId: headers['x-amz-cf-id'] as string,
  };
  if (statusCode === 200) return operation.output(parsed) ? Object.assign(parsed!, { $metadata }) : undefined;
  if (statusCode !== 400 || parsed?.__type !== CONDITION_FAILED || 'x-amzn-errortype' in headers) return undefined;
  if (!conditionFailure(parsed)) return undefined;
  const { Message, message = Message, ...members } = parsed;
  if (typeof message !== 'string' || message === '') return undefined;
  const error = Object.assign(new ConditionalCheckFailedException({ $metadata } as never), { message }, members);
  throw Object.defineProperty(error, '$response', { value: sdkResponseOf(reply), enumerable: false });
}

function parse(body: Reply['body']): Record<string, unknown> | undefined {
  try {
    return body instanceof Error ? undefined : JSON.parse(body.toString());
  } catch {
    return undefined; // the SDK reports it
  }
}

/** The response as the SDK's HTTP handler would return it. */
export function sdkResponseOf({ statusCode, reason, headers, body }: Reply): object {
  return {
    statusCode,
    reason,
    headers: Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, String(value)])),
    body: body instanceof Error ? brokenStream(body) : body,
  };
}

function brokenStream(error: Error): Readable {
  const stream: Readable = new Readable({ read: () => stream.destroy(error) });
  return stream;
}
