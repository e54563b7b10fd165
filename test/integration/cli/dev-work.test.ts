/** `tenure dev --work`, run as the built program on a user's project. */
import { mkdirSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { describe, expect } from 'vitest';
import { findDynamoDbLocal } from '../../../lib/local/engine/dynamodb-local.js';
import { until } from '../../support/until.js';
import { type Cli, isAlive, test } from './cli.js';
import { argsFor, isFrozen, START_CHILD, start, workWith } from './dev-project.js';

const hasJava = !('missing' in (await findDynamoDbLocal()));

describe('a killed leader is replaced through the timer, the stream and the event', () => {
  const failOver = async (cli: Cli, engine: string) => {
    const dev = await start(cli, workWith(START_CHILD), ['--engine', engine]);
    const first = await dev.logged('leads term 1 in');
    const standby = await dev.logged('Skipped');
    await until('the standby to be frozen', () => isFrozen(standby.pid!));
    await dev.logged('Leader Elected');
    expect((await dev.tenure('status', 'dev')).out).toContain(first.source);

    process.kill(first.pid!, 'SIGKILL');
    await dev.logged('leads term 2 in');
    const steps = dev.log().filter(({ step, failoverMs }) => failoverMs !== undefined && step !== 'start');
    expect(steps.map(({ step }) => step).join(' ')).toMatch(/^end timer stream event (stream )?leader$/);
    expect(isAlive(dev.children()[0]!)).toBe(false);

    dev.process.kill('SIGINT');
    expect(await dev.process.ended).toMatchObject({ code: 0, err: '' });
    expect(dev.pids().filter(isAlive)).toEqual([]);
  };
  test('on dynoxide', ({ cli }) => failOver(cli, 'dynoxide'));
  test.skipIf(!hasJava)('on DynamoDB Local', ({ cli }) => failOver(cli, 'dynamodb-local'));
});

test('a relay takes a second environment, and kill -9 of the command leaves no process', async ({ cli }) => {
  const dev = await start(cli, workWith(START_CHILD), ['--timeout', '40s', '--candidates', '1']);
  const first = await dev.logged('leads term 1 in');
  const second = await dev.logged('leads term 2 in');
  await dev.logged('relay=true');
  expect(second.pid).not.toBe(first.pid);
  await until('the first environment and its child to be frozen', () =>
    [first.pid!, dev.children()[0]!].every(isFrozen),
  );
  dev.process.kill('SIGKILL');
  await until('all processes to be gone', () => !dev.pids().some(isAlive));
});

test('tenure failover elects the next leader, and without --watch a save changes nothing', async ({ cli }) => {
  const dev = await start(cli, workWith("console.log('old code in term', term);"), []);
  await dev.logged('leads term 1 in');
  writeFileSync(cli.file('work.ts'), workWith());
  expect(await dev.tenure('failover', 'dev', '--yes')).toMatchObject({
    code: 0,
    out: expect.stringContaining('term 2'),
  });
  await dev.logged('Leader Revoked invokes');
  await dev.logged('old code in term 2');
  expect([...dev.steps('reload'), ...dev.steps('hint')]).toEqual([]);
});

test('with --yield-to priority, the functions are the fallback of a preferred service', async ({ cli }) => {
  const dev = await start(cli, workWith(), ['--yield-to', 'priority']);
  await dev.logged('leads term 1 in');
  const service = dev.startTenure('run', 'dev', '--id', 'service', '--priority', '1', '--', 'sleep', '600');
  await dev.logged('Leader Elected .*term=2 .*holder=service .*reason=yielded');
  await service.stop();
  await dev.logged('leads term 3 in');
});

test('without --yield-to, the functions keep the default of a deployment', async ({ cli }) => {
  const work = workWith("console.log('yields to', process.env.TENURE_YIELD_TO);");
  const dev = await start(cli, work, ['--candidates', '1'], { TENURE_YIELD_TO: 'priority' });
  expect((await dev.logged('yields to')).message).toBe('yields to undefined');
});

test("a stack trace has the work's path if the temporary folder is a link, as on macOS", async ({ cli }) => {
  mkdirSync(cli.file('private/var'), { recursive: true });
  symlinkSync(cli.file('private/var'), cli.file('var'));
  const work = workWith("console.log('traced', new Error().stack.split('\\n')[1]);");
  const dev = await start(cli, work, ['--candidates', '1'], { TMPDIR: cli.file('var') });
  expect((await dev.logged('traced')).message).toContain(`(${realpathSync(cli.file('work.ts'))}:`);
});

test('--external loads packages from node_modules, and leaves them there', async ({ cli }) => {
  const readsBesideItself = "module.exports = require('fs').readFileSync(__dirname + '/data', 'utf8');";
  const names = ['plain', '@one/named', '@all/first', '@all/second'];
  for (const name of names) {
    mkdirSync(cli.file(`node_modules/${name}`), { recursive: true });
    writeFileSync(cli.file(`node_modules/${name}/index.js`), readsBesideItself);
    writeFileSync(cli.file(`node_modules/${name}/data`), name);
  }
  const work = workWith(`console.log('read', ${names.map((name) => `require('${name}')`)});
    if (term < 0) require('optional');`);
  const flags = ['plain', '@one/named', '@all/*', '@all/second', 'optional'].flatMap((name) => ['--external', name]);
  const dev = await start(cli, work, ['--candidates', '1', ...flags]);
  await dev.logged(`read ${names.join(' ')}`);
  dev.process.kill('SIGINT');
  await dev.process.ended;
  expect(names.map((name) => readFileSync(cli.file(`node_modules/${name}/data`), 'utf8'))).toEqual(names);
});

test('a package that fails while it loads gets the hint of --external, unless it is external', async ({ cli }) => {
  const packages = { '@native/images': "require('loader');", loader: "throw new Error('no addon');" };
  for (const [name, source] of Object.entries(packages)) {
    mkdirSync(cli.file(`node_modules/${name}`), { recursive: true });
    writeFileSync(cli.file(`node_modules/${name}/index.js`), source);
  }
  const errorOf = async (head: string, ...flags: string[]) =>
    (await cli.run([...argsFor(cli, workWith('', head)), ...flags])).err;
  const withoutHint = /See its log above\.\n$/;
  expect(await errorOf("import '@native/images';")).toMatch(/add --external @native\/images\n$/);
  expect(await errorOf("import '@native/images';", '--external', '@native/*')).toMatch(withoutHint);
  expect(await errorOf("throw new Error('planned');")).toMatch(withoutHint);
});

test('work that blocks is killed at its timeout', async ({ cli }) => {
  const dev = await start(cli, workWith('for (;;);'), ['--timeout', '12s', '--candidates', '1']);
  const { pid } = await dev.logged('was killed at its timeout of 12 s');
  expect(isAlive(pid!)).toBe(false);
});

test('in mode scheduled, ticks start the runs, and resignations do not', async ({ cli }) => {
  const work = 'export const lead = () => console.log("mode", process.env.TENURE_MODE);';
  const dev = await start(cli, work, ['--mode', 'scheduled', '--timeout', '25s']);
  await dev.logged('mode duty');
  await dev.logged('INFO Leader Resigned .*term=2');
  expect(dev.log().filter(({ step }) => step === 'event')).toEqual([]);
});

test.for([
  ['releases the lease', '', 'guardian has released the lease', 'leads term 2 in'],
  ['leaves the lease while a child runs', START_CHILD, 'a child process of the work', 'ended with exit code 1'],
] as const)('--guardian %s', async ([, body, decision, outcome], { cli }) => {
  const crash =
    "process.on('SIGUSR2', () => { throw new Error('planned'); }); setTimeout(console.log, 10_100, 'ripe');";
  const dev = await start(cli, workWith(body + crash), ['--guardian', '--lease', '10m']);
  process.kill((await dev.logged('ripe')).pid!, 'SIGUSR2');
  await dev.logged(decision);
  await dev.logged(outcome);
  expect((await dev.logged('Error: planned')).message).toContain('work.ts:');
});

test("the work loads CommonJS, reaches only the local engine, and sees none of the user's credentials", async ({
  cli,
}) => {
  const head = `import legacy from 'legacy';
    import { DynamoDBClient, ListTablesCommand } from '@aws-sdk/client-dynamodb';
    import { ListQueuesCommand, SQSClient } from '@aws-sdk/client-sqs';`;
  const body = `const { TableNames } = await new DynamoDBClient().send(new ListTablesCommand({}));
    const refusal = await new SQSClient().send(new ListQueuesCommand({})).catch((error) => error.message);
    const secrets = Object.keys(process.env).filter((name) => process.env[name] === 'secret');
    for (let line = 0; line < 20_000; line++) console.log('line');
    console.log('seen', JSON.stringify({ TableNames, refusal, secrets, legacy: legacy() }));`;
  const env = { AWS_SECRET_ACCESS_KEY: 'secret', AWS_SESSION_TOKEN: 'secret', DATABASE_PASSWORD: 'secret' };
  const dev = await start(cli, workWith(body, head), [], env);
  expect(JSON.parse((await dev.logged('seen ')).message.slice(5))).toEqual({
    TableNames: ['tenure', 'tenure-cells', 'tenure-work'],
    refusal: expect.stringContaining('never contacts AWS'),
    secrets: ['DATABASE_PASSWORD'],
    legacy: 1,
  });
  expect(dev.log().filter(({ message }) => message === 'line')).toHaveLength(20_000);
});

test.for([
  ['a missing export', 'export const run = () => {};', [], 1, 'does not export `lead`'],
  ['an export that is no function', 'export const lead = 1;', [], 1, 'its `lead` is not a function'],
  ['a syntax error', 'export const lead = (;', [], 1, /work\.ts:1:21.*cannot be bundled/s],
  ['a missing package', "export { lead } from 'absent';", [], 1, 'Could not resolve "absent"'],
  ['a crash while loading', workWith('', "throw new Error('planned');"), [], 1, /dev-a +Error: planned.*was loaded/s],
  ['a missing file', '', ['--work', 'absent.ts'], 2, '--work must be a file'],
  ['a timeout within the lease', '', ['--timeout', '10s'], 2, 'Raise --timeout, or lower --lease'],
  ['a timeout that Lambda lacks', '', ['--timeout', '1h'], 2, '--timeout must be at most 30m'],
  ['a list of packages', '', ['--external', 'knex,pg'], 2, 'It must be one package'],
  ['a debugger for two candidates', '', ['--inspect', '--candidates', '2'], 2, 'cannot be used with'],
  ['a bad name', '', ['--election', 'a b'], 2, '--election must have'],
] as const)('%s is explained', async ([, source, flags, code, message], { cli }) => {
  const ended = await cli.run([...argsFor(cli, source), ...flags]);
  expect(ended.out + ended.err).toMatch(message);
  expect(ended.code).toBe(code);
});

test('a crash while the work loads is logged as an error, without its private fields', async ({ cli }) => {
  const head = `void Promise.reject(Object.assign(new Error('planned'), { password: ['a', 'secret'].join(' ') }));
    await new Promise((resolve) => setTimeout(resolve, 60_000));`;
  const { code, out } = await cli.run(argsFor(cli, workWith('', head)));
  expect(code).toBe(1);
  expect(out).toContain('ERROR Uncaught exception: planned');
  expect(out).not.toContain('a secret');
});

test('a restart on the same file says what it waits for, and reports no election before one', async ({ cli }) => {
  const flags = ['--file', cli.file('data.db'), '--lease', '10m'];
  const first = await start(cli, workWith("console.log('working in term', term);"), flags);
  await first.logged('working in term 1');
  await first.process.stop();
  rmSync(cli.file('node_modules'), { recursive: true });
  const second = await start(cli, workWith('console.log(2);'), flags);
  await second.logged('of an earlier run has a lease');
  await until('the publisher', () => second.log().some(({ source }) => source === 'publisher'));
  expect(second.log().filter(({ step }) => step === 'stream')).toEqual([]);
});
