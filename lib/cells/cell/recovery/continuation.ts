/** Continues a cell from a state that a gateway has saved. Unless that provably has its gateways' writes, it is a restore. */
import type { Clock } from '../../../base/clock.js';
import type { Machine } from '../machine.js';
import { deleteSnapshots } from '../storage/delete.js';
import { effectsOf, type Head } from '../storage/dynamodb.js';
import { identityOf, needsRestore, readOwnItems } from '../storage/identity.js';
import { type CellPlace, deleteItem, keyIn, titleOf } from '../storage/place.js';
import type { Pace } from '../writing/pace.js';
import { type Occupant, occupantOf } from './occupant.js';
import { recover } from './recovery.js';
import type { RepairLock } from './repair-lock.js';
import { continues, loadRescue, pendingRescues, type Rescue, removeRescue, rescuesIn } from './rescue.js';
import { type Evidence, evidenceFor } from './saved-states.js';
import { restoreState, seedCell, skipNumbers } from './seed.js';

/** More numbers than a cell can issue while a witness does not look. ZooKeeper's sequence numbers have room for it 2,000 times. */
const UNSEEN_NUMBERS = 1_000_000;

export interface Site {
  readonly place: CellPlace;
  readonly clock: Clock;
  machineOf(head: Head): Promise<Machine>;
}

/** The outcome. It is stored as the note of the lock, before anything is deleted. */
export interface Continuation extends Evidence, Pick<Rescue, 'id' | 'incarnation' | 'slot' | 'at'> {
  /** The amount by which all counters were advanced. */
  readonly skip: number;
  /** The index of the cell that had to give way, if clients may have used it. */
  readonly discardedIndex?: number | undefined;
}

export type ContinuationLock = RepairLock<Continuation>;

export interface Skip {
  /** The amount to skip beyond all numbers that the table shows to have been issued. */
  readonly count: number;
  /** Adds one for each ms of the state's age, to get ahead of an earlier repair that was lost with its table. */
  readonly growsWithAge: boolean;
}

/**
 * Makes a saved state the cell's, in place of whatever has that name. No gateway may serve that. The cell gets a new log,
 * because a new table lacks the previous lap that each slot must overwrite.
 */
export async function continueFrom(site: Site, lock: ContinuationLock, state: Rescue, by: Skip): Promise<Continuation> {
  const { place, clock } = site;
  const { pace } = lock;
  const { id, incarnation, slot, at, ring } = state;
  const occupant = await pace.run(() => occupantOf(place));
  const isUsed = occupant !== undefined && !occupant.isUnused && !occupant.precedes(state);
  const discardedIndex = isUsed
    ? Math.max(await indexOf(site, occupant, pace), lock.note?.discardedIndex ?? 0)
    : lock.note?.discardedIndex;
  const machine = await site.machineOf(state);
  const replicated = await loadRescue(place, state, machine, clock, pace);

  const states = [state, ...(await pace.run(() => pendingRescues(place))).filter((other) => other.id !== id)];
  const { absent, ...evidence } = evidenceFor(state, states, (await identityOf(place, state)).tableId);
  const doubt = evidence.doubt ?? (discardedIndex === undefined ? undefined : 'clients have used the discarded cell');
  const { index } = replicated;
  const issued = Math.max(index, discardedIndex ?? 0, ...states.map((one) => one.provenance?.index ?? 0));
  const ageMs = by.growsWithAge && at !== undefined ? Math.max(0, Math.floor(clock.now().wall) - at) : 0;
  const skip = doubt === undefined ? Math.min(by.count, UNSEEN_NUMBERS) : issued - index + by.count + ageMs;
  if (doubt === undefined) skipNumbers(replicated, machine, skip);
  else restoreState(replicated, skip, clock);
  const continuation = { id, incarnation, slot, at, absent, doubt, skip, discardedIndex };
  await lock.writeNote(continuation);

  for (const sk of ['head', 'identity']) await pace.run(() => deleteItem(place, keyIn(place, sk)), 1);
  await deleteSnapshots(place, pace);
  await seedCell(place, machine.name, replicated, { clock, pace, continues: { incarnation, slot, index, ring } });
  await removeContinued(place, pace);
  return continuation;
}

/** Finishes the work of an interrupted command, if that has got as far as the new identity. The head may still be missing. */
export async function finishContinuation(
  place: CellPlace,
  { note, pace }: ContinuationLock,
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

async function indexOf({ place, clock, machineOf }: Site, { head }: Occupant, pace: Pace): Promise<number> {
  const machine = await machineOf(head);
  const stored = { ...effectsOf(place, head, machine), clock, machine, title: titleOf(place.name) };
  return (await recover(stored, { pace })).replicated.index;
}
