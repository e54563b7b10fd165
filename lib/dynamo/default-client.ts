/**
 * The SDK client of callers that pass none. They share it whatever their timeouts, because each new client looks up its
 * credentials again, which can take requests and connections of its own.
 */
import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { DynamoDBClient, type DynamoDBClientConfig } from '@aws-sdk/client-dynamodb';
import { nodeProxyConfig } from '../base/node-proxy.js';
import { ConnectionPool } from './connection-pool.js';
import type { Connections } from './connections.js';
import { DEFAULT_SOURCE } from './credential-history.js';
import { reloadingClient } from './credential-reload.js';
import { skipLog, skipRetries } from './middleware.js';

export interface DedicatedClient {
  readonly sdk: DynamoDBClient;
  readonly connections: Connections;
}

interface DefaultClient {
  /** The source of its settings. After a change, the next caller gets a new client. */
  readonly environment: object;
  readonly sdk: DynamoDBClient;
  readonly pool: ConnectionPool;
  users: number;
}

let latest: DefaultClient | undefined;

/** The client is destroyed when all callers have released its connections. */
export function acquireDefaultClient(config: DynamoDBClientConfig): DedicatedClient {
  const proxy = nodeProxyConfig().requestHandler?.httpsAgent ?? {};
  const environment = { proxy, variables: Object.entries(process.env).filter(([name]) => name.startsWith('AWS_')) };
  if (!latest?.users || !isDeepStrictEqual(latest.environment, environment)) {
    // No other client may share the pool, because destroying this one destroys its agents.
    const pool = ConnectionPool.acquire({ http: proxy, https: proxy, scope: randomUUID() });
    // The handler has no timeouts: each request has its own deadline.
    const create = (settings: object) => new DynamoDBClient({ ...config, requestHandler: pool.agents, ...settings });
    const sdk = reloadingClient(create, DEFAULT_SOURCE);
    skipRetries(sdk);
    skipLog(sdk);
    latest = { environment, sdk, pool, users: 0 };
  }
  const client = latest;
  client.users += 1;
  const release = () => {
    client.users -= 1;
    if (client.users > 0) return;
    client.sdk.destroy();
    client.pool.release();
  };
  return { sdk: client.sdk, connections: { dropIdle: (sinceAt) => client.pool.dropIdle(sinceAt), release } };
}
