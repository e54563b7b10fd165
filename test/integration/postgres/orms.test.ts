/**
 * Each real ORM's errors, and its statements after a rollback.
 *
 * The suite runs pg, Drizzle, Knex, Prisma 7, Sequelize 6 and TypeORM, directly and through PgBouncer in transaction
 * mode. It has passed on PostgreSQL 10, 15 and 18, and CI uses its system's version. The fault of postgres.js 3, which
 * commits a transaction's rest on a new connection, is the driver's own, and also occurs without a fence.
 */
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { createFenceTable, isFencedOff, raiseFence } from '../../../lib/postgres/index.js';
import { POSTGRES_PROGRAMS, type Postgres, startPostgres } from '../../support/postgres.js';
import { until } from '../../support/until.js';
import { DRIVER_NAMES, type Driver, type DriverName, openDriver } from './drivers.js';
import { installOrms } from './install-orms.js';

/** These run a statement that follows their ROLLBACK outside any transaction. The manual says so. */
const LEAKING: readonly DriverName[] = ["Drizzle's own transaction", 'TypeORM'];

describe.skipIf(POSTGRES_PROGRAMS === undefined)('an ORM', () => {
  let postgres: Postgres;
  let orms: string;
  beforeAll(async () => {
    orms = await installOrms();
    postgres = await startPostgres();
    await createFenceTable(postgres.rows);
    await postgres.rows(`CREATE TABLE payments (name text);
      CREATE ROLE app LOGIN; CREATE ROLE strict LOGIN; CREATE ROLE newcomer LOGIN;
      GRANT SELECT, INSERT, UPDATE ON tenure_fences, payments TO app, strict;
      ALTER ROLE strict SET default_transaction_isolation = serializable;
      ALTER ROLE newcomer SET search_path = fresh`);
  });
  afterAll(() => postgres[Symbol.asyncDispose]());

  /** A superuser's session that has begun a transaction with this statement. */
  async function begin(statement: string): Promise<pg.Client> {
    const client = new pg.Client(postgres.connection);
    onTestFinished(() => client.end());
    await client.connect();
    await client.query(`BEGIN; ${statement}`);
    return client;
  }
  const termOf = (name: string, term: number) => ({ fence: { name, term } });

  describe.for(DRIVER_NAMES)('%s', (orm) => {
    const open = (user: string): Promise<Driver> => openDriver(orm, { ...postgres.connection, user }, orms);

    test('reports a missing table, and creates it', async () => {
      await postgres.rows('DROP SCHEMA IF EXISTS fresh CASCADE; CREATE SCHEMA fresh AUTHORIZATION newcomer');
      await using driver = await open('newcomer');
      await expect(driver.raise(termOf(orm, 1))).rejects.toMatchObject({ code: 'TableMissing' });
      await createFenceTable(driver.database);
      await driver.raise(termOf(orm, 1));
    });

    test('passes on an error that the raise cannot handle', async () => {
      await postgres.rows('DROP SCHEMA IF EXISTS fresh CASCADE; CREATE SCHEMA fresh AUTHORIZATION newcomer');
      await postgres.rows('CREATE TABLE fresh.tenure_fences (LIKE tenure_fences INCLUDING ALL)');
      await using driver = await open('newcomer');
      const raising = driver.raise(termOf(orm, 1));
      await expect(raising).rejects.toThrow(/permission denied|Failed query/);
      await expect(raising).rejects.not.toSatisfy(isFencedOff);
    });

    test('waits for a session that it may not end', async () => {
      const name = `${orm} waits`;
      const stale = await begin((await raiseFence(postgres.rows, termOf(name, 1))).sql);
      await using driver = await open('app');
      const reasons: string[] = [];
      const onWaiting = (reason: string): void => {
        reasons.push(reason);
        void stale.query('COMMIT');
      };
      await driver.raise(termOf(name, 2), { onWaiting });
      expect(reasons).toEqual([expect.stringMatching(/sessions: \d+.*pg_signal_backend/)]);
    });

    test('repeats a statement after a serialization failure', async () => {
      const name = `${orm} repeats`;
      await raiseFence(postgres.rows, termOf(name, 1));
      const rival = await begin('UPDATE tenure_fences SET raised_at = now()');
      await using driver = await open('strict');
      const raising = driver.raise(termOf(name, 2));
      await until('the raise to wait', async () => (await postgres.rows('SELECT FROM pg_locks WHERE NOT granted'))[0]);
      await rival.query('COMMIT');
      await expect(raising).resolves.toBeTypeOf('function');
    });

    const leaks = LEAKING.includes(orm);
    test(`${leaks ? 'commits a' : 'commits no'} statement of a branch that outlives failed work`, async () => {
      const name = `branch ${DRIVER_NAMES.indexOf(orm)}`;
      await using driver = await open('app');
      const transaction = await driver.raise(termOf(name, 1));
      let branch: Promise<void> | undefined;
      const failing = transaction((run) => {
        const payTwice = async (): Promise<void> => {
          await run(`INSERT INTO payments VALUES ('${name}')`);
          await run(`INSERT INTO payments VALUES ('${name}')`);
        };
        branch = payTwice();
        return Promise.all([branch, Promise.reject(new Error('declined'))]);
      });
      await expect(failing).rejects.toThrow('declined');
      await Promise.allSettled([branch]);
      expect(await postgres.rows(`SELECT FROM payments WHERE name = '${name}'`)).toHaveLength(leaks ? 1 : 0);
    });
  });
});
