/**
 * A guardian vacates the office of a process that has died, and of no other. Real processes, each with a lease of a minute: no
 * vacancy here is of a lease that ran out.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync, readlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect } from 'vitest';
import { GUARDIAN_PROGRAM } from '../../../lib/election/guardian/guardian-program.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { endWithParent } from '../../../lib/local/process/end-with-parent.js';
import { bundled } from '../../support/bundled.js';
import type { GuardedTask, News, Trouble } from '../../support/guarded-program.js';
import { type Scene, test } from '../../support/scene.js';
import { until } from '../../support/until.js';

const PROGRAM = await bundled('guarded-program');

interface Guarded {
  readonly child: ChildProcess;
  readonly news: News[];
  readonly guardian: number;
  suffer(trouble: Trouble): void;
}

/** A process that leads. @param before what starts it, e.g. in a namespace of its own */
async function leader(scene: Scene, { before = [] as string[], inThread = false } = {}): Promise<Guarded> {
  const task: GuardedTask = { name: scene.name, tableName: scene.table.tableName };
  const [command, ...args] = [...before, process.execPath, PROGRAM, JSON.stringify(task)];
  const child = spawn(command!, [...args, ...(inThread ? ['in a thread'] : [])], {
    env: { ...process.env, ...engineEnv(scene.table.endpoint) },
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  });
  endWithParent(child);
  scene.afterwards(() => child.kill('SIGKILL'));
  const news: News[] = [];
  child.on('message', (one: News) => news.push(one));
  await until('it leads', () => news.includes('leads') && news.includes('heartbeat'));
  const guardian =
    news.flatMap((one) => (typeof one === 'object' && 'guardian' in one ? [one.guardian] : [])).at(-1) ?? 0;
  return { child, news, guardian, suffer: (trouble) => child.send(trouble, () => {}) };
}

/** The guardian that has followed the first one, once it has its task: the process names it before it gives it that. */
async function nextGuardian({ news }: Guarded): Promise<number> {
  const guardians = () => news.flatMap((one) => (typeof one === 'object' && 'guardian' in one ? [one.guardian] : []));
  const next = await until('another guardian', () => guardians()[1]);
  const before = news.length;
  await until('a heartbeat after that', () => news.includes('heartbeat', before));
  return next;
}

const reasonOf = async (scene: Scene) => (await scene.item())?.reason?.S;
const isHeld = async (scene: Scene) => (await scene.item())?.holder !== undefined;
const buried = (scene: Scene) => until('the office is vacated', async () => (await reasonOf(scene)) === 'crashed');

const stat = (pid: number) => {
  try {
    return readFileSync(`/proc/${pid}/status`, 'utf8');
  } catch {
    return undefined; // it is gone
  }
};
const gone = (pid: number) => until(`process ${pid} is gone`, () => stat(pid) === undefined);

/** How often a process has waited: a guardian that has waited some times more has looked after its parent meanwhile. */
const waits = (pid: number) => Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(stat(pid) ?? '')?.[1]);
async function looked({ guardian }: Guarded): Promise<void> {
  const before = waits(guardian);
  await until('its guardian has looked', () => waits(guardian) >= before + 6);
}

describe.skipIf(process.platform !== 'linux').concurrent('with a guardian (these tests read /proc)', () => {
  test.for(['abort', 'throw', 'exit'] as const)(
    'a process that ends by itself loses its office: %s',
    async (how, { scene }) => {
      const one = await leader(scene);
      one.suffer(how);
      await buried(scene);
      expect(await scene.item()).toMatchObject({ dead: { BOOL: true }, transition: { S: 'revoked' } });
      await gone(one.guardian);
    },
  );

  test('a standby leads at once, under the next term', async ({ scene }) => {
    const one = await leader(scene);
    const standby = scene.candidate();
    const next = standby.lead();
    await until('it stands by', () => standby.election.state === 'standby');
    one.child.kill('SIGKILL');
    expect((await next).term).toBe(2);
    expect(await reasonOf(scene)).toBe('crashed'); // released by the guardian, not by the lease
  });

  test('a stopped process keeps its office, and loses it when it is killed', async ({ scene }) => {
    const one = await leader(scene);
    one.child.kill('SIGSTOP');
    await looked(one);
    expect(await isHeld(scene)).toBe(true);
    one.child.kill('SIGKILL');
    await buried(scene);
  });

  test('so does one whose event loop hangs', async ({ scene }) => {
    const one = await leader(scene);
    one.suffer('hang');
    await until('it hangs', () => one.news.includes('done'));
    await looked(one);
    expect(await isHeld(scene)).toBe(true);
    one.child.kill('SIGKILL');
    await buried(scene);
  });

  test('a process whose pipe was closed keeps its office, and gets another guardian', async ({ scene }) => {
    const one = await leader(scene);
    one.suffer('close the pipe');
    await looked(one);
    const next = await nextGuardian(one);
    expect(await isHeld(scene)).toBe(true);
    one.child.kill('SIGKILL');
    await buried(scene);
    await Promise.all([gone(one.guardian), gone(next)]);
  });

  test('a pipe that others hold open hides no death', async ({ scene }) => {
    const one = await leader(scene);
    one.suffer('lend the pipe');
    await until('it is lent', () => one.news.includes('done'));
    one.child.kill('SIGKILL');
    await buried(scene);
    await gone(one.guardian);
  });

  test('a guardian that was killed is replaced', async ({ scene }) => {
    const one = await leader(scene);
    process.kill(one.guardian, 'SIGKILL');
    await nextGuardian(one);
    expect(await isHeld(scene)).toBe(true);
    one.child.kill('SIGKILL');
    await buried(scene);
  });

  // Caught: its timer ran out while it was still starting, before it had read what it was to send. Then nothing was sent.
  test('a guardian whose parent dies while it is starting reads what it was given, however slow the machine', async () => {
    await sendsAndEnds(
      `${GUARDIAN_PROGRAM}\nfor (const until = performance.now() + 100; performance.now() < until; );`,
    );
  });

  // Caught: it waited for a request that was never answered, refused or timed out, and stayed behind.
  test('a guardian tries again, and ends, when a request comes to no end at all', async () => {
    const silentOnce = `
      const http = require('node:http');
      const { request } = http;
      http.request = () => {
        http.request = request;
        return { on() { return this; }, end() {} };
      };`;
    await sendsAndEnds(`${silentOnce}\n${GUARDIAN_PROGRAM}`);
  });

  test('a thread that ends while it leads is no death: the lease runs out', async ({ scene }) => {
    const one = await leader(scene, { inThread: true });
    one.suffer('end the thread');
    await until('the thread has ended', () => one.news.includes('done'));
    await looked(one);
    expect(await isHeld(scene)).toBe(true);
  });

  test('a process whose own parent has died keeps its office', async ({ scene }) => {
    // The shell starts it in the background and ends.
    const one = await leader(scene, { before: ['sh', '-c', '"$@" &', 'sh'] });
    await until('its parent is gone', () => one.child.exitCode !== null);
    const pid = Number(/^PPid:\s+(\d+)/m.exec(stat(one.guardian) ?? '')?.[1]);
    scene.afterwards(() => process.kill(pid, 'SIGKILL'));
    await looked(one);
    expect(await isHeld(scene)).toBe(true);
    process.kill(pid, 'SIGKILL');
    await buried(scene);
  });

  test('an orderly end leaves no guardian and no crash', async ({ scene }) => {
    const one = await leader(scene);
    one.suffer('resign');
    await until('it has closed', () => one.news.includes('done'));
    await gone(one.guardian);
    expect(await reasonOf(scene)).toBe('resigned');
  });

  test('the first process of a container says that it has none', async ({ scene }) => {
    const one = await leader(scene, { before: ['unshare', '--user', '--pid', '--fork', '--kill-child'] });
    const said = one.news.flatMap((news) => (typeof news === 'object' && 'error' in news ? [news.error] : []));
    expect(said.filter((error) => error.startsWith('GuardianFailed'))).toHaveLength(1);
    expect(one.guardian).toBe(0);
  });
});

/** Runs a guardian whose parent is dead: what it was given has to be sent, and then it has to end. */
async function sendsAndEnds(program: string): Promise<void> {
  const server = createServer((_, response) => response.writeHead(400).end());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const dead = '4194305'; // above all pids
  const child = spawn(process.execPath, ['-e', program, dead, readlinkSync('/proc/self/ns/pid')], {
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  endWithParent(child);
  const asked = new Promise((resolve) => server.once('request', () => resolve('asked')));
  const ended = new Promise((resolve) => child.once('exit', () => resolve('ended')));
  const { port } = server.address() as AddressInfo;
  const request = { protocol: 'http:', hostname: '127.0.0.1', port, path: '/', headers: {}, body: '' };
  child.stdin.write(`${JSON.stringify({ office: 1, request, leaseMs: 60_000 })}\n`);
  expect(await Promise.race([asked, ended])).toBe('asked');
  await ended;
  server.close();
}
