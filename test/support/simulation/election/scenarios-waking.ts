/** Directed scenarios of the datagrams that wake standbys: what they save, and what anybody may send. */
import type { Version } from '../../../../lib/lease/record.js';
import type { AcquireWrite, RenewWrite } from '../../../../lib/lease/store.js';
import { SimulatedDatagrams } from '../../../../lib/simulation/election/datagrams.js';
import type { Node } from '../../../../lib/simulation/election/node.js';
import { Machine } from '../../../../lib/simulation/kernel/machine.js';
import { type DirectedWorld, LEASE_MS, scenario } from './directed-world.js';

/** A leader and a standby that know of each other, and the way to send any datagram to both. */
async function pair(on: DirectedWorld) {
  const a = on.listener('a');
  await on.until('a leads', on.leads(a));
  const b = on.listener('b');
  await on.pass(5 * LEASE_MS); // where their wall clocks differ, only a second sign of life counts
  return { a, b, forge: forgerOf(on) };
}

/** Sends a datagram to all that listen. */
function forgerOf(on: DirectedWorld) {
  const forger = new SimulatedDatagrams(on.simulation, new Machine(on.world, 1, 0), { sends: true, hears: true });
  return (version: Version) => {
    const addresses = [...on.table.roster.values()].flatMap(({ wakeAt }) => wakeAt ?? []);
    for (const address of addresses) forger.send({ election: 'sim', ...version }, [address]);
  };
}

/**
 * A standby has challenged a leader that sends no datagrams, and hears from somebody that the office is its own.
 * @returns the renewal that it has sent for that, and which was refused
 */
async function namedTooSoon(on: DirectedWorld) {
  const a = on.candidate('a');
  await on.until('a leads', on.leads(a));
  const b = on.listener('b');
  await on.pass(2 * LEASE_MS);
  await heartbeat(on);
  void b.election.challenge();
  await on.until('b has challenged', () => on.table.record?.challenger !== undefined);
  await on.pass(50); // until b has its answer
  const { renew } = b.store;
  let first: RenewWrite | undefined;
  b.store.renew = (write, options) => {
    first ??= write;
    return renew.call(b.store, write, options);
  };
  forgerOf(on)({ term: 2, beat: 0 });
  await on.pass(100);
  return { a, b, first };
}

/** A challenger whose own renewal has landed before it knew that it leads. */
function mustLeadOn(on: DirectedWorld, b: Node): void {
  if (!on.leads(b)() || on.table.record?.term !== 2)
    on.checker.wrong('section 5: b took its own renewal for that of a copy');
}

/** What a candidate asks of the record and the fence from now on. */
function requestsOf({ election }: Node): string[] {
  const requests: string[] = [];
  election.on('request', ({ operation, outcome }) => {
    if (!operation.toLowerCase().includes('roster')) requests.push(`${operation} ${outcome}`);
  });
  return requests;
}

const hasTried = (requests: readonly string[]) => requests.some((request) => request.startsWith('acquire'));

/** Right after a heartbeat, which the standby has not seen yet. */
async function heartbeat(on: DirectedWorld): Promise<Version> {
  const { beat } = on.table.record!;
  while (on.table.record!.beat === beat) await on.pass(1);
  return on.table.record!;
}

/** Its process dies, and its guardian notices. */
function crash({ machine, guardian }: Node): void {
  machine.alive = false;
  guardian.look();
}

export const WAKING = [
  scenario('a close that wakes the standbys', async (on) => {
    const { a, b } = await pair(on);
    a.stop.abort();
    await on.until('a gives the office back', () => on.table.record?.holder !== a.id);
    await on.until('b leads at once', on.leads(b), 100);
  }),

  scenario('one crash after another', async (on) => {
    const living = new Set(['a', 'b', 'c', 'd', 'e'].map((id) => on.listener(id)));
    await on.pass(5 * LEASE_MS);
    const leader = () => [...living].find((node) => on.leads(node)());
    while (living.size > 1) {
      await heartbeat(on);
      await on.pass(LEASE_MS / 10); // between two polls
      const dying = leader()!;
      living.delete(dying);
      const requests = new Map([...living].map((node) => [node, requestsOf(node)]));
      crash(dying);
      await on.until('the next one leads', () => leader() !== undefined);
      // Only the first that is woken does not read first.
      if (requests.get(leader()!)![0] !== 'acquire applied')
        on.checker.wrong(`section 6: ${leader()!.id} waited for the turn of a candidate that had crashed`);
    }
  }),

  scenario('a leader that is back under its id before the next one leads', async (on) => {
    const { a, b } = await pair(on);
    b.machine.freeze(false);
    crash(a);
    const again = on.listener('a');
    again.store.script = (kind) => (kind === 'acquire' ? { answers: false } : undefined);
    await on.pass(LEASE_MS / 10);
    b.machine.thaw();
    await on.until('b leads', on.leads(b));
    await on.pass(LEASE_MS / 10);
    if (!on.table.roster.has('a')) on.checker.wrong('section 6: a lives, and was struck off the roster');
  }),

  scenario('datagrams that anybody may send', async (on) => {
    const { a, b, forge } = await pair(on);
    const { term } = on.table.record!;
    let reads = 0;
    b.election.on('request', ({ operation }) => {
      if (operation === 'read') reads += 1;
    });
    for (let n = 1; n <= 2_000; n += 1) {
      forge({ term: term + n, beat: n });
      await on.pass(5);
    }
    if (!on.leads(a)() || on.table.record?.term !== term) on.checker.wrong('S11: a datagram has cost a its office');
    if (reads === 0) on.checker.wrong('the scenario has woken nobody');
    if (reads > 40) on.checker.wrong(`S12: b has sent ${reads} reads within a lease`);
  }),

  scenario('a vacancy that the next candidate takes unread', async (on) => {
    const { a, b } = await pair(on);
    a.store.script = (kind) =>
      kind === 'resign' ? { landsAfterMs: 1, answers: true, answersAfterMs: LEASE_MS / 10 } : undefined;
    b.store.script = (kind) => (kind === 'acquire' ? { landsAfterMs: 20, answers: true } : undefined);
    a.stop.abort();
    await on.until('a gives the office back', () => on.table.record?.holder !== a.id);
    const requests = requestsOf(b);
    await on.until('b leads before a has its answer', on.leads(b), 50);
    const found = requests.join(', ');
    if (found !== 'acquire applied, raise applied') on.checker.wrong(`section 6: to take the office, b sent ${found}`);
  }),

  scenario('a datagram that names a heartbeat', async (on) => {
    const { a, b, forge } = await pair(on);
    a.stop.abort();
    await on.until('b leads, after a resignation', on.leads(b));
    const c = on.listener('c');
    await on.pass(5 * LEASE_MS);
    const requests = requestsOf(c);
    const { term, beat } = await heartbeat(on);
    forge({ term, beat });
    await on.pass(LEASE_MS);
    if (!hasTried(requests)) on.checker.wrong('the scenario has tried nothing');
    if (!on.leads(b)() || on.table.record?.term !== term) on.checker.wrong('S11: a datagram has cost b its office');
  }),

  scenario('a datagram that names a vacancy of another', async (on) => {
    const { a, b, forge } = await pair(on);
    const { term, beat } = await heartbeat(on);
    // An operator has moved it to one that is slow to come.
    on.table.update((r) => {
      const { holder, ...kept } = r!;
      return { ...kept, beat: beat + 1, previous: 'a', reason: 'resigned', successor: 'c', mark: 'of a' };
    });
    a.machine.alive = false;
    const requests = requestsOf(b);
    forge({ term, beat: beat + 1 });
    await on.pass(LEASE_MS / 10);
    if (!hasTried(requests)) on.checker.wrong('the scenario has tried nothing');
    if (on.table.record?.term !== term) on.checker.wrong('section 6: b took a vacancy that was reserved for c');
  }),

  scenario('a vacancy that is revoked, and named as free', async (on) => {
    const { a, b, forge } = await pair(on);
    const { term, beat } = await heartbeat(on);
    a.link.hears = false; // it leads on by its own clock
    a.link.sends = false;
    on.table.revoke({ seen: on.table.record!, dead: false, at: 1 });
    forge({ term, beat: beat + 1 });
    await on.until('b leads after the lease', on.leads(b));
  }),

  scenario('a vacancy that comes after the write that takes it, which is delivered twice', async (on) => {
    const { a, b, forge } = await pair(on);
    const { term, beat } = await heartbeat(on);
    const { acquire } = b.store;
    let first: AcquireWrite | undefined;
    b.store.acquire = (write, options) => {
      first ??= write;
      return acquire.call(b.store, write, options);
    };
    forge({ term, beat: beat + 1 });
    await on.pass(50);
    // It was refused. What b sends now is lost; but the network delivers the first write once more.
    b.store.script = (kind) => (kind === 'acquire' ? { answers: false } : undefined);
    a.stop.abort();
    await on.until('a gives the office back', () => on.table.record?.holder === undefined);
    on.table.acquire(first!);
    if (on.table.record?.holder !== 'b') on.checker.wrong('the scenario has put nobody in office');
    await on.until('b leads', on.leads(b), LEASE_MS / 2);
  }),

  scenario('an office that is handed over, and taken up unread', async (on) => {
    const { a, b } = await pair(on);
    a.store.script = (kind) =>
      kind === 'hand over' ? { landsAfterMs: 1, answers: true, answersAfterMs: LEASE_MS / 10 } : undefined;
    b.store.script = (kind) => (kind === 'renew' ? { landsAfterMs: 20, answers: true } : undefined);
    void b.election.challenge();
    await on.until('a hands over', () => on.table.record?.holder === 'b');
    const requests = requestsOf(b);
    await on.until('b leads before a has its answer', on.leads(b), 50);
    const found = requests.join(', ');
    if (found !== 'renew applied, raise applied') on.checker.wrong(`section 6: to take the office up, b sent ${found}`);
  }),

  scenario('an office that is handed over while the challenger waits for the answer of a look', async (on) => {
    const { b } = await pair(on);
    b.store.script = (kind) => (kind === 'read' ? { landsAfterMs: 1, answers: true, answersAfterMs: 500 } : undefined);
    void b.election.challenge();
    await on.until('a hands over', () => on.table.record?.holder === 'b');
    await on.until('b leads at once', on.leads(b), 150);
  }),

  scenario('a datagram that names a hand-over, while the leader works on', async (on) => {
    const { a, first } = await namedTooSoon(on);
    if (first === undefined) on.checker.wrong('the scenario has tried nothing');
    if (!on.leads(a)() || on.table.record?.holder !== 'a') on.checker.wrong('S11: a datagram has cost a its office');
    if (on.table.fence?.term !== 1)
      on.checker.wrong('S11: a datagram has raised the fence, and so stopped the work of a');
  }),

  scenario('a hand-over that comes after the renewal that takes it up, which is delivered twice', async (on) => {
    const { b, first } = await namedTooSoon(on);
    await on.until('a hands over', () => on.table.record?.holder === 'b');
    on.table.renew(first!);
    if (on.table.record?.beat !== 1) on.checker.wrong('the scenario has renewed nothing');
    await on.until('b leads', on.leads(b), LEASE_MS / 10);
    await on.pass(LEASE_MS);
    on.table.renew(first!); // and once more
    await on.pass(LEASE_MS);
    mustLeadOn(on, b);
  }),

  scenario('the same, when the challenger has just seen that the office is its own', async (on) => {
    const { b, first } = await namedTooSoon(on);
    b.store.script = (kind) => {
      if (kind === 'renew' && on.table.record?.beat === 0) on.table.renew(first!);
      return undefined;
    };
    await on.until('b leads', on.leads(b));
    await on.pass(LEASE_MS);
    mustLeadOn(on, b);
  }),
];
