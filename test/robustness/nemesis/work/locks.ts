/** A keyed mutex under the faults of processes, requests and clocks. No acknowledged update may be lost. */
import { randomBytes } from 'node:crypto';
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import pg from 'pg';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { createTable } from '../../../../lib/dynamo/table.js';
import { engineClient } from '../../../../lib/local/engine/engine.js';
import { SupervisedProcess } from '../../../../lib/local/process/supervised-process.js';
import { createFenceTable } from '../../../../lib/postgres/index.js';
import { POSTGRES_PROGRAMS, startPostgres } from '../../../support/postgres.js';
import { bundle } from '../../../support/simulation/build.js';
import { sweep } from '../clocks.js';
import { injectFaults, type ProcessSlot } from '../inject-faults.js';
import { Network } from '../network.js';
import type { LockTask, Update } from './lock-program.js';
import { COUNTER_TABLE_SQL, readCounter } from './postgres-counter.js';
import { judgeCounter } from './work-checker.js';
import { type WorkloadOptions, type WorkloadOutcome, waitFor } from './workload.js';

const PROGRAM = 'test/robustness/nemesis/work/lock-program.ts';
const PROCESSES = 4;
const KEYS = Array.from({ length: 8 }, (_, n) => `order-${n + 1}`);

/** The same locks, with the counters in a PostgreSQL of the run's own. */
export async function runLocksOnPostgres(options: WorkloadOptions): Promise<WorkloadOutcome> {
  if (POSTGRES_PROGRAMS === undefined) throw new Error('PostgreSQL is not installed.');
  await using server = await startPostgres();
  await createFenceTable(server.rows);
  await server.rows(COUNTER_TABLE_SQL);
  return await runLocks(options, server.connection);
}

export async function runLocks(options: WorkloadOptions, postgres?: pg.PoolConfig): Promise<WorkloadOutcome> {
  const { endpoint, leaseMs, seed, clocks, signal } = options;
  const client = engineClient(endpoint);
  const pool = postgres && new pg.Pool(postgres).on('error', () => {});
  const tableName = `nemesis-${randomBytes(4).toString('hex')}`;
  await createTable({ client, tableName, stream: false });
  const program = await bundle(PROGRAM, options.patches);
  const network = await Network.open(endpoint, PROCESSES, leaseMs, new SeededRandom(seed + 3));
  const random = new SeededRandom(seed);
  const slots: ProcessSlot[] = [];
  const updates: Update[] = [];
  const violations: string[] = [];

  const startHolder = (slot: number, env: Record<string, string>): SupervisedProcess<Update, never> => {
    const holder = new SupervisedProcess<Update, never>({
      program: program.file,
      task: { tableName, keys: KEYS, leaseMs, seed: seed + 100 * slot, postgres } satisfies LockTask,
      endpoint: network.endpoint(slot),
      env,
      onReport: (update) => updates.push(update),
      onExit: () => {
        sweep(holder.pid);
        if (!holder.endRequested) violations.push(`exit: a holder ended by itself. ${holder.lastOutput}`);
      },
    });
    return holder;
  };
  const awaitProgress = (): Promise<void> => {
    const from = updates.length;
    const hasAllKeys = () => new Set(updates.slice(from).map(({ key }) => key)).size === KEYS.length;
    return waitFor('an update of every key', () => violations.length > 0 || hasAllKeys(), signal);
  };
  const endHolders = () => Promise.all(slots.map((slot) => slot.process.end()));

  try {
    for (let slot = 0; slot < PROCESSES; slot += 1) {
      const { env } = await clocks.fake(slot, random, true);
      const place = {
        process: startHolder(slot, env),
        start(): void {
          place.process = startHolder(slot, env);
        },
      };
      slots.push(place);
    }
    await awaitProgress();
    const faults = await injectFaults(options, slots, network, random);
    await awaitProgress();
    await endHolders();
    await network.settled();
    const documents = DynamoDBDocumentClient.from(client);
    const readFromTable = async (key: string): Promise<number> => {
      const Key = { pk: 'counter', sk: key };
      const { Item } = await documents.send(new GetCommand({ TableName: tableName, Key, ConsistentRead: true }));
      return Item?.count ?? 0;
    };
    for (const key of KEYS) {
      const stored = await (pool ? readCounter(pool, key) : readFromTable(key));
      const written = updates.filter((update) => update.key === key).map(({ count }) => count);
      violations.push(...judgeCounter(key, written, stored));
    }
    return { summary: `${updates.length} updates of ${KEYS.length} keys`, faults, violations };
  } finally {
    await endHolders();
    await network.close();
    await program.remove();
    await pool?.end();
    client.destroy();
  }
}
