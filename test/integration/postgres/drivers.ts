/** Each way to run a fenced transaction, as the manual shows it. */
import { drizzle } from 'drizzle-orm/node-postgres';
import knexOf from 'knex';
import pg from 'pg';
import { type FenceHolder, raiseFence, type TransactionOptions } from '../../../lib/postgres/index.js';

type Work = (run: (text: string) => PromiseLike<unknown>) => Promise<unknown>;

interface Driver {
  /** Raises the fence. @returns a function that runs a transaction under it */
  raise(holder: FenceHolder): Promise<(work: Work, options?: TransactionOptions) => Promise<unknown>>;
  end(): Promise<void>;
}

const ignore = (): void => {};

/** Each has a pool of one. */
export const DRIVERS = {
  pg(connection: pg.ClientConfig): Driver {
    const pool = new pg.Pool({ ...connection, max: 1 }).on('error', ignore);
    return {
      async raise(holder) {
        const fence = await raiseFence(pool, holder);
        return (work, options) => fence.transaction((sql) => work((text) => sql.query(text)), options);
      },
      end: () => pool.end(),
    };
  },
  Drizzle(connection: pg.ClientConfig): Driver {
    const pool = new pg.Pool({ ...connection, max: 1 }).on('error', ignore);
    pool.on('connect', (client) => client.on('error', ignore));
    const db = drizzle(pool);
    return {
      async raise(holder) {
        const fence = await raiseFence((text) => db.execute(text), holder);
        return (work, { isolation = 'read committed' } = {}) =>
          db.transaction(
            async (tx) => {
              await tx.execute(fence.sql);
              await work((text) => tx.execute(text));
            },
            { isolationLevel: isolation },
          );
      },
      end: () => pool.end(),
    };
  },
  Knex(connection: pg.ClientConfig): Driver {
    const knex = knexOf({ client: 'pg', connection: connection as object, pool: { min: 0, max: 1 } });
    return {
      async raise(holder) {
        const fence = await raiseFence((text) => knex.raw(text), holder);
        return (work, { isolation = 'read committed' } = {}) =>
          knex.transaction(
            async (tx) => {
              await tx.raw(fence.sql);
              await work((text) => tx.raw(text));
            },
            { isolationLevel: isolation },
          );
      },
      end: () => knex.destroy(),
    };
  },
};
