/**
 * The state that a gateway saves when it finds that its table has been replaced. It lies beside whatever the new table has under
 * the cell's name, and nothing reads it until `tenure cell repair` continues the cell from it.
 */
import type { Clock } from '../../../base/clock.js';
import { tryParseJson } from '../../../base/json-text.js';
import { type Item, plain } from '../../../dynamo/item.js';
import type { Machine, MachineTypes } from '../machine.js';
import { snapshotsOf } from '../snapshot/dynamodb.js';
import { loadRetained } from '../snapshot/load.js';
import type { ReplicatedState } from '../state/replicated-state.js';
import type { Head } from '../storage/dynamodb.js';
import { type Identity, readOwnItems } from '../storage/identity.js';
import { type CellPlace, deleteItem, keyIn, RESCUE_PREFIX, titleOf } from '../storage/place.js';
import type { Pace } from '../writing/pace.js';

/** The facts from which a repair can prove that a state lacks no write. */
export interface Provenance {
  /** The id under which the gateway was last a member, and the ids of all members in its state. */
  readonly member: number;
  readonly members: readonly number[];
  /** The index of the state's last entry. */
  readonly index: number;
  /** The incarnation that the state's cell continues, if a repair has made that. */
  readonly parent?: string | undefined;
  /** Whether the gateway had its table in sight from the end of the log until it saved the state. */
  readonly isWitness: boolean;
  /** The table in which it saved the state, if the role may describe it. */
  readonly tableId?: string | undefined;
  /** When the first table in which it saved the state was created, and its host and process. Release 0.6 records neither. */
  readonly tableCreatedAt?: number | undefined;
  readonly gateway?: string | undefined;
}

export interface Rescue extends Head {
  readonly id: string;
  /** The last slot that the gateway had applied, and when it was written, in epoch ms. */
  readonly slot: number;
  readonly at?: number | undefined;
  /** The number of members in that state. */
  readonly gateways: number;
  /** Absent until the state is saved in full. */
  readonly chunks?: number;
  /** Stored as JSON. Release 0.5 writes none. */
  readonly provenance?: Provenance | undefined;
}

export type Access = { readonly place: CellPlace; readonly clock: Clock; readonly pace: Pace };

type Position = Pick<Rescue, 'incarnation' | 'slot'> & { readonly provenance?: Pick<Provenance, 'index'> | undefined };

/** Whether the cell with this identity has continued from that state, or from a later one. */
export function continues(identity: Identity | undefined, { incarnation, slot, provenance }: Position): boolean {
  const origin = identity?.continues;
  if (origin?.incarnation !== incarnation || origin.slot < slot) return false;
  // A restored backup has the same incarnation, and counts its slots again.
  return origin.index === undefined || origin.index >= (provenance?.index ?? 0);
}

/** The newest comes first. */
export const rescuesIn = (items: Readonly<Record<string, Item>>): Rescue[] =>
  Object.entries(items)
    .flatMap(([sk, item]) => (sk.startsWith(RESCUE_PREFIX) ? rescueIn(item) : []))
    .sort((a, b) => (b.at ?? 0) - (a.at ?? 0));

const rescueIn = (item: Item): Rescue =>
  ({ ...plain(item), provenance: tryParseJson(item.provenance?.S ?? '') }) as Rescue;

/** The saved states from which the cell has not continued. */
export async function pendingRescues(place: CellPlace): Promise<Rescue[]> {
  const { items, stored } = await readOwnItems(place);
  return rescuesIn(items).filter((rescue) => !continues(stored, rescue));
}

/** @param replicated must not change meanwhile */
export function saveRescue<M extends MachineTypes>(
  place: CellPlace,
  id: string,
  head: Head,
  replicated: ReplicatedState<M>,
  saver: Omit<Provenance, 'members' | 'index'>,
  pace: Pace,
): Promise<void> {
  const { slot, index, at, gateways } = replicated;
  const provenance = JSON.stringify({ ...saver, members: [...gateways.keys()], index } satisfies Provenance);
  const values = { ...head, id, slot, gateways: gateways.size, provenance, ...(at !== undefined && { at }) };
  async function* parts() {
    yield* replicated.save();
  }
  return snapshotsOf(place, head.ring).saveAside(keyIn(place, RESCUE_PREFIX + id), values, parts(), pace);
}

export function loadRescue({ place, clock, pace }: Access, rescue: Rescue, machine: Machine): Promise<ReplicatedState> {
  const snapshots = snapshotsOf(place, rescue.ring, clock);
  return loadRetained({ title: titleOf(place.name), machine, snapshots, clock }, rescue, pace);
}

export async function removeRescue(place: CellPlace, rescue: Rescue, pace: Pace): Promise<void> {
  await snapshotsOf(place, rescue.ring).remove(rescue, pace);
  await pace.run(() => deleteItem(place, keyIn(place, RESCUE_PREFIX + rescue.id)), 1);
}
