/** What a cell's snapshots add to the units of its log: the requests of the real store, as often as the real schedule has them. */
import { createHash } from 'node:crypto';
import { DynamoSnapshots } from '../../lib/cell/snapshot/dynamodb.js';
import { isSnapshotDue } from '../../lib/cell/snapshot/schedule.js';
import type { SnapshotPointer } from '../../lib/cell/snapshot/store.js';
import type { Sender } from '../../lib/dynamo/send.js';
import { meter, readUnitsOfBytes, type Units } from './capacity-units.js';
import { MemoryTable } from './simulation/workforce/memory-table.js';

const RING = 65_536;
const PART_BYTES = 100_000;

export interface CountedSnapshot {
  readonly pointer: SnapshotPointer;
  /** For writing it, loading it to build the next one, and deleting it. */
  readonly units: Units;
}

/** What a cell's log gets each second. `bytes` is the size of the entries, and `storedBytes` that of the slots. */
export interface LogRate {
  readonly slots: number;
  readonly bytes: number;
  readonly storedBytes: number;
}

/** Counts the snapshot of a state that holds this many random bytes, which no compression makes smaller. */
export async function countSnapshot(bytes: number): Promise<CountedSnapshot> {
  const table = new MemoryTable();
  const units = meter(table);
  const client = { send: async (command: never) => table.serve(command) } as unknown as Sender;
  let ids = 0;
  const snapshots = new DynamoSnapshots({ client, tableName: 'cells', name: 'shop' }, RING, () => `${ids++}`);
  async function* parts(total: number) {
    for (let at = 0; at < total; at += PART_BYTES)
      yield createHash('shake256', { outputLength: PART_BYTES }).update(`${at}`).digest('base64');
  }
  await snapshots.save({ slot: 1, logBytes: 0 }, parts(bytes));
  const pointer = (await snapshots.pointer())!;
  for await (const _ of snapshots.load(pointer));
  await snapshots.save({ slot: 2 * RING, logBytes: 0 }, parts(0));
  await snapshots.sweep();
  return { pointer, units };
}

/** The units per second. A snapshot is built from the log, so that is read once more. */
export function snapshotUnits({ pointer, units }: CountedSnapshot, log: LogRate): Units {
  const isDueAfter = (slots: number) =>
    isSnapshotDue(pointer, { slot: pointer.slot + slots, bytes: (slots * log.bytes) / log.slots }, RING, true);
  let slots = 1;
  while (!isDueAfter(slots)) slots += 1;
  const perSecond = log.slots / slots;
  const replay = readUnitsOfBytes((slots * log.storedBytes) / log.slots, true);
  return { writes: perSecond * units.writes, reads: perSecond * (units.reads + replay) };
}
