/** Lets a release store data of every kind, and writes the dumps and the release's own view of them into its snapshot. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { ListTablesCommand } from '@aws-sdk/client-dynamodb';
import { until } from '../../support/until.js';
import { type Build, runProgram } from '../builds.js';
import { snapshotPath, writeSnapshot } from '../snapshots.js';
import { recordContainerJob } from './container-job.js';
import { type Deployment, deploymentOf, LEASE_MS } from './deployment.js';
import { recordFunctionJob } from './function-job.js';
import { startGateway } from './gateway.js';
import { HTTP_CELLS, type HttpCellName, startHttpGateway } from './http-cells.js';
import { recordHttpLocks } from './http-locks.js';
import { readListedJob, writeListedJob } from './listed-job.js';
import { recordOnceTable } from './once-table.js';
import { recordParkedTable } from './parked-table.js';
import { recordPausedTable } from './paused-table.js';
import { COMMAND_LINES, readCronJob, readData, readDismissed, readJobs, readPause, runCommands } from './read.js';
import { recordDelta } from './record-delta.js';
import { recordRescue } from './record-rescue.js';
import { recordShardsTable } from './shards-table.js';
import { dumpTable, findCellItem } from './tables.js';
import { writeCell } from './write-cell.js';

/** Needs an empty engine, named by the environment. */
export async function recordStoredData(build: Build, release: string): Promise<void> {
  const deployment = await deploymentOf(build, release);
  await runProgram('write-data.ts', build, { release }).catch((error) => {
    if (error.signal !== 'SIGKILL') throw error;
  });
  await writeListedJob(deployment);
  await recordHttpLocks(deployment, release);
  await recordFunctionJob(deployment, release);
  await recordRescue(deployment, release);
  await recordCell(deployment, release);
  await recordFile(build, release);
  for (const name of ['etcd', 'registry', 'etcd-2', 'registry-2'] as const)
    await recordHttpCell(deployment, release, name);
  await runCommands(deployment, ['cell limits --cell etcd-2 --max-txn-ops 256 --max-request-bytes 2000000']);
  await recordDelta(deployment, release, 'delta');
  await recordDelta(deployment, release, 'fallback');
  await recordContainerJob(deployment, release);
  await recordExports(deployment, release);
  await sleep(2 * LEASE_MS); // the release must see the holders as dead, like every later reader

  const { client } = deployment;
  const tableNames = (await client.send(new ListTablesCommand())).TableNames!;
  writeSnapshot(release, 'tables', await Promise.all(tableNames.map((name) => dumpTable(client, name))));
  writeSnapshot(release, 'data', await readData(deployment, tableNames));
  writeSnapshot(release, 'jobs', await readJobs(deployment));
  writeSnapshot(release, 'cron-job', await readCronJob(deployment));
  writeSnapshot(release, 'listed-job', await readListedJob(deployment));
  writeSnapshot(release, 'pause', await readPause(deployment));
  writeSnapshot(release, 'dismissed', await readDismissed(deployment));
  writeSnapshot(release, 'outputs', await runCommands(deployment, COMMAND_LINES));
  // Their tables are created last, so that they are not among those above.
  writeSnapshot(release, 'once-table', await recordOnceTable(build, release));
  writeSnapshot(release, 'parked-table', await recordParkedTable(build, release));
  writeSnapshot(release, 'paused-table', await recordPausedTable(build, release));
  writeSnapshot(release, 'shards-table', await recordShardsTable(build, release));
}

async function snapshotOf({ client, tables }: Deployment, cell: string): Promise<void> {
  await until('a snapshot', () => findCellItem(client, tables.cells, cell, 'snapshot'));
}

async function recordCell(deployment: Deployment, release: string): Promise<void> {
  const { build, core, client, tables } = deployment;
  await core.createTable({ client, tableName: tables.cells, stream: false });
  const gateway = await startGateway(build, ['--cell', 'shop', '--table', tables.cells]);
  try {
    const stored = await writeCell(gateway, () => snapshotOf(deployment, 'shop'));
    writeSnapshot(release, 'cell', stored);
    await runCommands(deployment, ['cell quota --cell shop --mb 77']);
  } finally {
    await gateway.stop('SIGKILL');
  }
}

/** Writes once before a snapshot and once after it. For etcd, a second gateway forwards the later writes. */
async function recordHttpCell(deployment: Deployment, release: string, name: HttpCellName): Promise<void> {
  const start = () => startHttpGateway(deployment.build, name, deployment.tables.cells);
  const { writeLarge } = HTTP_CELLS[name];
  const first = await start();
  const second = name === 'etcd' ? await start() : first;
  try {
    await first.write('before', 1);
    // More than a megabyte of log triggers a snapshot. Repeated bytes keep the dump small.
    for (const letter of 'abcd') await writeLarge(first.call, letter.repeat(300_000));
    await snapshotOf(deployment, name);
    await second.write('after', 2);
    writeSnapshot(release, name, await second.read());
  } finally {
    await Promise.all([first.stop('SIGKILL'), second.stop('SIGKILL')]);
  }
}

async function recordExports(deployment: Deployment, release: string): Promise<void> {
  mkdirSync(snapshotPath(release, 'exports'));
  const line = (cell: string) => `cell export ${snapshotPath(release, `exports/${cell}.tenure`)} --cell ${cell}`;
  const outputs = await runCommands(deployment, ['shop', 'etcd', 'registry'].map(line));
  for (const [line, { exitCode }] of Object.entries(outputs))
    if (exitCode !== 0) throw new Error(`tenure ${line} exited with ${exitCode}.`);
}

/** Records the database of `serve --file` together with the files that the engine keeps beside it. */
async function recordFile(build: Build, release: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'tenure-file-'));
  const contents = () => readdirSync(folder).map((name) => [name, readFileSync(join(folder, name))] as const);
  const gateway = await startGateway(build, ['--file', join(folder, 'cell.db')]);
  try {
    // Only the pointer to a complete snapshot has this attribute.
    const hasSnapshot = () => contents().some(([, bytes]) => bytes.includes('logBytes'));
    const stored = await writeCell(gateway, () => until('a snapshot', hasSnapshot));
    writeSnapshot(release, 'file', stored);
  } finally {
    await gateway.stop('SIGTERM');
  }
  mkdirSync(snapshotPath(release, 'file'));
  for (const [name, bytes] of contents()) writeFileSync(snapshotPath(release, `file/${name}.gz`), gzipSync(bytes));
  rmSync(folder, { recursive: true });
}
