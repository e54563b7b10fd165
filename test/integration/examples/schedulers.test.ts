/** node-cron on several hosts: each scheduled run happens on exactly one of them. */
import cron from 'node-cron';
import { beforeAll, expect, test, vi } from 'vitest';
import type { TenureCoordinator } from '../../../examples/schedulers/node-cron.js';
import type { onOneHost } from '../../../examples/schedulers/on-one-host.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';

ignoreStalls();

let Coordinator: typeof TenureCoordinator;
let once: typeof onOneHost;

beforeAll(async () => {
  const { endpoint, tableName } = await freshTable();
  for (const [name, value] of Object.entries({ ...engineEnv(endpoint), TENURE_TABLE: tableName })) {
    vi.stubEnv(name, value);
  }
  ({ TenureCoordinator: Coordinator } = await import('../../../examples/schedulers/node-cron.js'));
  ({ onOneHost: once } = await import('../../../examples/schedulers/on-one-host.js'));
});

test('node-cron: each scheduled run happens on one host, with a fence', async () => {
  const runs: { at: string; term: number }[] = [];
  const tasks = [1, 2, 3].map(() => {
    const runCoordinator = new Coordinator();
    const work = ({ date }: { date: Date }) => {
      runs.push({ at: date.toISOString(), term: runCoordinator.leadership('every second')!.term });
    };
    const options = { name: 'every second', distributed: true, runCoordinator, suppressMissedWarning: true };
    return cron.schedule('* * * * * *', work, options);
  });
  await until('three runs', () => runs.length >= 3).finally(() => Promise.all(tasks.map((task) => task.destroy())));
  expect(new Set(runs.map(({ at }) => at)).size).toBe(runs.length);
  expect(new Set(runs.map(({ term }) => term)).size).toBe(runs.length);
});

test('a late host skips a run that is done, and can take the next one', async () => {
  const [first, second] = [new Date('2026-11-21T03:00:00Z'), new Date('2026-11-22T03:00:00Z')];
  expect(await once('nightly', first, async () => {})).toBe(true);
  expect(await once('nightly', first, async () => {})).toBe(false);
  expect(await once('nightly', second, async () => {})).toBe(true);
});

test('a failure of the work reaches the caller', async () => {
  const work = () => Promise.reject(new Error('no paper'));
  await expect(once('printing', new Date(), work)).rejects.toThrow('no paper');
});
