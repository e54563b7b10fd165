/** Snapshots from a gateway's memory: deltas, and the checks that keep a wrong state out of the table. */
import { CHECK_EVERY } from '../../../../../lib/cells/cell/snapshot/check.js';
import { optional } from '../../../required-faults.js';
import { must, scenario } from '../../tasks/cluster/scenarios.js';
import { answer, served } from './directed.js';
import type { Gateway } from './gateway.js';
import { CellSimulation, LEASE_MS } from './simulation.js';

const RING = 40;
const coldLine = (page: number) => `cold.${page} `.repeat(200);

/** A gateway with pages that never change again, and a snapshot that has them. */
async function withColdPages(on: CellSimulation, onRequest = (_: string) => {}): Promise<Gateway> {
  const gateway = await served(
    on,
    optional((what) => void onRequest(what)),
  );
  for (let page = 0; page < 8; page += 1)
    await answer(on, (done) =>
      gateway.cell!.write(0, { do: 'write', page: `cold.${page}`, line: coldLine(page) }, done),
    );
  await snapshots(on, 1);
  return gateway;
}

/** Lets heartbeats fill the ring until so many more snapshots have become current. */
async function snapshots(on: CellSimulation, count: number): Promise<void> {
  for (let n = 0; n < count; n += 1) {
    const id = on.table.pointer?.id;
    await on.until('the next snapshot', () => on.table.pointer?.id !== id, 120 * LEASE_MS);
  }
}

async function mustHaveColdPages(on: CellSimulation): Promise<void> {
  const { pages } = (await served(on)).cell!.state;
  for (let page = 0; page < 8; page += 1)
    must('C10: a new gateway has every page', pages.get(`cold.${page}`)?.join().toLowerCase() === coldLine(page));
}

/** Otherwise the checker takes the report of a failed check for a violation. */
function allowFailedChecks(on: CellSimulation): void {
  const violated = on.checker.violated.bind(on.checker);
  on.checker.violated = (what) => void (what.includes('differs from the one') || violated(what));
}

export const SNAPSHOT_SCENARIOS = [
  scenario('a base outlives the log, and the gateway that wrote it', async () => {
    const on = new CellSimulation(1, {}, RING);
    const first = await withColdPages(on);
    const base = on.table.pointer!.id;
    await snapshots(on, 6);
    first.kill();
    await mustHaveColdPages(on);
    await snapshots(on, 2);
    must('the next gateway uses the same base', on.table.pointer!.sources?.[0]?.id === base);
    must('no check has failed', on.reported.StateDiverged === undefined);
  }),

  scenario('a gateway whose base is damaged keeps serving, and writes a full snapshot', async () => {
    for (const how of ['delete', 'corrupt'] as const) {
      const on = new CellSimulation(1, {}, RING);
      const gateway = await withColdPages(on);
      await snapshots(on, 4);
      on.table.damageSnapshot(on.table.pointer!.sources![0]!.id, how);
      await snapshots(on, 2);
      must(
        'R5: the next snapshot of that chain does not need the damaged one',
        on.table.pointer!.sources === undefined,
      );
      must('it has served all along', on.reported.MembershipLost === undefined);
      gateway.kill();
      await mustHaveColdPages(on);
    }
  }),

  scenario('a quiet cell of an earlier release gets a fallback at once, and only once', async () => {
    const on = new CellSimulation(1, {}, 400);
    (await withColdPages(on)).kill();
    await on.pass(LEASE_MS);
    const { fallback: _, ...earlier } = on.table.pointer!;
    on.table.pointer = earlier;
    await served(on);
    await on.pass(10 * LEASE_MS);
    const { fallback, sources } = on.table.pointer;
    must('one full snapshot has followed', fallback?.id === earlier.id && sources === undefined);
  }),

  scenario('a check finds a wrong state that no result shows', async () => {
    const on = new CellSimulation(1, {}, RING);
    allowFailedChecks(on);
    const gateway = await withColdPages(on);
    const { id: checked, slot: checkedSlot } = on.table.pointer!;
    await snapshots(on, CHECK_EVERY - 1);
    must('the last snapshot that passed is kept', on.table.parts(checked) !== undefined);
    gateway.cell!.state.pages.set('cold.0', ['wrong']);
    await snapshots(on, 1);
    await mustHaveColdPages(on);
    await on.until('it has reloaded', () => gateway.cell!.state.pages.get('cold.0')![0] === coldLine(0));
    must('that snapshot is still kept', on.table.pointer!.checkedSlot === checkedSlot);
    must('it has said why', on.reported.StateDiverged === 1);
  }),

  scenario('a state that the other gateway does not confirm stays out of the table', async () => {
    const on = new CellSimulation(1, {}, 400);
    allowFailedChecks(on);
    let other: Gateway | undefined;
    // A snapshot begins with a read of the pointer.
    const gateway = await withColdPages(on, (what) => {
      if (what !== 'pointer' || other === undefined) return;
      other.machine.alive = false;
      other = undefined;
      gateway.cell!.state.pages.set('cold.0', ['wrong']);
    });
    other = await served(on);
    await snapshots(on, 1);
    await mustHaveColdPages(on);
  }),

  scenario('two gateways confirm each other, and read neither the snapshot nor the log again', async () => {
    for (const forwards of [false, true]) {
      const on = new CellSimulation(1, {}, 400);
      if (forwards) on.connectPeers();
      await withColdPages(on);
      await served(on);
      await snapshots(on, 2);
      must('neither needed a check', on.table.pointer!.unchecked === 2);
    }
  }),
];
