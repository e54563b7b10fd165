/** Each way to run a fenced transaction, as the manual shows it. */
import assert from 'node:assert';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { drizzle } from 'drizzle-orm/node-postgres';
import knexOf from 'knex';
import pg from 'pg';
import {
  type FenceHolder,
  type PostgresFence,
  type PostgresPool,
  type RaiseOptions,
  type RunStatement,
  raiseFence,
  type TransactionOptions,
} from '../../../lib/postgres/index.js';
import type { Connection } from '../../support/postgres.js';

type Work = (run: RunStatement) => Promise<unknown>;
type Isolation = NonNullable<TransactionOptions['isolation']>;

/** The manual's row for one ORM. */
interface Row {
  readonly database: PostgresPool<pg.PoolClient> | RunStatement;
  transact(fence: PostgresFence<pg.PoolClient>, work: Work, isolation: Isolation): Promise<unknown>;
  end(): Promise<void>;
}

export interface Driver extends AsyncDisposable, Pick<Row, 'database'> {
  /** Raises the fence. @returns a function that runs a transaction under it */
  raise(
    holder: FenceHolder,
    options?: RaiseOptions,
  ): Promise<(work: Work, options?: TransactionOptions) => Promise<unknown>>;
}

const ignore = (): void => {};
const poolOf = (connection: Connection): pg.Pool => new pg.Pool({ ...connection, max: 1 }).on('error', ignore);

const PRISMA_LEVELS: Record<Isolation, string> = {
  'read committed': 'ReadCommitted',
  'repeatable read': 'RepeatableRead',
  serializable: 'Serializable',
};
/** Prisma's own limits of 2 and 5 s would not outlast a stall. */
const PRISMA_LIMITS = { maxWait: 120_000, timeout: 120_000 };

/** Each has a pool of one. The packages from `load` are installed on demand, so they have no types here. */
const ROWS = {
  pg(connection): Row {
    const pool = poolOf(connection);
    return {
      database: pool,
      transact: (fence, work, isolation) => fence.transaction((sql) => work((text) => sql.query(text)), { isolation }),
      end: () => pool.end(),
    };
  },
  Drizzle(connection): Row {
    const pool = poolOf(connection);
    return {
      database: pool,
      transact: (fence, work, isolation) =>
        fence.transaction(
          (sql) => {
            const tx = Object.assign(drizzle(sql), { transaction: () => assert.fail('nested') });
            return work((text) => tx.execute(text));
          },
          { isolation },
        ),
      end: () => pool.end(),
    };
  },
  "Drizzle's own transaction"(connection): Row {
    const pool = poolOf(connection).on('connect', (client) => client.on('error', ignore));
    const db = drizzle(pool);
    return {
      database: (text) => db.execute(text),
      transact: (fence, work, isolationLevel) =>
        db.transaction(
          async (tx) => {
            await tx.execute(fence.sql);
            await work((text) => tx.execute(text));
          },
          { isolationLevel },
        ),
      end: () => pool.end(),
    };
  },
  Knex(connection): Row {
    const knex = knexOf({ client: 'pg', connection, pool: { min: 0, max: 1 } });
    return {
      database: (text) => knex.raw(text),
      transact: (fence, work, isolationLevel) =>
        knex.transaction(
          async (tx) => {
            await tx.raw(fence.sql);
            await work((text) => tx.raw(text));
          },
          { isolationLevel },
        ),
      end: () => knex.destroy(),
    };
  },
  Prisma(connection, load): Row {
    const { PrismaClient } = load('@prisma/client');
    const { PrismaPg } = load('@prisma/adapter-pg');
    const prisma = new PrismaClient({ adapter: new PrismaPg({ ...connection, max: 1 }) });
    return {
      database: (text) => prisma.$queryRawUnsafe(text),
      transact: (fence, work, isolation) =>
        prisma.$transaction(
          async (tx: { $queryRawUnsafe: RunStatement }) => {
            await tx.$queryRawUnsafe(fence.sql);
            await work((text) => tx.$queryRawUnsafe(text));
          },
          { ...PRISMA_LIMITS, isolationLevel: PRISMA_LEVELS[isolation] },
        ),
      end: () => prisma.$disconnect(),
    };
  },
  Sequelize({ user: username, ...address }, load): Row {
    const { Sequelize } = load('sequelize');
    const sequelize = new Sequelize({ dialect: 'postgres', ...address, username, logging: false, pool: { max: 1 } });
    return {
      database: (text) => sequelize.query(text).then(([rows]: unknown[]) => rows),
      transact: (fence, work, isolation) =>
        sequelize.transaction({ isolationLevel: isolation.toUpperCase() }, async (transaction: unknown) => {
          await sequelize.query(fence.sql, { transaction });
          await work((text) => sequelize.query(text, { transaction }));
        }),
      end: () => sequelize.close(),
    };
  },
  async TypeORM({ user: username, ...address }, load): Promise<Row> {
    const { DataSource } = load('typeorm');
    const dataSource = await new DataSource({ type: 'postgres', ...address, username, poolSize: 1 }).initialize();
    return {
      database: (text) => dataSource.query(text),
      transact: (fence, work, isolation) =>
        dataSource.transaction(isolation.toUpperCase(), async (manager: { query: RunStatement }) => {
          await manager.query(fence.sql);
          await work((text) => manager.query(text));
        }),
      end: () => dataSource.destroy(),
    };
  },
} satisfies Record<string, (connection: Connection, load: NodeJS.Require) => Row | Promise<Row>>;

export type DriverName = keyof typeof ROWS;
export const DRIVER_NAMES = Object.keys(ROWS) as DriverName[];

/** @param orms the folder from `installOrms()` */
export async function openDriver(name: DriverName, connection: Connection, orms: string): Promise<Driver> {
  const { database, transact, end } = await ROWS[name](connection, createRequire(join(orms, 'package.json')));
  return {
    database,
    async raise(holder, options) {
      const fence = await raiseFence(database, holder, options);
      return (work, { isolation = 'read committed' } = {}) => transact(fence, work, isolation);
    },
    [Symbol.asyncDispose]: end,
  };
}
