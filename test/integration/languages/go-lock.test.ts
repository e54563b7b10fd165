/** examples/go-lock against the API's function, which accepts only correct signatures. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { build } from 'esbuild';
import { beforeAll, describe, expect } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';
import { goIn } from '../../support/go.js';
import { type Scene, test } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { run } from '../http/client-processes.js';
import { type Order, openOrder } from './orders/order.js';

const SOURCE = join(packageRoot(), 'examples/go-lock');
const OUT = join(packageRoot(), '.engines/go-example');
const PROGRAM = join(OUT, 'go-lock');
const go = goIn(SOURCE);

const open = (scene: Scene) => openOrder(scene, join(OUT, 'api.mjs'));
const add = (scene: Scene, order: Order, line: string, env = {}) =>
  run(scene, PROGRAM, [order.id, line], { ...order.env, ...env });
const calls = ({ api }: Order, route: string, status: number) =>
  api.calls.filter((call) => call.route === route && call.status === status);

beforeAll(() => go('build', '-buildvcs=false', '-o', PROGRAM, '.'), 600_000);
// With the SDK inside, as in Lambda, because each execution environment loads the function again.
beforeAll(() =>
  build({
    absWorkingDir: packageRoot(),
    entryPoints: { api: 'lambda/lease-api.ts', rival: 'test/integration/languages/orders/rival-program.ts' },
    outdir: OUT,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    platform: 'node',
    format: 'esm',
    mainFields: ['module', 'main'],
    banner: { js: "const require = (await import('node:module')).createRequire(import.meta.url);" },
  }),
);

test('the Go example passes gofmt, go vet and its own tests', async () => {
  const gofmt = join((await go('env', 'GOROOT')).trim(), 'bin/gofmt');
  expect(execFileSync(gofmt, ['-l', SOURCE], { encoding: 'utf8' })).toBe('');
  await go('vet', './...');
  expect(await go('test', './lock')).toMatch(/^ok/);
});

describe.concurrent('the Go example', () => {
  test('gets the lock beside a busy Node process, and loses no update', async ({ scene }) => {
    const order = await open(scene);
    const rival = run(scene, process.execPath, [join(OUT, 'rival.mjs'), order.id], order.env);
    await rival.waitFor('added');
    for (const line of ['a', 'b', 'c']) {
      const one = add(scene, order, line);
      expect([await one.ended, one.out], one.err).toEqual([0, `added ${line}\n`]);
    }
    await until('another turn of the rival', async () => (await order.lines()).at(-1) !== 'c');
    await rival.end();
    expect(await order.committed()).toEqual(await order.lines());
    expect(await order.lines()).toEqual(expect.arrayContaining(['a', 'b', 'c']));
  });

  test('holds for longer than a lease, while another waits between short requests', async ({ scene }) => {
    const order = await open(scene);
    const holder = add(scene, order, 'first');
    const write = await order.holdWrite('first');
    const waiter = add(scene, order, 'second');
    const waits = () => calls(order, 'acquire', 409);
    await until('a long wait', () => !waiter.isAlive || Number(waits().at(-1)?.headers['tenure-waited-ms']) > 12_000);
    await write.deliver();
    expect([await holder.ended, await waiter.ended], holder.err + waiter.err).toEqual([0, 0]);
    expect(await order.lines()).toEqual(['first', 'second']);
    const { headers, body } = waits().at(-1)!;
    expect(Number(headers['tenure-first-term'])).toBe(JSON.parse(calls(order, 'heartbeat', 200)[0]!.body).term);
    expect(Object.keys(JSON.parse(body))).toEqual(['attempt', 'id', 'key', 'seen']);
  });

  test('stops when its lease runs out, and its late write is refused after a takeover', async ({ scene }) => {
    const order = await open(scene);
    const holder = add(scene, order, 'late');
    const write = await order.holdWrite('late');
    order.api.throttles = () => true;
    expect([await holder.ended, holder.err]).toEqual([1, expect.stringContaining('the lock has expired')]);
    order.api.throttles = () => false;
    expect(await add(scene, order, 'next').ended).toBe(0);
    expect([await write.deliver(), await order.lines()]).toEqual([400, ['next']]);
  });

  test('gives up its place in the queue, or releases the lock, when its context ends', async ({ scene }) => {
    const order = await open(scene);
    const holder = add(scene, order, 'first');
    await order.holdWrite('first');
    const waiter = add(scene, order, 'second');
    await until('a wait', () => calls(order, 'acquire', 409).length > 1);
    waiter.kill('SIGTERM');
    expect([await waiter.ended, waiter.err]).toEqual([1, expect.stringContaining('not acquired: context canceled')]);
    await until('its last request', () =>
      calls(order, 'acquire', 409).some(({ headers }) => !headers['tenure-waited-ms']),
    );
    expect(calls(order, 'resign', 200)).toEqual([]);
    holder.kill('SIGTERM');
    expect([await holder.ended, holder.err]).toEqual([1, expect.stringContaining('context canceled')]);
    await until('the release', () => calls(order, 'resign', 200).length);
  });

  test('adds a line once if it is killed before the reply, and run again after another line', async ({ scene }) => {
    const order = await open(scene);
    const killed = add(scene, order, 'tea');
    const write = await order.holdWrite('tea');
    killed.kill('SIGKILL');
    await killed.ended;
    expect(await write.deliver()).toBe(200);
    for (const line of ['milk', 'tea']) expect(await add(scene, order, line).ended).toBe(0);
    expect(await order.lines()).toEqual(['tea', 'milk']);
  });

  test('repeats each throttled request', async ({ scene }) => {
    const order = await open(scene);
    const routes = new Set(['acquire', 'heartbeat', 'resign']);
    order.api.throttles = (route) => routes.delete(route);
    expect([await add(scene, order, 'tea').ended, routes.size]).toEqual([0, 0]);
    await until('the release', () => calls(order, 'resign', 200).length);
  });

  test('does not repeat a request with a wrong signature', async ({ scene }) => {
    const order = await open(scene);
    const one = add(scene, order, 'tea', { AWS_SECRET_ACCESS_KEY: 'wrong' });
    expect([await one.ended, one.err]).toEqual([1, expect.stringContaining('acquire got status 403: Forbidden')]);
    expect(order.api.calls).toHaveLength(1);
  });
});
