/** The decision of `tenure cell repair` between the cell in the table, which comes first, and the states that gateways have saved. */
import { sleep } from '../../../base/clock.js';
import { show } from '../../../base/errors.js';
import {
  type Continuation,
  type ContinuationLock,
  continueFrom,
  finishContinuation,
  type Site,
  type Skip,
} from '../../../cells/cell/recovery/continuation.js';
import { hasLaterRemains, occupantOf } from '../../../cells/cell/recovery/occupant.js';
import { LOCK_KEY, RepairLock } from '../../../cells/cell/recovery/repair-lock.js';
import { pendingRescues, type Rescue } from '../../../cells/cell/recovery/rescue.js';
import { evidenceFor, latestOf } from '../../../cells/cell/recovery/saved-states.js';
import { halfDeleted, identityOf, needsRestore, readOwnItems } from '../../../cells/cell/storage/identity.js';
import { type CellPlace, commandFor } from '../../../cells/cell/storage/place.js';
import { checkTableKind } from '../../../cells/cell/storage/table-kind.js';
import type { Pace } from '../../../cells/cell/writing/pace.js';
import { Failure } from '../../failure.js';
import { describeState, listOf, summaryOf, unknownState } from './saved-states.js';

/** A gateway with the default lease finds a new table within a second or two, and any other within the second time. */
const NOTICE_MS = 5_000;
const LATE_NOTICE_MS = 10_000;
/** For how long a repair waits until a gateway has saved its state in full. */
const MAX_SAVE_MS = 600_000;
const WATCH_EVERY_MS = 250;

export interface RepairJob extends Site {
  readonly pace: Pace;
  readonly from: string | undefined;
  readonly skip: Skip;
  note(message: string): void;
  warn(message: string): void;
  /** The incarnations that have a log, if the role may search for them. */
  findLogs(): Promise<readonly string[]>;
  refuseIfServed(): Promise<void>;
  /** Repairs the cell in the table, and returns the damage. */
  repairInPlace(): Promise<readonly string[]>;
}

export interface RepairOutput {
  readonly result: {
    readonly damage: readonly string[];
    readonly continued?: Pick<Continuation, 'slot' | 'at' | 'absent' | 'skip'> & { readonly isRestore: boolean };
    readonly saved?: readonly ReturnType<typeof summaryOf>[];
  };
  readonly text: string;
}

export async function repairOrContinue(job: RepairJob): Promise<RepairOutput> {
  const continuation = await continueCell(job);
  const { result, text } = continuation === undefined ? await repairOccupant(job) : outputOf(continuation);
  const unused = await pendingRescues(job.place);
  if (unused.length === 0) return { result, text };
  job.warn(
    `The cell does not use these states, which gateways have saved after they lost their table: ${listOf(unused)}. To put one ` +
      `in the place of the cell and all its data, export the cell, stop the gateways that serve it, and add --from ${latestOf(unused)!.id} ` +
      'or another id. If you do not need one, stop its gateway, and pass its id to --discard.',
  );
  return { result: { ...result, saved: unused.map(summaryOf) }, text };
}

async function repairOccupant(job: RepairJob): Promise<RepairOutput> {
  const { place } = job;
  const states = await pendingRescues(place);
  const occupant = states.length === 0 ? undefined : await occupantOf(place);
  if (occupant !== undefined && states.some(occupant.precedes))
    throw await preferSaved(job, 'an earlier state, from a backup', occupant.precedes);
  const damage = await job.repairInPlace();
  if (occupant?.isUnused && damage.length === 0) throw await preferSaved(job, 'a cell that no client has used');
  const found = damage.length === 0 ? 'Nothing that the cell needs is damaged.' : damage.join(' ');
  if (await needsRestore(place, (await readOwnItems(place)).stored)) {
    const advice =
      'The cell is a copy or a backup, and may lack later writes. If a gateway from before is still running, keep it running, and ' +
      `repeat this command once it has saved its state. Otherwise run ${commandFor('restore', place)}.`;
    return { result: { damage }, text: `${found} ${advice}` };
  }
  const text = damage.length === 0 ? found : `${found} The cell is repaired, and has lost nothing.`;
  return { result: { damage }, text };
}

/** Returns undefined if the cell in the table stays. */
async function continueCell(job: RepairJob): Promise<Continuation | undefined> {
  const { place, from } = job;
  const { items, head, stored } = await readOwnItems(place);
  if (stored?.isDeleting) throw halfDeleted(place);
  if (items[LOCK_KEY] === undefined && from === undefined) {
    const hasState = async () => (await pendingRescues(place)).length > 0;
    if ((head ?? stored) !== undefined || !(await within(job, NOTICE_MS, hasState))) return undefined;
  }
  const lock: ContinuationLock = new RepairLock(place, job.clock, job.pace);
  const onWait = () => job.note('Another repair is running, or was interrupted. Waiting for it.');
  return lock.hold(onWait, async () => {
    const finished = await finishContinuation(place, lock);
    if (finished !== undefined && (from ?? finished.id) === finished.id) {
      await job.repairInPlace(); // the head may be missing, and the interruption may have been long ago
      return finished;
    }
    const state = await chosenState(job, lock.note !== undefined);
    if (state === undefined) return undefined;
    await checkTableKind(place, ({ message }) => job.warn(message));
    await job.refuseIfServed();
    return continueFrom(job, lock, state, job.skip);
  });
}

/** @param wasInterrupted whether an earlier command has begun to replace the cell's items */
async function chosenState(job: RepairJob, wasInterrupted: boolean): Promise<Rescue | undefined> {
  const { place, from } = job;
  const hasOccupant = async () => {
    const { head, stored } = await readOwnItems(place);
    return (head ?? stored) !== undefined;
  };
  if (from === undefined && (await hasOccupant())) return undefined;
  const pick = (states: readonly Rescue[]) =>
    from === undefined ? latestOf(states) : states.find(({ id }) => id === from);
  const { state, states, isProven } = await awaitState(job, pick);
  if (from === undefined) {
    if (state === undefined || (await hasOccupant())) return undefined;
    if (!isProven && !wasInterrupted && (await hasLaterRemains(place, state, job.findLogs))) return undefined;
  }
  if (state === undefined) throw unknownState(place, '--from', from!, states);
  if (state.chunks === undefined) throw unfinished(place, state, states);
  return state;
}

/** Waits for gateways that have yet to notice the new table, and until the state that `pick` selects is complete. */
async function awaitState(job: RepairJob, pick: (states: readonly Rescue[]) => Rescue | undefined) {
  const { place, clock } = job;
  const startedAt = clock.now().mono;
  let table: { tableId?: string | undefined } | undefined;
  for (let hasWaited = false; ; hasWaited = true) {
    const states = await pendingRescues(place);
    const state = pick(states);
    if (state === undefined) return { state, states, isProven: false };
    table ??= await identityOf(place, state);
    const isProven = evidenceFor(state, states, table.tableId).doubt === undefined;
    const waitMs = state.chunks === undefined ? MAX_SAVE_MS : Number(!isProven) * LATE_NOTICE_MS;
    if (clock.now().mono - startedAt >= waitMs) return { state, states, isProven };
    if (!hasWaited) job.note(`Waiting until the gateways have saved their states. So far: ${listOf(states)}.`);
    await sleep(clock, WATCH_EVERY_MS);
  }
}

async function within({ clock }: RepairJob, ms: number, test: () => Promise<boolean>): Promise<boolean> {
  for (const until = clock.now().mono + ms; !(await test()); await sleep(clock, WATCH_EVERY_MS))
    if (clock.now().mono >= until) return false;
  return true;
}

/** The advice for a table whose cell has no data that a saved state lacks. */
async function preferSaved(job: RepairJob, found: string, fits = (_: Rescue) => true): Promise<Failure> {
  const { place } = job;
  const { state, states } = await awaitState(job, (all) => latestOf(all.filter(fits)));
  if (state === undefined) return new Failure('Another command has changed the saved states. Run this one again.');
  return new Failure(
    `Keep the gateways running that have stopped serving: they lost their table, and have saved these states of cell ` +
      `${show(place.name)}: ${listOf(states)}. Under that name, table ${show(place.tableName)} has ${found}. To discard that, and ` +
      `continue from the latest state, run ${commandFor(`repair --from ${state.id}`, place)}. Nothing was changed.`,
  );
}

const unfinished = (place: CellPlace, { id }: Rescue, states: readonly Rescue[]): Failure =>
  new Failure(
    `A gateway has not finished saving state ${id}. Keep it running, and run the command again. If it has ended, run ` +
      `${commandFor(`repair --discard ${id}`, place)} first. The saved states: ${listOf(states)}. Nothing was changed.`,
  );

function outputOf(continuation: Continuation): RepairOutput {
  const { slot, at, absent, doubt, skip } = continuation;
  const outcome =
    doubt === undefined
      ? 'It has every write of its gateways. Only a gateway that joined unnoticed in the last seconds of the lost table can have taken others. ' +
        `In case one did, the counters have skipped ${skip}. Sessions and leases go on, and the gateways serve again by themselves.`
      : `Any later write is lost, and there may have been some, because ${doubt}. So this was a restore: all sessions and leases ` +
        `have ended, and the counters have skipped ${skip}. Gateways serve again by themselves, unless they have a state that the cell lacks.`;
  return {
    result: {
      damage: ['The table was replaced.'],
      continued: { slot, at, absent, skip, isRestore: doubt !== undefined },
    },
    text: `The cell continues from the state that a gateway has saved: ${describeState(continuation)}. ${outcome}`,
  };
}
