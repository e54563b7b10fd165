/** Both example clients behind a function URL that fails, and beside a leader whose lease outlasts a poll. */
import { TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { type Scene, test } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { file, PYTHONPATH, run } from './client-processes.js';
import { answer, type Fault, faultyFront, throttled } from './faulty-front.js';
import { agentHost, Client } from './hosts.js';

ignoreStalls();

const PYTHON = `
import json, sys, time
from tenure import Lease
with Lease(*sys.argv[1:4]).acquire() as term:
    print(json.dumps(term.fence), flush=True)
    while sys.argv[4] == "true" and term.held():
        time.sleep(0.1)`;
const SHELL = 'echo "$TENURE_FENCE"; while $0; do sleep 0.1; done';
const forbidden = answer(403, '{"Message":"Forbidden"}');
const granted = (holdMs: number) => answer(200, JSON.stringify({ term: 1, holdMs }));
const cutOff =
  (status: number): Fault =>
  (response) =>
    response.writeHead(status, { 'content-length': 99 }).write('{"term":1', () => response.destroy());

describe.concurrent.for(['Python', 'lease.sh'])('%s', (client) => {
  /** It prints its fence, and then resigns unless it `stays`. */
  function start(scene: Scene, url: string, stays = false) {
    const args = [url, scene.name, 'a'];
    return client === 'lease.sh'
      ? run(scene, file(client), [...args, 'sh', '-c', SHELL, `${stays}`])
      : run(scene, 'python3', ['-c', PYTHON, ...args, `${stays}`], { PYTHONPATH });
  }

  test.for<[string, Fault]>([
    ['a 429', throttled],
    ['a 502 in HTML', answer(502, '<html>Bad Gateway</html>')],
    ['a 500 whose JSON is no object', answer(500, 'null')],
    ['a 200 that is not JSON', answer(200, 'OK')],
    ["a 200 that is not the API's", answer(200, '{}')],
    ['a 200 that is cut off', cutOff(200)],
    ['a 503 that is cut off', cutOff(503)],
    ['a reset', (response) => response.socket?.resetAndDestroy()],
  ])('outlasts and reports %s on each route', async ([, fault], { scene }) => {
    const faults = { acquire: [fault], heartbeat: [fault], resign: [fault] };
    const a = start(scene, await faultyFront(scene, (await agentHost(scene)).url, { faults }));
    expect(await a.ended, a.output).toBe(0);
    for (const route of Object.keys(faults)) expect(a.output).toContain(`${route} failed`);
    expect(await scene.item()).toMatchObject({ term: { N: '1' }, reason: { S: 'resigned' } });
  });

  test('backs off while its first heartbeats hang or are throttled', async ({ scene }) => {
    const heartbeat = [() => {}, ...Array(5).fill(throttled)];
    const a = start(scene, await faultyFront(scene, (await agentHost(scene)).url, { faults: { heartbeat } }));
    expect(await a.ended, a.output).toBe(0);
    expect(heartbeat).toEqual([]);
  });

  test('keeps its term although two heartbeats in a row are throttled', async ({ scene }) => {
    const heartbeat = [undefined, throttled, throttled];
    start(scene, await faultyFront(scene, (await agentHost(scene)).url, { faults: { heartbeat } }), true);
    await until('the next write', async () => Number((await scene.item())?.beat?.N) > 1);
    expect((await scene.item())?.holder).toEqual({ S: 'a' });
  });

  test('stops its work if the throttling outlasts the lease, and does not flood the API', async ({ scene }) => {
    const heartbeat = [undefined, ...Array(15).fill(throttled)];
    const a = start(scene, await faultyFront(scene, (await agentHost(scene)).url, { faults: { heartbeat } }), true);
    expect(await a.ended).toBe(client === 'lease.sh' ? 75 : 0);
    expect(heartbeat).not.toEqual([]);
  });

  test.for([400, 403, 404])('ends at a %i', async (status, { scene }) => {
    const acquire = [answer(status, '{"Message":"Never"}')];
    const a = start(scene, await faultyFront(scene, (await agentHost(scene)).url, { faults: { acquire } }));
    expect(await a.ended).toBe(client === 'lease.sh' ? 70 : 1);
    expect(a.output).toContain('Never');
  });

  test('retries a 403 six times if its credentials have worked', async ({ scene }) => {
    const host = await agentHost(scene);
    await new Client(host, scene.name, 'other').acquire({ leaseMs: 600_000 });
    const acquire = [undefined, ...Array(8).fill(forbidden)];
    const a = start(scene, await faultyFront(scene, host.url, { faults: { acquire }, waitMs: 100 }));
    expect(await a.ended).toBe(client === 'lease.sh' ? 70 : 1);
    expect(acquire).toHaveLength(1);
  });

  test('replaces a leader whose lease outlasts a poll, but only when it is dead', async ({ scene }) => {
    const host = await agentHost(scene);
    const leader = new Client(host, scene.name, 'leader');
    await leader.acquire({ leaseMs: 8_000, value: { code: 'Mine', version: '1.2.3' } });
    const polls = Array(12).fill(undefined); // longer than the lease
    const a = start(scene, await faultyFront(scene, host.url, { faults: { acquire: polls }, waitMs: 800 }));
    const isOver = async () => (await leader.send('heartbeat')).status !== 200 || polls.length === 0;
    await until('the polls', isOver, { everyMs: 1_000 });
    expect((await scene.item())?.holder).toEqual({ S: 'leader' });
    expect(await a.ended).toBe(0);
    expect((await scene.item())?.term).toEqual({ N: '2' });
  });

  test('has a fence that passes until the next term', async ({ scene }) => {
    const host = await agentHost(scene);
    const a = start(scene, host.url);
    await a.ended;
    const write = () => scene.client().send(new TransactWriteItemsCommand({ TransactItems: [JSON.parse(a.out)] }));
    await write();
    await new Client(host, scene.name, 'next').acquire({ waitMs: 20_000 });
    await expect(write()).rejects.toThrow('ConditionalCheckFailed');
  });
});

describe.concurrent('lease.sh, while its stopped command finishes', () => {
  /**
   * Starts a command that ignores SIGTERM and exits at the end of its input, but leaves a process behind. The second
   * heartbeat is due after 12 s, and the step-down begins 4 s before the end of `holdMs`.
   */
  async function stopped(scene: Scene, holdMs: number, second: (finish: () => void) => Fault) {
    const leftover = `sh -c 'trap "sleep 0.5; echo cleaned up; exit" TERM; echo works; while :; do sleep 0.1; done'`;
    const script = `${leftover} & trap '' TERM; echo ready; cat`;
    const heartbeat = [granted(holdMs), second(() => a.child.stdin!.end())];
    const url = await faultyFront(scene, (await agentHost(scene)).url, { faults: { heartbeat } });
    const a = run(scene, file('lease.sh'), [url, scene.name, 'a', 'sh', '-c', script], { LEASE_MS: '40000' });
    await Promise.all([a.waitFor('works'), a.waitFor('ready')]);
    a.child.kill('SIGTERM');
    return a;
  }

  test('renews the lease even shortly before its end', async ({ scene }) => {
    const a = await stopped(scene, 15_900, (finish) => (response) => {
      granted(40_000)(response);
      finish();
    });
    expect(await a.ended, a.output).toBe(0);
  });

  test('gives up a hanging heartbeat in time to signal what the command has left', async ({ scene }) => {
    const a = await stopped(scene, 18_000, (finish) => finish);
    await a.ended;
    expect(a.output).toContain('cleaned up');
  });
});

test("with curl's --fail, lease.sh still outlasts a 429 and ends at a 404", async ({ scene }) => {
  const acquire = [throttled, answer(404, '{}')];
  const url = await faultyFront(scene, (await agentHost(scene)).url, { faults: { acquire } });
  const a = run(scene, file('lease.sh'), [url, scene.name, 'a', 'true'], { CURL_OPTIONS: '--fail' });
  expect([await a.ended, acquire]).toEqual([70, []]);
});
