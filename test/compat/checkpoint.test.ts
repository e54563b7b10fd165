/** The checkpoint's format, beside the last release. */
import { expect } from 'vitest';
import type { Election } from '../../lib/index.js';
import { ignoreStalls } from '../support/ignore-stalls.js';
import { LONG_TIMINGS, test } from '../support/scene.js';
import { load } from './builds.js';
import { buildLastRelease } from './release-table.js';

ignoreStalls();

const released: { Election: typeof Election } = await load(await buildLastRelease(), 'tenure');

test('a term of the last release keeps the checkpoint', async ({ scene }) => {
  const first = await scene.candidate(LONG_TIMINGS).lead();
  await first.checkpoint.save({ offset: 7 });
  await first.resign();
  const { tableName, client } = scene.table;
  await using other = new released.Election({ name: scene.name, tableName, client, ...LONG_TIMINGS });
  await (await other.campaign()).resign();
  expect(await scene.item('fence')).toMatchObject({ term: { N: '2' }, checkpoint: { S: '{"offset":7}' } });
  expect((await scene.candidate(LONG_TIMINGS).lead()).checkpoint.value).toEqual({ offset: 7 });
});
