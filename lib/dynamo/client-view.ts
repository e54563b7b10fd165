/**
 * Views of an SDK client with another configuration and other middleware. The SDK has no public way to make one, so this
 * depends on how its clients keep their fields. A client that keeps them otherwise gets public calls.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';

type Send = (this: object, ...args: unknown[]) => unknown;

/** Whether the fields that a view replaces are plain properties, rather than accessors of private ones. */
export function canView(client: DynamoDBClient): boolean {
  const isPlain = (name: string) => Object.getOwnPropertyDescriptor(client, name)?.value !== undefined;
  return isPlain('config') && isPlain('middlewareStack') && typeof client.middlewareStack.clone === 'function';
}

/** @param config replaces these settings of the client */
export function viewOf(
  client: DynamoDBClient,
  config: object,
  middlewareStack: DynamoDBClient['middlewareStack'],
): DynamoDBClient {
  const send: Send = function (...args) {
    try {
      return (client.send as Send).apply(this, args);
    } catch (error) {
      // A view lacks the client's `#private` fields. Nothing was sent, because a request fails only asynchronously.
      if (!(error instanceof TypeError)) throw error;
      return (client.send as Send).apply(client, args);
    }
  };
  return Object.create(client, {
    config: { value: { ...client.config, ...config } },
    middlewareStack: { value: middlewareStack },
    handlers: { value: undefined, writable: true, configurable: true }, // the SDK's cache of resolved middleware
    send: { value: send, writable: true, configurable: true },
  }) as DynamoDBClient;
}
