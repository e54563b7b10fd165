/** `tenure dev`, run as the built program. */

import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { GetItemCommand, ListTablesCommand, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect, onTestFinished } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';
import { describeTable } from '../../../lib/dynamo/table.js';
import { engineClient } from '../../../lib/local/engine/client.js';
import { findDynamoDbLocal } from '../../../lib/local/engine/dynamodb-local.js';
import { lockPath } from '../../../lib/local/engine/path-lock.js';
import { onlyIf } from '../../support/skips.js';
import { until } from '../../support/until.js';
import { type Cli, isAlive, PROGRAM, Tenure, test } from './cli.js';

const KEY = { pk: { S: 'a' }, sk: { S: 'b' } };
const hasJava = !('missing' in (await findDynamoDbLocal()));

async function ready(process: Tenure) {
  await process.waitForOutput('\n', 'out');
  const info: { endpoint: string; engine: string; pid: number } = JSON.parse(process.out);
  const client = engineClient(info.endpoint);
  onTestFinished(() => client.destroy());
  return {
    ...info,
    process,
    client,
    write: () => client.send(new PutItemCommand({ TableName: 'tenure', Item: KEY })),
    read: async () => (await client.send(new GetItemCommand({ TableName: 'tenure', Key: KEY }))).Item,
    stop: (signal: NodeJS.Signals = 'SIGTERM') => {
      process.kill(signal);
      return process.ended;
    },
  };
}

const ARGS = ['dev', '--table', 'tenure', '--port', '0', '--json'];
const start = (cli: Cli, ...args: string[]) => ready(cli.start([...ARGS, ...args]));

/** A copy of the built package in a project's node_modules, without the optional dependencies and the CDK. */
function installWithoutDynoxide(cli: Cli): string {
  const [built, modules] = [join(dirname(PROGRAM), '../..'), cli.file('node_modules')];
  for (const path of ['package.json', 'dist/bin', 'dist/lib', 'lib/local/engine/assets']) {
    cpSync(join(built, path), join(modules, 'tenure', path), { recursive: true });
  }
  for (const name of ['@aws-sdk', '@smithy', '@hono', 'commander', 'hono', 'zod']) {
    symlinkSync(join(packageRoot(), 'node_modules', name), join(modules, name));
  }
  return join(modules, 'tenure/dist/bin/tenure.js');
}

test('--work without esbuild says what to install', async ({ cli }) => {
  writeFileSync(cli.file('work.ts'), 'export async function lead() {}');
  const dev = new Tenure([...ARGS, '--work', cli.file('work.ts')], {}, '', installWithoutDynoxide(cli));
  expect(await dev.ended).toMatchObject({ code: 1, err: expect.stringContaining('npm install --save-dev esbuild') });
});

test('tenure table print needs neither the CDK nor credentials', ({ cli }) => {
  const env = { AWS_EC2_METADATA_DISABLED: 'true' };
  const args = [installWithoutDynoxide(cli), 'table', 'print', '--json'];
  const { Resources } = JSON.parse(execFileSync(process.execPath, args, { env, encoding: 'utf8' }));
  expect(Object.keys(Resources)).toEqual(['ElectionsTable', 'CandidatePolicy']);
});

describe('tenure dev', () => {
  test.for(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)('creates all tables, and stops on %s', async (signal, { cli }) => {
    const dev = await start(cli);
    const { TableNames } = await dev.client.send(new ListTablesCommand({}));
    expect(TableNames).toEqual(['tenure', 'tenure-cells', 'tenure-work']);
    expect(await dev.stop(signal)).toMatchObject({ code: 0, err: '' });
    expect(isAlive(dev.pid)).toBe(false);
  });

  test("ignores the user's AWS settings, and prints an environment that overrides them", async ({ cli }) => {
    const requests: unknown[] = [];
    const mockAws = createServer((request, response) => {
      requests.push(request.url);
      response.writeHead(500).end();
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void mockAws.close());
    await once(mockAws, 'listening');
    const url = `http://127.0.0.1:${(mockAws.address() as AddressInfo).port}`;
    const settings = `endpoint_url = ${url}\nuse_fips_endpoint = true\nuse_dualstack_endpoint = true\ndefaults_mode = auto\n`;
    writeFileSync(cli.file('config'), `[default]\n${settings}[profile production]\n${settings}`);
    const env = {
      AWS_CONFIG_FILE: cli.file('config'),
      AWS_PROFILE: 'production',
      AWS_ENDPOINT_URL: url,
      AWS_ENDPOINT_URL_DYNAMODB: url,
      AWS_EC2_METADATA_SERVICE_ENDPOINT: url,
      AWS_EC2_METADATA_DISABLED: undefined,
    };
    const dev = cli.start(['dev', '--port', '0', '--table', 'shop'], { env });
    await dev.waitForOutput('TENURE_WORK_TABLE=shop-work\n', 'out');
    const port = /:(\d+)\n/.exec(dev.out)![1]!;
    expect((await cli.run(['dev', '--env', '--port', port, '--table', 'shop'], { env })).out).toBe(dev.out);

    const script = `${dev.out} "$0" "$1" run billing --once -- echo leading && "$0" "$1" history billing`;
    const { stdout } = await promisify(execFile)('sh', ['-c', script, process.execPath, PROGRAM], {
      env: { ...cli.env, ...env },
    });
    expect(stdout).toMatch(/leading\n.*term 1/);
    expect(requests).toEqual([]);
  });

  test('uses port 8000 by default', async ({ cli }) => {
    const { env } = JSON.parse((await cli.run(['dev', '--env', '--json'])).out);
    expect(env.AWS_ENDPOINT_URL_DYNAMODB).toBe('http://127.0.0.1:8000');
  });

  test('keeps its data in a file, after a crash and in a copy made after a clean stop', async ({ cli }) => {
    const first = await start(cli, '--file', cli.file('dev.db'));
    await first.write();
    await first.stop('SIGKILL');
    await until('the engine to end with its parent', () => !isAlive(first.pid));
    const second = await start(cli, '--file', cli.file('dev.db'));
    expect(await second.read()).toEqual(KEY);
    await second.stop();
    copyFileSync(cli.file('dev.db'), cli.file('copy.db'));
    expect(await (await start(cli, '--file', cli.file('copy.db'))).read()).toEqual(KEY);
  });

  test('refuses a port or a file that is in use', async ({ cli }) => {
    const { endpoint } = await start(cli, '--file', cli.file('dev.db'));
    const port = await cli.run(['dev', '--port', new URL(endpoint).port]);
    expect(port).toMatchObject({ code: 1, out: '', err: expect.stringMatching(/is in use.*--port/) });
    symlinkSync(cli.file('dev.db'), cli.file('link.db'));
    for (const command of [ARGS, ['serve', '--zookeeper', '0']]) {
      const file = await cli.run([...command, '--file', cli.file('link.db')]);
      expect(file).toMatchObject({ code: 1, out: '', err: expect.stringContaining('is using it') });
    }
  });

  test.for([
    ['it is not a database', 'my notes\n'],
    ["it is another program's SQLite database", 'SQLite format 3\0CREATE TABLE customers (name TEXT)'],
  ] as const)('leaves a file untouched if %s', async ([reason, content], { cli }) => {
    writeFileSync(cli.file('mine'), content);
    const refused = await cli.run([...ARGS, '--file', cli.file('mine')]);
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining(reason) });
    expect(readFileSync(cli.file('mine'), 'utf8')).toBe(content);
  });

  test('refuses a file in a missing folder', async ({ cli }) => {
    const refused = await cli.run([...ARGS, '--file', cli.file('missing/dev.db')]);
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('missing does not exist') });
  });

  // File permissions do not apply to root.
  test('refuses a read-only file', onlyIf(process.getuid?.() !== 0, 'a user other than root'), async ({ cli }) => {
    writeFileSync(cli.file('dev.db'), '');
    chmodSync(cli.file('dev.db'), 0o444);
    const refused = await cli.run([...ARGS, '--file', cli.file('dev.db')]);
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('is not writable') });
  });

  test.for([
    ['--endpoint', 'http://127.0.0.1:1'],
    ['--env', '--file', 'dev.db'],
    ['--env', '--port', '0'],
    ['--env', '--region', 'two words'],
  ])('refuses %s %s', async (args, { cli }) => {
    expect(await cli.run(['dev', ...args])).toMatchObject({ code: 2, out: '' });
  });

  test('stops when the npx that started it is killed', async ({ cli }) => {
    const command = `"${process.execPath}" "${PROGRAM}" ${ARGS.join(' ')}`;
    const npx = spawn('npx', ['--offline', '--call', command], { cwd: cli.file('.'), env: cli.env });
    const [line] = await once(createInterface(npx.stdout), 'line');
    const { pid } = JSON.parse(line);
    expect(isAlive(pid)).toBe(true);
    npx.kill('SIGTERM');
    await until('the engine to end', () => !isAlive(pid));
  });

  test('fails when its engine dies', async ({ cli }) => {
    const dev = await start(cli);
    process.kill(dev.pid, 'SIGKILL');
    expect(await dev.process.ended).toMatchObject({ code: 1, err: expect.stringContaining('ended (SIGKILL)') });
  });

  test('explains how to get an engine if there is none', async ({ cli }) => {
    const dev = new Tenure(ARGS, { ...cli.env, PATH: '', NODE_PATH: '' }, '', installWithoutDynoxide(cli));
    const advice = /no dynoxide.*no java.*npm install --include=optional.*Java 17.*docker run/;
    expect(await dev.ended).toMatchObject({ code: 1, err: expect.stringMatching(advice) });
  });

  // DynamoDB Local needs Java.
  test.skipIf(!hasJava)("falls back to DynamoDB Local in the user's cache, with --file too", async ({ cli }) => {
    mkdirSync(cli.file('cache'));
    mkdirSync(join(packageRoot(), '.engines'), { recursive: true });
    symlinkSync(join(packageRoot(), '.engines'), cli.file('cache/tenure')); // saves the download
    const env = { ...cli.env, XDG_CACHE_HOME: cli.file('cache'), NODE_PATH: '' };
    const installed = new Tenure([...ARGS, '--file', cli.file('data')], env, '', installWithoutDynoxide(cli));
    onTestFinished(() => installed.stop());
    const first = await ready(installed);
    await first.write();
    expect(await first.stop()).toMatchObject({ code: 0, err: expect.stringContaining('DynamoDB Local') });
    expect(existsSync(cli.file('node_modules/tenure/.engines'))).toBe(false);

    const mismatch = await cli.run([...ARGS, '--file', cli.file('data'), '--engine', 'dynoxide']);
    expect(mismatch).toMatchObject({ code: 1, err: expect.stringContaining('only dynamodb-local can open it') });
    // The data decides the engine, even where dynoxide is installed.
    const second = await start(cli, '--file', cli.file('data'));
    expect([second.engine, await second.read()]).toEqual(['dynamodb-local', KEY]);
  });

  test('the file lock also works with socket files, as on macOS', async ({ cli }) => {
    const unlock = await lockPath(cli.file('dev.db'), 'darwin');
    expect(await lockPath(cli.file('dev.db'), 'darwin')).toBeUndefined();
    unlock!();
    const again = await lockPath(cli.file('dev.db'), 'darwin');
    expect(again).toBeDefined();
    again!();
  });
});

test.for([
  [[], undefined],
  [['--once-index'], ['once']],
] as const)('with %j, the table has the indexes %j', async ([flags, expected], { cli }) => {
  const dev = await ready(cli.start(['dev', '--port', '0', '--json', '--table', 'keys', ...flags]));
  const table = await describeTable(dev.client, 'keys');
  expect(table!.GlobalSecondaryIndexes?.map(({ IndexName }) => IndexName)).toEqual(expected);
});
