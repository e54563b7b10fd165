/** `tenure checkpoint`. The runbooks' tests use it on a running consumer. */
import { describe, expect } from 'vitest';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { stallFreeEnv } from '../../support/built.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { runCommands } from '../../support/runbook.js';
import { LONG_TIMINGS, type Scene } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { PROGRAM, test } from './cli.js';

ignoreStalls();

const stored = async (scene: Scene) => (await scene.item('fence'))?.checkpoint?.S;

describe.concurrent('tenure checkpoint', () => {
  test('needs an election that exists, or --create, and a confirmation', async ({ cli, scene }) => {
    const run = (action: string, ...more: string[]) => cli.runInProcess(['checkpoint', action, scene.name, ...more]);
    expect(await run('get')).toMatchObject({ code: 3, out: '', err: expect.stringContaining('There is no election') });
    expect(await run('reset', '--yes')).toMatchObject({ code: 3 });
    expect(await run('set', '1', '--yes')).toMatchObject({ code: 3, err: expect.stringContaining('--create') });
    expect(await run('set', '1', '--create')).toMatchObject({ code: 2, err: expect.stringContaining('add --yes') });
    expect(await scene.item()).toBeUndefined();
    expect((await run('set', '1', '--create', '--yes')).out).toContain('was empty, and is now 1.');
    expect(await run('get')).toMatchObject({ code: 0, out: '1\n' });
    const mismatch = await run('reset', '--expect', '2', '--yes', '--json');
    expect([mismatch.code, JSON.parse(mismatch.out)]).toMatchObject([6, { outcome: 'not as expected', previous: 1 }]);
    expect((await run('reset', '--expect', '1', '--yes')).code).toBe(0);
    expect(await run('get')).toMatchObject({ code: 3, err: expect.stringContaining('has no checkpoint') });
    expect((await cli.runInProcess(['checkpoint', 'reset', 'mutex.orders', '--yes'])).code).toBe(2);
  });

  test.for([
    ['-5', '42'],
    ['{"id":"it\'s $HOME `x` \\u001b","n":[-0.25,null]}', '{}'],
    [undefined, '42'],
  ])('prints a command that restores %s in the same table', async ([text, next], { cli, scene }) => {
    const set = (value: string) => cli.runInProcess(['checkpoint', 'set', scene.name, value, '--create', '--yes']);
    if (text !== undefined) await set(text);
    const [, undo] = /^To undo that: (.*)$/m.exec((await set(next!)).out)!;
    expect(undo).toContain(`--table ${scene.table.tableName} --endpoint ${scene.table.endpoint}`);
    await runCommands(cli, `${undo} --yes`);
    expect(await stored(scene)).toBe(text);
  });

  test('refuses a value of another type, unless --expect has the old one', async ({ cli, scene }) => {
    const set = (...args: string[]) =>
      cli.runInProcess(['checkpoint', 'set', scene.name, ...args, '--create', '--yes']);
    expect([(await set('{"cursor":1}')).code, (await set('{"cursor":2}')).code]).toEqual([0, 0]);
    const advice = /is an object, but the new value is a number.* --expect '{"cursor":2}'/;
    expect(await set('3')).toMatchObject({ code: 2, err: expect.stringMatching(advice) });
    expect(await stored(scene)).toBe('{"cursor":2}');
    expect((await set('3', '--expect', '{"cursor":2}')).code).toBe(0);
  });

  test.skipIf(process.platform !== 'linux').for([
    ['y\n', 0],
    ['\x03', 1],
    ['\x04', 1],
  ] as const)('at a terminal, the answer %j exits with %i', async ([answer, code], { cli, scene }) => {
    const line = `"${process.execPath}" "${PROGRAM}" checkpoint set ${scene.name} 1 --create`;
    const env = { ...cli.env, ...stallFreeEnv(scene.table.endpoint) };
    const terminal = new Subprocess('script', ['-qec', line, '/dev/null'], { env, stdin: 'pipe' });
    await terminal.waitFor('is cut short');
    terminal.child.stdin!.write(answer);
    expect([(await terminal.closed).code, await stored(scene)]).toEqual([code, code === 0 ? '1' : undefined]);
    expect(terminal.output).toContain(code === 0 ? 'is now 1' : 'Cancelled.');
  });

  test('replaces a damaged value, and offers no undo for that', async ({ cli, scene }) => {
    await scene.candidate(LONG_TIMINGS).election.setCheckpoint(1);
    await scene.table.put(scene.name, { ...(await scene.item('fence')), checkpoint: { N: '1' } }, 'fence');
    const { out } = await cli.runInProcess(['checkpoint', 'set', scene.name, '2', '--yes']);
    expect(out).toBe(`The checkpoint of ${scene.name} was damaged, and is now 2.\n`);
  });

  test('leaves the leader at work after a timeout, and after Ctrl-C', async ({ cli, scene }) => {
    const leader = scene.candidate({ ...LONG_TIMINGS, leaseMs: 600_000, renewMs: 180_000 });
    await leader.lead();
    const set = ['checkpoint', 'set', scene.name, '1', '--yes'];
    const late = await cli.runInProcess([...set, '--no-interrupt', '--timeout', '300ms']);
    expect(late).toMatchObject({ code: 4, out: '', err: expect.stringContaining('was not free within') });
    const waiting = cli.start(set);
    await until('the challenge', async () => (await leader.office()).challenger);
    waiting.kill('SIGINT');
    expect(await waiting.ended).toMatchObject({ code: 4, err: expect.stringContaining('was not changed') });
    expect([(await leader.office()).challenger, await stored(scene)]).toEqual([undefined, undefined]);
  });

  test('`job remove` shows the checkpoint that it keeps, and the command that resets it', async ({ cli, scene }) => {
    const host = scene.candidate(LONG_TIMINGS).election;
    await host.runOnce(({ checkpoint }) => checkpoint.save('row-4711'), { cron: '@yearly' });
    const { out } = await cli.runInProcess(['job', 'remove', scene.name, '--yes']);
    expect([out, await stored(scene)]).toEqual([expect.stringContaining('"row-4711" is kept'), '"row-4711"']);
    await runCommands(cli, /tenure checkpoint reset .*/.exec(out)![0].replace(' && ', ' --yes && '));
    expect(await stored(scene)).toBeUndefined();
  });
});
