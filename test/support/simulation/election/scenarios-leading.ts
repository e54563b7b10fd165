/** Directed scenarios of a leader's heartbeats, proclamations and release. */

import { TenureError } from '../../../../lib/base/errors.js';
import { RECORD } from '../../../../lib/lease/attributes.js';
import { resolveTimings } from '../../../../lib/lease/timing.js';
import { survivableMs } from '../../../../lib/simulation/election/incidents.js';
import { NO_FAULT } from '../../required-faults.js';
import { CALM, type DirectedWorld, LEASE_MS, scenario } from './directed.js';

const { renewMs: RENEW_MS, requestTimeoutMs: REQUEST_TIMEOUT_MS } = resolveTimings({ leaseMs: LEASE_MS });

/** A leader and its leadership. */
async function leading(on: DirectedWorld) {
  const a = on.candidate('a');
  await on.until('a leads', on.leads(a));
  return { a, leadership: on.checker.leading(on.table.record!.term)! };
}

export const LEADING = [
  scenario('a read that overtakes a release', async (on) => {
    const a = on.candidate('a');
    await on.until('a leads', on.leads(a));
    const { term } = on.table.record!;
    // Its resignation is applied long after it timed out. Until then the record still has its id and owner token.
    a.store.script = (kind) =>
      ['resign', 'other'].includes(kind) ? { landsAfterMs: 3 * LEASE_MS, answers: false } : undefined;
    a.stop.abort();
    await on.until('a has given up', () => a.election.state === 'idle', 3 * LEASE_MS);
    a.store.script = NO_FAULT;
    const standing = a.election.campaign().catch(() => undefined);
    await on.pass(LEASE_MS / 2);
    if (on.table.record?.term === term && on.leads(a)()) {
      on.checker.violated(`S10: a leads term ${term} again, which it had resigned`);
    }
    if (a.election.id !== 'a')
      on.checker.violated("S10: a took the term that it had resigned for its own, then for a clone's");
    const closing = a.election.close();
    await on.pass(LEASE_MS);
    void closing;
    void standing;
  }),

  scenario('a listener that throws', async (on) => {
    const a = on.candidate('a');
    a.election.on('lost', () => {
      throw new Error('a bug in the listener');
    });
    await on.until('a leads', on.leads(a));
    on.table.outage = true;
    await on.pass(2 * LEASE_MS);
    on.table.outage = false;
    await on.until('L1: a leads again, whatever its listeners do', on.leads(a), 6 * LEASE_MS);
  }),

  scenario("a revoke takes a heartbeat's counter value", async (on) => {
    const [a, b] = [on.candidate('a'), on.node('b')];
    await on.until('a leads', on.leads(a));
    await on.pass(LEASE_MS / 2);
    const { term, holder, beat } = on.table.record!;
    // A revoke overtakes the next heartbeat, and uses the same counter value.
    let caught = false;
    a.store.script = (kind) => {
      if (kind !== 'renew' || caught) return undefined;
      caught = true;
      return { landsAfterMs: 60, answers: true };
    };
    await on.until('a heartbeat is in flight', () => caught);
    const revoked = b.election.revoke({ term, holder: holder! });
    await on.pass(50);
    await revoked;
    if (on.table.record?.beat !== beat + 1) on.checker.violated('the scenario missed its moment');
    await on.pass(500);
    const passes = a.election.state === 'leading';
    if (passes) on.checker.violated('S2: a still leads after a revoke, because the counter looked like its own');
  }),

  scenario('outages that a term survives, whatever their phase', async (on) => {
    const { a } = await leading(on);
    const sent: number[] = [];
    // A proclamation sends an extra heartbeat, which need not be on the grid.
    a.election.on('request', ({ operation, outcome, latencyMs }) => {
      if (operation === 'renew' && outcome === 'applied') sent.push(a.machine.clock.now().mono - latencyMs);
    });
    const isSurvivable = survivableMs(CALM) - 50;
    for (let phase = 0; phase < 24; phase += 1) {
      await on.pass(2 * RENEW_MS + (phase * RENEW_MS) / 24);
      // The table either fails at once or does not answer.
      on.table.outage = phase % 2 === 0;
      a.store.script = phase % 2 === 0 ? NO_FAULT : () => ({ answers: false });
      await on.pass(isSurvivable);
      on.table.outage = false;
      a.store.script = NO_FAULT;
      await on.pass(LEASE_MS);
      if (on.table.record?.term !== 1 || !on.leads(a)())
        return on.checker.violated(`L4: outage ${phase} cost a its term`);
      const offGrid = (sent.at(-1)! - sent[0]!) % RENEW_MS;
      if (Math.min(offGrid, RENEW_MS - offGrid) > 20) {
        return on.checker.violated(`after outage ${phase}, heartbeats are ${Math.round(offGrid)} ms off the grid`);
      }
    }
  }),

  scenario('the first write of a proclamation is lost', async (on) => {
    const { a, leadership } = await leading(on);
    await on.pass(RENEW_MS / 3);
    const fates = [{ answers: false }];
    a.store.script = (kind) => (kind === 'renew' ? fates.shift() : undefined);
    const older = leadership.proclaim('older');
    await on.pass(20);
    const newer = leadership.proclaim('newer');
    await on.pass(RENEW_MS / 3);
    await Promise.all([older, newer]);
    if (on.table.record?.value === 'older') on.checker.violated('an older value replaced a newer one');
  }),

  scenario('a proclamation while the previous one is in flight', async (on) => {
    const { a, leadership } = await leading(on);
    await on.pass(RENEW_MS / 3);
    const fates = [{ landsAfterMs: 200, answers: true }];
    a.store.script = (kind) => (kind === 'renew' ? fates.shift() : undefined);
    void leadership.proclaim('older');
    await on.pass(20);
    const newer = leadership.proclaim('newer').then(() => {
      if (on.table.record?.value !== 'newer') on.checker.violated('proclaim() resolved before its value was stored');
    });
    await on.pass(RENEW_MS / 3);
    await newer;
  }),

  scenario('a value that DynamoDB rejects', async (on) => {
    const { a, leadership } = await leading(on);
    const renew = a.store.renew.bind(a.store);
    a.store.renew = (write, options) =>
      write.proclaim?.value === 'invalid'
        ? Promise.reject(new TenureError('RequestInvalid', 'simulated'))
        : renew(write, options);
    const refusal = leadership.proclaim('invalid').catch((error) => error.code);
    await on.pass(3 * LEASE_MS);
    if (on.table.record?.term !== 1 || !on.leads(a)()) {
      on.checker.violated('a rejected value cost the leader its term');
    } else if ((await refusal) !== 'RequestInvalid') on.checker.violated('proclaim() did not reject');
  }),

  scenario("the leader's clone renews first", async (on) => {
    const { a } = await leading(on);
    const reasons: string[] = [];
    a.election.on('lost', ({ reason }) => reasons.push(reason));
    await on.pass(RENEW_MS / 3);
    on.checker.rewound(on.table.record, on.table, false); // excuses the term as after a real clone
    on.table.update((record) => ({ ...record!, beat: record!.beat + 1, mark: 'of the copy' }));
    const { beat } = on.table.record!;
    await on.pass(RENEW_MS + REQUEST_TIMEOUT_MS);
    if (reasons.join() !== 'cloned') on.checker.violated(`a clone renewed, and a's losses are: ${reasons.join()}`);
    if (on.table.record?.beat !== beat) on.checker.violated("a wrote to its clone's term");
    if (a.election.id === 'a') on.checker.violated('a kept the id that its clone has');
  }),

  scenario('two clones of a leader', async (on) => {
    const { original, copy, release } = on.copied('a');
    await on.until('a leads', on.leads(original));
    await on.pass(1.3 * RENEW_MS);
    release();
    await on.pass(RENEW_MS + REQUEST_TIMEOUT_MS);
    const leading = [original, copy].filter((node) => on.leads(node)());
    if (leading.length !== 1) on.checker.violated(`${leading.length} of two clones lead after a heartbeat`);
    if (original.election.id === copy.election.id) on.checker.violated('two clones kept the same id');
  }),

  scenario("a leader's clone resigns after the paused original's lease has ended", async (on) => {
    const { original, copy, release } = on.copied('a');
    await on.until('a leads', on.leads(original));
    await on.pass(1.3 * RENEW_MS);
    release();
    original.machine.freeze(false);
    await on.pass(5 * RENEW_MS);
    if (!on.leads(copy)()) on.checker.violated('the clone that runs did not keep the term');
    void copy.election.close();
    await on.until('the lease is released', () => on.table.record?.holder === undefined);
  }),

  scenario("a leader's clone renews second, with a higher counter", async (on) => {
    const { original, copy, release } = on.copied('a');
    await on.until('a leads', on.leads(original));
    await on.pass(1.3 * RENEW_MS);
    release();
    // Each retry increments the counter, so the one that finally arrives is above the original's.
    const lost = Array.from({ length: 3 }, () => ({ answers: false, breaksAfterMs: 5 }));
    copy.store.script = (kind) => (kind === 'renew' ? lost.shift() : undefined);
    await on.pass(2 * RENEW_MS + REQUEST_TIMEOUT_MS);
    if (!on.leads(original)()) on.checker.violated('the second clone to renew took the term over');
    if (lost.length > 0) on.checker.violated('the scenario missed its moment');
  }),

  scenario('a resignation arrives late', async (on) => {
    const a = on.node('a');
    const campaign = a.election.campaign();
    await on.until('a leads', on.leads(a));
    const leadership = await campaign;
    a.store.script = (kind) => (['resign', 'other'].includes(kind) ? { landsAfterMs: 300, answers: true } : undefined);
    const resigned = leadership.resign().then(({ released }) => {
      const isVacant = on.table.record?.holder === undefined;
      if (!released || !isVacant) on.checker.violated('S10: resign() has settled, but the lease is not released');
    });
    await on.pass(LEASE_MS / 2);
    await resigned;
  }),

  scenario("the record's attributes", async (on) => {
    const { a, leadership } = await leading(on);
    void leadership.proclaim({ n: 1 });
    await on.pass(RENEW_MS);
    a.stop.abort();
    await on.until('a has resigned', () => on.table.record?.holder === undefined);
    const unknown = Object.keys(on.table.record!).filter((name) => !Object.hasOwn(RECORD, name));
    if (unknown.length > 0) on.checker.violated(`the record has unknown attributes: ${unknown}`);
  }),
];
