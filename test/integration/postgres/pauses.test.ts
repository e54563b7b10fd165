/** A leader that is really paused inside a transaction, with each driver, directly and through PgBouncer. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { createFenceTable, isFencedOff } from '../../../lib/postgres/index.js';
import { built } from '../../support/built.js';
import { PGBOUNCER, POSTGRES_PROGRAMS, type Postgres, startPostgres } from '../../support/postgres.js';
import { openDriver } from './drivers.js';
import { installOrms } from './install-orms.js';
import type { PausingTask } from './pausing-program.js';

describe.skipIf(POSTGRES_PROGRAMS === undefined || PGBOUNCER === undefined)('a paused leader', () => {
  let postgres: Postgres;
  let routes: Record<'directly' | 'through PgBouncer', Postgres['connection']>;
  let orms: string;
  beforeAll(async () => {
    orms = await installOrms();
    postgres = await startPostgres();
    routes = { directly: postgres.connection, 'through PgBouncer': await postgres.startPgBouncer() };
    await createFenceTable(postgres.rows);
    await postgres.rows('CREATE TABLE accounts (name text PRIMARY KEY, term int, writes int)');
  });
  afterAll(() => postgres[Symbol.asyncDispose]());

  test.concurrent.for([
    ['pg', 'directly', 'read committed'],
    ['pg', 'directly', 'repeatable read'],
    ['pg', 'directly', 'serializable'],
    ['pg', 'through PgBouncer', 'read committed'],
    ['Drizzle', 'directly', 'repeatable read'],
    ['Drizzle', 'through PgBouncer', 'read committed'],
    ["Drizzle's own transaction", 'directly', 'repeatable read'],
    ["Drizzle's own transaction", 'through PgBouncer', 'read committed'],
    ['Knex', 'directly', 'read committed'],
    ['Knex', 'through PgBouncer', 'repeatable read'],
    ['Prisma', 'directly', 'repeatable read'],
    ['Prisma', 'through PgBouncer', 'read committed'],
    ['Sequelize', 'directly', 'read committed'],
    ['Sequelize', 'through PgBouncer', 'repeatable read'],
    ['TypeORM', 'directly', 'repeatable read'],
    ['TypeORM', 'through PgBouncer', 'read committed'],
  ] as const)('commits nothing and blocks no successor: %s, %s, %s', async ([driver, route, isolation]) => {
    const name = `${driver} ${route} ${isolation} ? $1 :x`;
    const connection = routes[route];
    const task: PausingTask = { driver, connection, orms, name: name.replace(/['?]/g, ''), isolation };
    await postgres.rows(`INSERT INTO accounts VALUES ('${task.name}', 0, 0)`);
    const program = built('test/integration/postgres/pausing-program.ts');
    await using successor = await openDriver(driver, connection, orms);
    const stale = new Subprocess(process.execPath, [program, JSON.stringify(task)]);
    try {
      await stale.waitFor('pausing');
      const transaction = await successor.raise({ fence: { name: task.name, term: 2 } });
      await transaction((run) => run(`UPDATE accounts SET term = 2 WHERE name = '${task.name}'`));
      stale.kill('SIGCONT');
      const [, outcomes] = await stale.waitFor(/outcomes: (.*)\./);
      // In an ORM's own transaction, an ended session is a connection error.
      const cutOff = driver === 'pg' || driver === 'Drizzle' ? 'refused' : 'failed';
      expect(outcomes).toBe(`committed, ${cutOff}, refused`);
      const accounts = await postgres.rows(`SELECT term, writes FROM accounts WHERE name = '${task.name}'`);
      expect(accounts).toEqual([{ term: 2, writes: 1 }]);

      // An ORM quotes the statement in each error, and must not take a part of a name for a placeholder.
      const other = await successor.raise({ fence: { name, term: 1 } });
      await expect(other((run) => Promise.resolve(run("SELECT 'x'::boolean")))).rejects.not.toSatisfy(isFencedOff);
    } finally {
      await stale.end();
    }
  });
});
