/** An endpoint that refuses every request for a while, as AWS does when a token has expired. */
import { randomUUID } from 'node:crypto';
import type { DynamoDBClient, DynamoDBClientConfig } from '@aws-sdk/client-dynamodb';
import { onTestFinished, vi } from 'vitest';
import { leaseClientConfig } from '../../lib/index.js';
import { type Scene, TIMINGS } from './scene.js';

export interface Refusable {
  /** A new client. By default it has keys that no other client has used. */
  client(credentials?: DynamoDBClientConfig['credentials']): DynamoDBClient;
  /** Replaces the earlier period, so 0 ends it. */
  refuseFor(ms: number): void;
  /** How many requests have arrived, including refused ones. */
  requests(): number;
}

export async function refusable(scene: Scene, name = 'ExpiredTokenException'): Promise<Refusable> {
  const proxy = await scene.proxy();
  let accept = (): void => {};
  return {
    client(credentials = { accessKeyId: 'id', secretAccessKey: randomUUID() }) {
      const config = { ...leaseClientConfig(TIMINGS.requestTimeoutMs), credentials };
      const client = scene.table.clientAt(proxy.endpoint, config);
      scene.afterwards(() => client.destroy());
      return client;
    },
    requests: () => Object.values(proxy.requests).reduce((sum, count) => sum + count, 0),
    refuseFor(ms) {
      accept();
      if (ms === 0) return;
      const refusedUntil = performance.now() + ms;
      accept = proxy.on(() => (performance.now() < refusedUntil ? { kind: 'refuse', name } : undefined));
    },
  };
}

/** Collects the messages of process warnings until the test ends. */
export function recordWarnings(): string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((message) => void warnings.push(String(message)));
  onTestFinished(() => spy.mockRestore());
  return warnings;
}
