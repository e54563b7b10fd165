/** A table with a paused election and a removed one, as the build's own commands leave them. Each has a checkpoint. */
import assert from 'node:assert/strict';
import type { Build } from '../builds.js';
import { CHECKPOINT, deploymentOf } from './deployment.js';
import { runCommands } from './read.js';
import { dumpTable, type TableDump } from './tables.js';

export const WHY_PAUSED = 'schema-7';

export interface PausedTable {
  readonly dump: TableDump;
  /** The operator who paused, as the build itself names them. */
  readonly pausedBy: string;
  /** The last term of each election. */
  readonly terms: Readonly<Record<'paused' | 'removed', number>>;
}

export async function recordPausedTable(build: Build, release: string): Promise<PausedTable> {
  const deployment = await deploymentOf(build, `${release}-paused`);
  const { core, client, tables, election } = deployment;
  await core.createTable({ client, tableName: tables.leases, stream: false });
  for (const name of ['paused', 'removed']) {
    await using candidate = election(name, { id: 'ada' });
    await using leadership = await candidate.campaign();
    await leadership.checkpoint.save(CHECKPOINT);
  }
  const outputs = await runCommands(deployment, [`pause paused --why ${WHY_PAUSED}`, 'remove removed']);
  for (const [line, { exitCode }] of Object.entries(outputs)) assert.equal(exitCode, 0, `tenure ${line}`);
  const [paused, removed] = [await election('paused').leader(), await election('removed').leader()];
  return {
    dump: await dumpTable(client, tables.leases),
    pausedBy: paused.previous!,
    terms: { paused: paused.term, removed: removed.term },
  };
}
