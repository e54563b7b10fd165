/** Where an export goes and comes from: files that exist, links, pipes, and the files of other servers. */
import { execFile } from 'node:child_process';
import { lstatSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished } from 'vitest';
import { stallFreeEnv } from '../../../support/built.js';
import { serveEtcd } from '../../../support/cells/etcd/cell.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { ROOT } from '../../../support/markdown.js';
import { freshTable, type TestTable } from '../../../support/table.js';
import { PROGRAM, test } from '../../cli/cli.js';
import { tenure } from '../../cli/in-process.js';
import { DONE } from './cell-done.js';

ignoreStalls();

const SAMPLE = join(ROOT, 'test/compat/exports/etcd-1.tenure');

const cell = (words: string, { tableName, endpoint }: TestTable) =>
  tenure('cell', ...words.split(' '), '--table', tableName, '--endpoint', endpoint);

async function tableWithSample(): Promise<TestTable> {
  const table = await freshTable();
  await cell(`import ${SAMPLE} --cell shop`, table);
  return table;
}

test('--overwrite keeps a backup that the new file is no substitute for', async ({ cli }) => {
  const [good, other, empty] = [await tableWithSample(), await tableWithSample(), await freshTable()];
  await serveEtcd('shop', empty);
  await cell(`import ${SAMPLE} --cell copy`, good);
  const cases = [
    ['tenure', '--cell shop', empty, 'Cell "shop" is empty'],
    ['etcd', '--cell shop', empty, 'Cell "shop" is empty'],
    ['tenure', '--cell shop', other, 'another cell of the name "shop"'],
    ['tenure', '--cell copy', good, 'had cell "shop", not "copy"'],
  ] as const;
  for (const [n, [format, flags, table, why]] of cases.entries()) {
    const words = `export ${cli.file(`${n}`)} --overwrite --format ${format}`;
    for (const _ of [1, 2]) expect(await cell(`${words} --cell shop`, good)).toMatchObject(DONE);
    const backup = readFileSync(cli.file(`${n}`));
    const { code, err } = await cell(`${words} ${flags}`, table);
    expect([code, err]).toEqual([0, expect.stringContaining(why)]);
    expect(await cell(`${words} ${flags}`, table)).toMatchObject(DONE);
    const kept = /kept as (\S+\.kept)/.exec(err)![1]!;
    expect([readFileSync(kept), statSync(kept).mode & 0o777]).toEqual([backup, 0o600]);
  }
  expect(readdirSync(cli.file(''))).toHaveLength(2 * cases.length);
});

test('it writes through symbolic links, also to a file that does not exist yet', async ({ cli }) => {
  const [table, link, target] = [await tableWithSample(), cli.file('link'), cli.file('disk/shop.tenure')];
  symlinkSync('disk/shop.tenure', link);
  expect((await cell(`export ${link} --cell shop`, table)).err).toContain('no folder');
  mkdirSync(cli.file('disk'));
  expect(await cell(`export ${link} --cell shop`, table)).toMatchObject(DONE);
  const { ino } = statSync(target);
  expect(await cell(`export ${link} --cell shop --overwrite`, table)).toMatchObject(DONE);
  expect([lstatSync(link).isSymbolicLink(), readdirSync(cli.file('disk'))]).toEqual([true, ['shop.tenure']]);
  expect([statSync(target).ino === ino, statSync(target).mode & 0o777]).toEqual([false, 0o600]);
  symlinkSync('loop', cli.file('loop'));
  expect((await cell(`export ${cli.file('loop')} --cell shop --overwrite`, table)).err).toContain('in a circle');
});

test('- is a pipe, and a part of a file is an error at either end', async ({ cli }) => {
  const table = await tableWithSample();
  const env = { ...cli.env, ...stallFreeEnv(table.endpoint) };
  const define = `cell() { "${process.execPath}" "${PROGRAM}" cell "$@" --table ${table.tableName} --endpoint ${table.endpoint}; }`;
  const run = (line: string) =>
    promisify(execFile)('bash', ['--norc', '-o', 'pipefail', '-c', `${define}\n${line}`], { env });
  const failure = (words: string) => ({ code: 1, stderr: expect.stringContaining(words) });
  await run('cell export - --cell shop | cell import - --cell copy');
  expect(await (await serveEtcd('copy', table)).all()).toMatchObject([{ key: btoa('kept') }]);
  await expect(run('cell export - --cell shop | true')).rejects.toMatchObject(failure('has closed the pipe'));
  await expect(run(`cell import <(head -c 200 ${SAMPLE}) --cell cut`)).rejects.toMatchObject(failure('truncated'));
  expect(await cell('export - --cell shop --json', table)).toMatchObject({ code: 2 });

  for (const stream of [process.stdin, process.stdout]) {
    const { isTTY } = stream;
    stream.isTTY = true;
    onTestFinished(() => void Object.assign(stream, { isTTY }));
  }
  for (const command of ['export', 'import'])
    expect(await cell(`${command} - --cell shop`, table)).toMatchObject({
      code: 2,
      err: expect.stringContaining('is a terminal'),
    });
});

test("an export for etcd names the raised limits, and an import of another server's file says what to do", async ({
  cli,
}) => {
  const [table, file] = [await freshTable(), cli.file('shop.db')];
  await serveEtcd('shop', table);
  await cell('limits --cell shop --max-txn-ops 1000 --max-request-bytes 4000000', table);
  await cell('quota --cell shop --mb 1500', table);
  expect((await cell(`export ${file} --cell shop --format etcd`, table)).err).toContain(
    '--max-request-bytes 4000000 --max-txn-ops 1000 --quota-backend-bytes 3000000000',
  );
  for (const [bytes, advice] of [
    [readFileSync(file), 'etcdutl snapshot restore'],
    [Buffer.from('ZKSN\0\0\0\x02'), 'Start a ZooKeeper'],
    [gzipSync(readFileSync(SAMPLE)), 'gunzip'],
  ] as const) {
    writeFileSync(file, bytes);
    expect(await cell(`import ${file} --cell copy`, table)).toMatchObject({
      code: 1,
      err: expect.stringContaining(advice),
    });
  }
});
