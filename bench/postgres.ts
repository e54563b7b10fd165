/**
 * Measures fenced transactions a second against bare ones, on a local PostgreSQL behind a Unix socket that flushes each
 * commit to disk. Bare and fenced rounds take turns on one pool. A prepared check would be faster, but is state in the
 * session, which poolers lose or pin.
 */
import pg from 'pg';
import { createFenceTable, raiseFence } from '../lib/postgres/index.js';
import { POSTGRES_PROGRAMS, startPostgres } from '../test/support/postgres.js';
import type { Options } from './options.js';
import type { Parts } from './results.js';

const AT_A_TIME = 8;

type Transaction = (work: (sql: pg.PoolClient) => Promise<void>) => Promise<void>;

export async function postgres({ quick }: Options): Promise<Parts['postgres']> {
  if (POSTGRES_PROGRAMS === undefined) throw new Error('PostgreSQL is not installed.');
  const [rounds, roundMs] = quick ? [2, 500] : [13, 2_000];
  await using server = await startPostgres({ fsync: true });
  const pool = new pg.Pool({ ...server.connection, max: AT_A_TIME }).on('error', () => {});
  try {
    await pool.query(`CREATE TABLE accounts (id int PRIMARY KEY, balance bigint);
      CREATE TABLE payments (account int, amount int);
      INSERT INTO accounts SELECT n, 0 FROM generate_series(0, ${AT_A_TIME}) n`);
    await createFenceTable(pool);
    const fence = await raiseFence(pool, { fence: { name: 'bench', term: 1 } });
    const transactions: Record<'bare' | 'fenced', Transaction> = {
      async bare(work) {
        const sql = await pool.connect();
        try {
          await sql.query('BEGIN');
          await work(sql);
          await sql.query('COMMIT');
        } finally {
          sql.release();
        }
      },
      fenced: fence.transaction,
    };
    for (const transaction of Object.values(transactions)) await perSecond(transaction, roundMs); // warms up
    const rates = { bare: [] as number[], fenced: [] as number[] };
    for (let round = 0; round < rounds; round += 1) {
      const order = round % 2 === 0 ? (['bare', 'fenced'] as const) : (['fenced', 'bare'] as const);
      for (const kind of order) rates[kind].push(await perSecond(transactions[kind], roundMs));
    }
    const { rows } = await pool.query('SHOW server_version');
    return { version: rows[0].server_version.split(' ')[0], atATime: AT_A_TIME, ...rates };
  } finally {
    await pool.end();
  }
}

/** Each caller updates an account of its own, so only the fence's row is shared. */
async function perSecond(transaction: Transaction, forMs: number): Promise<number> {
  const began = performance.now();
  let count = 0;
  const keepPaying = async (account: number): Promise<void> => {
    for (; performance.now() - began < forMs; count += 1) {
      await transaction(async (sql) => {
        await sql.query('UPDATE accounts SET balance = balance + 1 WHERE id = $1', [account]);
        await sql.query('INSERT INTO payments VALUES ($1, 1)', [account]);
      });
    }
  };
  await Promise.all(Array.from({ length: AT_A_TIME }, (_, account) => keepPaying(account)));
  return (1_000 * count) / (performance.now() - began);
}
