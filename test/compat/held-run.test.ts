/** The record of a job whose function may still be running. */
import { expect, test } from 'vitest';
import { Election } from '../../lib/index.js';
import { ignoreStalls } from '../support/ignore-stalls.js';
import { freshTable } from '../support/table.js';
import { load } from './builds.js';
import { buildLastRelease } from './release-table.js';
import { FIRING_AT, HELD_RUN, HELD_UNTIL } from './stored/held-run.js';

ignoreStalls();

const old = await load(await buildLastRelease(), 'tenure');

test("the actions of the last release's operator keep the hold, and any current host obeys it", async () => {
  const table = await freshTable();
  const place = { name: 'invoices', tableName: table.tableName, client: table.client };
  await table.put('invoices', HELD_RUN, 'run');
  await using earlier = new old.Election(place);
  await earlier.pauseJob();
  await earlier.resumeJob();
  expect((await earlier.requestRun()).runs).toMatchObject([{ periodAt: FIRING_AT }]);

  await using current = new Election(place);
  current.on('error', () => {}); // it reports the crash
  expect(await current.runDue(() => {}, { cron: '@daily' })).toMatchObject({ ran: false, why: 'started' });
  expect(await current.jobStatus()).toMatchObject({ heldUntil: HELD_UNTIL });
});
