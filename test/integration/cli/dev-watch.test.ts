/** `tenure dev --work` with `--watch` and `--inspect`. The leases are longer than a test, so none can be awaited. */
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished } from 'vitest';
import { freePort } from '../../../lib/local/engine/server.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { sleep, until } from '../../support/until.js';
import { type Cli, isAlive, PROGRAM, test } from './cli.js';
import { argsFor, isFrozen, START_CHILD, start, workWith } from './dev-project.js';

const WATCH = ['--watch', '--lease', '10m'];
const BLOCK = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);';
const HANG = "console.log('loading'); await new Promise((resolve) => setTimeout(resolve, 600_000));";

/** Work that prints the version of `part.ts`, and calls its `act()`. */
const WORK = workWith(
  `${START_CHILD} console.log('version', version, 'in term', term); act();`,
  "import { act, version } from './part.js';",
);
const partOf = (version: string, body = '', head = '') =>
  `${head} export const version = '${version}'; export function act() { ${body} }`;

const save = (cli: Cli, text: string, name = 'part.ts') => writeFileSync(cli.file(name), text);

test('however an editor saves, the old code ends with its children, and the new code leads', async ({ cli }) => {
  save(cli, partOf('first'));
  const dev = await start(cli, WORK, WATCH);
  await dev.logged('version first in term 1');
  await dev.logged('Skipped');
  const old = dev
    .pids()
    .filter((pid) => dev.log().some((entry) => entry.pid === pid && entry.source.startsWith('dev-')));

  save(cli, partOf('renamed', BLOCK), 'part.ts.tmp');
  renameSync(cli.file('part.ts.tmp'), cli.file('part.ts'));
  await dev.logged('version renamed in term 2');
  expect(old).toHaveLength(2);
  expect([...old, dev.children()[0]!].filter(isAlive)).toEqual([]);
  expect((await dev.tenure('status', 'dev')).out).toMatch(/after dev-[ab]: revoked/);

  save(cli, partOf('in place', "throw new Error('planned');"));
  await dev.logged('version in place in term 3');
  await dev.logged('Leader Resigned invokes');

  // The pauses spread these saves over builds and loads.
  for (let saves = 1; saves <= 10; saves++) {
    await sleep(30 * saves);
    save(cli, partOf(`burst ${saves}`));
  }
  await dev.logged('version burst 10 in');
  expect(dev.children().filter(isAlive)).toHaveLength(1);
});

test('a save that changes nothing leaves the work running', async ({ cli }) => {
  const rewrite = `require('fs').writeFileSync(${JSON.stringify(cli.file('same.json'))}, '1');`;
  save(cli, '1', 'same.json');
  save(cli, partOf('first', `setInterval(() => { ${rewrite} console.log('saved'); }, 500);`, "import './same.json';"));
  const dev = await start(cli, WORK, WATCH);
  await until('five saves', () => dev.log().filter(({ message }) => message === 'saved').length >= 5);
  expect(dev.steps('leader')).toHaveLength(1);
});

test("no error of the user's ends the command, and one of bundling leaves the old code running", async ({ cli }) => {
  const dev = await start(cli, WORK, WATCH);
  expect((await dev.logged('Could not resolve')).message).toMatch(/work\.ts:1:.*Waiting for a change/s);
  save(cli, partOf('crashing', '', "throw new Error('planned');"));
  await dev.logged('failed while it was loaded');
  save(cli, partOf('hanging', '', HANG));
  const hanging = await dev.logged('loading');
  save(cli, partOf('good'));
  const good = await dev.logged('version good in term 1');
  expect(isAlive(hanging.pid!)).toBe(false);

  save(cli, 'export const version = (;');
  expect((await dev.logged('part.ts:1:24')).message).toContain('keep their earlier code');
  rmSync(cli.file('part.ts'));
  await until('the third error of bundling', () => dev.steps('error').length >= 4);
  save(cli, 'export const other = 1;', 'work.ts');
  await dev.logged('does not export');
  expect(isAlive(good.pid!)).toBe(true);

  save(cli, workWith("console.log('repaired in term', term);"), 'work.ts');
  await dev.logged('repaired in term 2');
});

test('a package that is installed and required later is bundled as the construct would', async ({ cli }) => {
  const dev = await start(cli, workWith(), [...WATCH, '--candidates', '1']);
  await dev.logged('leads term 1 in');
  save(cli, workWith("console.log('got', require('dual')());"), 'work.ts');
  await dev.logged('Could not resolve');
  mkdirSync(cli.file('dual'));
  save(cli, JSON.stringify({ main: 'main.js', module: 'module.js' }), 'dual/package.json');
  save(cli, "module.exports = () => 'main';", 'dual/main.js');
  save(cli, "export default () => 'module';", 'dual/module.js');
  renameSync(cli.file('dual'), cli.file('node_modules/dual'));
  await dev.logged('got main');
  expect(dev.steps('reload')).toHaveLength(1);
});

test('in mode scheduled, a save starts a run, and no event starts another', async ({ cli }) => {
  save(cli, partOf('first'));
  const dev = await start(cli, WORK, [...WATCH, '--mode', 'scheduled']);
  await dev.logged('version first in term 1');
  save(cli, 'export const lead = () => {};', 'work.ts');
  await dev.logged('INFO Leader Resigned .*term=2');
  expect(dev.steps('event')).toEqual([]);
  expect(dev.log().filter(({ message }) => message.startsWith('ERROR'))).toEqual([]);
});

test('a restart waits for no lease of its own, after kill -9 or Ctrl-C', async ({ cli }) => {
  const flags = ['--file', cli.file('dev.db'), '--lease', '10m', '--candidates', '1'];
  for (const [term, signal] of [[1, 'SIGKILL'] as const, [2, 'SIGINT'] as const]) {
    const dev = await start(cli, workWith(), [...flags, '--watch']);
    await dev.logged(`leads term ${term} in`);
    dev.process.kill(signal);
    await until('all processes to be gone', () => !dev.process.isAlive && !dev.pids().some(isAlive));
  }
  // This start clears nothing, so the last stop has.
  await (await start(cli, workWith(), flags)).logged('leads term 3 in');
});

test.for([
  ['the first build', workWith(), 'export TENURE_WORK_TABLE', undefined],
  ['the wait after a failed build', 'export const lead = (;', 'Waiting for a change', undefined],
  ['a load that hangs', workWith('', HANG), 'loading', undefined],
  ['a reload', workWith(), 'leads term 1', 'restarts the candidates'],
] as const)('Ctrl-C during %s leaves nothing behind', async ([, source, first, afterSave], { cli }) => {
  mkdirSync(cli.file('tmp'));
  // A terminal signals the whole group, which includes esbuild.
  const options = { env: { ...cli.env, TMPDIR: cli.file('tmp') }, group: true };
  const dev = new Subprocess(process.execPath, [PROGRAM, ...argsFor(cli, source), ...WATCH], options);
  onTestFinished(async () => void (await dev.end()));
  await dev.waitFor(first);
  if (afterSave !== undefined) {
    save(cli, workWith('term++;'), 'work.ts');
    await dev.waitFor(afterSave);
  }
  dev.kill('SIGINT');
  expect(await dev.closed, dev.output).toEqual({ code: 0, signal: null });
  const pids = [...dev.out.matchAll(/cold start in process (\d+)/g)].map(([, pid]) => Number(pid));
  expect(pids.filter(isAlive)).toEqual([]);
  expect(readdirSync(cli.file('tmp')).filter((name) => name.startsWith('tenure-dev-'))).toEqual([]);
});

test('--inspect has one readable candidate for a debugger, and says how to run failed work again', async ({ cli }) => {
  const port = await freePort('127.0.0.1');
  const targetOf = async () =>
    ((await (await fetch(`http://127.0.0.1:${port}/json`)).json()) as { id: string }[])[0]!.id;
  const failing = workWith("const longName = process.cwd(); console.log('in', longName); throw new Error(longName);");
  const dev = await start(cli, failing, ['--inspect', `${port}`, '--watch', '--mode', 'scheduled']);
  const { message, pid } = await dev.logged('in /');
  expect(readFileSync(`${message.slice(3)}/index.mjs`, 'utf8')).toContain('const longName = ');
  await dev.logged('To run it again at once, save a change');
  await dev.logged('INFO Leader Resigned');
  expect(isFrozen(pid!)).toBe(false);
  const firstTarget = await targetOf();

  save(cli, workWith(), 'work.ts');
  const second = await dev.logged('leads term 2 in');
  expect(await targetOf()).not.toBe(firstTarget);
  expect(JSON.parse((await dev.tenure('status', 'dev', '--json')).out)).toMatchObject({ leaseMs: 600_000 });
  expect(dev.log().filter(({ source }) => source === 'dev-b')).toEqual([]);

  expect(dev.steps('hint')).toHaveLength(1);
  process.kill(second.pid!, 'SIGKILL');
  await until('the same hint after a crash', () => dev.steps('hint').length === 2);
});

test('--inspect refuses a port that another program listens on', async ({ cli }) => {
  const other = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  const { port } = other.address() as AddressInfo;
  const ended = await cli.run([...argsFor(cli, workWith()), '--inspect', `${port}`]);
  expect(ended).toMatchObject({ code: 1, err: expect.stringContaining('Give --inspect another port') });
});
