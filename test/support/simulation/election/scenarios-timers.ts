/** Directed scenarios of expiry timers and the watchdog. */
import type { LeaseRecord } from '../../../../lib/lease/record.js';
import type { DueTimer } from '../../../../lib/serverless/watchdog.js';
import { type DirectedWorld, LEASE_MS, scenario } from './directed.js';

/** All timers that were sent, and how long the queue has held each. */
const held = ({ mailed, world }: DirectedWorld): DueTimer[] =>
  mailed.map(({ notice, at }) => ({ notice, waitedMs: world.now - at }));

export const TIMERS = [
  scenario('a stale expiry timer', async (on) => {
    const a = on.candidate('a');
    await on.until('a leads', on.leads(a));
    await on.pass(LEASE_MS);
    await on.watchdog(...held(on));
    if (!on.leads(a)()) on.checker.violated('S11: the timer of an earlier heartbeat deposed the leader');
  }),

  scenario("a timer forged from the record's readable fields", async (on) => {
    const a = on.candidate('a');
    await on.until('a leads', on.leads(a));
    for (const forged of [
      ({ mark }: LeaseRecord) => mark,
      ({ attempt }: LeaseRecord) => attempt,
      ({ term, beat }: LeaseRecord) => `${term}.${beat}`,
      () => undefined,
    ]) {
      const key = forged(on.table.record!);
      await on.watchdog({ notice: { election: 'sim', key }, waitedMs: 10 * LEASE_MS });
      if (!on.leads(a)()) on.checker.violated(`S11: a forged timer with the key ${key} deposed the leader`);
    }
  }),

  scenario("the previous leader's timer, with a leader that has kept its write nonce", async (on) => {
    const a = on.candidate('a');
    await on.until('a leads', on.leads(a));
    await on.pass(LEASE_MS);
    a.machine.freeze(false);
    on.table.update((record) => ({ ...record!, term: 2, beat: 0, holder: 'old', attempt: 'of old' }));
    await on.pass(LEASE_MS);
    await on.watchdog(...held(on));
    if (on.table.record?.holder !== 'old') on.checker.violated("S11: the previous leader's timer deposed the leader");
  }),

  scenario('a queue that never answers', async (on) => {
    const a = on.candidate('a', () => () => new Promise(() => {}));
    await on.until('a leads although its timers are not accepted', on.leads(a), 2 * LEASE_MS);
    await on.pass(5 * LEASE_MS);
    if (on.table.record?.term !== 1 || !on.leads(a)())
      on.checker.violated('L3: the leader changed because of its queue');
  }),

  scenario('the timer of a clone that is partitioned from the table', async (on) => {
    const { original, copy, release } = on.copied('a');
    await on.until('a leads', on.leads(original));
    await on.pass(LEASE_MS);
    release();
    copy.link.sends = false;
    copy.link.hears = false;
    // It keeps retrying, and sends a timer for each try. One of them has the counter that the record has later.
    await on.until('it has stopped', () => !on.leads(copy)());
    await on.pass(LEASE_MS);
    await on.watchdog(...held(on));
    if (on.table.record?.term !== 1 || !on.leads(original)()) {
      on.checker.violated("S11: the timer of a clone that never wrote expired the leader's lease");
    }
  }),
];
