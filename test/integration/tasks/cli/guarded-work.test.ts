/** The guardian of `tenure work`, and the agent's lack of one. */
import { randomBytes } from 'node:crypto';
import { describe, expect } from 'vitest';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../../lib/tasks/workforce/index.js';
import { AS_PID_1, BELOW_INIT, canRunContainers, NO_CONTAINERS, signalInside } from '../../../support/container.js';
import { guardiansOf, killWithEnforcer } from '../../../support/guardians.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import type { Scene } from '../../../support/scene.js';
import { ON_LINUX } from '../../../support/skips.js';
import { until } from '../../../support/until.js';
import { type Cli, linesOf, PROGRAM, test } from '../../cli/cli.js';

ignoreStalls();

/** It never expires during a test, so only a guardian can end the membership. */
const LONG_LEASE = ['--lease', '10m'];
const KEYS = ['a', 'b', 'c'];

async function poolOf(scene: Scene) {
  const { client, tableName } = scene.table;
  const tasksTable = `tasks-${randomBytes(4).toString('hex')}`;
  await createWorkTable({ client, tableName: tasksTable });
  const cluster = new Cluster({ name: scene.name, tableName, client });
  const pool = new Workforce({ cluster, name: 'sums', tableName: tasksTable, lanes: 2 });
  scene.afterwards(async () => {
    await pool.close();
    await cluster.close();
  });
  await pool.scatter(KEYS.map((key) => ({ key, payload: null })));
  return { cluster, pool, work: ['work', `${scene.name}/sums`, '--concurrency', `${KEYS.length}`] };
}

/** A command whose child records steps, until the test's folder is removed. */
function stepping(cli: Cli, worker: string, wrapper = '') {
  const file = cli.file('steps');
  const script = `${wrapper} sh -c 'while echo "${worker} $TENURE_TASK_KEY" >> ${file}; do sleep 0.02; done' & wait`;
  const hasAll = () => KEYS.every((key) => linesOf(file).includes(`${worker} ${key}`));
  return { args: ['--id', worker, '--', 'sh', '-c', script], started: () => until(`the tasks of ${worker}`, hasAll) };
}

/** Waits until the first worker's tasks run on the second, and returns the steps that the first has taken since. */
async function lateSteps(cli: Cli, work: readonly string[]): Promise<string[]> {
  const second = stepping(cli, 'second');
  cli.start([...work, ...LONG_LEASE, ...second.args]);
  await second.started();
  const since = () => {
    const steps = linesOf(cli.file('steps'));
    return steps.slice(steps.findIndex((step) => step.startsWith('second')));
  };
  await until('more steps', () => since().length > 10 * KEYS.length);
  return since().filter((step) => step.startsWith('first'));
}

function container(scene: Scene, cli: Cli, command: readonly string[]): Subprocess {
  const started = new Subprocess('unshare', command, { env: cli.env });
  scene.afterwards(async () => void (await started.end()));
  return started;
}

describe('a guardian', ON_LINUX, () => {
  test('kills every command and releases the worker, even if the enforcer is dead', async ({ scene, cli }) => {
    const { work } = await poolOf(scene);
    const { args, started } = stepping(cli, 'first');
    const first = cli.start([...work, ...LONG_LEASE, ...args]);
    await started();
    killWithEnforcer(first.pid);
    expect(await lateSteps(cli, work)).toEqual([]);
  });

  test('also kills a child that `timeout` has put into a process group of its own', async ({ scene, cli }) => {
    const { work } = await poolOf(scene);
    const { args, started } = stepping(cli, 'first', 'timeout 600');
    const first = cli.start([...work, ...LONG_LEASE, ...args]);
    await started();
    first.kill('SIGKILL');
    expect(await lateSteps(cli, work)).toEqual([]);
  });

  test('leaves a daemon in another session alone, and does not wait for it', async ({ scene, cli }) => {
    const { work } = await poolOf(scene);
    const { args, started } = stepping(cli, 'first', 'setsid');
    const first = cli.start([...work, ...LONG_LEASE, ...args]);
    await started();
    first.kill('SIGKILL');
    expect(await lateSteps(cli, work)).not.toEqual([]);
  });

  test('that has replaced a killed one knows the commands that already run', async ({ scene, cli }) => {
    const { cluster, work } = await poolOf(scene);
    const { args, started } = stepping(cli, 'first');
    const first = cli.start([...work, '--lease', '15s', ...args]);
    await started();
    const guardians = () => guardiansOf(new Set([first.pid]));
    const [old] = guardians();
    process.kill(old!, 'SIGKILL');
    await until('another guardian', () => guardians().some((pid) => pid !== old));
    // The spawn precedes the orders, and a reply to a signal follows both.
    first.kill('SIGTERM');
    await first.waitForOutput('stopping when the running tasks finish');
    killWithEnforcer(first.pid);
    await until('its release', async () => (await cluster.members()).length === 0);
    expect(await lateSteps(cli, work)).toEqual([]);
  });

  test('releases a worker in a container with start.sh', async ({ scene, cli, skip }) => {
    skip(!canRunContainers(), NO_CONTAINERS);
    const { work } = await poolOf(scene);
    const { args, started } = stepping(cli, 'first');
    const entry = [...BELOW_INIT, 'sh', 'examples/ecs-service/start.sh', process.execPath, PROGRAM];
    const first = container(scene, cli, [...entry, ...work, ...LONG_LEASE, ...args]);
    await started();
    signalInside(first.pid, 'program', 'SIGKILL');
    expect(await lateSteps(cli, work)).toEqual([]);
    expect((await first.closed).code).toBe(137);
  });

  test('cannot run below PID 1, which says so once, works, and exits with 0', async ({ scene, cli, skip }) => {
    skip(!canRunContainers(), NO_CONTAINERS);
    const { pool, work } = await poolOf(scene);
    const worker = container(scene, cli, [...AS_PID_1, process.execPath, PROGRAM, ...work, '--json', '--', 'true']);
    for (const key of KEYS) expect(await pool.result(key)).toMatchObject({ state: 'done' });
    signalInside(worker.pid, 'init', 'SIGTERM');
    expect((await worker.closed).code).toBe(0);
    const lines = worker.err.trimEnd().split('\n');
    const problems = lines.map((line) => JSON.parse(line)).filter(({ event }) => /error|warning/.test(event));
    const message = expect.stringContaining('has no guardian: this process is PID 1');
    expect(problems).toMatchObject([{ event: 'warning', message }]);
  });

  test("is not started by the agent, whose client outlives it with a task's grant", async ({ scene, cli }) => {
    const agent = cli.start(['agent', '--port', '0', '--no-token']);
    const [url] = await until('its address', () => /http:\/\/127\.0\.0\.1:\d+/.exec(agent.output));
    const body = JSON.stringify({ program: '3f1d0e9a66c24b7c' });
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    expect((await fetch(`${url}/clusters/${scene.name}/join`, request)).status).toBe(200);
    expect(guardiansOf(new Set([agent.pid]))).toEqual([]);
    expect(agent.output, 'nor has it tried to start one').not.toContain('has no guardian');
  });
});

test('an empty TENURE_CLUSTER_WAKE_PORT counts as unset', async ({ scene, cli }) => {
  const { cluster, pool, work } = await poolOf(scene);
  cli.start([...work, '--', 'true'], { env: { TENURE_CLUSTER_WAKE_PORT: '' } });
  expect(await pool.result('a')).toMatchObject({ state: 'done' });
  expect((await cluster.context.store.list()).entries.map(({ wakeAt }) => wakeAt)).toEqual([undefined]);
});

test('the member listens on TENURE_CLUSTER_WAKE_PORT, which its commands do not inherit', async ({ scene, cli }) => {
  const { cluster, pool, work } = await poolOf(scene);
  cli.start([...work, '--', 'sh', '-c', 'env | grep -c TENURE_CLUSTER_WAKE_PORT; true'], {
    env: { TENURE_CLUSTER_WAKE_PORT: '0' },
  });
  expect(await pool.result('a')).toMatchObject({ value: 0 });
  const { entries } = await cluster.context.store.list();
  expect(entries).toMatchObject([{ wakeAt: expect.stringMatching(/^127\.0\.0\.1:\d+$/) }]);
});
