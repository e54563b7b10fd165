/** Directed scenarios of wake-up datagrams: the round trips that they save, and forged ones. */
import { OPERATOR_RANK } from '../../../../lib/candidate/challenge-rules.js';
import type { Announcement, ReleaseProof } from '../../../../lib/candidate/hint.js';
import type { Version } from '../../../../lib/lease/record.js';
import type { AcquireWrite, RenewWrite } from '../../../../lib/lease/store.js';
import { SimulatedDatagrams } from '../../../../lib/simulation/election/datagrams.js';
import type { CandidateNode } from '../../../../lib/simulation/election/node.js';
import { SimulatedHost } from '../../../../lib/simulation/kernel/machine.js';
import { NO_FAULT, triggerAt } from '../../required-faults.js';
import { CALM, type DirectedWorld, LEASE_MS, PROMPT, scenario } from './directed.js';

/** A leader and a standby on each other's roster, and a way to send any datagram to both. */
async function pair(on: DirectedWorld, ofLeader = CALM) {
  const a = on.listener('a', ofLeader);
  await on.until('a leads', on.leads(a));
  const b = on.listener('b');
  await on.pass(5 * LEASE_MS); // with skewed wall clocks, a member counts only from its second roster heartbeat
  return { a, b, forge: forgerOf(on) };
}

/** Sends a datagram to all that listen. */
function forgerOf(on: DirectedWorld) {
  const forger = new SimulatedDatagrams(on.simulation, new SimulatedHost(on.world, 1, 0), { sends: true, hears: true });
  return (version: Announcement) => {
    const addresses = [...on.table.roster.values()].flatMap(({ wakeAt }) => wakeAt ?? []);
    for (const address of addresses) forger.send({ election: 'sim', ...version }, [address]);
  };
}

/**
 * A standby has challenged a leader that sends no datagrams, and receives a forged one that announces the hand-over.
 * @returns the renewal that it sent in response, which was rejected
 */
async function namedTooSoon(on: DirectedWorld) {
  const a = on.candidate('a', undefined, PROMPT);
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

/** A challenger whose renewal was applied before it knew that it leads. */
function mustLeadOn(on: DirectedWorld, b: CandidateNode): void {
  if (!on.leads(b)() || on.table.record?.term !== 2) on.checker.violated("b took its own renewal for a clone's");
}

/** Records a candidate's requests from now on. */
function requestsOf({ election }: CandidateNode): string[] {
  const requests: string[] = [];
  election.on('request', ({ operation, outcome }) => {
    if (!operation.toLowerCase().includes('roster')) requests.push(`${operation} ${outcome}`);
  });
  return requests;
}

/** The requests that the successor sends from the end of the leader's term until it leads, other than polls. */
async function afterLoss(on: DirectedWorld, leader: CandidateNode, successor: CandidateNode, end: () => void) {
  let requests: string[] = [];
  leader.election.on('lost', () => {
    requests = requestsOf(successor);
  });
  end();
  await on.until(`${successor.id} leads`, on.leads(successor));
  return requests.filter((request) => request !== 'read applied').join(', ');
}

/** Term 2 is b's, and the record says how a's term ended. */
function mustHaveEnded(on: DirectedWorld, how: string): void {
  const { term, holder, previous, reason } = on.table.record!;
  const found = `term ${term} of ${holder}, after ${previous} ${reason}`;
  if (found !== `term 2 of b, after a ${how}`) on.checker.violated(`the record shows ${found}`);
}

/** Collects the proofs that a candidate sends from now on. */
function proofsOf({ datagrams }: CandidateNode): ReleaseProof[] {
  const proofs: ReleaseProof[] = [];
  const { send } = datagrams;
  datagrams.send = (hint, to) => {
    if (hint.proof !== undefined) proofs.push(hint.proof);
    send.call(datagrams, hint, to);
  };
  return proofs;
}

const hasTried = (requests: readonly string[]) => requests.some((request) => request.startsWith('acquire'));

/** Right after a heartbeat, which the standby has not seen yet. */
async function heartbeat(on: DirectedWorld): Promise<Version> {
  const { beat } = on.table.record!;
  while (on.table.record!.beat === beat) await on.pass(1);
  return on.table.record!;
}

/** Its process dies, and its guardian notices. */
function crash({ machine, guardian }: CandidateNode): void {
  machine.alive = false;
  guardian.checkParent();
}

export const WAKING = [
  scenario('a close that wakes the standbys', async (on) => {
    const { a, b } = await pair(on);
    a.stop.abort();
    await on.until('a releases the lease', () => on.table.record?.holder !== a.id);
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
      // Only the first standby to be woken skips the read.
      if (requests.get(leader()!)![0] !== 'acquire applied')
        on.checker.violated(`${leader()!.id} waited behind a candidate that had crashed`);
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
    if (!on.table.roster.has('a')) on.checker.violated('a is alive, and was removed from the roster');
  }),

  scenario('forged datagrams', async (on) => {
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
    if (!on.leads(a)() || on.table.record?.term !== term) on.checker.violated('S11: a datagram cost a its lease');
    if (reads === 0) on.checker.violated('the scenario has woken nobody');
    if (reads > 40) on.checker.violated(`S12: b has sent ${reads} reads within a lease`);
  }),

  scenario('the next candidate takes a released lease without reading', async (on) => {
    const { a, b } = await pair(on);
    a.store.script = (kind) =>
      kind === 'resign' ? { landsAfterMs: 1, answers: true, answersAfterMs: LEASE_MS / 10 } : undefined;
    b.store.script = (kind) => (kind === 'acquire' ? { landsAfterMs: 20, answers: true } : undefined);
    let requests: string[] = [];
    a.election.on('lost', () => {
      requests = requestsOf(b);
    });
    a.stop.abort();
    await on.until('a releases the lease', () => on.table.record?.holder !== a.id);
    await on.until('b leads before a has its answer', on.leads(b), 50);
    const found = requests.join(', ');
    if (found !== 'acquire applied, raise applied') on.checker.violated(`to acquire the lease, b sent ${found}`);
  }),

  scenario('the next candidate acquires before the release has landed', async (on) => {
    const { a, b } = await pair(on);
    a.store.script = (kind) => (kind === 'resign' ? { landsAfterMs: 200, answers: true } : undefined);
    let released: boolean | undefined;
    a.election.on('released', (event) => {
      released = event.released;
    });
    const requests = await afterLoss(on, a, b, () => a.stop.abort());
    if (requests !== 'acquire applied, raise applied') on.checker.violated(`to acquire the lease, b sent ${requests}`);
    await on.pass(LEASE_MS);
    mustHaveEnded(on, 'resigned');
    if (released !== true) on.checker.violated('a did not report its release');
  }),

  scenario('a challenger writes the hand-over itself', async (on) => {
    const { a, b } = await pair(on);
    a.store.script = (kind) => (kind === 'hand over' ? { landsAfterMs: 0.1, answers: true } : undefined);
    const requests = await afterLoss(on, a, b, () => void b.election.challenge());
    if (requests !== 'acquire applied, raise applied') on.checker.violated(`to take over, b sent ${requests}`);
    await on.pass(LEASE_MS);
    mustHaveEnded(on, 'yielded');
  }),

  scenario("a challenger's write arrives after the leader's", async (on) => {
    const { b } = await pair(on);
    b.store.script = (kind) => (kind === 'acquire' ? { landsAfterMs: 200, answers: true } : undefined);
    void b.election.challenge();
    await on.until('a hands over', () => on.table.record?.holder === 'b');
    await on.until('b leads', on.leads(b), 300);
    await on.pass(LEASE_MS);
    mustHaveEnded(on, 'yielded');
  }),

  scenario("a challenger's write arrives after it has withdrawn", async (on) => {
    const { a, b } = await pair(on);
    a.store.script = (kind) => (kind === 'hand over' ? { landsAfterMs: 900, answers: true } : undefined);
    b.store.script = (kind) => {
      if (kind !== 'acquire') return undefined;
      on.table.withdraw(on.table.record!.challenger!);
      b.machine.alive = false;
      return { landsAfterMs: 1, answers: false };
    };
    void b.election.challenge();
    await on.until('b has written and left', () => !b.machine.alive);
    await on.pass(100);
    if (on.table.record?.holder === 'b') on.checker.violated('b holds the lease through a challenge that it withdrew');
  }),

  scenario('an operator names another successor while the proof is on its way', async (on) => {
    const { a, b } = await pair(on);
    a.store.script = (kind) => (kind === 'resign' ? { landsAfterMs: 200, answers: true } : undefined);
    const ask = (to: string) => {
      const challenger = { id: 'operator', attempt: `for ${to}`, rank: OPERATOR_RANK, why: '', stands: false, to };
      on.table.challenge({ term: 1, holder: 'a', challenger, overEqual: true });
    };
    const requests = requestsOf(b);
    a.election.on('lost', () => ask('c'));
    ask('b');
    await on.until('b has tried', () => hasTried(requests));
    await on.pass(LEASE_MS / 10);
    if (on.table.record?.successor !== 'c') on.checker.violated('b took a lease that was meant for c');
  }),

  scenario('a datagram with the secret of an earlier term', async (on) => {
    const { a, b, forge } = await pair(on);
    const revealed = proofsOf(a);
    a.stop.abort();
    await on.until('b leads', on.leads(b));
    const c = on.listener('c');
    await on.pass(5 * LEASE_MS);
    const requests = requestsOf(c);
    const { term, beat } = await heartbeat(on);
    forge({ term, beat: beat + 1, proof: { secret: revealed[0]!.secret, beat } });
    await on.pass(LEASE_MS);
    if (!hasTried(requests)) on.checker.violated('the scenario has tried nothing');
    if (!on.leads(b)() || on.table.record?.term !== term) on.checker.violated('S11: a datagram cost b its lease');
  }),

  scenario('a leader reveals its secret after its clone has renewed', async (on) => {
    const { a, b } = await pair(on);
    const { term } = on.table.record!;
    const requests = requestsOf(b);
    a.election.on('lost', () => {
      on.table.update((r) => ({ ...r!, beat: r!.beat + 1, mark: 'of the clone' }));
    });
    a.stop.abort();
    await on.until('b has tried', () => hasTried(requests));
    await on.pass(LEASE_MS / 10);
    if (on.table.record?.term !== term) on.checker.violated('b took the lease of a clone that is still working');
    if (on.table.fence?.term !== term) on.checker.violated('b fenced off a clone that still holds the lease');
  }),

  scenario('the first candidate to be woken loses the lease to the second', async (on) => {
    const { a, b } = await pair(on, PROMPT);
    const c = on.listener('c');
    await on.pass(12 * LEASE_MS); // until the leader has seen two of its roster heartbeats
    b.store.script = (kind) => (kind === 'acquire' ? { landsAfterMs: 500, answers: true } : undefined);
    const requests = requestsOf(b);
    a.stop.abort();
    await on.until('c leads', on.leads(c), 400);
    await on.pass(LEASE_MS);
    if (!hasTried(requests)) on.checker.violated('the scenario has tried nothing');
    if (on.table.record?.term !== 2) on.checker.violated(`c leads term ${on.table.record?.term}, and not term 2`);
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
    if (!hasTried(requests)) on.checker.violated('the scenario has tried nothing');
    if (!on.leads(b)() || on.table.record?.term !== term) on.checker.violated('S11: a datagram cost b its lease');
  }),

  scenario('a datagram names a lease that is reserved for another candidate', async (on) => {
    const { a, b, forge } = await pair(on);
    const { term, beat } = await heartbeat(on);
    // An operator has reserved it for a candidate that is slow to respond.
    on.table.update((r) => {
      const { holder, ...kept } = r!;
      return { ...kept, beat: beat + 1, previous: 'a', reason: 'resigned', successor: 'c', mark: 'of a' };
    });
    a.machine.alive = false;
    const requests = requestsOf(b);
    forge({ term, beat: beat + 1 });
    await on.pass(LEASE_MS / 10);
    if (!hasTried(requests)) on.checker.violated('the scenario has tried nothing');
    if (on.table.record?.term !== term) on.checker.violated('b took a lease that was reserved for c');
  }),

  scenario('a datagram names a revoked lease as free', async (on) => {
    const { a, b, forge } = await pair(on);
    const { term, beat } = await heartbeat(on);
    a.link.hears = false; // it still leads by its own clock
    a.link.sends = false;
    on.table.revoke({ seen: on.table.record!, dead: false, at: 1 });
    forge({ term, beat: beat + 1 });
    await on.until('b leads after the lease', on.leads(b));
  }),

  scenario('a duplicated acquisition arrives after the release that it anticipated', async (on) => {
    const { a, b, forge } = await pair(on, PROMPT);
    const { term, beat } = await heartbeat(on);
    const { acquire } = b.store;
    let first: AcquireWrite | undefined;
    b.store.acquire = (write, options) => {
      first ??= write;
      return acquire.call(b.store, write, options);
    };
    forge({ term, beat: beat + 1 });
    await on.pass(50);
    // It was rejected. b's next requests are lost, but the network delivers the first write again.
    b.store.script = (kind) => (kind === 'acquire' ? { answers: false, breaksAfterMs: 750 } : undefined);
    a.stop.abort();
    await on.until('a releases the lease', () => on.table.record?.holder === undefined);
    on.table.acquire(first!);
    if (on.table.record?.holder !== 'b') on.checker.violated('the scenario elected nobody');
    await on.until('b leads', on.leads(b), LEASE_MS / 2);
  }),

  scenario('a challenger accepts a hand-over without reading', async (on) => {
    const a = on.candidate('a'); // like an older build, it announces the hand-over without a proof
    await on.until('a leads', on.leads(a));
    const b = on.listener('b');
    await on.pass(5 * LEASE_MS);
    a.store.script = (kind) => {
      if (kind !== 'hand over') return undefined;
      forgerOf(on)({ term: 2, beat: 0 });
      return { landsAfterMs: 1, answers: true, answersAfterMs: LEASE_MS / 10 };
    };
    b.store.script = (kind) => (kind === 'renew' ? { landsAfterMs: 20, answers: true } : undefined);
    void b.election.challenge();
    await on.until('a hands over', () => on.table.record?.holder === 'b');
    const requests = requestsOf(b);
    await on.until('b leads before a has its answer', on.leads(b), 50);
    const found = requests.join(', ');
    if (found !== 'renew applied, raise applied') on.checker.violated(`to accept the hand-over, b sent ${found}`);
  }),

  scenario("a hand-over while the challenger's read is in flight", async (on) => {
    const { b } = await pair(on);
    b.store.script = (kind) => (kind === 'read' && on.table.record?.challenger ? { answers: false } : undefined);
    void b.election.challenge();
    await on.until('a hands over', () => on.table.record?.holder === 'b');
    await on.until('b leads at once', on.leads(b), 150);
  }),

  scenario('a datagram announces a hand-over while the leader is still working', async (on) => {
    const { a, first } = await namedTooSoon(on);
    if (first === undefined) on.checker.violated('the scenario has tried nothing');
    if (!on.leads(a)() || on.table.record?.holder !== 'a') on.checker.violated('S11: a datagram cost a its lease');
    if (on.table.fence?.term !== 1) on.checker.violated("S11: a datagram raised the fence, and so stopped a's work");
  }),

  scenario('a duplicated renewal arrives after the hand-over that it anticipated', async (on) => {
    const { b, first } = await namedTooSoon(on);
    b.store.script = () => ({ landsAfterMs: 100, answers: true }); // so that the duplicate comes first
    await on.until('a hands over', () => on.table.record?.holder === 'b');
    on.table.renew(first!);
    b.store.script = NO_FAULT;
    if (on.table.record?.beat !== 1) on.checker.violated('the scenario has renewed nothing');
    await on.until('b leads', on.leads(b), LEASE_MS / 10);
    await on.pass(LEASE_MS);
    on.table.renew(first!); // and once more
    await on.pass(LEASE_MS);
    mustLeadOn(on, b);
  }),

  scenario('the same, when the challenger has just read that it holds the lease', async (on) => {
    const { b, first } = await namedTooSoon(on);
    b.store.script = triggerAt(
      (kind) => kind === 'renew' && on.table.record?.beat === 0,
      () => on.table.renew(first!),
    );
    await on.until('b leads', on.leads(b));
    await on.pass(LEASE_MS);
    mustLeadOn(on, b);
  }),
];
