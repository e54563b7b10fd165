/** The production guide's hourly report, on a real PostgreSQL server. */
import { expect, test, vi } from 'vitest';
import type { JobHandler, Leadership } from '../../../lib/index.js';
import { read } from '../../support/markdown.js';
import { POSTGRES_PROGRAMS, startPostgres } from '../../support/postgres.js';

test.skipIf(POSTGRES_PROGRAMS === undefined)('a repeated or older firing reports no later payment', async () => {
  await using postgres = await startPostgres();
  await postgres.rows(read('examples/production/schema.sql'));
  for (const [name, value] of Object.entries(postgres.env)) vi.stubEnv(name, value);
  const { database } = await import('../../../examples/production/database.js');
  const { writeReport } = await import('../../../examples/production/hourly.js');
  const report = (firing: string) => writeReport({} as Leadership, { firing } as Parameters<JobHandler>[1]);
  const [older, newer] = ['2000-01-01T00:00:00.000Z', '3000-01-01T00:00:00.000Z'];
  try {
    await postgres.rows('INSERT INTO payments VALUES (1, 25, 1)');
    for (const firing of [newer, older, newer]) await report(firing);
    expect(await postgres.rows('SELECT total FROM reports ORDER BY period')).toEqual([{ total: '0' }, { total: '25' }]);
  } finally {
    await database.end();
    vi.unstubAllEnvs();
  }
});
