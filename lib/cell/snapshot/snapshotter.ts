/**
 * Takes snapshots, and deletes old ones. Any gateway can take one: it loads the previous snapshot into a separate state,
 * applies the log to it, and saves the result.
 */
import { sleep } from '../../base/clock.js';
import { Latch, type ReadonlyLatch } from '../../base/latch.js';
import { PARTITION_WRITE_UNITS } from '../../log/store.js';
import { Background, reportingFailure } from '../background.js';
import type { CellContext } from '../context.js';
import type { Pace } from '../pace.js';
import type { Pacer } from '../pacing.js';
import { type Replica, reportRecoverable } from '../replica.js';
import { loadSnapshot, replay, type Stored } from './load.js';
import { isSnapshotDue } from './schedule.js';
import type { SnapshotPointer } from './store.js';

/** When the log since the last snapshot fills this share of the ring, the next one goes before the clients' large writes. */
const OVERDUE = 7 / 8;
/**
 * A gateway's batches are then this far apart, so that it takes 20 minutes to fill the ring. The gap grows as the room
 * shrinks, and under a low limit, which slows the snapshot down.
 */
const OVERDUE_GAP_MS = 40;

export class Snapshotter<State, Command, Result, Event> {
  /** The latest snapshot known to this gateway. */
  #last: SnapshotPointer | undefined;
  /** Set while writes wait for a snapshot. */
  #needed = new Latch();
  /** Set, and replaced, whenever this gateway has taken one. */
  #taken = new Latch();
  #isSweepDue = false;

  constructor(
    private readonly context: CellContext<State, Command, Result, Event>,
    private readonly replica: Replica<State, Command, Result, Event>,
    private readonly pacer: Pacer,
  ) {}

  /** The last slot that a snapshot is known to cover. */
  get covered(): number {
    return this.#last?.slot ?? 0;
  }

  /**
   * Whether a snapshot covers the slot that this one would overwrite. The snapshot pointer is the authority, and not a
   * log entry, because a full log could not accept that entry.
   */
  hasRoom(slot: number): boolean {
    return slot - this.context.log.ring <= this.covered;
  }

  /** The least time between two batches, so that the ring does not fill up before a late snapshot is done. */
  get gapMs(): number {
    const { ring } = this.context.log;
    const room = this.covered + ring - this.replica.replicated.slot;
    if (!this.#isOverdue() || room <= 0) return 0;
    return OVERDUE_GAP_MS * (((1 - OVERDUE) * ring) / room) * (PARTITION_WRITE_UNITS / this.pacer.limit);
  }

  /** Waits until the slot can be written, by this gateway's snapshot or by another's. */
  async makeRoom(slot: number, stop: ReadonlyLatch): Promise<void> {
    const { snapshots, clock, timings } = this.context;
    while (!stop.isSet) {
      this.#learn(await snapshots.pointer());
      if (this.hasRoom(slot)) return;
      this.#needed.set();
      await sleep(clock, timings.leaseMs / 10, stop, this.#taken);
    }
  }

  /**
   * Checks once per lease whether a snapshot is due.
   * @param isFirst whether this is the gateway with the lowest id, which normally takes the snapshots
   */
  async run(stop: ReadonlyLatch, isFirst: () => boolean): Promise<void> {
    const { clock, timings, snapshots } = this.context;
    const pace = new Background(this.context, this.pacer, stop, () => this.#isOverdue());
    for (let dueAfter: number | undefined; !stop.isSet; ) {
      await sleep(clock, timings.leaseMs, stop, this.#needed);
      this.#needed = new Latch();
      if (stop.isSet || !this.#isDue(isFirst())) continue;
      try {
        this.#learn(await snapshots.pointer());
        if (!this.#isDue(isFirst())) continue;
        // The others step in only if the same snapshot is due at two checks in a row, and nobody is taking it.
        const isMine = isFirst() || dueAfter === this.covered;
        dueAfter = this.#isAnotherSaving() ? undefined : this.covered;
        if (isMine && dueAfter !== undefined) await this.#take(pace, stop);
      } catch (error) {
        reportRecoverable(this.context, error);
      }
    }
  }

  /** Deletes the snapshots that this gateway's new ones have made useless. It takes as long as writing them did. */
  async sweep(stop: ReadonlyLatch, pace: Pace): Promise<void> {
    const { clock, timings, snapshots } = this.context;
    while (!stop.isSet && snapshots.sweep !== undefined) {
      await sleep(clock, timings.leaseMs, stop, this.#taken);
      if (!this.#isSweepDue) continue;
      this.#isSweepDue = false;
      await reportingFailure(this.context, () => snapshots.sweep?.(pace));
    }
  }

  #isDue(isFirst: boolean): boolean {
    return isSnapshotDue(this.#last, this.replica.replicated, this.context.log.ring, isFirst);
  }

  #isOverdue(): boolean {
    return this.replica.replicated.slot - this.covered > OVERDUE * this.context.log.ring;
  }

  /** A gateway that takes a snapshot says so in its batches, which stop when the ring is full. */
  #isAnotherSaving(): boolean {
    const { clock, timings } = this.context;
    return clock.now().mono - this.pacer.otherSavingAt < timings.leaseMs;
  }

  #learn(pointer: SnapshotPointer | undefined): void {
    if (pointer !== undefined && pointer.slot >= this.covered) this.#last = pointer;
  }

  async #take(pace: Pace, stop: ReadonlyLatch): Promise<void> {
    const { snapshots, snapshotThread } = this.context;
    const { slot } = this.replica.replicated;
    const inProcess = () => makeSnapshot(this.context, slot, pace);
    this.pacer.isSaving = true;
    try {
      await (snapshotThread?.(slot, pace, stop, inProcess) ?? inProcess());
    } finally {
      this.pacer.isSaving = false;
      this.#isSweepDue = true;
    }
    this.#learn(await pace.run(() => snapshots.pointer()));
    this.#taken.set();
    this.#taken = new Latch();
  }
}

/**
 * Saves the state as of slot `end`, unless a newer snapshot has let the ring wrap.
 * @param end a written slot. It is fixed, because the end of a busy log would never be reached
 */
export async function makeSnapshot<S, C, R, E>(context: Stored<S, C, R, E>, end: number, pace: Pace): Promise<void> {
  const { snapshots, clock } = context;
  const replicated = await loadSnapshot(context, pace);
  const from = replicated.slot;
  if (!(await replay(context, replicated, pace, end))) return;
  const at = { slot: replicated.slot, logBytes: replicated.bytes, at: replicated.at };
  if (replicated.slot > from) await snapshots.save(at, yielding(replicated.save()), pace);

  async function* yielding(parts: Iterable<unknown>) {
    for (const part of parts) {
      yield part;
      await sleep(clock, 0);
    }
  }
}
