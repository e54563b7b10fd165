/** The production example's fence on a real PostgreSQL server, against a leader that is really paused. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built } from '../../support/built.js';
import { POSTGRES_PROGRAMS, startPostgres } from '../../support/postgres.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';

const SCHEMA = readFileSync(new URL('../../../examples/production/schema.sql', import.meta.url), 'utf8');

test.skipIf(POSTGRES_PROGRAMS === undefined).concurrent.for(['before', 'inside'])(
  'PostgreSQL takes no write from a leader that was paused %s its transaction',
  async (moment) => {
    await using postgres = await startPostgres();
    await postgres.rows(`${SCHEMA} INSERT INTO orders (amount) VALUES (10)`);
    const { endpoint, tableName } = await freshTable();
    const own = { TENURE_ELECTION: 'billing', TENURE_TABLE: tableName, TENURE_LEASE_MS: '8000' };
    const env = { ...process.env, ...engineEnv(endpoint), ...postgres.env, ...own };
    const processes: Subprocess[] = [];
    const start = (program: string, ...args: string[]) => {
      processes.push(new Subprocess(process.execPath, [built(program), ...args], { env }));
      return processes.at(-1)!;
    };
    try {
      const stale = start('test/integration/examples/pausing-leader-program.ts', moment);
      await stale.waitFor('pausing');
      start('examples/production/service.ts');
      await until('the successor to charge the order', async () => (await postgres.rows('TABLE payments')).length > 0);

      stale.kill('SIGCONT');
      await stale.waitFor(/outcome: .*\n/);
      expect(stale.out).toContain('outcome: Tenure: term 1 is fenced off');
      expect(await postgres.rows('TABLE payments')).toMatchObject([{ order_id: '1', amount: 10, term: '2' }]);
      expect(await postgres.rows('TABLE orders')).toEqual([{ id: '1', amount: 10, charged: true }]);
    } finally {
      await Promise.all(processes.map((one) => one.end()));
    }
  },
);
