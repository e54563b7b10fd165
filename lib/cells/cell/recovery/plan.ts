/**
 * Decides what a repair does with the table's cell and the states that gateways have saved.
 *
 * The repair keeps sessions only if that state has every acknowledged write. Otherwise it applies `restore` first. It
 * needs two pieces of evidence:
 *
 * - Every member has saved a state, and none is further ahead.
 * - One member is a witness (`../storage/witness.ts`). It read the end of the log within 2.5 s and within its lease of
 *   finding the table gone, and kept polling until it saved its state.
 *
 * A gateway that joined after the witness's last read is still unknown, so the repair skips more numbers than a cell
 * can issue in those seconds. Making new gateways wait would close that gap, but would delay every restart after a
 * crash.
 *
 * `survey.ts` reads the table's cell and each saved state, and this file makes the plan from those facts alone. A
 * repair that replaces the cell holds a lock. The lock's item records the outcome before anything is deleted, so that a
 * repeated command skips as far.
 */
import type { Rescue } from './rescue.js';
import type { Candidate, SavedState, Survey, TableCell } from './survey.js';

/** More numbers than a cell can issue while a witness does not look. ZooKeeper's sequence numbers have room for it 2,000 times. */
const UNSEEN_NUMBERS = 1_000_000;

export interface RepairRequest {
  readonly from?: string | undefined;
  /** The amount to skip beyond all numbers that the table shows to have been issued. */
  readonly skip: number;
  /** Adds one for each ms of the state's age, to get ahead of an earlier repair that was lost with its table. */
  readonly skipGrowsWithAge: boolean;
}

export interface Continuation extends Pick<Rescue, 'id' | 'incarnation' | 'slot' | 'at'> {
  /** The members of the state that have saved nothing. */
  readonly absent: number;
  /** Why the state may lack acknowledged writes, which makes the repair a restore. */
  readonly doubt: string | undefined;
  /** The amount by which all counters advance. */
  readonly skip: number;
  /** The index of the cell that has to give way, if clients may have used it. */
  readonly discardedIndex?: number | undefined;
}

export interface RepairPlan extends Survey {
  /** Undefined if the cell in the table stays. */
  readonly continuation?: Continuation & { readonly state: SavedState };
  /** The states that stay unused, although they may have newer data. */
  readonly newer: readonly SavedState[];
  readonly hasLoss: boolean;
}

/** Keeps the cell in the table, unless there is none or the operator has chosen a state. */
export function planRepair(survey: Survey, request: RepairRequest): RepairPlan {
  const { cell, states, now } = survey;
  const usable = states.filter(({ content }) => content !== undefined);
  const state = usable.find(({ id }) => id === request.from) ?? (cell === undefined ? latestOf(usable) : undefined);
  const newer = states.filter((other) => mayBeNewer(other, state ?? cell, survey));
  if (state === undefined) return { ...survey, newer, hasLoss: newer.length > 0 };

  const { id, incarnation, slot, at } = state;
  const isUsed = cell?.isUsed && !precedes(cell, state);
  const discardedIndex = isUsed ? Math.max(cell.content.index, survey.discardedIndex ?? 0) : survey.discardedIndex;
  const { absent, ...evidence } = evidenceFor(state, states, survey.tableId);
  const doubt = evidence.doubt ?? (discardedIndex === undefined ? undefined : 'clients have used the discarded cell');
  const { index } = state.content!;
  const issued = Math.max(index, discardedIndex ?? 0, ...states.map((one) => one.provenance?.index ?? 0));
  const ageMs = request.skipGrowsWithAge ? Math.max(0, now - (at ?? now)) : 0;
  const skip = doubt === undefined ? Math.min(request.skip, UNSEEN_NUMBERS) : issued - index + request.skip + ageMs;
  const continuation = { state, id, incarnation, slot, at, absent, doubt, skip, discardedIndex };
  return { ...survey, continuation, newer, hasLoss: doubt !== undefined || newer.length > 0 };
}

/** Whether deleting this state may lose data that no other state has. A cell that seems deleted may have been lost. */
export function mayBeOnlyCopy(state: SavedState, states: readonly SavedState[]): boolean {
  const others = states.filter((other) => other !== state && other.incarnation === state.incarnation && other.content);
  return state.chunks !== undefined && others.every((other) => byProgress(state, other) < 0);
}

function mayBeNewer(state: SavedState, kept: SavedState | TableCell | undefined, survey: Survey): boolean {
  if (kept === undefined) return true;
  if (kept.incarnation === state.incarnation) return !('id' in kept) || byProgress(state, kept) < 0;
  const isSuccessor = kept.parent !== state.incarnation && (kept.at ?? 0) > (state.at ?? 0);
  return !(wasDeleted(state, survey) && isSuccessor && kept.content!.keys > 0);
}

/** Whether the state's cell ended while its table stayed. `tenure cell delete` leaves no witness, because it refuses while one serves. */
function wasDeleted({ at = 0, provenance }: Rescue, survey: Survey): boolean {
  const tableCreatedAt = provenance?.tableCreatedAt ?? survey.tableCreatedAt;
  return tableCreatedAt !== undefined && tableCreatedAt < at && !provenance?.isWitness;
}

/** Whether the cell is a backup from before that state. */
export const precedes = (cell: Candidate, { incarnation, slot, at = 0, parent }: Candidate): boolean =>
  at >= (cell.at ?? 0) && (incarnation === cell.incarnation ? slot >= cell.slot : parent === cell.incarnation);

/** Of two states of one cell, the furthest comes first, and of those a complete one. A restore raises the index, but not the slot. */
function byProgress(a: Rescue, b: Rescue): number {
  const byIndex = a.provenance && b.provenance ? b.provenance.index - a.provenance.index : 0;
  return byIndex || b.slot - a.slot || Math.sign(b.chunks ?? 0) - Math.sign(a.chunks ?? 0);
}

/** The furthest state of the cell that was served last. The slots of different cells cannot be compared. */
export function latestOf<State extends Rescue>(states: readonly State[]): State | undefined {
  const [newest] = states.toSorted((a, b) => (b.at ?? 0) - (a.at ?? 0));
  return states.filter(({ incarnation }) => incarnation === newest!.incarnation).sort(byProgress)[0];
}

/**
 * A write was acknowledged either by a member of the state, which then has it in its own, or by a gateway that joined later,
 * which a witness of the loss would have seen unless it joined after the witness's last look.
 * @param tableId that of the table which has the states. In a backup they prove nothing: the cell may have continued since
 */
export function evidenceFor(state: Rescue, states: readonly Rescue[], tableId: string | undefined) {
  const { provenance, gateways } = state;
  const own = states.filter(({ incarnation }) => incarnation === state.incarnation);
  const ofMembers = own.flatMap((one) =>
    one.provenance && provenance?.members.includes(one.provenance.member) ? one.provenance : [],
  );
  const unnamed = own.filter((one) => provenance === undefined || one.provenance === undefined).length;
  const unproven = gateways - new Set(ofMembers.map(({ member }) => member)).size;
  const absent = Math.max(0, unproven - unnamed);
  const latest = latestOf(states)!;
  const isHere = (id: string | undefined) => id === undefined || tableId === undefined || id === tableId;
  const doubts: [boolean, string][] = [
    [latest.incarnation !== state.incarnation || latest.slot !== state.slot, 'a gateway has saved a later state'],
    [absent > 0, `${absent} of its ${gateways} gateways saved nothing`],
    [unproven > 0, 'a state that release 0.5 saved does not say when its table was lost'],
    [
      !ofMembers.some((one) => one.isWitness && isHere(one.tableId)),
      'none of its gateways was in touch with the table from then until this one replaced it',
    ],
  ];
  return { absent, doubt: doubts.find(([applies]) => applies)?.[1] };
}
