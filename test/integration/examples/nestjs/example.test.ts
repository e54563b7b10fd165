/** The NestJS example on the repository's own NestJS, as three processes. */
import { afterEach, expect, test } from 'vitest';
import { Election } from '../../../../lib/index.js';
import { LONG_TIMINGS } from '../../../support/scene.js';
import { freshTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';
import { endPrograms, Program } from '../program.js';

afterEach(endPrograms);

test('the poller runs on the leader only, and moves after a shutdown and after a crash', async () => {
  const { client, endpoint, tableName } = await freshTable();
  const env = { TENURE_TABLE: tableName, TENURE_LEASE_MS: '12000', TENURE_RENEW_MS: '1000' };
  const apps = [1, 2, 3].map(() => new Program('nestjs/main.ts', endpoint, env));
  await Promise.all(apps.map((app) => app.waitFor('takes part in the election "payments"')));
  const leaderOf = (term: number) =>
    until(`the poller in term ${term}`, () => apps.find(({ out }) => out.includes(`polling payments in term ${term}`)));

  const first = await leaderOf(1);
  first.kill('SIGTERM');
  await first.closed;
  expect(first.err).toBe('');
  await using observer = new Election({ name: 'payments', tableName, client, ...LONG_TIMINGS });
  expect(await observer.leader()).toMatchObject({ reason: 'resigned' });

  const second = await leaderOf(2);
  second.kill('SIGKILL');
  const third = await leaderOf(3);

  const termsOf = ({ out }: Program) => [...new Set(out.match(/(?<=payments in term )\d+/g))];
  expect([first, second, third].map(termsOf)).toEqual([['1'], ['2'], ['3']]);
});
