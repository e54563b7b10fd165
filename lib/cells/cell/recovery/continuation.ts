/** Continues a cell from a state that a gateway has saved. */
import { deleteSnapshots } from '../storage/delete.js';
import { needsRestore, readOwnItems } from '../storage/identity.js';
import { type CellPlace, deleteItem, keyIn } from '../storage/place.js';
import type { Pace } from '../writing/pace.js';
import type { Continuation, RepairPlan } from './plan.js';
import type { RepairLock } from './repair-lock.js';
import { continues, loadRescue, removeRescue, rescuesIn } from './rescue.js';
import { restoreState, seedCell, skipNumbers } from './seed.js';
import type { Site } from './survey.js';

/**
 * Makes a saved state the cell's, in place of whatever has that name. No gateway may serve that. The cell gets a new log,
 * because a new table lacks the previous lap that each slot must overwrite.
 */
export async function continueFrom(site: Site, lock: RepairLock, plan: RepairPlan): Promise<void> {
  const { place, clock, pace } = site;
  const { state, ...continuation } = plan.continuation!;
  const { incarnation, slot, ring } = state;
  const { machine } = await site.protocolOf(state);
  const replicated = await loadRescue(site, state, machine);
  const { index } = replicated;
  const { doubt, skip } = continuation;
  if (doubt === undefined) skipNumbers(replicated, machine, skip);
  else restoreState(replicated, skip, clock);
  await lock.writeNote(continuation);

  for (const sk of ['head', 'identity']) await pace.run(() => deleteItem(place, keyIn(place, sk)), 1);
  await deleteSnapshots(place, pace);
  await seedCell(place, machine.name, replicated, { clock, pace, continues: { incarnation, slot, index, ring } });
  await removeContinued(place, pace);
}

/** Finishes the work of an interrupted command, if that has got as far as the new identity. The head may still be missing. */
export async function finishContinuation(
  place: CellPlace,
  { note, pace }: RepairLock,
): Promise<Continuation | undefined> {
  const { stored } = await pace.run(() => readOwnItems(place));
  if (note === undefined || !continues(stored, note) || (await needsRestore(place, stored))) return undefined;
  await removeContinued(place, pace);
  return note;
}

async function removeContinued(place: CellPlace, pace: Pace): Promise<void> {
  const { items, stored } = await pace.run(() => readOwnItems(place));
  for (const state of rescuesIn(items)) if (continues(stored, state)) await removeRescue(place, state, pace);
}
