/**
 * Directed scenarios of a cluster. Each injects a specific fault and returns the violations it finds. Every mutant of
 * the cluster must fail one of them (`npm run mutants`).
 */
import { isDeepStrictEqual } from 'node:util';
import { TenureError } from '../../../../../lib/base/errors.js';
import type { MemberChange } from '../../../../../lib/tasks/cluster/index.js';
import type { SimulationKind } from '../../../../robustness/simulation/kinds.js';
import { NO_FAULT } from '../../../required-faults.js';
import type { Scenario } from '../../election/directed.js';
import { chaos } from './chaos.js';
import { agreed, cluster, historyOf, must, scenario } from './directed.js';
import { CHURN_SCENARIOS } from './scenarios-churn.js';
import { GUARDIAN_SCENARIOS } from './scenarios-guardians.js';
import { PARTIAL_SCENARIOS } from './scenarios-partial.js';
import { ClusterSimulation } from './simulation.js';
import { LEASE_MS } from './table.js';

export { must, scenario };

/** Runs the first seeds under random faults. */
export async function runFirstSeeds(
  kind: SimulationKind,
  seeds: number,
  chaos: (seed: number) => Promise<unknown>,
  step = 1,
): Promise<void> {
  for (let seed = step; seed <= seeds * step; seed += step) {
    await chaos(seed).catch((error: Error) => {
      throw new Error(`npm run simulate -- ${kind} --seeds 1 --from ${seed} reproduces it: ${error.message}`);
    });
  }
}

const SCENARIOS = [
  scenario('clusters under random faults', () => runFirstSeeds('cluster', 150, chaos)),

  scenario('one member is killed, another leaves', async () => {
    const [sim, a, b, c] = await cluster(4);
    const began = sim.world.now;
    sim.kill(b!);
    void c!.membership!.leave();
    await agreed(sim, 'a', 'd');
    must('the crash is detected shortly after the lease', sim.world.now - began < 1.3 * LEASE_MS);
    must('each joins and leaves once, with the right reason', historyOf(a!, 'b') === 'joined,expired');
    must('each joins and leaves once, with the right reason', historyOf(a!, 'c') === 'joined,left');
    await sim.pass(3 * LEASE_MS);
    must('the items of departed members are deleted', sim.table.items === 2);
  }),

  scenario('a killed registrar is expired by its successor', async () => {
    const [sim, a] = await cluster(3);
    sim.kill(a!);
    await agreed(sim, 'b', 'c');
  }),

  scenario('a stuck registrar resigns', async () => {
    const [sim, a, b] = await cluster(3);
    a!.script = (what) => (what === 'list' ? 'hangs' : undefined);
    sim.kill(b!);
    await agreed(sim, 'a', 'c');
  }),

  scenario('a slot counts before its changes are recorded on the items', async () => {
    const [sim, a] = await cluster(2);
    a!.script = (what) => (what === 'note' ? { answers: false } : undefined);
    const slots = sim.table.slots.length;
    sim.start('c');
    await sim.until('c is in the log', () => sim.table.slots.length > slots);
    const late = sim.start('d');
    await sim.until('d has observed a member', () => late.there.size > 0);
    must(
      'a new watcher immediately sees a member that is only in the log',
      late.heard.some((one) => one.member.id === 'c'),
    );
    a!.script = NO_FAULT;
    await agreed(sim, 'a', 'b', 'c', 'd');
  }),

  scenario('a watch resumes at a cursor without loss, and reports a gap if the log has wrapped', async () => {
    const [sim, a, b] = await cluster(2, 8);
    const { cursor: from } = a!.heard.at(-1)!;
    const change = async (times: number) => {
      for (let n = 0; n < times; n += 1) {
        await sim.answer(b!.membership!.set({ metadata: { change: `${sim.world.now}` } }));
        await sim.pass(0.2 * LEASE_MS);
      }
    };
    const next = async (watch: AsyncGenerator<MemberChange, void>) => (await sim.answer(watch.next())).value;
    await change(3);
    const resumed = a!.cluster.watch({ from });
    for (const expected of a!.heard.slice(-3))
      must('the same change', isDeepStrictEqual(await next(resumed), expected));
    await change(10);
    for (const cursor of [from, 64 * 1_000]) {
      const late = a!.cluster.watch({ from: cursor });
      const members = [await next(late), await next(late)];
      must(
        'all members after a gap',
        members.every((one) => one?.gap && one.what === 'joined'),
      );
      must('a cursor to resume from', members[1]?.cursor === a!.heard.at(-1)!.cursor! - 1 + 64);
    }
  }),

  scenario('members join while new watchers read the members', async () => {
    const [sim] = await cluster(2);
    const script = (what: string) => (what === 'list' ? { landsAfterMs: 950, answers: true } : undefined);
    for (const id of ['c', 'd', 'e', 'f', 'g']) {
      sim.start(id, { registrar: false, script });
      await sim.pass(700);
    }
    await agreed(sim, 'a', 'b', 'c', 'd', 'e', 'f', 'g');
  }),

  scenario('a slot with a join lands long after the member has left', async () => {
    const [sim, a, b] = await cluster(2);
    sim.table.keepsDetails = false; // otherwise the registrar writes that slot again
    let appends = 0;
    a!.script = (what) => {
      if (what !== 'append') return undefined;
      appends += 1;
      return appends === 1 ? { landsAfterMs: 3 * LEASE_MS, answers: false } : undefined;
    };
    const c = sim.start('c', { registrar: false });
    await sim.until('its join is in flight', () => appends > 0);
    void c.membership!.leave();
    await sim.until('c has no item', () => sim.table.items === 2, 2 * LEASE_MS);
    await sim.until('the slot has landed', () => historyOf(b!, 'c') === 'joined,expired', 10 * LEASE_MS);
    await agreed(sim, 'a', 'b');
  }),

  scenario('a slot that lands after the ring has wrapped is refused', async () => {
    const [sim, a, b] = await cluster(2, 4);
    let appends = 0;
    a!.script = (what) => {
      if (what !== 'append') return undefined;
      appends += 1;
      return appends === 1 ? { landsAfterMs: 4 * LEASE_MS, answers: false } : undefined;
    };
    for (let n = 0; n < 16; n += 1) {
      await sim.answer(b!.membership!.set({ status: n % 2 === 0 ? 'draining' : 'up' }));
      await sim.pass(0.2 * LEASE_MS);
    }
    await sim.pass(4 * LEASE_MS);
    await agreed(sim, 'a', 'b');
  }),

  scenario('a registration that lands late does not become a member', async () => {
    const [sim, a] = await cluster(2);
    const c = sim.start('c', {
      script: (what) => (what === 'member acquire' ? { landsAfterMs: 2 * LEASE_MS, answers: false } : undefined),
    });
    await sim.pass(1.2 * LEASE_MS); // it has moved on to another incarnation
    c.script = NO_FAULT;
    await sim.until('c has joined', () => c.membership !== undefined);
    await sim.pass(5 * LEASE_MS);
    must('it has joined once', historyOf(a!, 'c') === 'joined');
    await agreed(sim, 'a', 'b', 'c');
  }),

  scenario('the last heartbeat of a member lands while the registrar reads', async () => {
    // The simulation checks that the member gets a whole lease after it (no early expiry).
    for (let landsAfterMs = 0.6 * LEASE_MS; landsAfterMs < 1.2 * LEASE_MS; landsAfterMs += 300) {
      const [sim, a, b] = await cluster(2);
      const slow = { landsAfterMs: 550, answers: true, answersAfterMs: 400 };
      a!.script = (what) => (what === 'read' || what === 'list' ? slow : undefined);
      b!.script = (what) => {
        if (what !== 'member renew') return undefined;
        sim.kill(b!);
        return { landsAfterMs, answers: false };
      };
      await sim.until('the write is in flight', () => !b!.machine.alive);
      await sim.pass(landsAfterMs);
      a!.script = NO_FAULT;
      await agreed(sim, 'a');
    }
  }),

  scenario('a registrar crashes while logging a leave', async () => {
    const [sim, a, b, c] = await cluster(3);
    sim.table.minKeptMs = 0; // an early deletion must show as a wrong leave
    a!.script = (what) => {
      if (what !== 'append') return undefined;
      sim.kill(a!);
      return 'hangs';
    };
    void b!.membership!.leave();
    await sim.until('its successor logs the leave', () => historyOf(c!, 'b') === 'joined,left');
    await agreed(sim, 'c');
    must('its successor logs the leave', historyOf(c!, 'b') === 'joined,left');
  }),

  scenario('of two processes with one id, the later stays', async () => {
    const [sim, a, b] = await cluster(2);
    const other = sim.start('b');
    await sim.until('the first membership ends', () => b!.membership!.signal.aborted);
    must('the reason is IdTaken', b!.membership!.signal.reason.code === 'IdTaken');
    await agreed(sim, 'a', 'b');
    await sim.pass(3 * LEASE_MS);
    must('the replacement stays', other.membership!.remainingMs() > 0);
    must('both have joined, and the first was superseded', historyOf(a!, 'b') === 'joined,superseded,joined');
  }),

  scenario('a restarted process does not lose its id to its dead predecessor', async () => {
    const sim = new ClusterSimulation(1);
    const dead = sim.start('x', { registrar: false }); // so nobody deletes its item
    await sim.until('it is a member', () => dead.membership !== undefined);
    sim.kill(dead);
    const restarted = sim.start('x', { registrar: false });
    await sim.until('the restarted process is a member', () => restarted.membership !== undefined);
    sim.outage = true;
    await sim.pass(1.2 * LEASE_MS);
    sim.outage = false;
    await sim.until('it has rejoined', () => restarted.membership!.remainingMs() > 0, 3 * LEASE_MS);
  }),

  scenario('a registrar that stalls reports only its lost membership, with the cause', async () => {
    const [sim, a] = await cluster(1);
    const losses: string[] = [];
    a!.cluster.on('error', ({ code, message }) => code.endsWith('Lost') && losses.push(`${code}: ${message}`));
    a!.machine.freeze(false);
    await sim.pass(2 * LEASE_MS);
    a!.machine.thaw();
    await sim.pass(2 * LEASE_MS);
    must(`one report of a stall, not ${losses}`, losses.length === 1 && /^MembershipLost: .* late/.test(losses[0]!));
  }),

  scenario('a paused process does not take its id back from its replacement', async () => {
    const [sim, a, b] = await cluster(2);
    b!.machine.freeze(false);
    await sim.until('it is expired', () => historyOf(a!, 'b') === 'joined,expired');
    const other = sim.start('b');
    await sim.until('it is replaced', () => other.membership !== undefined);
    b!.machine.thaw();
    await sim.until(
      'its membership ends with IdTaken',
      () => b!.membership!.signal.reason?.code === 'IdTaken',
      LEASE_MS,
    );
    await sim.pass(LEASE_MS);
    must('the replacement stays', historyOf(a!, 'b') === 'joined,expired,joined');
  }),

  scenario("a member does not mistake its clone's heartbeat for its own", async () => {
    const [sim, a, b] = await cluster(2);
    const { place, incarnation } = sim.table.entries().find(({ id }) => id === 'b')!;
    // A clone writes the same record as the member would, except for the write nonce.
    sim.table.leaseAt(place, false).update((record) => ({ ...record!, beat: record!.beat + 1, mark: 'of the clone' }));
    await sim.until('it has a new incarnation', () => b!.membership!.incarnation !== incarnation, LEASE_MS / 2);
    await agreed(sim, 'a', 'b');
    must('the clone was superseded', historyOf(a!, 'b') === 'joined,superseded,joined');
  }),

  scenario('a member rejoins automatically after a long partition', async () => {
    const [sim, a, b] = await cluster(3);
    const { incarnation } = b!.membership!;
    Object.assign(b!.link, { sends: false, hears: false });
    await sim.until('it is expired', () => historyOf(a!, 'b') === 'joined,expired');
    Object.assign(b!.link, { sends: true, hears: true });
    await agreed(sim, 'a', 'b', 'c');
    must('it has a new incarnation', b!.membership!.incarnation !== incarnation);
  }),

  scenario('half of the members fail: none is expired for two leases, then a few at a time', async () => {
    const [sim, a, ...others] = await cluster(10);
    sim.table.maxExpiries = 2;
    const silent = others.slice(4);
    for (const { machine } of silent) machine.freeze(false);
    await sim.pass(3 * LEASE_MS);
    must('none is expired yet', sim.memberIds().length === 10);
    must('the brake is reported', sim.brakes.length === 1 && sim.brakes[0]!);
    // The responses to the expiries are lost, but the expiries still count.
    a!.script = (what) => (what === 'expire' ? { landsAfterMs: 10, answers: false } : undefined);
    await sim.pass(LEASE_MS / 2);
    must('the first ones are expired', sim.memberIds().length === 8);
    sim.kill(a!); // its successor must count its expiries
    await sim.pass(12 * LEASE_MS);
    must('all failed members are expired', sim.memberIds().length === 4);
  }),

  scenario('a third of the members fail, each at a different phase of its heartbeat', async () => {
    const [sim] = await cluster(1);
    for (let n = 1; n < 30; n += 1) {
      sim.start(`m${n}`, { registrar: false });
      await sim.pass(110);
    }
    await sim.until('all views converge', () => sim.memberIds().length === 30 && sim.hasConverged());
    sim.table.maxExpiries = 6;
    for (const process of sim.processes.filter((_, n) => n % 3 === 2)) sim.kill(process);
    await sim.pass(2.5 * LEASE_MS);
    must('none is expired yet', sim.memberIds().length === 30);
    must('the brake is reported', sim.brakes.join() === 'true');
    await sim.until('all failed members are expired', () => sim.memberIds().length === 20, 4 * LEASE_MS);
  }),

  scenario("the brake uses the leases of the failed members, not the registrar's", async () => {
    const [sim] = await cluster(1);
    const leaseMs = 4 * LEASE_MS;
    const others = [...'bcde'].map((id) => sim.start(id, { leaseMs, registrar: false }));
    await sim.until('all views converge', () => sim.memberIds().length === 5 && sim.hasConverged());
    for (const process of others.slice(2)) sim.kill(process);
    await sim.pass(2.5 * leaseMs);
    must('none is expired yet', sim.memberIds().length === 5);
    await sim.until('one is expired', () => sim.memberIds().length === 4, leaseMs);
    await sim.pass(0.9 * leaseMs);
    must('the other is expired a lease later', sim.memberIds().length === 4);
  }),

  scenario('a registrar reports its brake as off when its term ends', async () => {
    const [sim, a, ...others] = await cluster(4);
    for (const process of others) sim.kill(process);
    await sim.until('the brake is on', () => sim.brakes.length > 0);
    await sim.answer(a!.membership!.leave());
    must('it is off', sim.brakes.join() === 'true,false');
  }),

  scenario('members that fail together and recover are not expired', async () => {
    const [sim, a, ...others] = await cluster(10);
    for (const { link } of others.slice(3)) Object.assign(link, { sends: false, hears: false });
    await sim.pass(2.5 * LEASE_MS);
    for (const { link } of others) Object.assign(link, { sends: true, hears: true });
    await sim.until('all are back', () => sim.memberIds().length === 10 && sim.hasConverged());
    must('none was expired', !a!.heard.some(({ why }) => why === 'expired'));
  }),

  scenario('releasing the brake expires all dead members and no others', async () => {
    const [sim, a, ...others] = await cluster(10);
    for (const process of others.slice(5)) sim.kill(process);
    const released = await sim.answer(a!.cluster.releaseBrake());
    must('four were expired', released.length === 4);
    await agreed(sim, 'a', 'b', 'c', 'd', 'e', 'f');
  }),

  scenario('an override reaches all watchers and survives a restart', async () => {
    const [sim, a, b] = await cluster(2);
    void a!.cluster.override('b', 'down');
    await sim.until('a has heard', () => a!.heard.at(-1)?.member.status === 'down');
    sim.kill(b!);
    sim.start('b');
    await agreed(sim, 'a', 'b');
    must('it is down again', a!.heard.at(-1)?.member.status === 'down');
    void a!.cluster.override('b', undefined);
    await sim.until('a has heard', () => a!.heard.at(-1)?.member.status === 'up');
  }),

  scenario('a full cluster rejects new members with a clear error', async () => {
    const [sim, a] = await cluster(2);
    const { store } = a!.cluster.context;
    const { list } = store;
    store.count = async () => 2_000;
    store.list = async () => ({ ...(await list()), entries: Array(2_000).fill(sim.table.entries()[0]) });
    const refused = await sim.answer(a!.cluster.join({ id: 'c' }).catch(({ code, message }) => `${code}: ${message}`));
    must(
      'the error gives the reason',
      refused ===
        'ClusterFull: Cluster "shop" has 2000 members, and the limit is 2000. Split it into several clusters.',
    );
    store.count = async () => {
      throw new TenureError('RequestFailed', 'no response');
    };
    await sim.answer(a!.cluster.join({ id: 'c' }));
  }),

  scenario('all members rejoin after an outage longer than the lease', async () => {
    const [sim] = await cluster(4);
    sim.outage = true;
    await sim.pass(4 * LEASE_MS);
    sim.outage = false;
    await agreed(sim, 'a', 'b', 'c', 'd');
  }),
];

export const CLUSTER_SCENARIOS: Readonly<Record<string, Scenario>> = Object.fromEntries([
  ...SCENARIOS,
  ...CHURN_SCENARIOS,
  ...GUARDIAN_SCENARIOS,
  ...PARTIAL_SCENARIOS,
]);
