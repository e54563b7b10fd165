/** No request and no background job does work in one time slice that grows with the state. */

import { expect, onTestFinished, test } from 'vitest';
import { Prober } from '../../../../lib/cells/registry/checks/prober.js';
import { instancesOf } from '../../../../lib/cells/registry/machine/listings.js';
import { registry } from '../../../../lib/cells/registry/machine/machine.js';
import { timerId } from '../../../../lib/cells/registry/machine/state.js';
import { figuresOf } from '../../../../lib/cells/registry/server/metrics.js';
import { apisOn, apply, CALLER, registerInstance, setKey } from '../../../support/cells/registry/large-registry.js';
import { until } from '../../../support/until.js';
import { workPerTurn } from '../../../support/work-per-turn.js';

const COUNT = 3_000;
/** A time slice of the scheduler is 250 units. */
const UNITS_PER_MS = 25;

/** Each read of these fields is a unit of work. Every path reads one of them for each record that it visits. */
const meter = { count: () => {} };
function metered<T extends object>(records: Iterable<T>, field: keyof T): void {
  for (const record of records) {
    const value = record[field];
    const get = () => {
      meter.count();
      return value;
    };
    Object.defineProperty(record, field, { get, enumerable: true });
  }
}

function largeState() {
  const state = registry.create();
  const node = { name: CALLER, kind: 'caller', address: CALLER } as const;
  const probe = { from: CALLER, target: 'http://localhost/', intervalMs: 1e9, timeoutMs: 1e9 };
  for (let n = 0; n < COUNT; n += 1) {
    const id = `${n}`;
    const service = { id, name: 'web', address: '', port: 80, tags: [id] };
    const check = { id, name: '', type: 'http', status: 'passing', output: 'OK', service: id, probe } as const;
    const session = { id, name: '', node: CALLER, behavior: 'release', lockDelayMs: 0, ttlMs: 0, checks: [] } as const;
    apply(state, setKey(`dir/${id}`));
    apply(state, { do: 'register', node, service, checks: [check] });
    apply(state, { do: 'createSession', session });
    apply(state, registerInstance('APP', id, { ipAddr: `10.0.${n >> 8}.${n & 255}` }));
  }
  const view = state.view();
  metered(view.keys.list(''), 'key');
  metered(view.nodes.list(), 'address');
  metered(view.services.list(), 'tags');
  metered(view.checks.list(), 'status');
  metered(view.checks.list(), 'probe');
  metered(view.sessions.list(), 'checks');
  metered(view.sessions.list(), 'name');
  metered(instancesOf(view), 'leaseMs');
  metered(instancesOf(view), 'fields');
  return state;
}
const state = largeState();

function start(on = state) {
  const work = workPerTurn(UNITS_PER_MS);
  meter.count = work.count;
  const apis = apisOn(on, work.clock);
  onTestFinished(() => apis.context.close());
  return { work, ...apis };
}

const CONSUL = [
  ...['kv/?recurse', 'kv/dir?recurse&pretty', 'kv/?keys', 'kv/?keys&separator=/', 'session/list'],
  ...[`session/node/${CALLER}`, 'catalog/nodes', 'catalog/nodes?node-meta=a:b', 'catalog/services'],
  ...[`catalog/node/${CALLER}`, `catalog/node-services/${CALLER}`, 'catalog/service/web', 'catalog/service/web?tag=7'],
  ...['health/service/web?passing', 'health/checks/web', `health/node/${CALLER}`, 'health/state/any'],
  ...['health/state/warning', 'agent/services', 'agent/checks', 'agent/health/service/name/web'],
  ...['health/service/web?filter=Node.Node==x', 'catalog/services?filter=Node==x', 'agent/checks?filter=Node==x'],
];
const EUREKA = ['apps', 'apps/delta', 'apps/APP', 'vips/APP', 'svips/none'];
const READS: [url: string, headers: Record<string, string>][] = [
  ...CONSUL.map((path): [string, Record<string, string>] => [`/v1/${path}`, {}]),
  ...EUREKA.flatMap((path) =>
    ['json', 'xml'].flatMap((accept) =>
      (/^apps(\/delta)?$/.test(path) ? ['gzip', ''] : ['']).map((encoding): [string, Record<string, string>] => [
        `/eureka/${path}`,
        { accept, 'accept-encoding': encoding },
      ]),
    ),
  ),
];

test.each(READS)('%s %j is made in slices', async (url, headers) => {
  const { work, send } = start();
  const { total, most } = await work.measure(async () => (await send(url, headers)).arrayBuffer());
  expect(total).toBeGreaterThanOrEqual(COUNT);
  expect(most).toBeLessThan(COUNT / 4);
});

test('a transaction that reads a tree runs in slices', async () => {
  const { work, send } = start();
  const steps = Array(8).fill({ KV: { Verb: 'get-tree', Key: 'dir/' } });
  const { result, most } = await work.measure(async () => (await send('/v1/txn', {}, steps)).json());
  expect(result).toMatchObject({ Results: { length: 8 * COUNT } });
  expect(most).toBeLessThan(COUNT / 2);
});

test('different lists share the budget of a time slice, and a small read overtakes them', async () => {
  const { work, send } = start();
  const done: string[] = [];
  const read = (path: string) => send(`/v1/${path}`).then(() => done.push(path));
  const lists = () => Array.from({ length: 40 }, (_, n) => read(`health/state/warning?n=${n}`));
  const { most } = await work.measure(() => Promise.all([...lists(), read('kv/dir/1')]));
  expect(most).toBeLessThan(COUNT / 4);
  expect(done[0]).toBe('kv/dir/1');
});

test('readers of one list share its encoding, and get it over many time slices', async () => {
  const { work, send } = start();
  const read = async () => (await send('/v1/kv/dir?recurse')).arrayBuffer();
  const { total } = await work.measure(() => Promise.all(Array.from({ length: 50 }, read)));
  expect(total).toBeLessThan(2 * COUNT);
  const countChunks = async () => {
    for await (const _ of (await send('/v1/kv/dir?recurse')).body!) work.count();
  };
  const chunks = await work.measure(() => Promise.all(Array.from({ length: 50 }, countChunks)));
  expect(chunks.total).toBeGreaterThanOrEqual(200);
  expect(chunks.most).toBeLessThan(100);
});

test.each(['/v1/kv/dir/7', '/v1/session/info/7', '/v1/agent/health/service/id/7', '/eureka/instances/7'])(
  '%s does not visit the other records',
  async (url) => {
    const { work, send } = start();
    const { result, total } = await work.measure(() => send(url));
    expect([result.status, total < 20]).toEqual([200, true]);
  },
);

test("the index of a prefix is found in slices once, and after a write by visiting that key's neighbours", async () => {
  const keys = registry.create();
  for (let n = 0; n < 5 * COUNT; n += 1) apply(keys, setKey(`dir/${n}`));
  metered(keys.keys.list(''), 'modifyIndex');
  const { work, send, run } = start(keys);
  const indexOf = () =>
    work.measure(async () => (await send('/v1/kv/?keys&separator=/')).headers.get('x-consul-index'));
  const first = await indexOf();
  expect([first.result, first.total >= 5 * COUNT, first.most < COUNT]).toEqual([`${keys.index}`, true, true]);
  run(setKey('dir/5000', 'eA=='));
  const second = await indexOf();
  expect([second.result, second.total < 200]).toEqual([`${keys.index}`, true]);
});

test.each(['a change', 'their timeout', 'one sync'])(
  'queries are answered over many time slices after %s',
  async (cause) => {
    const small = registry.create();
    const { work, context, run } = start(small);
    const synced: (() => void)[] = [];
    context.cell.sync = (done) => void synced.push(done);
    const query = {
      index: cause === 'one sync' ? undefined : 1,
      waitMs: cause === 'their timeout' ? 1 : 60_000,
      consistency: cause === 'one sync' ? 'default' : 'stale',
    } as const;
    const { total, most } = await work.measure(async () => {
      const call = { onAbort() {} } as never;
      const answers = Array.from({ length: COUNT }, () => context.query({ key: 'a' }, query, call, () => work.count()));
      if (cause === 'their timeout') work.count(UNITS_PER_MS);
      else run(setKey('a'));
      while (synced.length > 0) synced.shift()!();
      await Promise.all(answers);
    });
    expect(total).toBeGreaterThanOrEqual(COUNT);
    expect(most).toBeLessThan(250);
  },
);

test('the metrics visit no service, and count sessions in slices', async () => {
  const { work, context } = start();
  const { total, most } = await work.measure(async () => {
    expect(figuresOf(context)).toMatchObject({ Instances: 2 * COUNT, CriticalInstances: 0, Sessions: COUNT });
    for (let turn = 0; turn < 100; turn += 1) await new Promise(setImmediate);
  });
  expect([total, most < COUNT]).toEqual([COUNT, true]);
  expect(figuresOf(context).EndlessSessions).toBe(COUNT);
});

test('the brake decides in slices, and holds an instance until then', async () => {
  const { work, context } = start();
  context.remainingMs = (timer) => (timer === timerId('instance', 'APP', '7') ? 0 : undefined);
  const holds = () => context.brake.holds(timerId('instance', 'APP', '7'));
  const { total, most } = await work.measure(async () => {
    expect(holds()).toBe(true);
    await until('the brake lets it expire', () => !holds());
  });
  expect([total >= COUNT, most < COUNT / 4]).toEqual([true, true]);
});

test('the prober finds its checks in slices', async () => {
  const { work, context } = start();
  let counted = 0;
  meter.count = () => work.count(Number(++counted > 0));
  const never = () => new Promise<never>(() => {});
  const prober = new Prober(context, { resolve: never, connect: never });
  onTestFinished(() => prober.close());
  const { most } = await work.measure(() => until('all checks are started', () => counted >= 4 * COUNT));
  expect(most).toBeLessThan(COUNT / 2);
});
