/** Writes to fences and tasks while a deposed holder's transactions occupy them. */
import { describe, expect, vi } from 'vitest';
import type { Sender } from '../../../lib/dynamo/send.js';
import { leaseApi } from '../../../lib/http/api/app.js';
import { Mutex } from '../../../lib/recipes/index.js';
import { Cluster } from '../../../lib/tasks/cluster/cluster.js';
import { Due } from '../../../lib/tasks/workforce/store/due.js';
import { TaskStore } from '../../../lib/tasks/workforce/store/task-store.js';
import { Workforce } from '../../../lib/tasks/workforce/workforce.js';
import type { Fault } from '../../support/faults.js';
import { latch, longer, type Scene, untilAborted } from '../../support/scene.js';
import { sleep, until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const OCCUPIED: Fault = { kind: 'refuse', name: 'TransactionConflictException' };
const FENCE = /"fence"/;

/** A client whose writes to matching keys fail for `forMs` after the first one. */
async function refusing(scene: Scene, key: RegExp, forMs: number, fault: Fault = OCCUPIED) {
  const proxy = await scene.proxy();
  const sentAt: number[] = [];
  const refuse = () =>
    proxy.on(({ op, body }) => {
      if (op !== 'UpdateItem' || !key.test(JSON.stringify((body as { Key: object }).Key))) return undefined;
      sentAt.push(performance.now());
      return performance.now() < sentAt[0]! + forMs ? fault : undefined;
    });
  // The SDK's default retries, except where their backoff would hide the lack of ours.
  const client = scene.table.clientAt(proxy.endpoint, { maxAttempts: fault === OCCUPIED ? 3 : 1 });
  scene.afterwards(() => client.destroy());
  return { table: { client, tableName: scene.table.tableName }, sentAt, refuse };
}

type Table = Awaited<ReturnType<typeof refusing>>['table'];

async function acquireOverHttp(scene: Scene, table: Table, signal: AbortSignal | null = null): Promise<Response> {
  const api = leaseApi({ ...table, requestTimeoutMs: 100 });
  scene.afterwards(() => api.close());
  const body = JSON.stringify({ id: 'a', attempt: 'attempt-0123456789' });
  const headers = { 'content-type': 'application/json' };
  return api.app.request(`/elections/${scene.name}/acquire`, { method: 'POST', headers, body, signal });
}

async function ownLane(_scene: Scene, table: Table): Promise<void> {
  await using cluster = new Cluster({ name: 'shop', ...table });
  cluster.on('error', () => {});
  await using member = await cluster.join();
  await using pool = new Workforce({ cluster, name: 'shards', tableName: 'unused', lanes: 1 });
  const started = latch();
  await using _worker = pool.own(member, (lane) => {
    started.open();
    return untilAborted(lane);
  });
  await started.release;
}

const SUBMISSION = { lane: 0, due: Due.of(1, 0, 'a'), at: 0, by: 'me', payload: '1', maxTries: 1, maxDeaths: 1 };
const tasksOf = (client: Sender, tableName: string) => new TaskStore(client, { tableName, cluster: 'c', pool: 'p' });

describe.for<[string, RegExp, (scene: Scene, table: Table) => Promise<unknown>]>([
  ['an election', FENCE, (scene, table) => scene.candidate(table).lead()],
  ['a client used unchanged', FENCE, (scene, table) => scene.candidate({ ...table, sharedConnections: true }).lead()],
  ['a lock', FENCE, (_, table) => new Mutex({ name: 'x', ...table, onError: () => {} }).run(() => {})],
  ['the HTTP API', FENCE, acquireOverHttp],
  ['a lane', /lane\.shop.*"fence"/, ownLane],
  ['a task', /"task"/, (_, { client, tableName }) => tasksOf(client, tableName).submit('a', SUBMISSION)],
])('%s', ([, key, write]) => {
  test('writes as soon as the item is free', async ({ scene }) => {
    const { table, sentAt, refuse } = await refusing(scene, key, 120);
    refuse();
    await write(scene, table);
    expect(sentAt.map((at) => at - sentAt[0]!).find((ms) => ms >= 120)).toBeLessThan(125);
  });

  test('does not hurry a table that throttles', async ({ scene }) => {
    const { table, sentAt, refuse } = await refusing(scene, key, 120, { kind: 'throttle' });
    refuse();
    await write(scene, table).catch((error) => expect(error).toMatchObject({ code: 'RequestFailed' }));
    expect(sentAt.length).toBeGreaterThan(0);
    expect(sentAt.length).toBeLessThan(20);
  });
});

test('an election gives up after one lease, with one error and no unknown outcome', async ({ scene }) => {
  const { table, refuse } = await refusing(scene, FENCE, 1_000);
  refuse();
  const a = scene.candidate({ ...table, ...longer(0.25) });
  expect((await a.lead()).term).toBe(2);
  expect(a.seen('error').map(({ code }) => code)).toEqual(['FenceBlocked']);
  expect(a.requests.filter(({ outcome }) => outcome === 'unknown')).toEqual([]);
});

test('the HTTP API answers by its deadline, and a repeated request gets the same term', async ({ scene }) => {
  const { table, refuse } = await refusing(scene, FENCE, 400);
  refuse();
  expect(await (await acquireOverHttp(scene, table)).json()).toMatchObject({ code: 'RequestFailed' });
  expect(await (await acquireOverHttp(scene, table)).json()).toMatchObject({ term: 1 });
});

test('the HTTP API resigns for a client that has gone', async ({ scene }) => {
  const { table, sentAt, refuse } = await refusing(scene, FENCE, Number.POSITIVE_INFINITY);
  refuse();
  const gone = new AbortController();
  const response = acquireOverHttp(scene, table, gone.signal);
  await until('a refusal', () => sentAt.length > 0);
  gone.abort();
  await sleep(50);
  expect((await scene.item())!.holder).toBeUndefined();
  await response;
});

test.for([
  { forMs: 50, hasTtl: true },
  { forMs: 200, hasTtl: false },
])('a release waits only briefly to set the TTL of its fence: $forMs ms', async ({ forMs, hasTtl }, { scene }) => {
  const { table, refuse } = await refusing(scene, FENCE, forMs);
  await new Mutex({ name: 'x', ...table }).run(refuse);
  expect('expiresAt' in (await scene.item('fence', 'mutex.x'))!).toBe(hasTtl);
});

test('a batch repeats its occupied tasks, unless others were throttled', async ({ scene }) => {
  const reply = (...codes: string[]) => ({ Responses: codes.map((Code) => ({ Error: { Code } })) });
  const send = vi
    .fn()
    .mockResolvedValueOnce(reply('DuplicateItem', 'TransactionConflict', 'TransactionConflict'))
    .mockResolvedValueOnce(reply('TransactionConflict', 'ThrottlingError'));
  const all = new Map(['a', 'b', 'c'].map((key) => [key, SUBMISSION]));
  await expect(tasksOf({ send }, scene.table.tableName).submitAll(all)).rejects.toThrow('ThrottlingException');
  expect(send.mock.calls.map(([command]) => command.input.Statements.length)).toEqual([3, 2]);
});
