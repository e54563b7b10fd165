/** Calls made from a listener or while a request is in flight, in virtual time. */

import { expect, test, vi } from 'vitest';
import { sleep } from '../../../lib/base/clock.js';
import { anySet } from '../../../lib/base/latch.js';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { Election, type ElectionOptions } from '../../../lib/index.js';
import { SimulatedStore } from '../../../lib/simulation/election/store.js';
import { Table } from '../../../lib/simulation/election/table.js';
import { SimulatedHost } from '../../../lib/simulation/kernel/machine.js';
import { Scheduler } from '../../../lib/simulation/kernel/scheduler.js';
import { CALM } from '../../support/simulation/election/directed.js';

function setUp() {
  const world = new Scheduler(new SeededRandom(1));
  const table = new Table(world, () => {});
  const network = { world, table, settings: CALM, ceased: { faults: true }, injected: {} };
  const candidate = (options: Partial<ElectionOptions>) => {
    const machine = new SimulatedHost(world, 1, 0);
    const { clock, random } = machine;
    const store = new SimulatedStore(network, machine, { sends: true, hears: true });
    const election = new Election({ name: 'billing', tableName: 'none', ...options }, { store, clock, random });
    const seen = { election, store, lost: [] as string[], requests: [] as string[], readMs: 0 };
    const read = store.read.bind(store);
    store.read = (how) => sleep(clock, seen.readMs).then(() => read(how));
    election.on('lost', ({ reason }) => seen.lost.push(reason));
    election.on('request', ({ operation }) => seen.requests.push(operation));
    return seen;
  };
  return { table, candidate, pass: (ms: number) => world.runUntil(world.now + ms, () => {}) };
}

test('resign() in the abort listener joins the first call: one write, and the term does not expire', async () => {
  const { table, candidate, pass } = setUp();
  const a = candidate({ id: 'a' });
  const leading = a.election.campaign();
  await pass(1_000);
  const leadership = await leading;
  const calls: Promise<unknown>[] = [];
  leadership.signal.addEventListener('abort', () => calls.push(leadership.resign()));
  calls.push(leadership.resign());
  await pass(1_000);
  expect([a.lost, table.record?.reason]).toEqual([['resigned'], 'resigned']);
  expect(a.requests.filter((operation) => operation === 'resign')).toHaveLength(1);
  expect(await Promise.all(calls)).toEqual([{ released: true }, { released: true }]);
});

test('a candidate that wins while challenge() reads does not challenge itself', async () => {
  const { candidate, pass } = setUp();
  const a = candidate({ id: 'a' });
  a.readMs = 500;
  const challenging = a.election.challenge();
  a.readMs = 0;
  void a.election.campaign();
  await pass(20_000);
  expect(a.lost).toEqual([]);
  expect(await challenging).toMatchObject({ challenged: false, status: { holder: 'a' } });
});

test('a relay that is stopped during its first read sends no challenge', async () => {
  const { candidate, pass } = setUp();
  void candidate({ id: 'a' }).election.campaign();
  await pass(1_000);
  const relay = candidate({ id: 'a' });
  const trying = relay.election.tryRun(() => {}, { relayAfterMs: 0 });
  void relay.election.close();
  await pass(1_000);
  expect(relay.requests).toEqual(['read']);
  expect(await trying).toMatchObject({ led: false, why: 'a leads term 1' });
});

test('an observer stops reading when its signal aborts, even if its iterator is abandoned', async () => {
  const { candidate, pass } = setUp();
  const { election, requests } = candidate({});
  const stop = new AbortController();
  void election.observe({ signal: stop.signal }).next();
  await pass(1_000);
  stop.abort();
  await pass(20_000);
  expect(requests).toEqual(['read']);
});

test('a standby whose health check interval is shorter than a read still challenges, and does not poll faster', async () => {
  const { candidate, pass } = setUp();
  void candidate({ id: 'a' }).election.campaign();
  await pass(1_000);
  const b = candidate({ id: 'b', priority: 1, healthCheck: { check: () => true, periodMs: 50 } });
  b.readMs = 60;
  void b.election.campaign();
  await pass(30_000);
  expect(b.requests.length).toBeLessThan(100);
  expect(b.requests).toContain('challenge');
});

test("any number of listeners may wait on a leadership's signal", async () => {
  const { candidate, pass } = setUp();
  const leading = candidate({}).election.campaign();
  await pass(1_000);
  const { signal } = await leading;
  using warn = vi.spyOn(process, 'emitWarning');
  for (let n = 0; n < 20; n += 1) signal.addEventListener('abort', () => {});
  expect(warn).not.toHaveBeenCalled();
});

test('a priority challenge that never arrives is retried with backoff', async () => {
  const { table, candidate, pass } = setUp();
  void candidate({ id: 'a', yieldTo: 'priority' }).election.run(({ signal }) => anySet(signal));
  await pass(1_000);
  const b = candidate({ id: 'b', priority: 1 });
  const challenge = vi.spyOn(b.store, 'challenge').mockRejectedValue(new Error('socket hang up'));
  void b.election.campaign();
  await pass(300_000);
  expect(challenge.mock.calls.length).toBeLessThanOrEqual(10);
  challenge.mockRestore();
  await pass(300_000);
  expect(table.record?.holder).toBe('b');
});
