/** Directed scenarios of slow tables, slow shutdowns, long outages and queued writes. */

import { TenureError } from '../../../../lib/base/errors.js';
import type { RequestKind } from '../../../../lib/simulation/kernel/network.js';
import { NO_FAULT, required } from '../../required-faults.js';
import { type DirectedWorld, LEASE_MS, scenario } from './directed.js';

/** A leader from `campaign()`, whose work ends only when the scenario resigns. */
async function campaigner(on: DirectedWorld) {
  const a = on.node('a');
  const campaigning = a.election.campaign();
  await on.until('a leads', on.leads(a));
  return { a, leadership: await campaigning };
}

export const SLOW = [
  scenario('a table that takes 2 s for every request', async (on) => {
    const [a, b] = [on.candidate('a'), on.node('b')];
    for (const { store } of [a, b])
      store.script = () => ({ landsAfterMs: 1_000, answers: true, answersAfterMs: 1_000 });
    await on.until('L9: a is elected on a slow table', on.leads(a), 2 * LEASE_MS);
    void b.election.campaign();
    await on.pass(12 * LEASE_MS);
    if (on.table.record?.term !== 1 || !on.leads(a)()) return on.checker.violated('L9: a slow table cost a its term');
    a.machine.alive = false;
    await on.until('L9: b takes over on a slow table', on.leads(b), 3 * LEASE_MS);
  }),

  scenario('a late reply extends the lease only from its own heartbeat', async (on) => {
    const a = on.candidate('a');
    await on.until('a leads', on.leads(a));
    on.candidate('b');
    // The first heartbeat lands at once and is answered late. Its hedges, and all later requests, are lost.
    const fates = [{ landsAfterMs: 1, answers: true, answersAfterMs: 0.4 * LEASE_MS }];
    const answerLate = required((kind: RequestKind) => kind === 'renew' && fates.shift());
    a.store.script = (kind) => answerLate(kind) || { answers: false };
    await on.pass(1.1 * LEASE_MS);
    if (!on.leads(a)()) on.checker.violated('L9: a late reply did not count');
    await on.pass(2 * LEASE_MS);
  }),

  scenario('a slow read shows that an acquisition has won', async (on) => {
    const a = on.candidate('a');
    a.store.script = (kind) => {
      if (kind === 'acquire') return { landsAfterMs: 1, answers: false, breaksAfterMs: 2 };
      if (kind === 'renew') return { answers: false };
      const isReadBack = kind === 'read' && on.table.record !== undefined;
      return isReadBack ? { landsAfterMs: 1, answers: true, answersAfterMs: 0.3 * LEASE_MS } : undefined;
    };
    await on.until('a holds the record', () => on.table.record?.holder === 'a');
    on.candidate('b');
    await on.pass(3 * LEASE_MS);
  }),

  scenario('work that never stops after a close', async (on) => {
    const { a } = await campaigner(on);
    const b = on.candidate('b');
    void a.election.close();
    await on.pass(30_000);
    if (on.table.record?.term !== 1) on.checker.violated('S24: the lease did not last for a shutdown of 30 s');
    await on.until('L5: b takes over from work that never stops', on.leads(b), 1.2 * LEASE_MS);
  }),

  scenario('a lease that was about to expire is not extended for slow work', async (on) => {
    const { a, leadership } = await campaigner(on);
    on.table.outage = true;
    await on.until('a must stop', () => leadership.signal.aborted);
    void a.election.close();
    await on.pass(20);
    on.table.outage = false;
    await on.pass(LEASE_MS / 5);
    if (leadership.remainingMs() > 0) on.checker.violated('a lost lease was extended');
  }),

  scenario('a lost reply, followed by hundreds of failed heartbeats', async (on) => {
    // Short retry delays and a long lease fit that many tries into one outage.
    const a = on.node('a', undefined, { leaseMs: 30 * LEASE_MS, renewMs: 1_000 });
    void a.election.campaign();
    await on.until('a leads', on.leads(a));
    let tries = 0;
    a.store.script = () => ({ landsAfterMs: ++tries === 1 ? 1 : undefined, answers: false, breaksAfterMs: 2 });
    await on.until('the outage has lasted', () => tries > 500);
    a.store.script = NO_FAULT;
    await on.pass(1_000);
    if (on.table.record?.term !== 1 || !on.leads(a)()) on.checker.violated('L4: a forgot a nonce of unknown outcome');
  }),

  scenario('a value that DynamoDB rejects, proclaimed after a good one', async (on) => {
    const { a, leadership } = await campaigner(on);
    const { renew } = a.store;
    a.store.renew = (write, options) =>
      write.proclaim?.value === 'bad'
        ? Promise.reject(new TenureError('RequestInvalid', 'rejected'))
        : renew.call(a.store, write, options);
    const outcomes: string[] = [];
    for (const [n, value] of ['good', 'bad'].entries()) {
      void leadership.proclaim(value).then(
        () => outcomes.splice(n, 0, 'stored'),
        ({ code }) => outcomes.splice(n, 0, code),
      );
    }
    await on.pass(1_000);
    const found = `${outcomes.join(', ')}; the record has ${on.table.record?.value}`;
    if (found !== 'stored, RequestInvalid; the record has good') on.checker.violated(`each caller's outcome: ${found}`);
  }),

  scenario('resumed() while an acquisition waits for a reply', async (on) => {
    const a = on.node('a');
    const holders: string[] = [];
    const { create } = a.store;
    a.store.create = (write, options) => {
      holders.push(write.ownership.holder);
      return create.call(a.store, write, options);
    };
    a.store.script = (kind) => (kind === 'acquire' && holders.length === 1 ? { answers: false } : undefined);
    void a.election.campaign();
    await on.until('the acquisition is sent', () => holders.length > 0);
    a.election.resumed();
    await on.until('a leads under its new id', on.leads(a), LEASE_MS);
    if (holders.slice(1).includes('a')) on.checker.violated('a write was sent under the id from before resumed()');
  }),
];
