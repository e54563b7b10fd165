/** Directed scenarios of death notices: their queue, and the watchdog. */
import type { LeaseRecord } from '../../../../lib/lease/record.js';
import type { DueNotice } from '../../../../lib/serverless/watchdog.js';
import { type DirectedWorld, LEASE_MS, scenario } from './directed-world.js';

/** All notices that were mailed, and how long their queue has held them. */
const held = ({ mailed, world }: DirectedWorld): DueNotice[] =>
  mailed.map(({ notice, at }) => ({ notice, waitedMs: world.now - at }));

export const NOTICES = [
  scenario('an old notice', async (on) => {
    const a = on.candidate('a');
    await on.until('a leads', on.leads(a));
    await on.pass(LEASE_MS);
    await on.watchdog(...held(on));
    if (!on.leads(a)()) on.checker.wrong('S11: a notice of an earlier heartbeat has deposed a leader');
  }),

  scenario('a notice that is made of what can be read', async (on) => {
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
      if (!on.leads(a)()) on.checker.wrong(`S11: a forged notice has deposed a leader, by the key ${key}`);
    }
  }),

  scenario('a notice of the leader before one of an older version', async (on) => {
    const a = on.candidate('a');
    await on.until('a leads', on.leads(a));
    await on.pass(LEASE_MS);
    a.machine.freeze(false);
    // An older version of tenure knows no marks: the last one stays in the record.
    on.table.update((record) => ({ ...record!, term: 2, beat: 0, holder: 'old', attempt: 'of old' }));
    await on.pass(LEASE_MS);
    await on.watchdog(...held(on));
    if (on.table.record?.holder !== 'old') on.checker.wrong('S11: a notice of the leader before has deposed a leader');
  }),

  scenario('a queue that never answers', async (on) => {
    const a = on.candidate('a', () => () => new Promise(() => {}));
    await on.until('a leads, though its notices are not taken', on.leads(a), 2 * LEASE_MS);
    await on.pass(5 * LEASE_MS);
    if (on.table.record?.term !== 1 || !on.leads(a)()) on.checker.wrong('L3: the leader changed because of its queue');
  }),

  scenario('a notice of a copy that is cut off from the table', async (on) => {
    const { original, copy, release } = on.copied('a');
    await on.until('a leads', on.leads(original));
    await on.pass(LEASE_MS);
    release();
    copy.link.sends = false;
    copy.link.hears = false;
    // It tries and tries, and mails the notice of each try. One of them has the number of the beat that stands there later.
    await on.until('it has stopped', () => !on.leads(copy)());
    await on.pass(LEASE_MS);
    await on.watchdog(...held(on));
    if (on.table.record?.term !== 1 || !on.leads(original)()) {
      on.checker.wrong('S11: a notice of a copy, which never wrote, has expired the lease of the leader');
    }
  }),
];
