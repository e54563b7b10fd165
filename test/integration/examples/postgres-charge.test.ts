/** The first program of the page on PostgreSQL. */
import { describe, expect, test } from 'vitest';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { raiseFence } from '../../../lib/postgres/index.js';
import { built } from '../../support/built.js';
import { read } from '../../support/markdown.js';
import { POSTGRES_PROGRAMS, startPostgres } from '../../support/postgres.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';

describe.skipIf(POSTGRES_PROGRAMS === undefined)('postgres/charge.ts', () => {
  test('charges orders until a later term raises the fence, and exits on SIGTERM', async () => {
    await using postgres = await startPostgres();
    await postgres.rows(read('examples/production/schema.sql'));
    await postgres.rows('INSERT INTO orders (amount) VALUES (10)');
    const open = () => postgres.rows('SELECT amount FROM orders WHERE NOT charged');
    const { endpoint, tableName } = await freshTable();
    const env = { ...process.env, ...engineEnv(endpoint), ...postgres.env, TENURE_TABLE: tableName };
    const leader = new Subprocess(process.execPath, [built('examples/postgres/charge.ts')], { env });
    const refusals = () => leader.output.split('is fenced off').length - 1;
    try {
      await until('the order is charged', async () => (await open()).length === 0);

      await raiseFence((text) => postgres.rows(text), { fence: { name: 'billing', term: 1_000 } });
      await postgres.rows('INSERT INTO orders (amount) VALUES (20)');
      const before = refusals();
      await until('the leader is refused', () => refusals() > before);
      expect(await open()).toEqual([{ amount: 20 }]);

      leader.child.kill('SIGTERM');
      expect(await leader.closed, leader.output).toEqual({ code: 0, signal: null });
    } finally {
      await leader.end();
    }
  });
});
