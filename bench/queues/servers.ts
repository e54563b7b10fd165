/** Starts the backend of each queue. */
import { createTable } from '../../lib/dynamo/table.js';
import { engineClient, startEngine } from '../../lib/local/engine/engine.js';
import { freePort } from '../../lib/local/engine/server.js';
import { Subprocess } from '../../lib/local/process/subprocess.js';
import { createWorkTable } from '../../lib/tasks/workforce/index.js';
import type { Options } from '../options.js';
import { FASTEST_ENGINE } from '../setup.js';
import { TABLES } from './tenure.js';

const HOST = '127.0.0.1';

export interface Server {
  readonly endpoint?: string;
  readonly redisPort?: number;
  readonly stop: () => Promise<unknown>;
}

export async function startTables(engine: Options['engine']): Promise<Server> {
  const { endpoint, stop } = await startEngine({ engine, prefer: FASTEST_ENGINE, onProgress: console.log });
  const client = engineClient(endpoint);
  await createTable({ client, tableName: TABLES.leases, stream: false });
  await createWorkTable({ client, tableName: TABLES.tasks });
  client.destroy();
  return { endpoint, stop };
}

export async function startRedis(): Promise<Server> {
  const redisPort = await freePort(HOST);
  const args = ['--port', `${redisPort}`, '--bind', HOST, '--save', '', '--appendonly', 'no'];
  const redis = new Subprocess('redis-server', args, { output: 'ignore' });
  if (redis.pid === 0) throw new Error('BullMQ needs `redis-server` on the PATH.');
  return { redisPort, stop: () => redis.end('SIGTERM') };
}
