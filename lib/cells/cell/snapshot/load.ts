/** Builds a cell's state from the table: from the latest snapshot, and then from the log. */
import { type Clock, sleep } from '../../../base/clock.js';
import { show, TenureError } from '../../../base/errors.js';
import type { CellContext } from '../context.js';
import type { MachineTypes } from '../machine.js';
import { type AppliedEntry, ReplicatedState } from '../state/replicated-state.js';
import { type Pace, Stopped, UNPACED } from '../writing/pace.js';
import { expand } from './delta.js';
import type { RetainedSnapshot, SnapshotStore } from './store.js';

export type Stored<M extends MachineTypes = MachineTypes> = Pick<
  CellContext<M>,
  'title' | 'machine' | 'log' | 'snapshots' | 'clock'
>;

/** The slots of one read. Within these bounds, a page has about as many as decompress to {@link PAGE_BYTES}. */
const LEAST_PAGE = 16;
const MOST_PAGE = 512;
const PAGE_BYTES = 1_000_000;
/** A time slice ends after this many slots, or after fewer that have this size. */
const TIME_SLICE_SLOTS = 64;
const TIME_SLICE_BYTES = 64_000;
/** Half of the 3,000 read units a second of the log's partition. The serving gateways need the rest. */
const READ_BYTES_PER_MS = 6_144;

/** Loads the current snapshot, or an empty state if there is none. */
export async function loadSnapshot<M extends MachineTypes>(
  context: Stored<M>,
  pace: Pace = UNPACED,
): Promise<ReplicatedState<M>> {
  return loadRetained(context, await pace.run(() => context.snapshots.pointer()), pace);
}

/**
 * Loads one snapshot, or the empty state. Yields to the event loop between parts.
 * @throws TenureError `SnapshotGone`, or `MalformedRecord` if it is damaged
 */
export async function loadRetained<M extends MachineTypes>(
  { title, machine, snapshots, clock }: Omit<Stored<M>, 'log'>,
  snapshot: RetainedSnapshot | undefined,
  pace: Pace = UNPACED,
): Promise<ReplicatedState<M>> {
  const replicated = new ReplicatedState(title, machine);
  if (snapshot === undefined) return replicated;
  try {
    for await (const part of fullPartsOf(snapshots, snapshot, pace)) {
      replicated.restore(part);
      await sleep(clock, 0);
    }
    if (replicated.slot !== snapshot.slot) throw new Error(`it has the state of slot ${replicated.slot}`);
  } catch (error) {
    throw asDamage(title, snapshot, error);
  }
  return replicated;
}

function fullPartsOf(snapshots: SnapshotStore, snapshot: RetainedSnapshot, pace: Pace): AsyncIterable<unknown> {
  const load = (stored: RetainedSnapshot) => snapshots.load(stored, pace);
  return snapshot.sources === undefined ? load(snapshot) : expand(load(snapshot), snapshot.sources.map(load));
}

/** Any error of reading a snapshot that is not about a request means that its content is wrong. */
export function asDamage(title: string, { id, slot }: RetainedSnapshot, error: unknown): unknown {
  if (error instanceof TenureError || error instanceof Stopped) return error;
  const message = `Snapshot ${show(id)} of slot ${slot} of ${title} is damaged: ${(error as Error).message}.`;
  return new TenureError('MalformedRecord', message, { details: { snapshot: id } });
}

/**
 * Yields to the event loop after each part, and after each step without one.
 * @throws Stopped
 */
export async function* inTimeSlices(
  parts: Iterable<unknown> | AsyncIterable<unknown>,
  clock: Clock,
  pace: Pace,
): AsyncGenerator<unknown> {
  for await (const part of parts) {
    if (part !== undefined) yield part;
    await pace.run(() => sleep(clock, 0));
  }
}

/**
 * Applies the log up to its end, or up to slot `end`. Resolves with false if the log no longer reaches back
 * to the state.
 */
export async function replay<M extends MachineTypes>(
  { log, clock }: Stored<M>,
  replicated: ReplicatedState<M>,
  pace: Pace,
  end = Number.POSITIVE_INFINITY,
  onApplied: (entry: AppliedEntry<M['command'], M['event']>) => void = () => {},
): Promise<boolean> {
  for (let page = LEAST_PAGE; replicated.slot < end;) {
    const startedAt = clock.now().mono;
    const bytesBefore = replicated.bytes;
    const max = Math.min(page, end - replicated.slot);
    const { slots, lapped, isEnd } = await pace.run(() => log.readOn(replicated.slot + 1, max));
    if (lapped && slots.length === 0) return false;
    let sliceStart = { slot: replicated.slot, bytes: replicated.bytes };
    for (const slot of slots) {
      replicated.apply(slot, onApplied);
      if (
        replicated.slot - sliceStart.slot < TIME_SLICE_SLOTS &&
        replicated.bytes - sliceStart.bytes < TIME_SLICE_BYTES
      )
        continue;
      await sleep(clock, 0);
      sliceStart = { slot: replicated.slot, bytes: replicated.bytes };
    }
    if (isEnd || slots.length === 0) break;
    const fitting = Math.floor((slots.length * PAGE_BYTES) / (replicated.bytes - bytesBefore + 1));
    page = Math.max(LEAST_PAGE, Math.min(MOST_PAGE, 2 * page, fitting));
    const readBytes = slots.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
    await sleep(clock, Math.max(0, startedAt + readBytes / READ_BYTES_PER_MS - clock.now().mono));
  }
  return true;
}
