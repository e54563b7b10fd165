/** Lets a release store data of every kind, and writes the dumps and the release's own view of them into its snapshot. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { ListTablesCommand } from '@aws-sdk/client-dynamodb';
import { until } from '../../support/until.js';
import { type Build, runProgram } from '../builds.js';
import { readSnapshot, snapshotPath, writeSnapshot } from '../snapshots.js';
import { type Deployment, deploymentOf, LEASE_MS } from './deployment.js';
import { startGateway } from './gateway.js';
import { COMMAND_LINES, readData, runCommands } from './read.js';
import { dumpTable, scan } from './tables.js';
import { writeCell } from './write-cell.js';

/** Needs an empty engine, named by the environment. */
export async function recordStoredData(build: Build, release: string): Promise<void> {
  const deployment = await deploymentOf(build, release);
  const { client, pools } = deployment;
  const hasCells = 'tenure serve' in readSnapshot(release, 'commands').values;
  await runProgram('write-data.ts', build, { release }).catch((error) => {
    if (error.signal !== 'SIGKILL') throw error;
  });
  if (hasCells) {
    await recordCell(deployment, release);
    await recordFile(build, release);
  }
  await sleep(2 * LEASE_MS); // the release must see the holders as dead, like every later reader

  const tableNames = (await client.send(new ListTablesCommand())).TableNames!;
  writeSnapshot(release, 'tables', await Promise.all(tableNames.map((name) => dumpTable(client, name))));
  writeSnapshot(release, 'data', await readData(deployment, tableNames));
  const lines = [
    ...COMMAND_LINES.elections,
    ...(pools ? COMMAND_LINES.pools : []),
    ...(hasCells ? COMMAND_LINES.cells : []),
  ];
  writeSnapshot(release, 'outputs', await runCommands(deployment, lines));
}

async function recordCell(deployment: Deployment, release: string): Promise<void> {
  const { build, core, client, tables } = deployment;
  await core.createTable({ client, tableName: tables.cells, stream: false });
  const gateway = await startGateway(build, ['--cell', 'shop', '--table', tables.cells]);
  try {
    const hasSnapshot = async () => (await scan(client, tables.cells)).some(({ sk }) => sk?.S === 'snapshot');
    writeSnapshot(release, 'cell', await writeCell(gateway, () => until('a snapshot', hasSnapshot)));
    await runCommands(deployment, ['cell quota --cell shop --mb 77']);
  } finally {
    await gateway.stop('SIGKILL');
  }
}

/** Records the database of `serve --file` together with the files that the engine keeps beside it. */
async function recordFile(build: Build, release: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'tenure-file-'));
  const contents = () => readdirSync(folder).map((name) => [name, readFileSync(join(folder, name))] as const);
  const gateway = await startGateway(build, ['--file', join(folder, 'cell.db')]);
  try {
    // Only the pointer to a complete snapshot has this attribute.
    const hasSnapshot = () => contents().some(([, bytes]) => bytes.includes('logBytes'));
    writeSnapshot(release, 'file', await writeCell(gateway, () => until('a snapshot', hasSnapshot)));
  } finally {
    await gateway.stop('SIGTERM');
  }
  mkdirSync(snapshotPath(release, 'file'));
  for (const [name, bytes] of contents()) writeFileSync(snapshotPath(release, `file/${name}.gz`), gzipSync(bytes));
  rmSync(folder, { recursive: true });
}
