/** `tenure once`, with the commands of the manual and those that it prints. */
import { execFile } from 'node:child_process';
import { chmodSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import { Once } from '../../../lib/recipes/index.js';
import { codeAt } from '../../support/markers.mjs';
import type { Scene } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { type Cli, linesOf, PROGRAM, test } from './cli.js';

const NEVER = { safeToRepeat: false };

/** Runs a line in a shell, in the test's folder, with `tenure` confirming by itself. */
function shell(cli: Cli, line: string, env = {}) {
  const tenure = `tenure() { case $2 in resolve|forget) set -- "$@" --yes;; esac; "${process.execPath}" "${PROGRAM}" "$@"; }`;
  return promisify(execFile)('sh', ['-ec', `${tenure}\n${line}`], {
    cwd: dirname(cli.file('x')),
    env: { ...cli.env, ...env },
  });
}

const onceOf = ({ table: { tableName, client } }: Scene, key: string, name = 'charges') =>
  new Once({ name, key, tableName, client, leaseMs: 600_000, onError() {} });

/** Leaves a key with an unknown outcome, and returns its token. */
async function block(once: Once): Promise<number> {
  await once.run(() => Promise.reject(new Error('no answer')), NEVER).catch(() => {});
  return (await once.status())!.token;
}

describe.concurrent('once run', () => {
  const run = (cli: Cli, scene: Scene, flag: string, script: string, ...flags: string[]) =>
    cli.start(['once', 'run', scene.name, 'v1', flag, ...flags, '--', 'sh', '-c', script, 'sh', cli.file('log')]);

  test("three replicas run the manual's migration once, with their own variables, and so does the next boot", async ({
    cli,
  }) => {
    writeFileSync(cli.file('migrate.sh'), '#!/bin/sh\necho "$TENURE_ELECTION" >> log\n');
    chmodSync(cli.file('migrate.sh'), 0o755);
    const boot = () => shell(cli, `${codeAt('once-migration')}\ncat log`, { RELEASE: '7', TENURE_ELECTION: 'own' });
    const boots = [...(await Promise.all([boot(), boot(), boot()])), await boot()];
    expect(boots.map(({ stdout }) => stdout)).toEqual(Array(4).fill('own\n'));
  });

  test("--store-output and --input share the library's result and input", async ({ cli, scene }) => {
    const flags = ['--store-output', '--input', '{"b": 1, "a": 2}'];
    const first = await run(cli, scene, '--never-repeat', 'echo \'{ "id": 7 }\'', ...flags).ended;
    expect(first).toMatchObject({ code: 0, out: '{ "id": 7 }\n' });
    const input = { a: 2, b: 1 };
    expect(await onceOf(scene, 'v1', scene.name).run(expect.unreachable, { ...NEVER, input })).toEqual({ id: 7 });
    expect(JSON.parse((await run(cli, scene, '--never-repeat', 'exit 9', ...flags).ended).out)).toEqual({ id: 7 });
    const other = await run(cli, scene, '--never-repeat', 'exit 9', '--input', '3').ended;
    expect([other.code === 0, other.err]).toEqual([false, expect.stringContaining('another `input`')]);
  });

  test.for(['echo text', 'head -c 3000000 /dev/zero | tr "\\0" 1'])(
    'with --store-output, the output of `%s` is passed on, and leaves the key done without a result',
    async (script, { cli, scene }) => {
      const { code, out, err } = await run(cli, scene, '--never-repeat', script, '--store-output').ended;
      expect([code, out.length, err]).toEqual([
        5,
        script === 'echo text' ? 5 : 3e6,
        expect.stringContaining('resolve'),
      ]);
      expect(await onceOf(scene, 'v1', scene.name).status()).toMatchObject({ state: 'done', lacksResult: true });
      expect(await run(cli, scene, '--never-repeat', script, '--store-output').ended).toMatchObject({
        code: 5,
        out: '',
      });
    },
  );

  test("without a key, the command's first word is not taken for one", async ({ cli, scene }) => {
    const start = (...words: string[]) =>
      cli.start(['once', 'run', scene.name, '--safe-to-repeat', '--', ...words]).ended;
    expect(await start('env', 'true')).toMatchObject({ code: 2, err: expect.stringContaining('a key before --') });
    expect(await start('-7', 'true')).toMatchObject({ code: 0 });
  });

  test('a failure blocks the key, until the printed command forgets it', async ({ cli, scene }) => {
    expect(await run(cli, scene, '--never-repeat', 'exit 9').ended).toMatchObject({ code: 9 });
    const blocked = await run(cli, scene, '--never-repeat', 'echo ran >> "$1"').ended;
    expect([blocked.code, linesOf(cli.file('log'))]).toEqual([5, []]);
    await shell(cli, /tenure once forget.*/.exec(blocked.err)![0], { TENURE_TABLE: 'another' });
    expect(await run(cli, scene, '--never-repeat', 'echo ran >> "$1"').ended).toMatchObject({ code: 0 });
    expect(linesOf(cli.file('log'))).toEqual(['ran']);
  });

  test('a waiter gives up at --wait, and a command that exits with 0 on SIGTERM is not done', async ({
    cli,
    scene,
  }) => {
    const first = run(cli, scene, '--never-repeat', 'trap "exit 0" TERM; echo started; while :; do sleep 0.1; done');
    await first.waitForOutput('started', 'out');
    expect(await run(cli, scene, '--safe-to-repeat', 'true', '--wait', '300ms').ended).toMatchObject({ code: 75 });
    first.child.kill('SIGTERM');
    expect(await first.ended).toMatchObject({ code: 143 });
    expect(await onceOf(scene, 'v1', scene.name).status()).toMatchObject({ state: 'unknown' });
  });

  test('`lock revoke` stops the command, and gives its item no TTL', async ({ cli, scene }) => {
    const first = run(cli, scene, '--never-repeat', 'echo started; sleep 600');
    await first.waitForOutput('started', 'out');
    const { token } = (await onceOf(scene, 'v1', scene.name).status())!;
    const revoked = await cli.runInProcess(['lock', 'revoke', scene.name, 'v1', '--token', `${token}`, '--yes']);
    expect([revoked.code, (await first.ended).code]).toEqual([0, 75]);
    const { client, tableName: TableName } = scene.table;
    const Key = { pk: { S: `election#lock#${scene.name}#v1` }, sk: { S: 'once' } };
    const { Item } = await client.send(new GetItemCommand({ TableName, Key, ConsistentRead: true }));
    expect([Item!.state, Item!.expiresAt], 'an unknown outcome never expires').toEqual([{ S: 'started' }, undefined]);
  });

  test.for([
    [['--', 'true'], 2],
    [['--safe-to-repeat', '--never-repeat', '--', 'true'], 2],
    [['--never-repeat', '--wait', '0s', '--', 'true'], 2],
    [['--never-repeat', '--', './no-such-file'], 127],
  ] as const)('%j exits with %i, and leaves the key free', async ([args, code], { cli, scene }) => {
    expect(await cli.run(['once', 'run', scene.name, 'v1', ...args])).toMatchObject({ code });
    expect(await onceOf(scene, 'v1', scene.name).status()).toBeUndefined();
  });
});

describe.concurrent('an operator', () => {
  test("follows the manual's runbook, and sees no result", async ({ cli, scene }) => {
    const [paid, unpaid, done, running] = ['order-17', 'order-18', 'order-19', 'order-20'].map((key) =>
      onceOf(scene, key),
    );
    const env = { TOKEN: `${await block(paid!)}`, OTHER_TOKEN: `${await block(unpaid!)}` };
    await done!.run(() => 'secret', NEVER);
    const { promise, resolve } = Promise.withResolvers();
    const working = running!.run(() => promise, NEVER);
    await until('the work', () => running!.status());
    const { stdout } = await shell(cli, codeAt('once-list'));
    expect(stdout.match(/order-\d+/g)).toEqual(['order-17', 'order-18']);
    await shell(cli, codeAt('once-settle'), env);
    expect(await Promise.all([paid!, unpaid!].map((once) => once.run(() => 'ran', NEVER)))).toEqual([
      { charge: 'ch_42' },
      'ran',
    ]);
    const shown = [
      await cli.runInProcess(['once', 'ls', 'charges', '--json']),
      await cli.runInProcess(['once', 'status', 'charges', 'order-19']),
    ];
    expect(
      JSON.parse(shown[0]!.out)
        .map(({ state }) => state)
        .sort(),
    ).toEqual(['done', 'done', 'done', 'running']);
    expect(JSON.stringify(shown)).not.toContain('secret');
    resolve(undefined);
    await working;
  });

  test('finds work whose result was not stored, and gives it one with the printed command', async ({ cli, scene }) => {
    const once = onceOf(scene, 'a', scene.name);
    await expect(once.run(() => new Map([[1, 2]]), NEVER)).rejects.toThrow('resolve()');
    const list = async () =>
      JSON.parse((await cli.runInProcess(['once', 'ls', scene.name, '--unknown', '--json'])).out);
    expect(await list()).toMatchObject([{ key: 'a', state: 'done', lacksResult: true }]);
    const { out } = await cli.runInProcess(['once', 'status', scene.name, 'a']);
    await shell(cli, `${/tenure once resolve.*/.exec(out)![0].replace('JSON', '7')} --yes`);
    expect([await list(), await once.run(() => 'ran', NEVER)]).toEqual([[], 7]);
  });

  test('refuses a result with a number that would change, and keeps one that would not', async ({ cli, scene }) => {
    const once = onceOf(scene, 'a', scene.name);
    await block(once);
    const token = `${(await once.status())!.token}`;
    const resolve = (result: string) =>
      cli.runInProcess(['once', 'resolve', scene.name, 'a', '--token', token, '--result', result, '--yes']);
    for (const result of ['{"charge":1234567890123456789}', '[1e999]'])
      expect(await resolve(result)).toMatchObject({ code: 2, err: expect.stringContaining('as a string') });
    expect(await resolve('[12.50, 1e3, 9007199254740991, "1234567890123456789"]')).toMatchObject({ code: 0 });
    expect(await once.run(() => 'ran', NEVER)).toEqual([12.5, 1000, 9007199254740991, '1234567890123456789']);
  });

  test('forgets the keys of a list, but none that has run again since', async ({ cli, scene }) => {
    const keys = ['a', '-b\n\u202e', 'c'].map((key) => onceOf(scene, key, scene.name));
    for (const once of keys) await block(once);
    const { out } = await cli.runInProcess(['once', 'ls', scene.name, '--unknown', '--json']);
    await keys[2]!.run(() => Promise.reject(new Error('again')), { safeToRepeat: true }).catch(() => {});
    writeFileSync(cli.file('keys.json'), `\ufeff${out.replaceAll('\n', '\r\n')}`, 'utf16le');
    const forget = (name: string) =>
      cli.runInProcess(['once', 'forget', name, '--file', cli.file('keys.json'), '--yes']);
    expect(await forget('another')).toMatchObject({ code: 2 });
    expect(await forget(scene.name)).toMatchObject({ code: 6 });
    const states = await Promise.all(keys.map(async (once) => (await once.status())?.state));
    expect(states).toEqual([undefined, undefined, 'unknown']);
  });

  test('changes nothing without a confirmation, with a wrong token, or with a result that is no JSON', async ({
    cli,
    scene,
  }) => {
    const once = onceOf(scene, 'a', scene.name);
    const token = await block(once);
    const lines = [
      `forget --token ${token}`,
      'forget --yes',
      `forget --token ${token + 1} --yes`,
      `forget --token ${token} --done --yes`,
      `resolve --token ${token} --result ch_42 --yes`,
      'status',
    ].map((line) => line.split(' '));
    const ends = await Array.fromAsync(lines, ([verb, ...flags]) =>
      cli.runInProcess(['once', verb!, scene.name, 'a', ...flags]),
    );
    expect(ends.map(({ code }) => code)).toEqual([2, 2, 6, 6, 2, 5]);
    expect(await once.status()).toMatchObject({ state: 'unknown', token });
  });
});
