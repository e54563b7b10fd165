/**
 * Takes snapshots, which bound the replay at startup and let the ring reuse its slots. Any gateway can take one: it
 * loads the previous snapshot into a separate state, applies the log to it, and saves the result.
 */
import { sleep } from '../../base/clock.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import type { CellContext } from '../context.js';
import { type Replica, reportRecoverable } from '../replica.js';
import { ReplicatedState } from '../replicated-state.js';
import type { SnapshotPointer } from './store.js';

/** No snapshot is taken for a shorter log. */
const MIN_BYTES = 1_000_000;
const MIN_SLOTS = 1_000;
/** A snapshot is due when the log since the last one is this many times its size. */
const GROWTH = 4;
/** Replaying even a tiny slot takes as long as loading this many bytes of a snapshot. */
const SLOT_BYTES = 10_000;

export class Snapshotter<State, Command, Result, Event> {
  /** The latest snapshot known to this gateway. */
  #last: SnapshotPointer | undefined;
  #making: Promise<void> | undefined;

  constructor(
    private readonly context: CellContext<State, Command, Result, Event>,
    private readonly replica: Replica<State, Command, Result, Event>,
  ) {}

  /**
   * Whether a snapshot covers the slot that this one would overwrite. The snapshot pointer is the authority, and not a
   * log entry, because a full log could not accept that entry.
   */
  hasRoom(slot: number): boolean {
    return slot - this.context.log.ring <= (this.#last?.slot ?? 0);
  }

  /** Takes snapshots until the slot can be written. */
  async makeRoom(slot: number, stop: ReadonlyLatch): Promise<void> {
    const { snapshots, clock, timings } = this.context;
    this.#last = await snapshots.pointer();
    while (!this.hasRoom(slot) && !stop.isSet) {
      await this.#make(stop);
      if (!this.hasRoom(slot)) await sleep(clock, timings.leaseMs / 10, stop);
    }
  }

  /**
   * Checks once per lease whether a snapshot is due.
   * @param isFirst whether this is the gateway with the lowest id, which normally takes the snapshots
   */
  async run(stop: ReadonlyLatch, isFirst: () => boolean): Promise<void> {
    const { clock, timings, snapshots } = this.context;
    while (!stop.isSet) {
      await sleep(clock, timings.leaseMs, stop);
      if (stop.isSet || !this.#isDue(isFirst() ? 1 : 2)) continue;
      try {
        const before = this.#last?.slot;
        this.#last = await snapshots.pointer();
        // Under heavy load a snapshot is always due. The others stay out of it as long as the first gateway keeps
        // taking them.
        const isHandled = !isFirst() && this.#last?.slot !== before;
        if (!isHandled && this.#isDue(isFirst() ? 1 : 2)) await this.#make(stop);
      } catch (error) {
        reportRecoverable(this.context, error);
      }
    }
  }

  /** @param slack multiplies the thresholds, so that other gateways step in only if the first one does not */
  #isDue(slack: number): boolean {
    const { slot = 0, logBytes = 0, bytes = 0 } = this.#last ?? {};
    const { replicated } = this.replica;
    const maxBytes = GROWTH * bytes;
    const maxSlots = Math.min(Math.max(MIN_SLOTS, maxBytes / SLOT_BYTES), this.context.log.ring / 4);
    return (
      replicated.bytes - logBytes > slack * Math.max(MIN_BYTES, maxBytes) || replicated.slot - slot > slack * maxSlots
    );
  }

  #make(stop: ReadonlyLatch): Promise<void> {
    const { slot } = this.replica.replicated;
    const inProcess = () => makeSnapshot(this.context, slot);
    this.#making ??= (this.context.snapshotThread?.(slot, stop, inProcess) ?? inProcess())
      .then((pointer) => {
        this.#last = pointer;
      })
      .finally(() => {
        this.#making = undefined;
      });
    return this.#making;
  }
}

type Stored<S, C, R, E> = Pick<CellContext<S, C, R, E>, 'title' | 'machine' | 'log' | 'snapshots' | 'clock'>;

/** Slots per read. */
const PAGE = 16;

/** Loads the latest snapshot, or an empty state if there is none. Yields to the event loop between parts. */
export async function loadSnapshot<S, C, R, E>(context: Stored<S, C, R, E>): Promise<ReplicatedState<S, C, R, E>> {
  const { title, machine, snapshots, clock } = context;
  const replicated = new ReplicatedState(title, machine);
  const pointer = await snapshots.pointer();
  if (pointer === undefined) return replicated;
  for await (const part of snapshots.load(pointer)) {
    replicated.restore(part);
    await sleep(clock, 0);
  }
  return replicated;
}

/**
 * Saves the state as of slot `end`. Resolves with the current snapshot, which may by then be another gateway's.
 * @param end a written slot. It is fixed, because the end of a busy log would never be reached
 */
export async function makeSnapshot<S, C, R, E>(
  context: Stored<S, C, R, E>,
  end: number,
): Promise<SnapshotPointer | undefined> {
  const { log, snapshots, clock } = context;
  const replicated = await loadSnapshot(context);
  const from = replicated.slot;
  while (replicated.slot < end) {
    const { slots, lapped } = await log.readOn(replicated.slot + 1, PAGE);
    if (lapped) return snapshots.pointer(); // a newer snapshot let the ring wrap
    if (slots.length === 0) break;
    for (const slot of slots) {
      replicated.apply(slot, () => {});
      await sleep(clock, 0);
    }
  }
  const at = { slot: replicated.slot, logBytes: replicated.bytes };
  if (replicated.slot > from) await snapshots.save(at, yielding(replicated.save()));
  return snapshots.pointer();

  async function* yielding(parts: Iterable<unknown>) {
    for (const part of parts) {
      yield part;
      await sleep(clock, 0);
    }
  }
}
