/**
 * The package `dynamodb-lock-client`, on the AWS SDK v2, in the "fail open" mode that its README recommends for
 * recovery after a crash. It keeps its defaults except for the timings and unlimited retries.
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { System } from './system.js';

interface Lock {
  on(event: 'error', listener: (error: Error) => void): void;
  release(done: (error?: Error) => void): void;
}
interface Client {
  acquireLock(id: object, done: (error: Error | undefined, lock: Lock) => void): void;
}
interface Package {
  readonly FailOpen: new (config: object) => Client;
}
interface Sdk2 {
  readonly DynamoDB: { readonly DocumentClient: new (config: object) => object };
}

type Settings = Pick<Parameters<System>[0], 'tableName' | 'endpoint' | 'leaseMs' | 'heartbeatMs' | 'peers'>;

export function failOpenClient({ tableName, endpoint, leaseMs, heartbeatMs, peers }: Settings): Client {
  process.env.AWS_SDK_JS_SUPPRESS_MAINTENANCE_MODE_MESSAGE = '1';
  const require = createRequire(join(peers, 'package.json'));
  const { FailOpen }: Package = require('dynamodb-lock-client');
  const { DynamoDB }: Sdk2 = require('aws-sdk');
  const dynamodb = new DynamoDB.DocumentClient({ endpoint, region: process.env.AWS_REGION });
  return new FailOpen({
    dynamodb,
    lockTable: tableName,
    partitionKey: 'pk',
    sortKey: 'sk',
    leaseDurationMs: leaseMs,
    heartbeatPeriodMs: heartbeatMs,
    retryCount: 1_000_000,
  });
}

export const dynamodbLockClient: System = (settings, on) => {
  const { name, leaseMs } = settings;
  const client = failOpenClient(settings);
  let lock: Lock | undefined;
  let closed = false;
  const stand = () =>
    client.acquireLock({ pk: name, sk: 'lock' }, (error, won) => {
      if (closed) return;
      if (error !== undefined && error !== null) return stand();
      lock = won;
      on.elected();
      won.on('error', () => {
        if (lock !== won) return;
        lock = undefined;
        on.lost('a heartbeat failed'); // it sends no more heartbeats, so the lock stays until its lease expires
        stand();
      });
    });
  const release = async (why: string) => {
    const mine = lock;
    lock = undefined;
    if (mine === undefined) return;
    on.lost(why);
    await new Promise<void>((resolve) => mine.release(() => resolve()));
  };
  stand();
  return {
    async resign() {
      await release('resigned');
      await sleep(leaseMs);
      stand();
    },
    async close() {
      closed = true;
      await release('closed');
    },
  };
};
