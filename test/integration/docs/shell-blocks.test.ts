/** The shell blocks that could lose data. Each runs with the real `tenure`, in a shell that goes on after a failure. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DeleteTableCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect, onTestFinished } from 'vitest';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { stallFreeEnv } from '../../support/built.js';
import { RegistryApis } from '../../support/cells/registry/registry-apis.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { codeAt } from '../../support/markers.mjs';
import { freshTable, type TestTable } from '../../support/table.js';
import { type Cli, linesOf, PROGRAM, test } from '../cli/cli.js';
import { tenure } from '../cli/in-process.js';

ignoreStalls();

/** `aws s3 cp` copies into the folder `bucket`, and each call of `date` gives another time. */
const PROGRAMS = `
tenure() { "${process.execPath}" "${PROGRAM}" "$@"; }
npx() { shift; "$@"; }
aws() { mkdir -p bucket && cp "$3" "bucket/\${4##*/}"; }
date() { echo >> clock; grep -c '' clock; }`;
const FAILING = 'tenure() { return 1; }\n';

async function paste(cli: Cli, block: string, variables: NodeJS.ProcessEnv = {}): Promise<void> {
  const env = { ...cli.env, ...stallFreeEnv(cli.env.AWS_ENDPOINT_URL_DYNAMODB!), ...variables };
  await new Subprocess('sh', ['-c', `${PROGRAMS}\n${block}`], { cwd: cli.file(''), env }).closed;
}

/** The example in a command's help that contains `text`. */
async function exampleOf(command: string, text: string): Promise<string> {
  const { out } = await tenure(...command.split(' '), '--help');
  const examples = out.match(/(?<=^ {2}\$ ).*/gm)!.filter((example) => example.includes(text));
  expect(examples).toHaveLength(1);
  return examples[0]!;
}

const textOf = (cli: Cli, name: string): string => readFileSync(cli.file(name), 'utf8');

async function serveCell({ client }: TestTable, tableName: string): Promise<RegistryApis> {
  const cell = await RegistryApis.start({ client, tableName });
  onTestFinished(() => cell.close());
  return cell;
}

test('the backup outlasts a lost table and an empty cell, and a second restore keeps later writes', async ({ cli }) => {
  const table = await freshTable();
  const [cells, recovered] = [`${table.tableName}-cells`, `${table.tableName}-recovered`];
  const run = (block: string) => paste(cli, block, { TENURE_TABLE: table.tableName });
  const backUp = await exampleOf('cell export', 'aws s3 cp');
  const backups = () => readdirSync(cli.file('bucket')).map((name) => readFileSync(cli.file(join('bucket', name))));

  await run('tenure table create --cells');
  const lost = await serveCell(table, cells);
  await lost.put('kv/greeting', 'hello');
  await run(backUp);
  await lost.close();
  const [backup] = backups() as [Buffer];

  await table.client.send(new DeleteTableCommand({ TableName: cells }));
  await run(backUp);
  expect(backups()).toEqual([backup]);

  await run('tenure table create --cells');
  await serveCell(table, cells);
  await run(backUp);
  expect(backups()).toEqual([backup, expect.any(Buffer)]);

  const restore = codeAt('cell-import-backup').replaceAll('shop-recovered', recovered);
  writeFileSync(cli.file('shop.tenure'), backup);
  await run(restore);
  const restored = await serveCell(table, recovered);
  await restored.put('kv/later', 'write');
  await restored.close();
  await run(restore);
  const keys = await (await serveCell(table, recovered)).get('kv/?recurse');
  expect(keys).toMatchObject([{ Value: btoa('hello') }, { Value: btoa('write') }]);
});

describe.concurrent('the migration', () => {
  test('is the same in the help and in the manual', async () => {
    expect(await exampleOf('once run', 'migrate.sh')).toBe(codeAt('once-migration').trim());
  });

  test('runs once for each release, again after a failure, and never without a release', async ({ cli }) => {
    const script = '#!/bin/sh\n[ -z "$IS_BROKEN" ] && echo "release $RELEASE" >> migrated\n';
    writeFileSync(cli.file('migrate.sh'), script, { mode: 0o755 });
    const boots = [{}, { RELEASE: '7', IS_BROKEN: 'yes' }, { RELEASE: '7' }, { RELEASE: '7' }, { RELEASE: '8' }];
    for (const boot of boots) await paste(cli, codeAt('once-migration'), { RELEASE: undefined, ...boot });
    expect(linesOf(cli.file('migrated'))).toEqual(['release 7', 'release 8']);
  });
});

test("the help's piped list is submitted whole or not at all, and only once", async ({ cli }) => {
  const { tableName } = await freshTable();
  const run = (block: string) => paste(cli, block, { TENURE_TABLE: tableName, TENURE_WORK_TABLE: `${tableName}-work` });
  const example = (await exampleOf('submit', 'seq 1 100')).replace('seq 1 100', 'seq 1 3').replace(' --wait', '');
  await run('tenure table create --tasks');

  await run(`seq() { echo 7; return 1; }\n${example}`);
  await run(example);
  await run(example);
  await run('tenure tasks shop/squares --json > tasks.json');
  expect(JSON.parse(textOf(cli, 'tasks.json'))).toHaveLength(3);
});

describe.concurrent('an example that writes a file', () => {
  test.for([
    ['table print', 'tenure.yaml'],
    ['table print', 'tenure.tf'],
    ['once ls', 'unknown.json'],
  ] as const)('%s writes %s, and keeps it after a failure', async ([command, file], { cli }) => {
    const example = await exampleOf(command, file);
    await paste(cli, example);
    const written = textOf(cli, file);
    await paste(cli, FAILING + example);
    expect([written === '', textOf(cli, file)]).toEqual([false, written]);
  });

  test("the manual's table print keeps tenure.yaml after a failure", async ({ cli }) => {
    writeFileSync(cli.file('tenure.yaml'), 'deployed');
    await paste(cli, FAILING + codeAt('deploy-printed-table'));
    expect(textOf(cli, 'tenure.yaml')).toBe('deployed');
  });

  test('once ls keeps a list from which keys have been removed by hand', async ({ cli }) => {
    writeFileSync(cli.file('unknown.json'), 'reviewed');
    await paste(cli, await exampleOf('once ls', 'unknown.json'));
    expect(textOf(cli, 'unknown.json')).toBe('reviewed');
  });
});
