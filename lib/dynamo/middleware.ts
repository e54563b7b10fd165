/**
 * Turns off the SDK's middleware that a lease's client has no use for. Each is replaced by a pass-through, because
 * removing it would break middleware that is positioned relative to it.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';

/** Tenure does its own retries. */
export function skipRetries({ middlewareStack }: DynamoDBClient): void {
  try {
    const position = { name: 'retryMiddleware', step: 'finalizeRequest', priority: 'high' } as const;
    middlewareStack.add((next) => next, { ...position, override: true });
  } catch {} // a mock, or a client with this middleware in another step, keeps what it has
}

/** The SDK copies each input and output for its log, even without a logger. A user's client may have a use for that. */
export function skipLog({ middlewareStack }: DynamoDBClient): void {
  try {
    middlewareStack.add((next) => next, { name: 'loggerMiddleware', step: 'initialize', override: true });
  } catch {} // as above
}
