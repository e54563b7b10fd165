/** Cells whose stored items are deleted, corrupted or rolled back. The checker still compares every slot and snapshot. */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { CHECK_EVERY } from '../../../../../lib/cells/cell/snapshot/check.js';
import { must, runFirstSeeds, scenario } from '../../tasks/cluster/scenarios.js';
import { RATES, settled } from './chaos.js';
import { answer, served, write } from './directed.js';
import type { Gateway } from './gateway.js';
import { CellSimulation, LEASE_MS } from './simulation.js';

/** Starts gateways, as a supervisor would, until one serves. */
async function restartUntilServed(on: CellSimulation): Promise<Gateway> {
  for (let starts = 0; ; starts += 1) {
    must('R5: a running gateway repairs the cell', starts < 20);
    const gateway = on.start();
    await on.until('it serves or refuses', () => gateway.cell !== undefined || gateway.refusal !== undefined);
    if (gateway.refusal === undefined) return gateway;
    must(
      `R5: the refusal names the slot and the next step: ${gateway.refusal}`,
      /Slot \d+.*tenure cell repair/.test(gateway.refusal),
    );
    gateway.kill();
    await on.pass(LEASE_MS);
  }
}

function damage({ table, gateways }: CellSimulation, random: SeededRandom): void {
  // Nothing can tell that a slot is missing which no gateway has read yet.
  const read = Math.min(...gateways.filter(({ isOpen }) => isOpen).map(({ cell }) => cell!.replicated.slot));
  const slot = Math.max(1, read - 1 - Math.floor(random.between(0, 8)));
  const setPointer = (pointer: typeof table.pointer) => Object.assign(table, { pointer, isDamaged: true });
  const older = table.retained().find(({ id, slot }) => table.wasPresented(id) && slot < (table.pointer?.slot ?? 0));
  const [base] = table.pointer?.sources ?? [];
  random.pick([
    () => table.pointer && table.damageSnapshot(table.pointer.id, random.pick(['delete', 'corrupt'] as const)),
    () => base && table.damageSnapshot(base.id, random.pick(['delete', 'corrupt'] as const)),
    () => table.log.at(slot)?.slot === slot && table.damageSlot(slot, random.pick(['delete', 'roll back'] as const)),
    () => setPointer(undefined),
    () => older && setPointer({ ...table.pointer!, ...older }),
  ])();
}

/** Under network faults, damages one item after another, and replaces the oldest gateway after each. */
export async function chaosWithDamage(seed: number): Promise<CellSimulation> {
  const random = new SeededRandom(seed);
  // A delayed write could win a position that has been emptied meanwhile, which the manual lists as a limit.
  const on = new CellSimulation(
    seed,
    { ...RATES, 'late landing': 0, duplicate: 0, slow: 0 },
    random.pick([40, 100, 1_000]),
  );
  if (random.withProbability(0.5)) on.connectPeers(0.02);
  const running = [await served(on), await served(on)];
  for (let n = 0; n < 3; n += 1) on.client(`c${n}`, 3 * LEASE_MS, random.pick([100, 500]));
  for (let n = 0; n < 6; n += 1) {
    await on.pass(random.between(1, 4) * LEASE_MS);
    damage(on, random);
    running.push(await restartUntilServed(on));
    running.shift()!.kill();
  }
  on.cease();
  await settled(on);
  return on;
}

/** A gateway that has written more than a lap. */
async function afterALap(): Promise<[CellSimulation, Gateway]> {
  const on = new CellSimulation(1, {}, 100);
  const gateway = await served(on);
  for (let n = 0; n < 130; n += 1) await answer(on, write(gateway.cell!, `line.${n}`));
  return [on, gateway];
}

export const DAMAGE_SCENARIOS = [
  scenario('R5: cells whose items are damaged', () => runFirstSeeds('cell-damage', 6, chaosWithDamage)),

  scenario('a gateway whose snapshot is damaged keeps serving, and replaces it', async () => {
    const [on, gateway] = await afterALap();
    const { id } = on.table.pointer!;
    const member = gateway.cell!.gateway;
    on.table.damageSnapshot(id, 'corrupt');
    on.table.pointer = { ...on.table.pointer!, unchecked: CHECK_EVERY }; // so that the next one reads it
    await on.until('the snapshot is replaced', () => on.table.pointer!.id !== id, 40 * LEASE_MS);
    must('it has served all along', gateway.cell!.gateway === member && on.reported.MembershipLost === undefined);
  }),

  scenario('a gateway that finds a gap has a running one cover it', async () => {
    const on = new CellSimulation(1, {}, 65_536);
    const gateway = await served(on);
    for (let n = 0; n < 9; n += 1) await answer(on, write(gateway.cell!, `line.${n}`));
    on.table.damageSlot(5, 'delete');
    must('it has every line', (await restartUntilServed(on)).cell!.state.pages.get('a')!.length === 9);
  }),

  scenario('a slot is damaged while a gateway that has not read it is paused', async () => {
    for (const how of ['delete', 'roll back'] as const) {
      const [on, other] = await afterALap();
      const paused = await served(on, (what) => (what === 'follow' ? 'hangs' : undefined));
      await on.pass(100);
      paused.machine.freeze(false);
      await on.pass(2 * LEASE_MS);
      await answer(on, write(other.cell!, 'line.last'));
      on.table.damageSlot(paused.cell!.replicated.slot + 1, how);
      paused.machine.thaw();
      await on.until('it has every line', () => paused.cell!.state.pages.get('a')!.includes('line.last'));
    }
  }),

  scenario('the whole log is deleted, and its snapshot stays', async () => {
    const on = new CellSimulation(1, {}, 100);
    const gateway = await served(on);
    for (let n = 0; on.table.pointer === undefined; n += 1)
      await answer(on, write(gateway.cell!, `line.${n}`)).then(() => on.pass(500));
    gateway.kill();
    await on.pass(LEASE_MS);
    for (let slot = 1; slot <= 100; slot += 1) on.table.damageSlot(slot, 'delete');
    const next = on.start();
    await on.until('it refuses', () => next.refusal !== undefined);
  }),

  scenario('the item that the next slot must overwrite is deleted', async () => {
    const [on, gateway] = await afterALap();
    on.table.damageSlot(on.checker.replicated.slot + 1, 'delete');
    await answer(on, write(gateway.cell!, 'line.last'), LEASE_MS);
  }),

  scenario('a slot is rolled back after all gateways have died', async () => {
    const [on, gateway] = await afterALap();
    gateway.kill();
    await on.pass(LEASE_MS);
    const slot = on.checker.replicated.slot - 1;
    must('no snapshot covers it', slot > on.table.coveredSlot);
    on.table.damageSlot(slot, 'roll back');
    const next = on.start();
    await on.until('it refuses', () => next.refusal?.includes(`Slot ${slot} `) === true);
  }),
];
