/** The examples for PM2 and systemd, with those programs. */
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, inject } from 'vitest';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { createWorkTable } from '../../../lib/tasks/workforce/index.js';
import { pm2Release } from '../../e2e/package/nodes.js';
import { ON_LINUX } from '../../support/skips.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { type Cli, linesOf, PROGRAM, test } from '../cli/cli.js';

const run = promisify(execFile);
const PM2 = await pm2Release(console.log);
/** PM2 then contacts no server. */
const OFFLINE = { PM2_DISCRETE_MODE: 'true', PM2_DISABLE_VERSION_CHECK: 'true', PM2_NO_INTERACTION: 'true' };

/** Stops early on SIGINT. After the file `go` appears, it works for longer than PM2 waits by default. */
const COMMAND = `#!/bin/sh
trap 'exit 0' INT
echo started >> "$0.steps"
until [ -e go ]; do sleep 0.1; done
sleep 3
echo finished >> "$0.steps"
`;

/** A project with the package, the examples and their commands. */
function project(cli: Cli): string {
  cpSync(new URL('../../../examples/supervisors', import.meta.url), cli.file(''), { recursive: true });
  mkdirSync(cli.file('node_modules/.bin'), { recursive: true });
  symlinkSync(inject('builtPackage'), cli.file('node_modules/tenure'));
  const entry = `#!/usr/bin/env node\nimport(${JSON.stringify(PROGRAM)});`;
  writeFileSync(cli.file('node_modules/.bin/tenure'), entry, { mode: 0o755 });
  for (const name of ['convert.sh', 'report.sh']) writeFileSync(cli.file(name), COMMAND, { mode: 0o755 });
  return cli.file('');
}

function edit(file: string, from: string, to: string): void {
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll(from, to));
}

test('a reload by PM2 lets a task and a job finish, and a leader hand over', async ({ cli, scene }) => {
  const { client, tableName } = await freshTable();
  await createWorkTable({ client, tableName: `${tableName}-work` });
  const cwd = project(cli);
  edit(cli.file('ecosystem.config.cjs'), '@hourly', '"0 0 29 2 *"'); // so that only the manual run starts
  const own = { TENURE_TABLE: tableName };
  const env = { ...cli.env, ...own, ...OFFLINE, PM2_HOME: cli.file('pm2') };
  const pm2 = (...args: string[]) => run(process.execPath, [PM2, ...args], { cwd, env });
  const tenure = async (...args: string[]) => (await cli.run(args, { env: own })).out;
  const logOf = (name: string) => linesOf(join(env.PM2_HOME, name)).join('\n');
  const logged = (name: string, text: string) => until(text, () => logOf(`logs/${name}.log`).includes(text));
  const steps = () => ['convert.sh.steps', 'report.sh.steps'].map((name) => linesOf(cli.file(name)).join(' '));
  const finish = () => writeFileSync(cli.file('go'), '');
  scene.afterwards(async () => {
    finish();
    await pm2('kill');
  });

  await pm2('start', 'ecosystem.config.cjs');
  await until('the worker to create its pool', async () => (await tenure('pools', 'shop')).includes('videos'));
  await tenure('submit', 'shop/videos', '1', '--key', 'film');
  await logged('billing-out', 'leading term 1');
  await until('the schedule', async () => (await tenure('job', 'status', 'report')).includes('29 2'));
  await tenure('job', 'run', 'report');
  await until('both commands', () => steps().every((step) => step === 'started'));

  const reloaded = pm2('reload', 'ecosystem.config.cjs');
  await logged('videos-error', 'SIGINT');
  await logged('report-error', 'SIGINT');
  finish();
  await reloaded;

  expect(steps()).toEqual(['started finished', 'started finished']);
  expect(JSON.parse(await tenure('task', 'show', 'shop/videos', 'film', '--json')).state).toBe('done');
  expect(await tenure('job', 'status', 'report')).toContain('succeeded');
  await logged('billing-out', 'finished term 1\nleading term 2');
  expect(logOf('pm2.log')).not.toContain('SIGKILL');
});

test('systemd accepts the unit without a warning', ON_LINUX, async ({ cli }) => {
  const folder = project(cli);
  const unit = cli.file('tenure-worker.service');
  edit(unit, '/srv/shop', folder);
  expect(await run('systemd-analyze', ['verify', '--recursive-errors=no', unit])).toEqual({ stdout: '', stderr: '' });
});

test("the unit's command starts on new tables", async ({ cli, scene }) => {
  const { client, tableName } = await freshTable();
  await createWorkTable({ client, tableName: `${tableName}-work` });
  const cwd = project(cli);
  const unit = readFileSync(cli.file('tenure-worker.service'), 'utf8').replaceAll('TABLE=tenure', `TABLE=${tableName}`);
  const wordsOf = (name: string) => new RegExp(`^${name}=(.*)`, 'm').exec(unit)![1]!.split(' ');
  const own = Object.fromEntries(wordsOf('Environment').map((pair) => pair.split('=')));
  const [, ...args] = wordsOf('ExecStart');
  const worker = new Subprocess(process.execPath, [PROGRAM, ...args], { cwd, env: { ...cli.env, ...own } });
  scene.afterwards(() => worker.end());
  await until('the pool', async () => (await cli.runInProcess(['pools', 'shop'], tableName)).out.includes('videos'));
});
