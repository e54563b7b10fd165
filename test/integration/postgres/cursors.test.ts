/** The real pg-cursor and pg-query-stream in a fenced transaction. */
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { createFenceTable, raiseFence } from '../../../lib/postgres/index.js';
import { POSTGRES_PROGRAMS, type Postgres, startPostgres } from '../../support/postgres.js';
import { installOrms } from './install-orms.js';

interface Cursor extends pg.Submittable {
  read(count: number): Promise<unknown[]>;
  close(): Promise<void>;
}
type Stream = Readable & pg.Submittable;

/** Its last word could end a transaction, so the next statement is held back. */
const LIKE_AN_END = 'SELECT CASE WHEN true THEN 1 -- always\nEND';
const ROWS = 'SELECT generate_series(1, 3) AS n';

describe.skipIf(POSTGRES_PROGRAMS === undefined)('a cursor or a stream', () => {
  let postgres: Postgres;
  let cursorOf: (text: string) => Cursor;
  let streamOf: (text: string) => Stream;
  beforeAll(async () => {
    const load = createRequire(join(await installOrms(), 'package.json'));
    const [PgCursor, QueryStream] = [load('pg-cursor'), load('pg-query-stream')];
    cursorOf = (text) => new PgCursor(text);
    streamOf = (text) => new QueryStream(text);
    postgres = await startPostgres();
    await createFenceTable(postgres.rows);
    await postgres.rows('CREATE TABLE log (name text)');
  });
  afterAll(() => postgres[Symbol.asyncDispose]());

  /** Runs the work, and then writes the name in the same transaction. */
  async function writeAfter(name: string, work: (sql: pg.PoolClient) => Promise<unknown>): Promise<void> {
    const pool = new pg.Pool(postgres.connection).on('error', () => {});
    onTestFinished(() => pool.end());
    const fence = await raiseFence(pool, { fence: { name, term: 1 } });
    await fence.transaction(async (sql) => {
      await work(sql);
      await sql.query('INSERT INTO log VALUES ($1)', [name]);
    });
  }
  const isWritten = async (name: string): Promise<boolean> =>
    (await postgres.rows(`SELECT FROM log WHERE name = '${name}'`)).length === 1;

  test.for<[string, (sql: pg.PoolClient) => Promise<unknown>]>([
    ['a cursor may be closed unread', (sql) => sql.query(cursorOf(ROWS)).close()],
    ['a stream may be destroyed unread', (sql) => once(sql.query(streamOf(ROWS)).destroy(), 'close')],
  ])('after an ordinary stream, %s', async ([name, work]) => {
    await writeAfter(name, async (sql) => {
      await sql.query(streamOf(ROWS)).toArray();
      await work(sql);
    });
    expect(await isWritten(name)).toBe(true);
  });

  describe.for([
    ['an ordinary stream', ROWS],
    ['a stream that might have ended the transaction', LIKE_AN_END],
  ] as const)('after %s', ([before, text]) => {
    test.for<[string, (sql: pg.PoolClient) => Promise<unknown>]>([
      [
        'a cursor may be read in part',
        async (sql) => {
          const cursor = sql.query(cursorOf(ROWS));
          expect(await cursor.read(2)).toEqual([{ n: 1 }, { n: 2 }]);
          await cursor.close();
        },
      ],
      [
        'a cursor may be closed while a read is pending',
        async (sql) => {
          const cursor = sql.query(cursorOf(ROWS));
          const [rows] = await Promise.all([cursor.read(10), cursor.close()]);
          expect(rows).toHaveLength(3);
        },
      ],
      ['a stream may be read', async (sql) => expect(await sql.query(streamOf(ROWS)).toArray()).toHaveLength(3)],
    ])('%s', async ([label, work]) => {
      const name = `after ${before}, ${label}`;
      await writeAfter(name, async (sql) => {
        await sql.query(streamOf(text)).toArray();
        await work(sql);
      });
      expect(await isWritten(name)).toBe(true);
    });
  });

  test('an ordinary stream holds nothing back, so the next batch may be reused at once', async () => {
    await writeAfter('batch', async (sql) => {
      await sql.query(streamOf(ROWS)).toArray();
      const batch = ['reused'];
      const sending = sql.query('INSERT INTO log SELECT unnest($1::text[])', [batch]);
      batch.length = 0;
      await sending;
    });
    expect(await isWritten('reused')).toBe(true);
  });

  test.for<[string, (sql: pg.PoolClient) => Promise<unknown>]>([
    ['a stream', (sql) => sql.query(streamOf('COMMIT')).toArray()],
    ['a cursor', (sql) => sql.query(cursorOf('COMMIT')).read(1)],
    [
      'a stream and an unread cursor',
      async (sql) => {
        await sql.query(streamOf('COMMIT')).toArray();
        await sql.query(cursorOf(ROWS)).close();
      },
    ],
  ])('a statement after a COMMIT through %s is not sent', async ([name, commit]) => {
    await expect(writeAfter(name, commit)).rejects.toMatchObject({ code: 'WorkFailed' });
    expect(await isWritten(name)).toBe(false);
  });
});
