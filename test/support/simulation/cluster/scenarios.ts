/**
 * Directed scenarios of a cluster. Each injects a specific fault and returns the violations it finds. Every mutant of
 * the cluster must fail one of them (`npm run mutants`).
 */
import { isDeepStrictEqual } from 'node:util';
import { TenureError } from '../../../../lib/base/errors.js';
import type { MemberChange } from '../../../../lib/cluster/index.js';
import type { Worlds } from '../../../robustness/simulation/worker.js';
import type { Scenario } from '../election/directed.js';
import { chaos } from './chaos.js';
import { ClusterWorld, type Process } from './simulation.js';
import { LEASE_MS } from './table.js';

/** Wraps `play`, turning an error from it or from the simulation's checks into a violation. */
export const scenario = (title: string, play: () => Promise<void>): [string, Scenario] => [
  title,
  {
    title,
    play: () =>
      play().then(
        () => [],
        (error: Error) => [error.message],
      ),
  },
];

/** Runs the first seeds under random faults. */
export async function firstWorlds(
  kind: Worlds,
  seeds: number,
  chaos: (seed: number) => Promise<unknown>,
): Promise<void> {
  for (let seed = 1; seed <= seeds; seed += 1) {
    await chaos(seed).catch((error: Error) => {
      throw new Error(`npm run simulate -- ${kind} --seeds 1 --from ${seed} reproduces it: ${error.message}`);
    });
  }
}

export const must = (what: string, holds: boolean | undefined): void => {
  if (!holds) throw new Error(`expected: ${what}`);
};

/** A converged cluster of members `a`, `b` and so on, with `a` as the registrar. */
async function cluster(members: number, ring?: number): Promise<[ClusterWorld, ...Process[]]> {
  const world = new ClusterWorld(1, {}, ring);
  for (let n = 0; n < members; n += 1) {
    world.start(String.fromCharCode(97 + n));
    if (n === 0) await world.until('there is a registrar', () => world.registrar() !== undefined);
  }
  await world.until('all views converge', () => world.living().length === members && world.agrees());
  return [world, ...world.processes];
}

const agreed = (world: ClusterWorld, ...ids: string[]) =>
  world.until(`all views converge on ${ids}`, () => world.living().join() === ids.join() && world.agrees());

/** The changes that this process has observed for the member, in order. */
const heardOf = ({ heard }: Process, id: string): string =>
  heard.flatMap(({ what, member, why }) => (member.id === id ? (why ?? what) : [])).join();

const SCENARIOS = [
  scenario('clusters under random faults', () => firstWorlds('cluster', 150, chaos)),

  scenario('one member is killed, another leaves', async () => {
    const [world, a, b, c] = await cluster(4);
    const began = world.world.now;
    world.kill(b!);
    void c!.membership!.leave();
    await agreed(world, 'a', 'd');
    must('the crash is detected shortly after the lease', world.world.now - began < 1.3 * LEASE_MS);
    must('each joins and leaves once, with the right reason', heardOf(a!, 'b') === 'joined,expired');
    must('each joins and leaves once, with the right reason', heardOf(a!, 'c') === 'joined,left');
    await world.pass(3 * LEASE_MS);
    must('the items of departed members are deleted', world.table.items === 2);
  }),

  scenario('a killed registrar is expired by its successor', async () => {
    const [world, a] = await cluster(3);
    world.kill(a!);
    await agreed(world, 'b', 'c');
  }),

  scenario('a stuck registrar resigns', async () => {
    const [world, a, b] = await cluster(3);
    a!.script = (what) => (what === 'list' ? 'hangs' : undefined);
    world.kill(b!);
    await agreed(world, 'a', 'c');
  }),

  scenario('a slot counts before its changes are recorded on the items', async () => {
    const [world, a] = await cluster(2);
    a!.script = (what) => (what === 'note' ? { answers: false } : undefined);
    const slots = world.table.slots.length;
    world.start('c');
    await world.until('c is in the log', () => world.table.slots.length > slots);
    const late = world.start('d');
    await world.until('d has observed a member', () => late.there.size > 0);
    must(
      'a new watcher immediately sees a member that is only in the log',
      late.heard.some((one) => one.member.id === 'c'),
    );
    a!.script = () => undefined;
    await agreed(world, 'a', 'b', 'c', 'd');
  }),

  scenario('a watch resumes at a cursor without loss, and reports a gap if the log has wrapped', async () => {
    const [world, a, b] = await cluster(2, 8);
    const { cursor: from } = a!.heard.at(-1)!;
    const change = async (times: number) => {
      for (let n = 0; n < times; n += 1) {
        await world.answer(b!.membership!.set({ metadata: { change: `${world.world.now}` } }));
        await world.pass(0.2 * LEASE_MS);
      }
    };
    const next = async (watch: AsyncGenerator<MemberChange, void>) => (await world.answer(watch.next())).value;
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
    const [world] = await cluster(2);
    const script = (what: string) => (what === 'list' ? { landsAfterMs: 950, answers: true } : undefined);
    for (const id of ['c', 'd', 'e', 'f', 'g']) {
      world.start(id, { registrar: false, script });
      await world.pass(700);
    }
    await agreed(world, 'a', 'b', 'c', 'd', 'e', 'f', 'g');
  }),

  scenario('a slot with a join lands long after the member has left', async () => {
    const [world, a, b] = await cluster(2);
    let appends = 0;
    a!.script = (what) => {
      if (what !== 'append') return undefined;
      appends += 1;
      return appends === 1 ? { landsAfterMs: 3 * LEASE_MS, answers: false } : undefined;
    };
    const c = world.start('c', { registrar: false });
    await world.until('its join is in flight', () => appends > 0);
    void c.membership!.leave();
    await world.until('c has no item', () => world.table.items === 2, 2 * LEASE_MS);
    await world.until('the slot has landed', () => heardOf(b!, 'c') === 'joined,expired', 10 * LEASE_MS);
    await agreed(world, 'a', 'b');
  }),

  scenario('a slot that lands after the ring has wrapped is refused', async () => {
    const [world, a, b] = await cluster(2, 4);
    let appends = 0;
    a!.script = (what) => {
      if (what !== 'append') return undefined;
      appends += 1;
      return appends === 1 ? { landsAfterMs: 4 * LEASE_MS, answers: false } : undefined;
    };
    for (let n = 0; n < 16; n += 1) {
      await world.answer(b!.membership!.set({ status: n % 2 === 0 ? 'draining' : 'up' }));
      await world.pass(0.2 * LEASE_MS);
    }
    await world.pass(4 * LEASE_MS);
    await agreed(world, 'a', 'b');
  }),

  scenario('a registration that lands late does not become a member', async () => {
    const [world, a] = await cluster(2);
    const c = world.start('c', {
      script: (what) => (what === 'member acquire' ? { landsAfterMs: 2 * LEASE_MS, answers: false } : undefined),
    });
    await world.pass(1.2 * LEASE_MS); // it has moved on to another incarnation
    c.script = () => undefined;
    await world.until('c has joined', () => c.membership !== undefined);
    await world.pass(5 * LEASE_MS);
    must('it has joined once', heardOf(a!, 'c') === 'joined');
    await agreed(world, 'a', 'b', 'c');
  }),

  scenario('the last heartbeat of a member lands while the registrar reads', async () => {
    // The simulation checks that the member gets a whole lease after it (no early expiry).
    for (let landsAfterMs = 0.6 * LEASE_MS; landsAfterMs < 1.2 * LEASE_MS; landsAfterMs += 300) {
      const [world, a, b] = await cluster(2);
      const slow = { landsAfterMs: 550, answers: true, answersAfterMs: 400 };
      a!.script = (what) => (what === 'read' || what === 'list' ? slow : undefined);
      b!.script = (what) => {
        if (what !== 'member renew') return undefined;
        world.kill(b!);
        return { landsAfterMs, answers: false };
      };
      await world.until('the write is in flight', () => !b!.machine.alive);
      await world.pass(landsAfterMs);
      a!.script = () => undefined;
      await agreed(world, 'a');
    }
  }),

  scenario('a registrar crashes while logging a leave', async () => {
    const [world, a, b, c] = await cluster(3);
    a!.script = (what) => {
      if (what !== 'append') return undefined;
      world.kill(a!);
      return 'hangs';
    };
    void b!.membership!.leave();
    await agreed(world, 'c');
    must('its successor logs the leave', heardOf(c!, 'b') === 'joined,left');
  }),

  scenario('of two processes with one id, the later stays', async () => {
    const [world, a, b] = await cluster(2);
    const other = world.start('b');
    await world.until('the first membership ends', () => b!.membership!.signal.aborted);
    must('the reason is IdTaken', b!.membership!.signal.reason.code === 'IdTaken');
    await agreed(world, 'a', 'b');
    await world.pass(3 * LEASE_MS);
    must('the replacement stays', other.membership!.remainingMs() > 0);
    must('both have joined, and the first was superseded', heardOf(a!, 'b') === 'joined,superseded,joined');
  }),

  scenario('a restarted process does not lose its id to its dead predecessor', async () => {
    const world = new ClusterWorld(1);
    const dead = world.start('x', { registrar: false }); // so nobody deletes its item
    await world.until('it is a member', () => dead.membership !== undefined);
    world.kill(dead);
    const restarted = world.start('x', { registrar: false });
    await world.until('the restarted process is a member', () => restarted.membership !== undefined);
    world.outage = true;
    await world.pass(1.2 * LEASE_MS);
    world.outage = false;
    await world.until('it has rejoined', () => restarted.membership!.remainingMs() > 0, 3 * LEASE_MS);
  }),

  scenario('a paused process does not take its id back from its replacement', async () => {
    const [world, a, b] = await cluster(2);
    b!.machine.freeze(false);
    await world.until('it is expired', () => heardOf(a!, 'b') === 'joined,expired');
    const other = world.start('b');
    await world.until('it is replaced', () => other.membership !== undefined);
    b!.machine.thaw();
    await world.until(
      'its membership ends with IdTaken',
      () => b!.membership!.signal.reason?.code === 'IdTaken',
      LEASE_MS,
    );
    await world.pass(LEASE_MS);
    must('the replacement stays', heardOf(a!, 'b') === 'joined,expired,joined');
  }),

  scenario("a member does not mistake its clone's heartbeat for its own", async () => {
    const [world, a, b] = await cluster(2);
    const { place, incarnation } = world.table.entries().find(({ id }) => id === 'b')!;
    // A clone writes the same record as the member would, except for the write nonce.
    world.table
      .leaseAt(place, false)
      .update((record) => ({ ...record!, beat: record!.beat + 1, mark: 'of the clone' }));
    await world.until('it has a new incarnation', () => b!.membership!.incarnation !== incarnation, LEASE_MS / 2);
    await agreed(world, 'a', 'b');
    must('the clone was superseded', heardOf(a!, 'b') === 'joined,superseded,joined');
  }),

  scenario('a member rejoins automatically after a long partition', async () => {
    const [world, a, b] = await cluster(3);
    const { incarnation } = b!.membership!;
    Object.assign(b!.link, { sends: false, hears: false });
    await world.until('it is expired', () => heardOf(a!, 'b') === 'joined,expired');
    Object.assign(b!.link, { sends: true, hears: true });
    await agreed(world, 'a', 'b', 'c');
    must('it has a new incarnation', b!.membership!.incarnation !== incarnation);
  }),

  scenario('half of the members fail: none is expired for two leases, then a few at a time', async () => {
    const [world, a, ...others] = await cluster(10);
    world.table.mostExpiries = 2;
    const silent = others.slice(4);
    for (const { machine } of silent) machine.freeze(false);
    await world.pass(3 * LEASE_MS);
    must('none is expired yet', world.living().length === 10);
    must('the brake is reported', world.brakes.length === 1 && world.brakes[0]!);
    // The responses to the expiries are lost, but the expiries still count.
    a!.script = (what) => (what === 'expire' ? { landsAfterMs: 10, answers: false } : undefined);
    await world.pass(LEASE_MS / 2);
    must('the first ones are expired', world.living().length === 8);
    world.kill(a!); // its successor must count its expiries
    await world.pass(12 * LEASE_MS);
    must('all failed members are expired', world.living().length === 4);
  }),

  scenario('a third of the members fail, each at a different phase of its heartbeat', async () => {
    const [world] = await cluster(1);
    for (let n = 1; n < 30; n += 1) {
      world.start(`m${n}`, { registrar: false });
      await world.pass(110);
    }
    await world.until('all views converge', () => world.living().length === 30 && world.agrees());
    world.table.mostExpiries = 6;
    for (const process of world.processes.filter((_, n) => n % 3 === 2)) world.kill(process);
    await world.pass(2.5 * LEASE_MS);
    must('none is expired yet', world.living().length === 30);
    must('the brake is reported', world.brakes.join() === 'true');
    await world.until('all failed members are expired', () => world.living().length === 20, 4 * LEASE_MS);
  }),

  scenario("the brake uses the leases of the failed members, not the registrar's", async () => {
    const [world] = await cluster(1);
    const leaseMs = 4 * LEASE_MS;
    const others = [...'bcde'].map((id) => world.start(id, { leaseMs, registrar: false }));
    await world.until('all views converge', () => world.living().length === 5 && world.agrees());
    for (const process of others.slice(2)) world.kill(process);
    await world.pass(2.5 * leaseMs);
    must('none is expired yet', world.living().length === 5);
    await world.until('one is expired', () => world.living().length === 4, leaseMs);
    await world.pass(0.9 * leaseMs);
    must('the other is expired a lease later', world.living().length === 4);
  }),

  scenario('a registrar reports its brake as off when its term ends', async () => {
    const [world, a, ...others] = await cluster(4);
    for (const process of others) world.kill(process);
    await world.until('the brake is on', () => world.brakes.length > 0);
    await world.answer(a!.membership!.leave());
    must('it is off', world.brakes.join() === 'true,false');
  }),

  scenario('members that fail together and recover are not expired', async () => {
    const [world, a, ...others] = await cluster(10);
    for (const { link } of others.slice(3)) Object.assign(link, { sends: false, hears: false });
    await world.pass(2.5 * LEASE_MS);
    for (const { link } of others) Object.assign(link, { sends: true, hears: true });
    await world.until('all are back', () => world.living().length === 10 && world.agrees());
    must('none was expired', !a!.heard.some(({ why }) => why === 'expired'));
  }),

  scenario('releasing the brake expires all dead members and no others', async () => {
    const [world, a, ...others] = await cluster(10);
    for (const process of others.slice(5)) world.kill(process);
    const released = await world.answer(a!.cluster.releaseBrake());
    must('four were expired', released.length === 4);
    await agreed(world, 'a', 'b', 'c', 'd', 'e', 'f');
  }),

  scenario('an override reaches all watchers and survives a restart', async () => {
    const [world, a, b] = await cluster(2);
    void a!.cluster.override('b', 'down');
    await world.until('a has heard', () => a!.heard.at(-1)?.member.status === 'down');
    world.kill(b!);
    world.start('b');
    await agreed(world, 'a', 'b');
    must('it is down again', a!.heard.at(-1)?.member.status === 'down');
    void a!.cluster.override('b', undefined);
    await world.until('a has heard', () => a!.heard.at(-1)?.member.status === 'up');
  }),

  scenario('a full cluster rejects new members with a clear error', async () => {
    const [world, a] = await cluster(2);
    const { store } = a!.cluster.context;
    store.count = async () => 2_000;
    const refused = await world.answer(
      a!.cluster.join({ id: 'c' }).catch(({ code, message }) => `${code}: ${message}`),
    );
    must(
      'the error gives the reason',
      refused ===
        'ClusterFull: Cluster "shop" has 2000 members, and the limit is 2000. Split it into several clusters.',
    );
    store.count = async () => {
      throw new TenureError('RequestFailed', 'no response');
    };
    await world.answer(a!.cluster.join({ id: 'c' }));
  }),

  scenario('all members rejoin after an outage longer than the lease', async () => {
    const [world] = await cluster(4);
    world.outage = true;
    await world.pass(4 * LEASE_MS);
    world.outage = false;
    await agreed(world, 'a', 'b', 'c', 'd');
  }),
];

export const CLUSTER_SCENARIOS: Readonly<Record<string, Scenario>> = Object.fromEntries(SCENARIOS);
