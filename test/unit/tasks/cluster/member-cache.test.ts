/** The member list of discovery follows the log between two listings. */
import { expect, test } from 'vitest';
import { ClusterSimulation } from '../../../support/simulation/tasks/cluster/simulation.js';

/** A member `a`, and a caller that is no member, whose list is never too old. */
async function scene() {
  const sim = new ClusterSimulation(1);
  const member = sim.start('a');
  await sim.until('it has logged itself', () => member.heard.length > 0);
  const { cluster } = sim.observer();
  const { context } = cluster;
  Object.assign(context, { timings: { ...context.timings, renewMs: Number.MAX_SAFE_INTEGER } });
  const requests: string[] = [];
  for (const [store, name] of [
    [context.store, 'list'],
    [context.log, 'read'],
  ]) {
    const send = store[name];
    store[name] = (...args) => requests.push(name) && send(...args);
  }
  /** Makes a change, and waits until the log has it. */
  const logged = async (change) => {
    const before = member.heard.length;
    const result = await sim.answer(change);
    await sim.until('it is logged', () => member.heard.length > before);
    return result;
  };
  const ids = async () => {
    requests.length = 0;
    return (await sim.answer(cluster.discoverAll())).map((target) => target.member.id);
  };
  const join = (id) => logged(member.cluster.join({ id, registrar: false }));
  return { sim, cluster, requests, logged, join, ids, wake: () => context.wakeUps.wake() };
}

test('a wake-up applies a join, a new status and a leave with two reads each, and nothing is read without one', async () => {
  const { requests, logged, join, ids, wake } = await scene();
  const z = await join('z');
  expect(await ids()).toEqual(['a', 'z']);
  const b = await join('b');
  expect([await ids(), requests]).toEqual([['a', 'z'], []]);
  wake();
  expect([await ids(), requests]).toEqual([
    ['a', 'b', 'z'],
    ['read', 'read'],
  ]);
  await logged(z.set({ status: 'draining' }));
  wake();
  expect([await ids(), requests]).toEqual([
    ['a', 'b'],
    ['read', 'read'],
  ]);
  await logged(b.leave());
  wake();
  expect([await ids(), requests]).toEqual([['a'], ['read', 'read']]);
});

test('a cache that is far behind lists the members instead', async () => {
  const { requests, join, ids, wake } = await scene();
  await ids();
  for (let n = 0; n < 20; n += 1) await join(`m${n}`);
  wake();
  expect(await ids()).toHaveLength(21);
  expect(requests).toEqual([...Array(9).fill('read'), 'list']);
});

test('a late slot does not bring back a member that had ended when it was listed', async () => {
  const { cluster, join, ids, wake } = await scene();
  const b = await join('b');
  const { store } = cluster.context;
  const { list } = store;
  // The listing is one in which the registrar has yet to note the join, and the member has already ended.
  store.list = async () => {
    const listing = await list();
    const end = (entry) =>
      entry.incarnation === b.incarnation ? { ...entry, member: undefined, logged: undefined } : entry;
    return { ...listing, entries: listing.entries.map(end) };
  };
  expect(await ids()).toEqual(['a']);
  wake();
  expect(await ids()).toEqual(['a']);
});

test('a change that watch() has yielded is in discoverAll(), without a datagram or another read', async () => {
  const { sim, cluster, requests, join, ids } = await scene();
  const changes = cluster.watch();
  await sim.answer(changes.next());
  expect(await ids()).toEqual(['a']);
  const next = changes.next();
  await sim.pass(100);
  await join('b');
  await sim.answer(next);
  expect([await ids(), requests]).toEqual([['a', 'b'], []]);
});

test('a slow watcher does not bring back a member that has left', async () => {
  const { sim, cluster, logged, join, ids } = await scene();
  const changes = cluster.watch();
  await sim.answer(changes.next());
  const next = changes.next();
  await sim.pass(100);
  await join('b');
  await sim.answer(next);
  await logged((await join('gone')).leave());
  await sim.until('its item is deleted', () => sim.table.items === 2);
  await ids();
  expect((await sim.answer(changes.next())).value).toMatchObject({ what: 'joined', member: { id: 'gone' } });
  expect(await ids()).toEqual(['a', 'b']);
});

test('a restarted process is listed with its new incarnation, even if its clock is now behind', async () => {
  const sim = new ClusterSimulation(1);
  const before = sim.start('a');
  await sim.until('it has logged itself', () => before.heard.length > 0);
  await sim.pass(100);
  before.machine.alive = false;
  const { cluster } = sim.observer(-3_600_000);
  const { incarnation } = await sim.answer(cluster.join({ id: 'a', registrar: false }));
  expect((await sim.answer(cluster.discoverAll())).map(({ member }) => member.incarnation)).toEqual([incarnation]);
});

test('a cluster whose members have all died stays empty', async () => {
  const sim = new ClusterSimulation(1);
  const member = sim.start('a');
  await sim.until('it has logged itself', () => member.heard.length > 0);
  member.machine.alive = false;
  const { cluster } = sim.observer();
  const { leaseMs, renewMs } = cluster.context.timings;
  await sim.pass(2 * leaseMs);
  for (let n = 0; n < 5; n += 1, await sim.pass(renewMs)) expect(await sim.answer(cluster.discoverAll())).toEqual([]);
});

test('a restarted process is listed once, before the registrar has noticed', async () => {
  const sim = new ClusterSimulation(1);
  const { cluster } = sim.observer();
  const registrations = [];
  for (const _ of ['before', 'after'])
    registrations.push(await sim.answer(cluster.join({ id: 'a', registrar: false })));
  const targets = await sim.answer(cluster.discoverAll());
  expect(targets.map(({ member }) => member.incarnation)).toEqual([registrations[1].incarnation]);
});

test('a fast clock leaves nobody out, and missed heartbeats do', async () => {
  const sim = new ClusterSimulation(1);
  const worker = sim.start('worker', { registrar: false });
  await sim.until('it is a member', () => worker.membership !== undefined);
  const { cluster } = sim.observer(3_600_000);
  await sim.answer(cluster.join({ id: 'master', registrar: false }));
  const ids = async () => (await sim.answer(cluster.discoverAll())).map(({ member }) => member.id).sort();
  expect(await ids()).toEqual(['master', 'worker']);
  worker.machine.alive = false;
  await sim.pass(0.7 * cluster.context.timings.leaseMs);
  expect(await ids()).toEqual(['master']);
});

test('a failed request removes a member from discover(), but not from discoverAll()', async () => {
  const { sim, cluster, join, ids } = await scene();
  await join('b');
  (await sim.answer(cluster.discoverAll()))[0].failed();
  expect((await sim.answer(cluster.discover()))?.member.id).toBe('b');
  expect(await ids()).toEqual(['a', 'b']);
});
