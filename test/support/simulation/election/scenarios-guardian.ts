/** Directed scenarios of the guardian's release, including releases that arrive late. */
import { type DirectedWorld, LEASE_MS, scenario } from './directed.js';

/** A leader whose process dies while its guardian survives. */
async function crashed(on: DirectedWorld) {
  const a = on.candidate('a');
  await on.until('a leads', on.leads(a));
  await on.pass(LEASE_MS / 2);
  const die = () => {
    a.machine.alive = false;
  };
  return { a, die };
}

export const GUARDIAN = [
  scenario('a crash with a guardian', async (on) => {
    const { a, die } = await crashed(on);
    const b = on.candidate('b');
    await on.pass(LEASE_MS / 2);
    die();
    a.guardian.checkParent();
    await on.until('b leads within a heartbeat, not a lease', on.leads(b), LEASE_MS / 2);
  }),

  scenario('a guardian whose process is paused, or has closed its pipe', async (on) => {
    const { a } = await crashed(on);
    const b = on.candidate('b');
    a.guardian.checkParent();
    await on.pass(LEASE_MS);
    a.machine.freeze(false);
    a.guardian.checkParent();
    await on.pass(LEASE_MS / 2);
    a.machine.thaw();
    await on.pass(LEASE_MS);
    if (!on.leads(a)()) on.checker.violated('L3: a was alive, and lost its lease');
    void b;
  }),

  scenario('a guardian that writes when another record has the same numbers', async (on) => {
    const { a, die } = await crashed(on);
    die();
    // The table is recreated while the write is in flight, and a new process with the same id leads.
    on.checker.rewound(on.table.record, Object.assign(on.table, { record: undefined, fence: undefined }), true);
    const next = on.candidate('a');
    await on.until('the next a leads', on.leads(next));
    a.guardian.checkParent();
    await on.pass(LEASE_MS);
    if (!on.leads(next)()) on.checker.violated('L3: the next a was alive, and lost its lease');
  }),

  scenario('the guardian of a clone', async (on) => {
    const { original, copy, release } = on.copied('a');
    await on.until('a leads', on.leads(original));
    // The clone's heartbeats are lost, and the original's is applied. Then the clone dies.
    copy.store.script = () => ({ answers: false });
    release();
    const { term, beat } = on.table.record!;
    await on.until('the original renews', () => on.table.record!.beat > beat);
    copy.machine.alive = false;
    copy.guardian.checkParent();
    await on.pass(LEASE_MS);
    if (on.table.record?.term !== term || !on.leads(original)())
      on.checker.violated('L3: a was alive, and lost its lease');
  }),
];
