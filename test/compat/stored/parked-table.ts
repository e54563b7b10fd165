/** A table with a job whose pending rerun and request the build's `tenure job pause` has parked. */
import assert from 'node:assert/strict';
import type { Build } from '../builds.js';
import { CRON, deploymentOf } from './deployment.js';
import { runCommands } from './read.js';
import { dumpTable, type TableDump } from './tables.js';

export const PARKED_JOB = 'parked';
export const PARKED_FIRING = new Date('2026-01-01T08:00:00Z');

export interface ParkedTable {
  readonly dump: TableDump;
  /** The time of the plain request. */
  readonly requestedAt: number;
}

export async function recordParkedTable(build: Build, release: string): Promise<ParkedTable> {
  const deployment = await deploymentOf(build, `${release}-parked`);
  const { core, client, tables, election } = deployment;
  await core.createTable({ client, tableName: tables.leases, stream: false });
  await using job = election(PARKED_JOB, { id: 'ada' });
  await job.runOnce(() => {}, { ...CRON, at: PARKED_FIRING });
  await job.rerunJob(PARKED_FIRING);
  const { requestedAt } = await job.requestRun();
  await runCommands(deployment, [`job pause ${PARKED_JOB}`]);
  assert.equal((await job.jobStatus())?.requestsParked, true);
  return { dump: await dumpTable(client, tables.leases), requestedAt: requestedAt! };
}
