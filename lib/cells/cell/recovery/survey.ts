/** Reads the facts for a repair's plan: the cell that the table has under a name, and the saved states. It writes nothing. */
import { isTenureError } from '../../../base/errors.js';
import type { Machine } from '../machine.js';
import { snapshotsOf } from '../snapshot/dynamodb.js';
import type { ReplicatedState } from '../state/replicated-state.js';
import { effectsOf, type Head, logOf } from '../storage/dynamodb.js';
import { readOwnItems, tableOf } from '../storage/identity.js';
import { type CellPlace, titleOf } from '../storage/place.js';
import { isDamage, recover, unlessDamaged } from './recovery.js';
import { type Access, loadRescue, pendingRescues, type Rescue } from './rescue.js';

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
  let hasClients = false;
  const { replicated, at, ...recovered } = await recover(
    { ...effectsOf(place, head, machine), clock, machine, title: titleOf(place.name) },
    { pace, onApplied: ({ entry }) => (hasClients ||= entry.do === 'run' || entry.do === 'open') },
  );
  const damage = [...(found.head?.incarnation === head.incarnation ? [] : [HEAD_DAMAGE]), ...recovered.damage];
  const isUsed = hasClients || found.items.snapshot !== undefined || !recovered.isComplete;
  const parent = stored?.continues?.incarnation;
  return { ...head, parent, slot: replicated.slot, at, content: contentOf(replicated), isUsed, damage };
}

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
