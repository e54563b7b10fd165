/**
 * Measures a raise beside a million keys against one on an empty table. Each key of a lock leaves a row there. Raises
 * on the two tables take turns, and half of them are for a key that the filled table lacks.
 */
import pg from 'pg';
import { createFenceTable, raiseFence } from '../lib/postgres/index.js';
import { POSTGRES_PROGRAMS, startPostgres } from '../test/support/postgres.js';
import type { Options } from './options.js';
import type { Parts } from './results.js';
import { spread } from './statistics.js';

const KEYS = 1_000_000;
/** A prime, so that the used keys are spread over the whole index, and none repeats. */
const STRIDE = 7_919;

export async function postgresRaise({ quick }: Options): Promise<Parts['postgres-raise']> {
  if (POSTGRES_PROGRAMS === undefined) throw new Error('PostgreSQL is not installed.');
  const [warmUps, rounds] = quick ? [5, 20] : [50, 500];
  await using server = await startPostgres({ fsync: true });
  const poolIn = (schema: string): pg.Pool =>
    new pg.Pool({ ...server.connection, options: `-c search_path=${schema}` }).on('error', () => {});
  const pools = { empty: poolIn('empty'), filled: poolIn('filled') };
  try {
    await server.rows('CREATE SCHEMA empty; CREATE SCHEMA filled');
    for (const pool of Object.values(pools)) await createFenceTable(pool);
    await pools.filled.query(`INSERT INTO tenure_fences (name, term, pass, admitted)
      SELECT 'mutex.orders "order-' || n || '"', 1, n, n FROM generate_series(1, ${KEYS}) n`);
    await server.rows('VACUUM ANALYZE filled.tenure_fences');
    await server.rows('CHECKPOINT');
    const times = { empty: [] as number[], filled: [] as number[] };
    for (let round = 0; round < warmUps + rounds; round += 1) {
      // In the filled table, half of the keys have been locked before.
      const name = `mutex.orders "order-${(round * STRIDE) % KEYS}${round % 4 < 2 ? '' : '-new'}"`;
      for (const kind of round % 2 === 0 ? (['empty', 'filled'] as const) : (['filled', 'empty'] as const)) {
        const began = performance.now();
        await raiseFence(pools[kind], { fence: { name, term: 2 } });
        if (round >= warmUps) times[kind].push(performance.now() - began);
      }
      await pools.empty.query('DELETE FROM tenure_fences');
    }
    return { keys: KEYS, empty: spread(times.empty)!, filled: spread(times.filled)! };
  } finally {
    await Promise.all(Object.values(pools).map((pool) => pool.end()));
  }
}
