/** A generated Go client follows the five rules of a `Once` against an agent, and shares its key with the library. */
import { once as nextEvent } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { Agent, createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { beforeAll, describe, expect } from 'vitest';
import { packageRoot } from '../../../../lib/base/package-root.js';
import { Once } from '../../../../lib/recipes/index.js';
import { forward } from '../../../support/fault-proxy.js';
import { type Scene, test } from '../../../support/scene.js';
import { until } from '../../../support/until.js';
import { run } from '../../http/client-processes.js';
import { agentHost } from '../../http/hosts.js';
import { buildGo, generate } from './generate.js';

const KEY = 'order 17/é';
/** One input, as each language writes it. */
const INPUT_JSON = '{"to": "Zo\\u00eb", "cents": 30.0}';
const OPTIONS = { input: { cents: 30, to: 'Zoë' }, safeToRepeat: false };
const SHORT_MS = 8_000;
const LONG_MS = 600_000;

/** A status to answer with, a response that is lost, or one that is delivered when the promise resolves. */
type Fault = number | 'lost' | Promise<void> | undefined;

let program: string;
beforeAll(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tenure-generated-'));
  await generate('go', JSON.parse(await readFile(join(packageRoot(), 'docs/openapi.json'), 'utf8')), folder);
  program = await buildGo('once.go', folder);
  return () => rm(folder, { recursive: true, force: true });
}, 600_000);

/** @param faults for each route, what happens to its next requests */
async function open(scene: Scene, faults: Record<string, Fault[]> = {}) {
  const { name } = scene;
  const agent = new URL((await agentHost(scene, { once: [name] })).url);
  /** The requests that the agent has answered. */
  const served: { route: string; status: number; body: Record<string, unknown> }[] = [];
  const front = createServer(async (request, response) => {
    try {
      const route = request.url!.split('/').at(-1)!;
      const [sent, fault] = [await buffer(request), faults[route]?.shift()];
      if (typeof fault === 'number') return response.writeHead(fault).end();
      const { status, headers, body } = await forward(agent, new Agent(), request, sent);
      served.push({ route, status, body: JSON.parse(`${sent}`) });
      if ((await fault) === 'lost') response.destroy();
      else response.writeHead(status, headers).end(body);
    } catch {
      response.destroy(); // its client has been killed
    }
  });
  await nextEvent(front.listen(0, '127.0.0.1'), 'listening');
  scene.afterwards(() => {
    front.close().closeAllConnections();
    expect(Object.values(faults).flat(), 'faults that never happened').toEqual([]);
  });
  const url = `http://127.0.0.1:${(front.address() as AddressInfo).port}`;

  function go(leaseMs: number, input = INPUT_JSON) {
    const child = run(scene, program, [url, name, KEY, input, `${leaseMs}`]);
    const output = child.ended.then(() => child.output.trim().split('\n'));
    return { child, output, returns: (json: string) => child.child.stdin!.end(`${json}\n`) };
  }
  const { tableName, client } = scene.table;
  return { go, served, node: new Once({ name, key: KEY, tableName, client }) };
}

describe.concurrent('the generated Go client', () => {
  test('runs the work once through throttles and lost responses, and Node gets its result', async ({ scene }) => {
    const faults = { start: [429, undefined, 'lost', 503], heartbeat: [429], finish: ['lost', 502] };
    const { go, node, served } = await open(scene, faults);
    const runner = go(SHORT_MS);
    await runner.child.waitFor('working');
    const waiter = node.run(expect.unreachable, OPTIONS);
    const heartbeats = () => served.filter(({ route, status }) => route === 'heartbeat' && status === 200);
    await until('heartbeats for longer than the lease', () => heartbeats().length > 3);
    runner.returns('{"charge": "ch_é"}');
    expect(await waiter).toEqual({ charge: 'ch_é' });
    expect(await runner.output).toEqual(['working', expect.stringMatching(/^result \{"charge": ?"ch_é"\}$/)]);
    await expect(node.run(expect.unreachable, { ...OPTIONS, input: 31 })).rejects.toMatchObject({
      code: 'InputMismatch',
    });
  });

  test("waits for Node's result, which another input does not get", async ({ scene }) => {
    const { go, node, served } = await open(scene);
    let waiter: ReturnType<typeof go>;
    await node.run(async () => {
      waiter = go(LONG_MS);
      await until('a request with `seen`', () => served.some(({ status, body }) => status === 409 && body.seen));
      return { charge: 'ch_é' };
    }, OPTIONS);
    expect(await waiter!.output).toEqual(['result {"charge":"ch_é"}']);
    const { token } = (await node.status())!;
    expect(await go(LONG_MS, '{"to": "Zoë", "cents": 31}').output).toEqual([`refused InputMismatch ${token}`]);
  });

  test.for([
    { end: 'fails', leaseMs: LONG_MS },
    { end: 'is killed', leaseMs: SHORT_MS },
  ])('leaves the outcome unknown if its work $end', async ({ end, leaseMs }, { scene }) => {
    const { go, node } = await open(scene);
    const runner = go(leaseMs);
    await runner.child.waitFor('working');
    const { token } = (await node.status())!;
    if (end === 'fails') runner.returns('');
    else runner.child.kill('SIGKILL');
    expect(await go(leaseMs).output).toEqual([`refused OutcomeUnknown ${token}`]);
    await expect(node.run(expect.unreachable, OPTIONS)).rejects.toMatchObject({ code: 'OutcomeUnknown' });
  });

  test('asks again before the work if its grant arrives after the lease', async ({ scene }) => {
    const delivered = Promise.withResolvers<void>();
    const { go, node, served } = await open(scene, { start: [undefined, delivered.promise] });
    const runner = go(SHORT_MS);
    await until('the grant', () => served.length === 2);
    await expect(node.run(expect.unreachable, OPTIONS)).rejects.toMatchObject({ code: 'OutcomeUnknown' });
    delivered.resolve();
    await runner.child.waitFor('working');
    expect(await node.status()).toMatchObject({ state: 'running' });
    runner.returns('"paid"');
    expect(await node.run(expect.unreachable, OPTIONS)).toBe('paid');
  });

  test('frees the key if it gives up without having seen its grant', async ({ scene }) => {
    const delivered = Promise.withResolvers<void>();
    const { go, node, served } = await open(scene, { start: [undefined, delivered.promise] });
    const runner = go(LONG_MS);
    await until('the grant', () => served.length === 2);
    expect(await node.status()).toMatchObject({ state: 'running' });
    runner.child.kill('SIGTERM');
    expect(await runner.output).toEqual(['failed: context canceled']);
    expect(await node.run(() => 'by Node', OPTIONS)).toBe('by Node');
  });
});
