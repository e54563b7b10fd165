/** A pool of shards with checkpoints and a failing lane, as the build leaves it if its owner dies. */
import { once } from 'node:events';
import { until } from '../../support/until.js';
import { type Build, runProgram } from '../builds.js';
import { CHECKPOINT, deploymentOf, VALUE } from './deployment.js';
import { dumpTable, type TableDump } from './tables.js';

/**
 * Lane 0 has saved `CHECKPOINT`. An operator has set lane 1 to `VALUE`, and its work keeps failing.
 * Before that, a guardian has released a second owner, whose lane was then taken back.
 */
export async function recordShardsTable(build: Build, release: string): Promise<TableDump> {
  const { core, pools, client, tables, ...make } = await deploymentOf(build, `${release}-shards`);
  await core.createTable({ client, tableName: tables.leases, stream: false });
  await pools.createWorkTable({ client, tableName: tables.tasks });
  await using cluster = make.cluster();
  cluster.on('error', () => {});
  await using member = await cluster.join({ id: 'ada' });
  await using pool = make.pool(cluster, 'feed', 2);
  pool.own(member, async ({ number, checkpoint, signal }) => {
    if (number === 1) throw new Error('The partner is down');
    await checkpoint.save(CHECKPOINT);
    if (!signal.aborted) await once(signal, 'abort');
  });
  await until('a checkpoint', async () => (await pool.lane(0).checkpointStatus()).value !== undefined);
  await runProgram('crash-owner.ts', build, `${release}-shards`).catch((error) => {
    if (error.signal !== 'SIGKILL') throw error;
  });
  await until('one owner', async () => (await pool.lanes()).every(({ owner }) => owner === 'ada'));
  await pool.lane(1).setCheckpoint(VALUE);
  await until('a failing lane', async () => (await pool.lanes())[1]!.isFailing);
  return await dumpTable(client, tables.leases);
}
