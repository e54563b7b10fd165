/** Reads the facts for a repair's plan: the cell that the table has under a name, and the saved states. It writes nothing. */
import { isTenureError } from '../../../base/errors.js';
import { TRIMMED } from '../../../log/store.js';
import type { Machine } from '../machine.js';
import { snapshotsOf } from '../snapshot/dynamodb.js';
import type { SlotBody } from '../state/batch.js';
import type { ReplicatedState } from '../state/replicated-state.js';
import { effectsOf, type Head, logOf } from '../storage/dynamodb.js';
import { readOwnItems, tableOf } from '../storage/identity.js';
import { type CellPlace, titleOf } from '../storage/place.js';
import { isDamage, recover, unlessDamaged } from './recovery.js';
import { type Access, loadRescue, pendingRescues, type Rescue, rescuesIn } from './rescue.js';

export interface Site extends Access {
  protocolOf(head: Head): Promise<{ machine: Machine; contentOf(replicated: ReplicatedState): Content }>;
}

/** `keys` includes nodes and instances, and `leases` sessions. `maxSkip` is the room that the counters have left. */
export type Content = Readonly<Record<'keys' | 'leases' | 'index', number> & { maxSkip?: number | undefined }>;

/** `parent` is the incarnation that it continues, if a repair has made it. */
export type Candidate = Pick<Rescue, 'incarnation' | 'slot' | 'at'> & { readonly parent?: string | undefined };

/** It has no `content` if it is unfinished or does not load. */
export type SavedState = Rescue & Candidate & { readonly content?: Content | undefined };

export interface TableCell extends Candidate {
  readonly content: Content;
  /** Whether a client may have written to it or opened a session. */
  readonly isUsed: boolean;
  /** False if the log has a gap, at which `content` ends. */
  readonly isComplete: boolean;
  readonly damage: readonly string[];
}

export interface Survey {
  readonly cell?: TableCell | undefined;
  readonly states: readonly SavedState[];
  readonly tableId?: string | undefined;
  readonly tableCreatedAt?: number | undefined;
  /** The index of a used cell that an interrupted repair has discarded. */
  readonly discardedIndex?: number | undefined;
  readonly now: number;
}

/** @param guessed the head of a cell that has lost both that item and its copy */
export async function surveyTable(site: Site, guessed?: Head): Promise<Survey> {
  const [cell, states] = [await readCell(site, guessed), await readStates(site)];
  return { cell, states, ...(await tableOf(site.place)), now: Math.floor(site.clock.now().wall) };
}

async function readCell({ place, clock, pace, protocolOf }: Site, guessed?: Head): Promise<TableCell | undefined> {
  const { stored, ...found } = await readOwnItems(place);
  const head = stored?.head ?? found.head ?? guessed;
  if (head === undefined) return undefined;
  const { machine, contentOf } = await protocolOf(head);
  const context = { ...effectsOf(place, head, machine), clock, machine, title: titleOf(place.name) };
  const { replicated, at, isComplete, ...recovered } = await recover(context, { pace });
  const { slot } = replicated;
  const damage = [...(found.head?.incarnation === head.incarnation ? [] : [HEAD_DAMAGE]), ...recovered.damage];
  // Only a comparison with a saved state needs the whole log.
  const hasStates = rescuesIn(found.items).length > 0;
  const isUsed = !(hasStates && isComplete && (await isIdle(place, head, slot)));
  const parent = stored?.continues?.incarnation;
  return { ...head, parent, slot, at, content: contentOf(replicated), isUsed, isComplete, damage };
}

/** Heartbeats alone lead to a snapshot too, so a cell is unused only if each of its slots shows that. */
async function isIdle(place: CellPlace, head: Head, lastSlot: number): Promise<boolean> {
  let idleSlots = 0;
  for await (const { number, slot } of logOf(place, head).items()) {
    if (slot === undefined || slot.body === TRIMMED) continue;
    if (hasClients(slot.body as SlotBody)) return false;
    if (number <= lastSlot) idleSlots += 1;
  }
  return idleSlots === lastSlot;
}

const hasClients = (body: SlotBody): boolean =>
  [body, ...(body.forwarded ?? [])].some(
    ({ entries, piece }) => piece !== undefined || entries.some((one) => one.do === 'run' || one.do === 'open'),
  );

export const HEAD_DAMAGE = 'The head item was missing or damaged.';

/** Loads one state at a time, because each needs as much memory as a gateway. */
export async function readStates(site: Site): Promise<SavedState[]> {
  const load = async (state: Rescue): Promise<Content> => {
    const { machine, contentOf } = await site.protocolOf(state);
    return contentOf(await loadRescue(site, state, machine));
  };
  const unreadable = (error: unknown) =>
    isDamage(error) || isTenureError(error, 'NewerFormat') ? undefined : Promise.reject(error);
  const states: SavedState[] = [];
  for (const state of await pendingRescues(site.place)) {
    const content = state.chunks === undefined ? undefined : await load(state).catch(unreadable);
    states.push({ ...state, parent: state.provenance?.parent, content });
  }
  return states;
}

/**
 * Whether a cell that has lost both its head and the copy has left a snapshot or a log that goes beyond that state.
 * @param findLogs returns the incarnations that have a log, as far as it may search for them
 */
export async function hasLaterRemains(
  place: CellPlace,
  state: Rescue,
  findLogs: () => Promise<readonly string[]>,
): Promise<boolean> {
  const pointer = await unlessDamaged(() => snapshotsOf(place, state.ring).pointer());
  // An interrupted repair leaves a snapshot and a log of slot 1.
  if (pointer !== undefined && pointer.slot > 1 && (pointer.at ?? 0) > (state.at ?? 0)) return true;
  for (const incarnation of await findLogs()) {
    const known = incarnation === state.incarnation ? state.slot : 1;
    if ((await logOf(place, { ...state, incarnation }).firstAfter(known)) !== undefined) return true;
  }
  return false;
}
