/**
 * A guardian releases the lease of a dead process, and of no other. The processes are real and have one-minute leases,
 * so no lease here ends by expiring.
 */

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, readlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect } from 'vitest';
import { openUdp } from '../../../lib/base/udp.js';
import { GUARDIAN_PROGRAM } from '../../../lib/election/guardian/guardian-program.generated.js';
import { EXIT_PARENT_INVISIBLE, type InputLine } from '../../../lib/election/guardian/messages.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { endWithParent } from '../../../lib/local/process/end-with-parent.js';
import { bundled } from '../../support/bundled.js';
import type { GuardedReport, GuardedTask, ProcessFault } from '../../support/guarded-program.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { type Scene, test } from '../../support/scene.js';
import { APPLIED, scriptedTable } from '../../support/scripted-table.js';
import { ON_LINUX } from '../../support/skips.js';
import { until } from '../../support/until.js';

ignoreStalls();

const PROGRAM = await bundled('guarded-program');
/** Above all pids. */
const DEAD = '4194305';

interface Guarded {
  readonly child: ChildProcess;
  readonly reports: GuardedReport[];
  readonly guardian: number;
  suffer(trouble: ProcessFault): void;
}

/**
 * Starts a process that leads.
 * @param before a command prefix, for example to start it in its own namespace
 */
async function leader(scene: Scene, { before = [] as string[], inThread = false } = {}): Promise<Guarded> {
  const task: GuardedTask = { name: scene.name, tableName: scene.table.tableName };
  const [command, ...args] = [...before, process.execPath, PROGRAM, JSON.stringify(task)];
  const child = spawn(command!, [...args, ...(inThread ? ['in a thread'] : [])], {
    env: { ...process.env, ...engineEnv(scene.table.endpoint) },
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  });
  endWithParent(child);
  scene.afterwards(() => child.kill('SIGKILL'));
  const reports: GuardedReport[] = [];
  child.on('message', (one: GuardedReport) => reports.push(one));
  await until('it leads', () => reports.includes('leads') && reports.includes('heartbeat'));
  const guardian =
    reports.flatMap((one) => (typeof one === 'object' && 'guardian' in one ? [one.guardian] : [])).at(-1) ?? 0;
  return { child, reports, guardian, suffer: (trouble) => child.send(trouble, () => {}) };
}

/** Waits for a replacement guardian and for its first request, which it gets after the process has reported its pid. */
async function nextGuardian({ reports }: Guarded): Promise<number> {
  const guardians = () =>
    reports.flatMap((one) => (typeof one === 'object' && 'guardian' in one ? [one.guardian] : []));
  const next = await until('another guardian', () => guardians()[1]);
  const before = reports.length;
  await until('a heartbeat after that', () => reports.includes('heartbeat', before));
  return next;
}

const reasonOf = async (scene: Scene) => (await scene.item())?.reason?.S;
const isHeld = async (scene: Scene) => (await scene.item())?.holder !== undefined;
const releasedByGuardian = (scene: Scene) =>
  until('the lease is released', async () => (await reasonOf(scene)) === 'crashed');

const stat = (pid: number) => {
  try {
    return readFileSync(`/proc/${pid}/status`, 'utf8');
  } catch {
    return undefined; // it is gone
  }
};
const gone = (pid: number) => until(`process ${pid} is gone`, () => stat(pid) === undefined);

/** Counts a process's waits. A guardian whose count has increased has checked its parent meanwhile. */
const waits = (pid: number) => Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(stat(pid) ?? '')?.[1]);
async function checkedParent({ guardian }: Guarded): Promise<void> {
  const before = waits(guardian);
  await until('its guardian has checked', () => waits(guardian) >= before + 6);
}

const NO_USER_NAMESPACES =
  'it needs user namespaces; on Ubuntu: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0';

describe.concurrent('with a guardian (these tests read /proc)', ON_LINUX, () => {
  test.for(['abort', 'throw', 'exit'] as const)('a process that dies loses its lease: %s', async (how, { scene }) => {
    const one = await leader(scene);
    one.suffer(how);
    await releasedByGuardian(scene);
    expect(await scene.item()).toMatchObject({ dead: { BOOL: true }, transition: { S: 'revoked' } });
    await gone(one.guardian);
  });

  test('a standby leads at once, under the next term', async ({ scene }) => {
    const one = await leader(scene);
    const standby = scene.candidate();
    const next = standby.lead();
    await until('it is a standby', () => standby.election.state === 'standby');
    one.child.kill('SIGKILL');
    expect((await next).term).toBe(2);
    expect(await reasonOf(scene)).toBe('crashed'); // released by the guardian, not by the lease
  });

  test('a stopped process keeps its lease until it is killed', async ({ scene }) => {
    const one = await leader(scene);
    one.child.kill('SIGSTOP');
    await checkedParent(one);
    expect(await isHeld(scene)).toBe(true);
    one.child.kill('SIGKILL');
    await releasedByGuardian(scene);
  });

  test('so does one whose event loop hangs', async ({ scene }) => {
    const one = await leader(scene);
    one.suffer('hang');
    await until('it hangs', () => one.reports.includes('done'));
    await checkedParent(one);
    expect(await isHeld(scene)).toBe(true);
    one.child.kill('SIGKILL');
    await releasedByGuardian(scene);
  });

  test('a process whose pipe was closed keeps its lease, and gets another guardian', async ({ scene }) => {
    const one = await leader(scene);
    one.suffer('close the pipe');
    await checkedParent(one);
    const next = await nextGuardian(one);
    expect(await isHeld(scene)).toBe(true);
    one.child.kill('SIGKILL');
    await releasedByGuardian(scene);
    await Promise.all([gone(one.guardian), gone(next)]);
  });

  test('a death is detected even if other processes hold the pipe open', async ({ scene }) => {
    const one = await leader(scene);
    one.suffer('share the pipe');
    await until('it is shared', () => one.reports.includes('done'));
    one.child.kill('SIGKILL');
    await releasedByGuardian(scene);
    await gone(one.guardian);
  });

  test('a restart by nodemon, which sends SIGUSR2 to all processes, releases the lease', async ({ scene }) => {
    const one = await leader(scene);
    await until('the guardian has started', () => stat(one.guardian)?.includes('tenure-guardian'));
    process.kill(one.guardian, 'SIGUSR2');
    one.child.kill('SIGUSR2');
    await releasedByGuardian(scene);
    await gone(one.guardian);
  });

  test('a guardian that was killed is replaced', async ({ scene }) => {
    const one = await leader(scene);
    process.kill(one.guardian, 'SIGKILL');
    await nextGuardian(one);
    expect(await isHeld(scene)).toBe(true);
    one.child.kill('SIGKILL');
    await releasedByGuardian(scene);
  });

  // Regression: its timer fired during startup, before it had read its request, so nothing was sent.
  test('a guardian whose parent dies during startup still reads its input, however slow the machine', async () => {
    await sendsAndEnds(
      `${GUARDIAN_PROGRAM}\nfor (const until = performance.now() + 100; performance.now() < until; );`,
    );
  });

  // Regression: it waited forever for a request that neither completed, failed nor timed out.
  test('a guardian retries and exits if a request never completes', async () => {
    const silentOnce = `
      const http = require('node:http');
      const { request } = http;
      http.request = () => {
        http.request = request;
        return { on() { return this; }, end() {} };
      };`;
    await sendsAndEnds(`${silentOnce}\n${GUARDIAN_PROGRAM}`);
  });

  test('an address that cannot be sent to does not keep a guardian from waking the others', async ({ scene }) => {
    const hints: string[] = [];
    const standby = await openUdp({}, (bytes) => hints.push(bytes.toString()));
    scene.afterwards(() => standby.close());
    await sendsAndEnds(GUARDIAN_PROGRAM, [0, standby.port]);
    expect(await until('a hint', () => hints[0])).toBe('tenure-wake billing 3 7 1');
  });

  test('a guardian whose input has ended sends nothing for a live parent, and ends after one lease', async () => {
    using table = await scriptedTable(APPLIED);
    const code = await runGuardian([{ key: 1, ...table.orders, leaseMs: 100 }], { parent: `${process.pid}` });
    expect(table.tries, 'releases for a live parent').toBe(0);
    expect(code).toBe(0);
  });

  test('a guardian in another PID namespace sends nothing, because it cannot see its parent', async () => {
    using table = await scriptedTable(APPLIED);
    const code = await runGuardian([{ key: 1, ...table.orders }], { namespace: 'pid:[1]' });
    expect(table.tries, 'releases for an invisible parent').toBe(0);
    expect(code).toBe(EXIT_PARENT_INVISIBLE);
  });

  test("a guardian releases only after the command's process group has ended", async ({ scene }) => {
    const command = spawn('sleep', ['600'], { detached: true, stdio: 'ignore' });
    scene.afterwards(() => command.kill('SIGKILL'));
    let wasRunning: boolean | undefined;
    using table = await scriptedTable((response) => {
      wasRunning = /^State:\s+[^Z\s]/m.test(stat(command.pid!) ?? '');
      APPLIED(response);
    });
    await runGuardian([{ group: command.pid! }, { key: 1, ...table.orders }]);
    expect(wasRunning, 'the command ran at the release').toBe(false);
  });

  test('the end of a leading worker thread is not a crash, so the lease must expire', async ({ scene }) => {
    const one = await leader(scene, { inThread: true });
    one.suffer('end the thread');
    await until('the thread has ended', () => one.reports.includes('done'));
    await checkedParent(one);
    expect(await isHeld(scene)).toBe(true);
  });

  test('a process whose own parent has died keeps its lease', async ({ scene }) => {
    // The shell starts it in the background and ends.
    const one = await leader(scene, { before: ['sh', '-c', '"$@" &', 'sh'] });
    await until('its parent is gone', () => one.child.exitCode !== null);
    const pid = Number(/^PPid:\s+(\d+)/m.exec(stat(one.guardian) ?? '')?.[1]);
    scene.afterwards(() => process.kill(pid, 'SIGKILL'));
    await checkedParent(one);
    expect(await isHeld(scene)).toBe(true);
    process.kill(pid, 'SIGKILL');
    await releasedByGuardian(scene);
  });

  test('a clean exit leaves no guardian and records no crash', async ({ scene }) => {
    const one = await leader(scene);
    one.suffer('resign');
    await until('it has closed', () => one.reports.includes('done'));
    await gone(one.guardian);
    expect(await reasonOf(scene)).toBe('resigned');
  });

  test('PID 1 of a container reports that it has no guardian', async ({ scene, skip }) => {
    const container = ['--user', '--pid', '--fork', '--kill-child'];
    skip(spawnSync('unshare', [...container, 'true']).status !== 0, NO_USER_NAMESPACES);
    const one = await leader(scene, { before: ['unshare', ...container] });
    const said = one.reports.flatMap((reports) =>
      typeof reports === 'object' && 'error' in reports ? [reports.error] : [],
    );
    expect(said.filter((error) => error.startsWith('GuardianFailed'))).toHaveLength(1);
    expect(one.guardian).toBe(0);
  });
});

/** Runs a guardian with this input, and resolves to its exit code. */
async function runGuardian(
  input: readonly InputLine[],
  { parent = DEAD, namespace = readlinkSync('/proc/self/ns/pid') } = {},
): Promise<number> {
  const child = spawn(process.execPath, ['-e', GUARDIAN_PROGRAM, parent, namespace], {
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  child.stdin.on('error', () => {}).end(input.map((line) => `${JSON.stringify(line)}\n`).join(''));
  return (await once(child, 'exit'))[0];
}

/** Runs a guardian whose parent is dead. It must send its request and exit. @param ports those of the standbys to wake */
async function sendsAndEnds(program: string, ports: readonly number[] = []): Promise<void> {
  const released = JSON.stringify({ Attributes: { term: { N: '3' }, beat: { N: '7' } } });
  const server = createServer((_, response) => response.end(released));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const child = spawn(process.execPath, ['-e', program, DEAD, readlinkSync('/proc/self/ns/pid')], {
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  endWithParent(child);
  const asked = new Promise((resolve) => server.once('request', () => resolve('asked')));
  const ended = new Promise((resolve) => child.once('exit', () => resolve('ended')));
  const { port } = server.address() as AddressInfo;
  const request = { protocol: 'http:', hostname: '127.0.0.1', port, path: '/', headers: {}, body: '' };
  const wake = { election: 'billing', to: ports.map((port) => ({ host: '127.0.0.1', port })) };
  child.stdin.write(`${JSON.stringify({ key: 1, request, leaseMs: 60_000, wake })}\n`);
  expect(await Promise.race([asked, ended])).toBe('asked');
  await ended;
  server.close();
}
