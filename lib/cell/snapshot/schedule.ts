/** When a snapshot is due, and when it is deleted. It bounds the replay at startup and lets the ring reuse its slots, but costs write units. */
import { UNIT_BYTES } from '../../log/store.js';
import type { RetainedSnapshot, SnapshotPointer } from './store.js';

/** No snapshot is taken for a shorter log. */
const MIN_BYTES = 1_000_000;
const MIN_SLOTS = 1_000;
/** A snapshot shortens the start when the log since the last one is this many times its size. */
const GROWTH = 4;
/** Replaying even a tiny slot takes as long as loading this many bytes of a snapshot. */
const SLOT_BYTES = 10_000;
/** It is put off until the log has cost this many times its size. Deleting it is billed too, so snapshots are a seventh of the bill. */
const COST_FACTOR = 12;
/** It is not put off beyond this much log, whose replay would delay a start. */
const MOST_BYTES = 64_000_000;
/** Nor beyond this share of the ring. The rest leaves time to write it. */
const [RING_SHARE, RING_SHARE_OF_OTHERS] = [5 / 8, 3 / 4];

export interface LogPosition {
  readonly slot: number;
  /** The total size of all entries so far. */
  readonly bytes: number;
}

/** @param isFirst whether the gateway normally takes the snapshots. The others step in later, if it does not */
export function isSnapshotDue(
  last: SnapshotPointer | undefined,
  log: LogPosition,
  ring: number,
  isFirst: boolean,
): boolean {
  const { slot = 0, logBytes = 0, bytes = 0, storedBytes = 0 } = last ?? {};
  if (log.slot - slot > ring * (isFirst ? RING_SHARE : RING_SHARE_OF_OTHERS)) return true;
  const slack = isFirst ? 1 : 2;
  const [newSlots, newBytes] = [(log.slot - slot) / slack, (log.bytes - logBytes) / slack];
  const isLarge = newBytes > Math.max(MIN_BYTES, GROWTH * bytes);
  const isLong = newSlots > Math.min(Math.max(MIN_SLOTS, (GROWTH * bytes) / SLOT_BYTES), ring / 4);
  // A slot costs at least a unit, and the log compresses about as well as the state.
  const isPaidFor = newSlots * UNIT_BYTES >= COST_FACTOR * storedBytes || newBytes >= COST_FACTOR * bytes;
  return isPaidFor ? isLarge || isLong : isLarge && newBytes > MOST_BYTES;
}

const HOUR_MS = 3_600_000;
const KEPT_HOURS = 24;

/**
 * The snapshots to delete: those that the log no longer reaches, except the first of each hour within a day of the newest.
 * @param overwritten the last slot that the ring has overwritten
 */
export function expiredSnapshots<S extends RetainedSnapshot>(newestFirst: readonly S[], overwritten: number): S[] {
  const hourOf = ({ at = Number.NaN }: S) => Math.floor(at / HOUR_MS);
  const finished = newestFirst.filter(({ at }) => at !== undefined);
  const recent = finished.filter((snapshot) => hourOf(finished[0]!) - hourOf(snapshot) <= KEPT_HOURS);
  const hourly = new Map(recent.map((snapshot) => [hourOf(snapshot), snapshot]));
  return newestFirst.filter((snapshot) => snapshot.slot < overwritten && hourly.get(hourOf(snapshot)) !== snapshot);
}
