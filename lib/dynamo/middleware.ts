/**
 * Turns off the SDK's middleware that a lease's client has no use for. Each is replaced by a pass-through, because
 * removing it would break middleware that is positioned relative to it.
 *
 * A heartbeat takes more CPU time than a bare SDK call. Tenure adds a random mark, the expressions, the deadline, and
 * the parsing of the record.
 *
 * This file recovers part of that. It replaces the SDK's retry middleware with a pass-through, and in Tenure's default
 * client also the log middleware, which copies every input and output. A user's client keeps that, at about 6 % of a
 * heartbeat's CPU time. The SDK's `cacheMiddleware` does not help, because the SDK ignores it for a call with an abort
 * signal.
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
