/** The requests that a release has parked wait for the resume in every later build, and then run once. */
import { expect, test } from 'vitest';
import { Election } from '../../lib/index.js';
import { ignoreStalls } from '../support/ignore-stalls.js';
import { freshTable } from '../support/table.js';
import { hasSnapshot, readSnapshot, releases } from './snapshots.js';
import { CRON } from './stored/deployment.js';
import { PARKED_FIRING, PARKED_JOB, type ParkedTable } from './stored/parked-table.js';
import { loadTable } from './stored/tables.js';

ignoreStalls();

const RELEASES = releases().filter((release) => hasSnapshot(release, 'parked-table'));

test.each(RELEASES)('the parked requests of release %s run once, after the resume', async (release) => {
  const { dump, requestedAt }: ParkedTable = readSnapshot(release, 'parked-table');
  const { client, tableName } = await freshTable();
  await loadTable(client, { ...dump, definition: { ...dump.definition, TableName: tableName } });
  await using job = new Election({ name: PARKED_JOB, tableName, client });
  const ran: number[] = [];
  async function runRequests(): Promise<number[]> {
    // One more call than there are requests. At this time, no regular firing is due.
    for (let call = 0; call < 3; call += 1)
      await job.runDue((_, { period }) => void ran.push(period.getTime()), { ...CRON, at: PARKED_FIRING });
    return ran.toSorted((a, b) => a - b);
  }

  expect(await job.jobStatus()).toMatchObject({ requestsParked: true, requestedAt, reruns: [PARKED_FIRING.getTime()] });
  expect(await runRequests()).toEqual([]);
  await job.resumeJob();
  expect(await runRequests()).toEqual([PARKED_FIRING.getTime(), requestedAt]);
});
