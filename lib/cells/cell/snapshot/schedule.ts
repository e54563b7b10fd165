/** When a snapshot is due, and when it is deleted. It bounds the replay at startup and lets the ring reuse its slots, but costs write units. */
import { UNIT_BYTES } from '../../../log/store.js';
import type { RetainedSnapshot, SnapshotPointer, SnapshotSource } from './store.js';

/** No snapshot is taken for a shorter log. */
const MIN_BYTES = 1_000_000;
const MIN_SLOTS = 1_000;
/** A snapshot shortens the start when the log since the last one is this many times its size. */
const GROWTH = 4;
/** Replaying even a tiny slot takes as long as loading this many bytes of a snapshot. */
const SLOT_BYTES = 10_000;
/** It is put off until the log has cost this many times its size. Deleting it is billed too, so full snapshots are a seventh of the bill. */
const COST_FACTOR = 12;
/** Deltas use a snapshot's rows until the log has cost this many times its size. Writing both chains again then adds 1.5% to the bill. */
const RENEWAL_FACTOR = 256;
/** It is not put off beyond this much log, whose replay would delay a start. */
const MOST_BYTES = 64_000_000;
/** Nor beyond this share of the ring. The rest leaves time to write it. */
const RING_SHARE = 5 / 8;
const RING_SHARE_OF_OTHERS = 3 / 4;
/** A fallback that has fallen behind catches up when the log since has cost this many times what that adds. */
const CATCH_UP_FACTOR = 48;

export interface LogPosition {
  readonly slot: number;
  /** The total size of all entries so far. */
  readonly bytes: number;
}

/** A delta counts with its sources: it takes as long to compare and to load as a full snapshot, and the next may be one. */
export function sizesOf(snapshot: SnapshotPointer | undefined): { bytes: number; storedBytes: number } {
  const contents = snapshot === undefined ? [] : [snapshot, ...(snapshot.sources ?? [])];
  return {
    bytes: contents.reduce((sum, { bytes }) => sum + bytes, 0),
    storedBytes: contents.reduce((sum, { storedBytes = 0 }) => sum + storedBytes, 0),
  };
}

/** @param isFirst whether the gateway normally takes the snapshots. The others step in later, if it does not */
export function isSnapshotDue(
  last: SnapshotPointer | undefined,
  log: LogPosition,
  ring: number,
  isFirst: boolean,
): boolean {
  const { slot = 0, logBytes = 0 } = last ?? {};
  const { bytes, storedBytes } = sizesOf(last);
  if (log.slot - slot > ring * (isFirst ? RING_SHARE : RING_SHARE_OF_OTHERS)) return true;
  const slack = isFirst ? 1 : 2;
  const newSlots = (log.slot - slot) / slack;
  const newBytes = (log.bytes - logBytes) / slack;
  const isLarge = newBytes > Math.max(MIN_BYTES, GROWTH * bytes);
  const isLong = newSlots > Math.min(Math.max(MIN_SLOTS, (GROWTH * bytes) / SLOT_BYTES), ring / 4);
  // A slot costs at least a unit, and the log compresses about as well as the state.
  const isPaidFor = newSlots * UNIT_BYTES >= COST_FACTOR * storedBytes || newBytes >= COST_FACTOR * bytes;
  return isPaidFor ? isLarge || isLong : isLarge && newBytes > MOST_BYTES;
}

/** Whether the log since a snapshot has cost as much as `factor` times its size. */
const hasCost = (
  factor: number,
  { slot, logBytes, bytes, storedBytes = 0 }: SnapshotSource,
  log: LogPosition,
): boolean => (log.slot - slot) * UNIT_BYTES >= factor * storedBytes || log.bytes - logBytes >= factor * bytes;

/** Whether a delta should use a snapshot's rows. Every snapshot that does is lost with it, so it is replaced once that costs little. */
export const isWorthKeeping = (source: SnapshotSource, log: LogPosition): boolean =>
  !hasCost(RENEWAL_FACTOR, source, log);

/**
 * Whether the next snapshot builds on the fallback, so that the current one becomes the fallback. That stores each changed row
 * a second time, which is put off while many rows change. The fallback then stays as it is.
 * @param sizes the size of the next snapshot's own rows, if it builds on the one or the other
 */
export function isFallbackDue(
  current: SnapshotPointer,
  sizes: { readonly onCurrent: number; readonly onFallback: number },
  log: LogPosition,
  mostCopiedBytes = Number.POSITIVE_INFINITY,
): boolean {
  const { fallback } = current;
  const { bytes, storedBytes } = sizesOf(current);
  const compression = storedBytes / bytes;
  if (fallback === undefined || sizes.onCurrent * compression <= mostCopiedBytes) return true;
  const added = sizes.onFallback - sizes.onCurrent;
  return hasCost(CATCH_UP_FACTOR, { ...fallback, bytes: added, storedBytes: added * compression }, log);
}

const HOUR_MS = 3_600_000;
const KEPT_HOURS = 24;

/**
 * The snapshots to delete: those that the log no longer reaches, except the first of each hour within a day of the newest, the
 * last that was checked, the fallback, and the sources of all that stay.
 * @param overwritten the last slot that the ring has overwritten
 */
export function expiredSnapshots<S extends RetainedSnapshot>(
  newestFirst: readonly S[],
  overwritten: number,
  current: Pick<SnapshotPointer, 'sources' | 'checkedSlot' | 'fallback'> = {},
): S[] {
  const hourOf = ({ at = Number.NaN }: S) => Math.floor(at / HOUR_MS);
  const finished = newestFirst.filter(({ at }) => at !== undefined);
  const recent = finished.filter((snapshot) => hourOf(finished[0]!) - hourOf(snapshot) <= KEPT_HOURS);
  const hourly = new Map(recent.map((snapshot) => [hourOf(snapshot), snapshot]));
  const kept = newestFirst.filter(
    (snapshot) =>
      snapshot.slot >= overwritten ||
      snapshot.id === current.fallback?.id ||
      hourly.get(hourOf(snapshot)) === snapshot ||
      (snapshot.slot > 0 && snapshot.slot === current.checkedSlot),
  );
  const needed = new Set([...kept, ...[current, ...kept].flatMap(({ sources = [] }) => sources)].map(({ id }) => id));
  return newestFirst.filter(({ id }) => !needed.has(id));
}

/** A snapshot that is kept only for its own rows may have lost its sources. */
export function withSourcesStored<S extends RetainedSnapshot>(stored: readonly S[]): S[] {
  const ids = new Set(stored.map(({ id }) => id));
  return stored.filter(({ sources = [] }) => sources.every(({ id }) => ids.has(id)));
}
