/** One process that calls a `Once` or Powertools, as its parent commands. Its arguments: the system, and the peers' folder. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { Once } from '../../lib/recipes/index.js';
import { type Command, type Ended, type Requests, type System, TABLES } from './report.js';

type Call = (key: string, work: () => Promise<string>) => Promise<string>;

const AT_ONCE = 20;

const [system, peers] = process.argv.slice(2) as [System, string];
const client = new DynamoDBClient({});
const counts = { roundTrips: 0, reads: 0, writes: 0 };
let inFlight = 0;
client.middlewareStack.add(
  (next, { commandName }) =>
    (args) => {
      counts[commandName === 'GetItemCommand' ? 'reads' : 'writes'] += 1;
      if (inFlight === 0) counts.roundTrips += 1;
      inFlight += 1;
      return next(args).finally(() => {
        inFlight -= 1;
      });
    },
  { step: 'initialize' },
);

const withTenure: Call = (key, work) =>
  new Once({ name: 'charges', key, tableName: TABLES.tenure, client }).run(work, { input: key, safeToRepeat: false });

function withPowertools(): Call {
  const require = createRequire(join(peers, 'package.json'));
  const { makeIdempotent, IdempotencyConfig } = require('@aws-lambda-powertools/idempotency');
  const { DynamoDBPersistenceLayer } = require('@aws-lambda-powertools/idempotency/dynamodb');
  const persistenceStore = new DynamoDBPersistenceLayer({ tableName: TABLES.powertools, awsSdkV3Client: client });
  const config = new IdempotencyConfig({ lambdaContext: { getRemainingTimeInMillis: () => 30_000 } });
  return makeIdempotent((_key: string, work: () => Promise<string>) => work(), { persistenceStore, config });
}

const call = system === 'tenure' ? withTenure : withPowertools();
const quickWork = async (): Promise<string> => 'paid';
const now = (): number => performance.timeOrigin + performance.now();

async function count(key: string): Promise<Requests> {
  Object.assign(counts, { roundTrips: 0, reads: 0, writes: 0 });
  await call(key, quickWork);
  return counts;
}

async function race(key: string, workMs: number): Promise<Ended> {
  let workEndedAt: number | undefined;
  const [{ status }] = await Promise.allSettled([
    call(key, async () => {
      await wait(workMs);
      workEndedAt = now();
      return 'paid';
    }),
  ]);
  return { at: now(), hasResult: status === 'fulfilled', workEndedAt };
}

async function fill(prefix: string, keys: number): Promise<number> {
  const lane = async (_: unknown, first: number): Promise<void> => {
    for (let key = first; key < keys; key += AT_ONCE) await call(`${prefix}-${key}`, quickWork);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, lane));
  globalThis.gc!();
  return process.memoryUsage().heapUsed;
}

function obey(command: Command): Promise<unknown> {
  if (command.do === 'count') return count(command.key);
  if (command.do === 'fill') return fill(command.prefix, command.keys);
  return Promise.all(Array.from({ length: command.calls }, () => race(command.key, command.workMs)));
}

process.on('message', async (command: Command) => process.send!(await obey(command)));
