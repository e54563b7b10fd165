/**
 * Runs the same workload on a pool, BullMQ and SQS, one after the other. Each has one submitter and one worker process.
 */

import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createTable } from '../lib/dynamo/table.js';
import { engineClient, startEngine } from '../lib/local/engine/engine.js';
import { Subprocess } from '../lib/local/process/subprocess.js';
import { SupervisedProcess } from '../lib/local/process/supervised-process.js';
import { createWorkTable } from '../lib/tasks/workforce/index.js';
import { EMULATOR, startEmulator } from '../test/e2e/aws/emulator.js';
import { ensurePython, UnavailableError } from '../test/support/python.js';
import type { Options } from './options.js';
import type { QueueRates, QueueSaid, QueueTask } from './queue-program.js';
import type { QueueName } from './queues/queue.js';
import { TABLES } from './queues/tenure.js';
import type { Results } from './results.js';
import { bundle, describeSetting, FASTEST_ENGINE, installPeers, load } from './setup.js';

type Found = NonNullable<Results['queues']>;

/** The running backend of a system. */
export interface Server {
  readonly label: string;
  readonly endpoint?: string;
  readonly redisPort?: number;
  readonly env?: Record<string, string>;
  readonly stop: () => Promise<unknown>;
}

export const SERVERS: Record<QueueName, (log: (line: string) => void, engine: Options['engine']) => Promise<Server>> = {
  tenure: async (log, engine) => {
    const { endpoint, line, stop } = await startEngine({ engine, prefer: FASTEST_ENGINE, onProgress: log });
    const client = engineClient(endpoint);
    await createTable({ client, tableName: TABLES.leases, stream: false });
    await createWorkTable({ client, tableName: TABLES.tasks });
    client.destroy();
    return { label: /engine: (.*?) on /.exec(line)![1]!, endpoint, stop };
  },

  bullmq: async () => {
    const redisPort = 20_000 + Math.floor(Math.random() * 10_000);
    const args = ['--port', `${redisPort}`, '--bind', '127.0.0.1', '--save', '', '--appendonly', 'no'];
    const redis = new Subprocess('redis-server', args, { output: 'ignore' });
    if (redis.pid === 0) throw new UnavailableError('there is no redis-server on the PATH');
    const stop = () => redis.end('SIGTERM');
    return { label: 'Redis, without persistence', redisPort, stop };
  },

  sqs: async (log) => {
    const folder = await mkdtemp(join(tmpdir(), 'tenure-bench-'));
    const { endpoint, ca, stop } = await startEmulator(await ensurePython(EMULATOR, log), folder);
    const root = { AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test' };
    const env = { ...root, AWS_ENDPOINT_URL_SQS: endpoint, NODE_EXTRA_CA_CERTS: ca };
    return {
      label: 'a Python emulator, which says nothing about SQS itself',
      env,
      stop: () => stop().then(() => rm(folder, { recursive: true, force: true })),
    };
  },
};

export async function queues(
  { quick, engine }: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<Found> {
  const peers = await installPeers(log);
  const program = await bundle('queue-program');
  const setting = await describeSetting(args, 'engine: what each row names on ');
  const amount = quick ? { one: 20, many: 200 } : { one: 400, many: 4_000 };
  const rows: Found['rows'][number][] = [];
  const missing: string[] = [];
  for (const system of ['tenure', 'bullmq', 'sqs'] as const) {
    try {
      const server = await SERVERS[system](log, engine);
      const rates = await measure(system, server, { program, peers, amount }).finally(server.stop);
      rows.push({ system, on: server.label, ...rates });
      log(`${system}: ${[rates.one, rates.many, rates.done].map(Math.round).join(', ')} tasks a second`);
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      missing.push(`${system} is left out: ${error.message}.`);
      log(missing.at(-1)!);
    }
  }
  setting.load.after = load();
  return { setting, ...amount, rows, missing };
}

/** Starts the submitter, and the worker once the submitter is ready for it. */
async function measure(
  system: QueueName,
  { endpoint = 'http://127.0.0.1:1', redisPort = 0, env = {} }: Server,
  { program, peers, amount }: { program: string; peers: string; amount: { one: number; many: number } },
): Promise<QueueRates> {
  const place = { system, name: `bench-${randomBytes(3).toString('hex')}`, peers, redisPort };
  const running: SupervisedProcess<QueueSaid, 'go'>[] = [];
  const start = (does: QueueTask['does'], onReport: (said: QueueSaid) => void, onExit: (error: Error) => void) => {
    const task: QueueTask = { ...place, does };
    const one: SupervisedProcess<QueueSaid, 'go'> = new SupervisedProcess({
      ...{ program, endpoint, task, env, onReport },
      onExit: () => onExit(new Error(`A process of ${system} exited. ${one.lastOutput}`)),
    });
    running.push(one);
    return one;
  };
  try {
    return await new Promise((resolve, reject) => {
      const submitter = start(
        amount,
        (said) => {
          if (typeof said === 'object') resolve(said);
          else start('work', () => submitter.send('go'), reject);
        },
        reject,
      );
    });
  } finally {
    await Promise.all(running.map((one) => one.end()));
  }
}
