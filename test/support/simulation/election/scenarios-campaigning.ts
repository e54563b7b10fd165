/** Directed scenarios of campaigning: acquisitions, fences and succession. */

import { anySet, Latch } from '../../../../lib/base/latch.js';
import { resolveTimings } from '../../../../lib/lease/timing.js';
import type { Order } from '../../../../lib/names/succession.js';
import { run } from '../../../../lib/simulation/election/candidates.js';
import type { CandidateNode } from '../../../../lib/simulation/election/node.js';
import { DRIFT, type Settings } from '../../../../lib/simulation/election/settings.js';
import { triggerAt } from '../../required-faults.js';
import { CALM, type DirectedWorld, directedNode, LEASE_MS, scenario } from './directed.js';

const { renewMs: RENEW_MS } = resolveTimings({ leaseMs: LEASE_MS });

/** A candidate whose record was restored to term 4 while the fence kept a later term. */
function restoredBehindFence(on: DirectedWorld, fenceTerm: number): CandidateNode {
  on.table.updateFence(() => ({ term: fenceTerm, attempt: 'of the lost leader' }));
  on.table.update(() => ({
    term: 4,
    beat: 9,
    attempt: 'of another',
    leaseMs: LEASE_MS,
    renewMs: RENEW_MS,
    priority: 0,
    acquiredAt: 1,
    renewedAt: 1,
    reason: 'resigned',
    previous: 'x',
  }));
  on.checker.rewound(undefined, on.table, false);
  return on.candidate('a');
}

/** Challenges two leaders and kills two, and checks the order in which candidates lead. */
const lineOf = (order: Order, expected: string) =>
  scenario(`the line of succession: ${order}`, async (on) => {
    const settings: Settings = { ...CALM, succession: order, priorities: [0, 5, 10] };
    const nodes: CandidateNode[] = [];
    for (const [index, id] of ['c', 'a', 'd', 'b'].entries()) {
      const node = directedNode({ ...on.simulation, settings }, id, index);
      run(on.simulation, node);
      nodes.push(node);
      await on.pass(5_000);
    }
    const led = ['c'];
    for (const end of ['ask', 'ask', 'kill', 'kill']) {
      await on.pass(12 * LEASE_MS);
      const leader = nodes.find((node) => node.machine.alive && on.leads(node)())!;
      const outside = on.node('operator');
      if (end === 'kill') leader.machine.alive = false;
      else void outside.election.challenge();
      await on.until('another leads', () => {
        const { holder } = on.table.record!;
        return holder !== undefined && holder !== leader.id;
      });
      led.push(on.table.record!.holder!);
    }
    if (led.join(' ') !== expected) on.checker.violated(`${order} gave ${led.join(' ')}, not ${expected}`);
  });

/** The leader has died, and a standby of lower priority is making the read that follows its stagger delay. */
async function lastLook(on: DirectedWorld): Promise<CandidateNode> {
  const a = on.candidate('a', undefined, { ...CALM, priorities: [1] });
  await on.until('a leads', on.leads(a));
  const b = on.candidate('b');
  await on.pass(LEASE_MS);
  a.machine.alive = false;
  let looks = false;
  b.store.script = (kind) => {
    looks ||= kind === 'read' && b.election.state === 'contending';
    return looks && kind === 'read' ? { landsAfterMs: 50, answers: true } : undefined;
  };
  await on.until('b makes its last read', () => looks);
  return b;
}

export const CAMPAIGNING = [
  lineOf('seniority', 'c a d b c'),
  lineOf('ring', 'c d a b c'),
  lineOf('priority', 'c d a d b'),

  scenario('the order of priority after work that is slow to stop', async (on) => {
    const leader = on.node('a', undefined, { priorities: [2] });
    const stopped = new Latch();
    void leader.election.run(() => anySet(stopped));
    await on.until('a leads', on.leads(leader));
    const first = on.candidate('b', undefined, { ...CALM, priorities: [2] });
    // These read from further away, so their polls land after b's.
    for (const [index, id] of [...'cdefgh'].entries()) {
      const { store } = on.candidate(id, undefined, { ...CALM, priorities: [1] });
      store.script = (kind) => (kind === 'read' ? { landsAfterMs: 60 + index, answers: true } : undefined);
    }
    await on.pass(3 * LEASE_MS);
    void leader.election.close();
    await on.pass(1.5 * LEASE_MS);
    // The release lands just after a poll of b, which then waits for over a second.
    first.store.script = triggerAt(
      (kind) => kind === 'read',
      () => on.world.after(3, () => stopped.set()),
    );
    await on.until('another leads', () => ![undefined, 'a'].includes(on.table.record?.holder));
    if (on.table.record?.holder !== first.id) on.checker.violated('a lower priority went first');
  }),

  scenario('an absurd lease', async (on) => {
    on.table.update(() => ({
      term: 7,
      beat: 3,
      holder: 'ghost',
      attempt: 'ghost',
      leaseMs: 1e12,
      renewMs: 3_000,
      priority: 0,
      acquiredAt: 1,
      renewedAt: 1,
    }));
    const a = on.candidate('a');
    await on.until('L5: the lease of a dead leader with an absurd duration is taken over', on.leads(a), 1_000_000);
  }),

  scenario('a fence raised with another owner token', async (on) => {
    // The record was restored from a backup. The work of its next term has already started, under another owner token.
    const a = restoredBehindFence(on, 5);
    await on.until('a leads', on.leads(a));
    await on.pass(10);
    if (on.table.fence?.attempt !== on.table.record?.attempt) {
      on.checker.violated('S3: work started under a fence with another owner token of the same term');
    }
  }),

  scenario('two clones of a standby whose acquisition is in flight', async (on) => {
    const { original, copy, release } = on.copied('a');
    let isSent = false;
    original.store.script = (kind) => {
      if (kind !== 'acquire') return undefined;
      isSent = true;
      return { landsAfterMs: 20, answers: true };
    };
    await on.until('the acquisition is in flight', () => isSent);
    release();
    const begun = new Set<CandidateNode>();
    for (const node of [original, copy]) node.election.on('elected', () => begun.add(node));
    await on.pass(LEASE_MS / 5);
    if (begun.size !== 1) on.checker.violated(`${begun.size} of two clones started the work of a term`);
  }),

  scenario('an acquisition is applied while it is being retried', async (on) => {
    const a = on.node('a');
    const scripts = [
      { landsAfterMs: 900, answers: false, breaksAfterMs: 700 }, // before it would be hedged
      { landsAfterMs: 300, answers: true },
    ];
    a.store.script = (kind) => (kind === 'acquire' ? scripts.shift() : undefined);
    run(on.simulation, a);
    await on.until('L4: a recognises its own acquisition within its lease', on.leads(a), LEASE_MS * (1 - DRIFT));
    if (on.table.record?.term !== 1) on.checker.violated('L4: a waited for its own lease to expire');
  }),

  scenario('a slow read shows a released lease', async (on) => {
    const a = on.node('a');
    const campaign = a.election.campaign();
    await on.until('a leads', on.leads(a));
    const [b, c] = [on.candidate('b'), on.candidate('c')];
    await on.pass(LEASE_MS);
    // It is reserved for a successor that never comes. The reservation counts from the read's reply, not from its
    // request.
    c.store.script = () => ({ landsAfterMs: 100 * LEASE_MS, answers: false });
    const slow = [{ landsAfterMs: 700, answers: true }];
    b.store.script = (kind) => (kind === 'read' ? slow.shift() : undefined);
    b.election.wake();
    await on.pass(5);
    void (await campaign).resign({ to: 'c' });
    await on.until('b leads', on.leads(b));
  }),

  scenario('proclaims in a row', async (on) => {
    const a = on.candidate('a');
    await on.until('a leads', on.leads(a));
    const b = on.candidate('b');
    await on.pass(3 * LEASE_MS);
    const { term } = on.table.record!;
    const leadership = on.checker.leading(term)!;
    for (let n = 0; n < 30; n += 1) {
      void leadership.proclaim({ n });
      b.election.wake(); // it sees each of them
      await on.pass(20);
    }
    const before = on.simulation.traffic.total(b);
    a.machine.alive = false;
    await on.until('b leads', on.leads(b));
    const reads = on.simulation.traffic.total(b) - before;
    if (reads > 80) on.checker.violated(`S12: b read ${reads} times until the lease had run out`);
  }),

  scenario('a candidate is stopped during its last read', async (on) => {
    const b = await lastLook(on);
    const { term } = on.table.record!;
    b.stop.abort();
    await on.pass(LEASE_MS);
    if (on.table.record?.term !== term) on.checker.violated('b acquired the lease after it was stopped');
  }),

  scenario('a candidate is stopped while its acquisition is in flight', async (on) => {
    const b = await lastLook(on);
    const { term } = on.table.record!;
    b.store.script = (kind) => {
      if (kind !== 'acquire') return undefined;
      on.world.after(1.5, () => b.stop.abort()); // it has been applied, and the reply is in flight
      return { landsAfterMs: 1, answers: true, answersAfterMs: 20 };
    };
    await on.until('it has been applied', () => on.table.record?.term === term + 1);
    await on.pass(LEASE_MS / 2);
    if (b.lead !== undefined) on.checker.violated('b started its work after it was stopped');
    if (on.table.record?.holder !== undefined) on.checker.violated('b left, and kept the lease that it had won');
  }),

  scenario('a candidate leaves after the reply to its acquisition was lost', async (on) => {
    const b = await lastLook(on);
    const { term } = on.table.record!;
    b.store.script = (kind) => (kind === 'acquire' ? { landsAfterMs: 1, answers: false } : undefined);
    await on.until('it has been applied', () => on.table.record?.term === term + 1);
    b.stop.abort();
    const isVacant = () => on.table.record?.holder === undefined;
    await on.until('the lease that it won is released', isVacant, LEASE_MS / 2);
  }),

  scenario('an acquisition that the table refuses though nothing has changed', async (on) => {
    const a = on.candidate('a');
    await on.until('a leads', on.leads(a));
    const b = on.candidate('b');
    await on.pass(LEASE_MS);
    const acquire = on.table.acquire.bind(on.table);
    on.table.acquire = () => ({ applied: false, record: on.table.record });
    a.stop.abort();
    await on.pass(3 * LEASE_MS); // bounded traffic is checked throughout
    on.table.acquire = acquire;
    await on.until('L5: b leads once the table lets it', on.leads(b), LEASE_MS);
  }),

  scenario('an acquisition arrives after the record was deleted and recreated', async (on) => {
    const b = await lastLook(on);
    let isUnderWay = false;
    b.store.script = (kind) => {
      if (kind !== 'acquire' || isUnderWay) return undefined;
      isUnderWay = true;
      return { landsAfterMs: 50, answers: true };
    };
    await on.until('its acquisition is in flight', () => isUnderWay);
    const was = on.table.record!;
    on.table.deleteRecord();
    on.checker.rewound(was, on.table, true);
    const now = Math.round(b.machine.clock.now().wall);
    on.table.update(() => ({ ...was, holder: 'x', attempt: 'of x', mark: 'of x', acquiredAt: now, renewedAt: now }));
    await on.pass(LEASE_MS / 2);
    if (on.table.record?.holder !== 'x')
      on.checker.violated('b took over a version that it had not watched for a lease');
  }),

  scenario('a fence far ahead of a restored record', async (on) => {
    const a = restoredBehindFence(on, 1_000);
    await on.until('S12, L5: a goes above the fence at once', on.leads(a), LEASE_MS / 10);
  }),
];
