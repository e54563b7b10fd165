/** The capacity units of a cell's snapshots: the requests of the real writer and store, as often as the real schedule has them. */
import { createHash } from 'node:crypto';
import { SeededRandom } from '../../lib/base/seeded-random.js';
import { CHECK_EVERY } from '../../lib/cells/cell/snapshot/check.js';
import { isSnapshotDue, isWorthKeeping, sizesOf } from '../../lib/cells/cell/snapshot/schedule.js';
import type { SnapshotPointer, SnapshotSource } from '../../lib/cells/cell/snapshot/store.js';
import { UNPACED } from '../../lib/cells/cell/writing/pace.js';
import { zookeeper } from '../../lib/cells/zookeeper/machine/machine.js';
import { readUnitsOfBytes, type Units } from './capacity-units.js';
import { StoredState } from './stored-state.js';

const RING = 65_536;
/** A larger state is counted at this size and scaled up, to keep the tests short. */
const MOST_COUNTED_BYTES = 3_000_000;
const NODE_BYTES = 10_000;
/** The model of writes to any key has this many keys, of this size, and takes this many snapshots. */
const [KEYS, KEY_BYTES, ROUNDS] = [500, 100, 120];

export interface CountedState {
  /** Its full snapshot. */
  readonly pointer: SnapshotPointer;
  /** For writing a snapshot, reading it back and deleting it. The delta follows writes to one key. */
  readonly full: Units;
  readonly delta: Units;
}

/** What a cell's log gets each second. `bytes` is the size of the entries, and `storedBytes` that of the slots. */
export interface LogRate {
  readonly slots: number;
  readonly bytes: number;
  readonly storedBytes: number;
}

/** A tree whose nodes hold random bytes, which no compression makes smaller. */
function treeOf(nodes: number, nodeBytes: number) {
  const state = new StoredState(zookeeper, RING);
  let values = 0;
  const data = () => createHash('shake256', { outputLength: nodeBytes }).update(`${values++}`).digest('base64');
  const acl = [{ perms: 31, scheme: 'world', id: 'anyone' }];
  for (let n = 0; n < nodes; n += 1)
    state.write({ do: 'create', path: `/${n}`, data: data(), acl, kind: 'persistent', sequential: false, as: [] });
  return { state, set: (n: number) => ({ do: 'set' as const, path: `/${n}`, data: data(), version: -1, as: [] }) };
}

export async function countState(bytes: number): Promise<CountedState> {
  const scale = Math.max(1, bytes / MOST_COUNTED_BYTES);
  const { state } = treeOf(bytes / scale / NODE_BYTES, NODE_BYTES);
  const count = async <T>(units: Units, run: () => Promise<T>): Promise<T> => {
    const before = { ...state.units };
    const result = await run();
    units.writes += state.units.writes - before.writes;
    units.reads += state.units.reads - before.reads;
    return result;
  };
  /** The first snapshot is stored twice. */
  const both = { writes: 0, reads: 0 };
  const delta = { writes: 0, reads: 0 };
  const base = await count(both, () => state.snapshot());
  const takeDelta = () => {
    state.write({ do: 'set', path: '/', data: 'eA==', version: -1, as: [] });
    return state.snapshot();
  };
  await takeDelta(); // only this one has to read the copy's rows
  const next = await count(delta, takeDelta);
  await count(delta, () => state.snapshots.remove(next, UNPACED));
  for (const full of [base, base.fallback!]) await count(both, () => state.snapshots.remove(full, UNPACED));
  return {
    pointer: { ...base, slot: 0, logBytes: 0, bytes: scale * base.bytes, storedBytes: scale * base.storedBytes! },
    full: { writes: (scale * both.writes) / 2, reads: (scale * both.reads) / 2 },
    // It reads the whole base, but writes no more for a larger one.
    delta: { writes: delta.writes, reads: scale * delta.reads },
  };
}

/** The units per second of a cell that was not upgraded, and so writes only full snapshots. */
export const withFullSnapshots = (state: CountedState, log: LogRate): Units => perSecond(state, log, state.full);

/** The units per second if the writes go to a few keys. The base of each chain is still written again now and then. */
export function withHotKeys(state: CountedState, log: LogRate): Units {
  const { pointer, full, delta } = state;
  const slots = slotsBetween(state, log);
  let lap = 1;
  while (isWorthKeeping(pointer as SnapshotSource, positionAfter(lap * slots, log))) lap += 1;
  const mean = (kind: keyof Units) => (2 * full[kind] + (lap - 2) * delta[kind]) / lap;
  return perSecond(state, log, { writes: mean('writes'), reads: mean('reads') });
}

/** The units per second if the state consists of small keys, and each write goes to a random one. It is counted on a smaller state. */
export async function withAnyKey(state: CountedState, log: LogRate, writesPerSecond: number): Promise<Units> {
  const { state: small, set } = treeOf(KEYS, KEY_BYTES);
  const random = new SeededRandom(1);
  const fullBytes = (await small.snapshot()).storedBytes!;
  const writes = (slotsBetween(state, log) * writesPerSecond * fullBytes) / log.slots / state.pointer.storedBytes!;
  const { snapshots } = small;
  Object.assign(snapshots, { mostCopiedBytes: (snapshots.mostCopiedBytes * fullBytes) / state.pointer.storedBytes! });
  let written = 0;
  let reused = 0;
  for (let round = 0; round < ROUNDS; round += 1) {
    for (let n = 0; n < writes; n += 1) small.write(set(Math.floor(random.unit() * KEYS)));
    const pointer = await small.snapshot();
    written += pointer.storedBytes! / fullBytes / ROUNDS;
    reused += (sizesOf(pointer).storedBytes - pointer.storedBytes!) / fullBytes / ROUNDS;
  }
  const { full, delta } = state;
  return perSecond(state, log, { writes: written * full.writes, reads: written * full.reads + reused * delta.reads });
}

const positionAfter = (slots: number, log: LogRate) => ({ slot: slots, bytes: (slots * log.bytes) / log.slots });

function slotsBetween({ pointer }: CountedState, log: LogRate): number {
  let slots = 1;
  while (!isSnapshotDue(pointer, positionAfter(slots, log), RING, true)) slots += 1;
  return slots;
}

/** @param each the mean units of a snapshot. A check also reads the previous one, and the log since */
function perSecond(state: CountedState, log: LogRate, each: Units): Units {
  const slots = slotsBetween(state, log);
  const check = readUnitsOfBytes(state.pointer.storedBytes! + (slots * log.storedBytes) / log.slots, true);
  return { writes: (each.writes * log.slots) / slots, reads: ((each.reads + check / CHECK_EVERY) * log.slots) / slots };
}
