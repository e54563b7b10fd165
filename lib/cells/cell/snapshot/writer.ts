/**
 * Saves frozen states, each as a delta if the stored snapshots have most of its rows. Rows are recognised by their hashes.
 * A delta builds on the current snapshot's fallback, and the current one becomes its own. So two chains alternate, and share no item.
 * While that would cost too much, a delta builds on the current snapshot instead, and keeps its fallback.
 *
 * A source's rows are written again when it is old or mostly out of date. A source outlives the log, so the gateway
 * verifies its checksum before each delta, and writes a full snapshot if that fails.
 *
 * If more than 1.7 MB have changed since the last snapshot, writing them twice would exceed 15 % of the write units.
 * The delta then builds on the current snapshot, and the fallback stays. It catches up with the next snapshot that is
 * small or full, or once the log has cost 48 times what that adds.
 *
 * The first snapshot, an import, a repair and a restore that accepts a loss write a copy as the fallback. If the
 * pointer names none, the gateway with the lowest id takes a full snapshot at once.
 */
import type { Clock } from '../../../base/clock.js';
import type { MachineTypes } from '../machine.js';
import type { FrozenState, ReplicatedState } from '../state/replicated-state.js';
import type { Pace } from '../writing/pace.js';
import { deltaPartOf, ownRowsOf, rowListOf } from './delta.js';
import { asDamage, inTimeSlices } from './load.js';
import { RowHashes } from './row-hashes.js';
import { isFallbackDue, isWorthKeeping, type LogPosition } from './schedule.js';
import type { Checks, SnapshotPointer, SnapshotSource, SnapshotStore } from './store.js';

/** A start reads this many earlier snapshots at most. The rows of the smallest others are written again. */
const MAX_SOURCES = 8;
/** A source is used while this share of its rows is current, and a delta is written if the sources have this share of the state. */
const MIN_SHARE = 1 / 2;

interface Stores {
  readonly title: string;
  readonly snapshots: SnapshotStore;
  readonly clock: Clock;
}

/** A stored snapshot, and those of its own rows that the state still has. */
interface Candidate {
  readonly source: SnapshotSource;
  readonly hashes: RowHashes;
  readonly isTaken: Uint8Array;
  takenLength: number;
}

/** The rows of a state in one chain. For each, the candidate that has it, and its position there. */
interface Matches {
  readonly candidates: readonly Candidate[];
  readonly owners: (Candidate | undefined)[];
  readonly positions: number[];
}

export class SnapshotWriter {
  /** The own rows of the snapshots of both chains, by id. */
  #known = new Map<string, RowHashes>();

  constructor(private readonly context: Stores) {}

  /**
   * @param current the snapshot that this one replaces
   * @throws TenureError `SnapshotGone` or `MalformedRecord` if a stored snapshot that it would use is damaged
   */
  async save(frozen: FrozenState, current: SnapshotPointer | undefined, checks: Checks, pace: Pace): Promise<void> {
    const { snapshots, clock } = this.context;
    const previous = current && asSource(current);
    const position = { ...frozen.position, ...checks, replaces: previous?.id, fallback: previous };
    const parts = () => inTimeSlices(frozen.parts(), clock, pace);
    if (!frozen.mayBeDelta || snapshots.verify === undefined)
      return void (await snapshots.save(position, parts(), pace));

    const log = { slot: position.slot, bytes: position.logBytes };
    const fallbackChain = await this.#fallbackChain(current, pace);
    // Without a fallback, only a full snapshot can make the current one into one.
    const currentChain = previous && fallbackChain.length > 0 ? [...(current.sources ?? []), previous] : [];
    const onFallback = await this.#matchesIn(fallbackChain, log, pace);
    const onCurrent = await this.#matchesIn(currentChain, log, pace);
    const hashes = await match(parts(), [onFallback, onCurrent]);
    const sizeOn = (matches: Matches) => hashes.length - takenBy(chosen(matches, hashes.length));
    const sizes = { onFallback: sizeOn(onFallback), onCurrent: sizeOn(onCurrent) };
    const keepsFallback = currentChain.length > 0 && !isFallbackDue(current!, sizes, log, snapshots.mostCopiedBytes);
    if (keepsFallback) position.fallback = current!.fallback;

    const [matches, other] = keepsFallback ? [onCurrent, onFallback] : [onFallback, onCurrent];
    const used = chosen(matches, hashes.length);
    // The log no longer has these rows, so damage must be found while a gateway does.
    for (const { source } of used) await snapshots.verify(source, pace);
    const own = used.length > 0 ? new RowHashes() : hashes;
    const delta = { sources: used.map(({ source }) => source) };
    const id = await (used.length > 0
      ? snapshots.save({ ...position, ...delta }, encode(parts(), hashes, matches, used, own), pace)
      : snapshots.save(position, parts(), pace));
    this.#known = new Map([...other.candidates, ...used].map(({ source, hashes }) => [source.id, hashes]));
    this.#known.set(id, own);
  }

  /** The fallback and its sources. Empty if a recovery would not find it, so that a full snapshot starts the chain again. */
  async #fallbackChain(current: SnapshotPointer | undefined, pace: Pace): Promise<SnapshotSource[]> {
    const fallback = current?.fallback;
    if (fallback === undefined) return [];
    const retained = await pace.run(async () => this.context.snapshots.retained?.());
    const found = retained?.find(({ id }) => id === fallback.id);
    return found === undefined ? [] : [...(found.sources ?? []), fallback];
  }

  async #matchesIn(chain: readonly SnapshotSource[], log: LogPosition, pace: Pace): Promise<Matches> {
    const candidates: Candidate[] = [];
    for (const source of chain) {
      if (!isWorthKeeping(source, log)) continue;
      const hashes = this.#known.get(source.id) ?? (await this.#read(source, pace));
      candidates.push({ source, hashes, isTaken: new Uint8Array(hashes.count), takenLength: 0 });
    }
    return { candidates, owners: [], positions: [] };
  }

  /** Needed once for a copy, and for a snapshot that another process has written. */
  async #read(source: SnapshotSource, pace: Pace): Promise<RowHashes> {
    const { title, snapshots, clock } = this.context;
    const hashes = new RowHashes();
    try {
      for await (const part of inTimeSlices(snapshots.load(source, pace), clock, pace))
        for (const row of ownRowsOf(part)) hashes.add(row);
    } catch (error) {
      throw asDamage(title, source, error);
    }
    return hashes;
  }
}

/** Undefined for a snapshot of release 0.2 or 0.3, which has no checksum to verify. */
function asSource(pointer: SnapshotPointer): SnapshotSource | undefined {
  const { id, slot, logBytes, bytes, storedBytes = 0, chunks, checksum } = pointer;
  return checksum === undefined ? undefined : { id, slot, logBytes, bytes, storedBytes, chunks, checksum };
}

/** Looks for each row in each chain. Returns the hashes of all rows. */
async function match(parts: AsyncIterable<unknown>, chains: readonly Matches[]): Promise<RowHashes> {
  const hashes = new RowHashes();
  for await (const part of parts) {
    for (const row of rowListOf(part)?.rows ?? []) {
      const own = hashes.add(row);
      for (const matches of chains) matchRow(matches, hashes, own);
    }
  }
  return hashes;
}

function matchRow({ candidates, owners, positions }: Matches, hashes: RowHashes, row: number): void {
  owners.push(undefined);
  positions.push(0);
  for (const candidate of candidates) {
    const position = candidate.hashes.find(hashes, row);
    if (position === undefined || candidate.isTaken[position]) continue;
    candidate.isTaken[position] = 1;
    candidate.takenLength += hashes.lengthAt(row);
    owners[row] = candidate;
    positions[row] = position;
    return;
  }
}

const takenBy = (used: readonly Candidate[]): number => used.reduce((sum, { takenLength }) => sum + takenLength, 0);

/** Returns none if the snapshot should be a full one. */
function chosen({ candidates }: Matches, stateLength: number): Candidate[] {
  const used = candidates
    .filter(({ takenLength, hashes }) => takenLength > MIN_SHARE * hashes.length)
    .sort((a, b) => b.takenLength - a.takenLength)
    .slice(0, MAX_SOURCES);
  return takenBy(used) > MIN_SHARE * stateLength ? used : [];
}

/** @param own takes the hashes of the rows that the delta stores */
async function* encode(
  parts: AsyncIterable<unknown>,
  hashes: RowHashes,
  { owners, positions }: Matches,
  used: readonly (Candidate | undefined)[],
  own: RowHashes,
): AsyncGenerator<unknown> {
  let row = -1;
  const placeOfNext = () => {
    row += 1;
    const source = used.indexOf(owners[row]);
    if (source >= 0) return [source, positions[row]!] as const;
    own.addFrom(hashes, row);
    return undefined;
  };
  for await (const part of parts) {
    const list = rowListOf(part);
    yield list === undefined ? part : deltaPartOf(list, placeOfNext);
  }
}

/**
 * Saves a full snapshot and its copy in place of the current one, which may be damaged. The state may change meanwhile.
 * @param isRepair see {@link SnapshotStore.save}
 */
export async function saveState<M extends MachineTypes>(
  { snapshots, clock }: Omit<Stores, 'title'>,
  replicated: ReplicatedState<M>,
  pace: Pace,
  isRepair: boolean,
  checks: Checks = {},
): Promise<void> {
  const frozen = replicated.freeze();
  try {
    await snapshots.save({ ...frozen.position, ...checks }, inTimeSlices(frozen.parts(), clock, pace), pace, isRepair);
  } finally {
    frozen.release();
  }
}
