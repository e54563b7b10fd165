/** A keyed mutex under the faults of processes, requests and clocks. No acknowledged update may be lost. */
import { randomBytes } from 'node:crypto';
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import pg from 'pg';
import { createTable } from '../../../../lib/dynamo/table.js';
import { engineClient } from '../../../../lib/local/engine/engine.js';
import { createFenceTable } from '../../../../lib/postgres/index.js';
import { POSTGRES_PROGRAMS, startPostgres } from '../../../support/postgres.js';
import { Fleet } from './fleet.js';
import type { LockTask, Update } from './lock-program.js';
import { COUNTER_TABLE_SQL, readCounter } from './postgres-counter.js';
import { judgeCounter } from './work-checker.js';
import { type WorkloadOptions, type WorkloadOutcome, waitFor } from './workload.js';

const PROGRAM = 'test/robustness/nemesis/work/lock-program.ts';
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
  const { endpoint, leaseMs, signal } = options;
  const client = engineClient(endpoint);
  const pool = postgres && new pg.Pool(postgres).on('error', () => {});
  const tableName = `nemesis-${randomBytes(4).toString('hex')}`;
  await createTable({ client, tableName, stream: false });
  const updates: Update[] = [];
  await using fleet = await Fleet.start<Update>(options, {
    program: PROGRAM,
    taskOf: (seed): LockTask => ({ tableName, keys: KEYS, leaseMs, seed, postgres }),
    onReport: (update) => updates.push(update),
  });

  const awaitProgress = (): Promise<void> => {
    const from = updates.length;
    const hasAllKeys = () => new Set(updates.slice(from).map(({ key }) => key)).size === KEYS.length;
    return waitFor('an update of every key', () => fleet.exits.length > 0 || hasAllKeys(), signal);
  };

  try {
    await awaitProgress();
    const faults = await fleet.injectFaults();
    await awaitProgress();
    await fleet.stop();
    const violations = [...fleet.exits];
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
    await pool?.end();
    client.destroy();
  }
}
