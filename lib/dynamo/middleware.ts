/**
 * Turns off the SDK's middleware that a lease's client has no use for. Each is replaced by a pass-through, because
 * removing it would break middleware that is positioned relative to it.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';

/** Changes the client's stack. */
export function skipUnusedMiddleware({ middlewareStack, config }: DynamoDBClient): void {
  try {
    // Tenure does its own retries.
    middlewareStack.add((next) => next, {
      name: 'retryMiddleware',
      step: 'finalizeRequest',
      priority: 'high',
      override: true,
    });
    // The SDK copies each input and output for its log, even if its default logger then discards them.
    if (config.logger.constructor.name === 'NoOpLogger') {
      middlewareStack.add((next) => next, { name: 'loggerMiddleware', step: 'initialize', override: true });
    }
  } catch {} // a mock, or a client with this middleware in another step, keeps what it has
}
