/** When this gateway makes a snapshot: before the log has grown long for a gateway that starts, and before it has no room left. */
import { sleep } from '../../base/clock.js';
import type { Once } from '../../base/latch.js';
import type { CellContext } from '../context.js';
import { type Replica, reportPassing } from '../replica.js';
import { Fold } from '../replicated-state.js';
import type { Pointer } from './store.js';

/** A log that is shorter than this is not worth a snapshot. */
const LEAST_BYTES = 1_000_000;
const LEAST_SLOTS = 1_000;
/** The log may grow to so many times the size of the last snapshot. */
const GROWTH = 4;
/** However small a slot is, a gateway that starts needs as long for it as for so much of a snapshot. */
const SLOT_BYTES = 10_000;

export class Snapshotter<State, Command, Result, Event> {
  /** The last snapshot that this gateway knows of. */
  #last: Pointer | undefined;
  #making: Promise<void> | undefined;

  constructor(
    private readonly context: CellContext<State, Command, Result, Event>,
    private readonly replica: Replica<State, Command, Result, Event>,
  ) {}

  /**
   * Whether this slot may be written: what stood in its place a lap before is in a snapshot. The snapshot itself says so, and no command in
   * the log: a log without room could not take that command.
   */
  hasRoom(slot: number): boolean {
    return slot - this.context.log.ring <= (this.#last?.slot ?? 0);
  }

  /** Resolves when this slot has room. */
  async makeRoom(slot: number, stop: Once): Promise<void> {
    const { snapshots, clock, timings } = this.context;
    this.#last = await snapshots.pointer();
    while (!this.hasRoom(slot) && !stop.isSet) {
      await this.#make(stop);
      if (!this.hasRoom(slot)) await sleep(clock, timings.leaseMs / 10, stop);
    }
  }

  /** Looks now and then whether one is due. @param isFirst whether this gateway is the one that makes them, while it is well */
  async run(stop: Once, isFirst: () => boolean): Promise<void> {
    const { clock, timings, snapshots } = this.context;
    while (!stop.isSet) {
      await sleep(clock, timings.leaseMs, stop);
      if (stop.isSet || !this.#isDue(isFirst() ? 1 : 2)) continue;
      try {
        const before = this.#last?.slot;
        this.#last = await snapshots.pointer();
        // While very much is written, one is due at each look. The others leave that to the first for as long as it makes them.
        const isLeft = !isFirst() && this.#last?.slot !== before;
        if (!isLeft && this.#isDue(isFirst() ? 1 : 2)) await this.#make(stop);
      } catch (error) {
        reportPassing(this.context, error);
      }
    }
  }

  /** @param patience how many times as long as it needs to be the log may grow: another gateway should have made the snapshot */
  #isDue(patience: number): boolean {
    const { slot = 0, logBytes = 0, bytes = 0 } = this.#last ?? {};
    const { fold } = this.replica;
    const most = GROWTH * bytes;
    const mostSlots = Math.min(Math.max(LEAST_SLOTS, most / SLOT_BYTES), this.context.log.ring / 4);
    return fold.bytes - logBytes > patience * Math.max(LEAST_BYTES, most) || fold.slot - slot > patience * mostSlots;
  }

  #make(stop: Once): Promise<void> {
    const { slot } = this.replica.fold;
    const here = () => makeSnapshot(this.context, slot);
    this.#making ??= (this.context.snapshotThread?.(slot, stop, here) ?? here())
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

/** How many slots are read at a time. */
const PAGE = 16;

/** The state of the last snapshot; an empty one if there is none. Clients are served between two parts. */
export async function lastSnapshot<S, C, R, E>(context: Stored<S, C, R, E>): Promise<Fold<S, C, R, E>> {
  const { title, machine, snapshots, clock } = context;
  const fold = new Fold(title, machine);
  const pointer = await snapshots.pointer();
  if (pointer === undefined) return fold;
  for await (const part of snapshots.load(pointer)) {
    fold.restore(part);
    await sleep(clock, 0);
  }
  return fold;
}

/**
 * Saves the state after this slot. Resolves with the present snapshot, which may be another gateway's by now.
 * @param end a slot that was written. It does not move: a log that is written to without a pause would never be read to its end
 */
export async function makeSnapshot<S, C, R, E>(context: Stored<S, C, R, E>, end: number): Promise<Pointer | undefined> {
  const { log, snapshots, clock } = context;
  const fold = await lastSnapshot(context);
  const from = fold.slot;
  while (fold.slot < end) {
    const { slots, lapped } = await log.readOn(fold.slot + 1, PAGE);
    if (lapped) return snapshots.pointer(); // a newer snapshot has let the log go on
    if (slots.length === 0) break;
    for (const slot of slots) {
      fold.apply(slot, () => {});
      await sleep(clock, 0);
    }
  }
  const at = { slot: fold.slot, logBytes: fold.bytes };
  if (fold.slot > from) await snapshots.save(at, unhurried(fold.save()));
  return snapshots.pointer();

  async function* unhurried(parts: Iterable<unknown>) {
    for (const part of parts) {
      yield part;
      await sleep(clock, 0);
    }
  }
}
