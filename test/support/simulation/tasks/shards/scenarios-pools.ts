/** Directed scenarios of a pool's use, its default `drainMs`, and pools with few lanes. */
import { must, scenario } from '../cluster/directed.js';
import { LEASE_MS } from '../cluster/table.js';
import { callOf, codesOf, failureOf, same, shards, untilAborted } from './directed.js';
import { type Owner, ShardSimulation } from './simulation.js';
import { numberIn } from './token-checker.js';

async function member(sim: ShardSimulation, id: string): Promise<Owner> {
  const owner = sim.addOwner(id);
  await sim.until('it is a member', () => owner.membership !== undefined);
  return owner;
}

async function poolOfTasks(): Promise<[ShardSimulation, Owner]> {
  const sim = Object.assign(new ShardSimulation(1), { lanes: 4 });
  const a = await member(sim, 'a');
  a.worker = a.pool.work(a.membership!, () => 'done');
  await sim.until('it has the lanes', () => sim.isOwned());
  return [sim, a];
}

const ownersOf = async (sim: ShardSimulation) => (await sim.view()).map(({ owner }) => owner).join('');
const waits = () => new Promise(() => {});

export const POOLS = [
  scenario('a worker of tasks joins a pool of shards', async () => {
    const [sim, a] = await shards(untilAborted, { lanes: 4 });
    const inProcess = await failureOf(sim, () => void a.pool.work(a.membership!, () => {}));
    same('work() beside own() throws', inProcess?.code, 'BadOption');
    const b = await member(sim, 'b');
    b.pool.work(b.membership!, () => {});
    await sim.pass(3 * LEASE_MS);
    same('the other use is reported once', codesOf(sim), ['BadOption']);
    same('no shard is interrupted', [await ownersOf(sim), sim.calls.length], ['aaaa', 4]);
  }),

  scenario('an owner of shards joins a pool of tasks', async () => {
    const [sim] = await poolOfTasks();
    sim.addOwner('b', untilAborted);
    await sim.pass(3 * LEASE_MS);
    same('the other use is reported once', codesOf(sim), ['BadOption']);
    same('it gets no lane', [await ownersOf(sim), sim.calls.length], ['aaaa', 0]);
    const failure = await failureOf(sim, () => sim.addOperator().pool.lane(0).setCheckpoint(1));
    must('a pool of tasks has no checkpoints', failure?.message.includes('runs tasks'));
  }),

  scenario('a worker of tasks that does not know the rule waits in a pool of shards', async () => {
    const [sim] = await shards(untilAborted, { lanes: 4 });
    const b = await member(sim, 'b');
    const ack = { ackedRevision: 0, busyLanes: [], hasTasks: true };
    await sim.answer(b.pool.context.plans.acknowledge(`${b.membership!.incarnation}.old`, ack, 1));
    await sim.pass(3 * LEASE_MS);
    same('the assigner gives it no shard', [await ownersOf(sim), sim.calls.length], ['aaaa', 4]);
  }),

  scenario('a plan of an earlier release has no use', async () => {
    // Its owner's acknowledgement does not mention tasks, as an early worker of tasks did not.
    async function useAfterUpgrade(isOwnerAlive: boolean): Promise<string | undefined> {
      const [sim, a] = await shards(untilAborted, { lanes: 4 });
      const b = await member(sim, 'b');
      if (!isOwnerAlive) sim.kill(a);
      await sim.pass(2 * LEASE_MS);
      delete sim.plan!.use;
      b.pool.work(b.membership!, () => {});
      await sim.pass(3 * LEASE_MS);
      return sim.plan!.use?.S;
    }
    same('a live owner decides', await useAfterUpgrade(true), 'shards');
    same('a dead owner does not', await useAfterUpgrade(false), 'tasks');
  }),

  scenario('a member calls own() twice', async () => {
    const sim = new ShardSimulation(1);
    const { pool, membership } = await member(sim, 'a');
    const codeOf = async (work: () => unknown) => (await failureOf(sim, () => void pool.own(membership!, work)))?.code;
    const workers = [pool.own(membership!, waits), pool.own(membership!, waits)];
    same('another function is refused', await codeOf(() => {}), 'BadOption');
    for (const worker of workers) void worker.close();
    same('it may replace one that is closing', await codeOf(() => {}), undefined);
  }),

  scenario('an operator pauses a pool of shards, and one of tasks', async () => {
    const [sim] = await shards(untilAborted);
    const pauseIn = async (one: ShardSimulation) => (await failureOf(one, () => one.addOperator().pool.pause()))?.code;
    same('a pause of shards is refused', await pauseIn(sim), 'BadOption');
    delete sim.plan!.use;
    same('so is one with a plan of release 0.15', await pauseIn(sim), 'BadOption');
    const [tasks] = await poolOfTasks();
    same('a pool of tasks can be paused', await pauseIn(tasks), undefined);
    delete tasks.plan!.use;
    same('also with a plan of release 0.15', await pauseIn(tasks), undefined);
  }),

  scenario('a shard needs longer than a short lease to stop', async () => {
    const [sim, a] = await shards(async (call) => {
      await untilAborted(call);
      await call.sleep(28_000);
    });
    sim.addOwner('b', untilAborted);
    void a.cluster.override('a', 'draining');
    const next = await callOf(sim, 1, 'the lane moves', 4 * LEASE_MS);
    must('a shard has 30 s to stop', sim.calls[0]!.endedAt! <= next.startedAt);
    const [given] = await shards(untilAborted, { drainMs: LEASE_MS / 2 });
    same('a given `drainMs` stays', numberIn(given.plan, 'leaseMs'), LEASE_MS / 2);
    same('a pool of tasks keeps the lease', numberIn((await poolOfTasks())[0].plan, 'leaseMs'), LEASE_MS);
  }),

  scenario('workers start one after the other, with many pools of one lane', async () => {
    const sim = new ShardSimulation(1);
    const names = Array.from({ length: 12 }, (_, n) => `small-${n}`);
    const calls: string[] = [];
    const owners = new Map<string, string>();
    for (const id of 'abc') {
      const owner = await member(sim, id);
      for (const name of names) {
        sim.poolOf(owner, name).own(owner.membership!, ({ signal }) => {
          calls.push(name);
          owners.set(name, id);
          return new Promise((resolve) => signal.addEventListener('abort', resolve));
        });
      }
      await sim.pass(LEASE_MS);
    }
    same('each worker gets some of the pools', new Set(owners.values()).size, 3);
    const count = calls.length;
    await sim.pass(2 * LEASE_MS);
    same('the lanes then stay', calls.length, count);
  }),
];
