/**
 * Takes snapshots, and deletes old ones. Any gateway can take one: it freezes the state that it serves from, makes sure of it,
 * and saves it. If it finds damage in the table, it saves a full snapshot that depends on nothing there.
 */
import { advisedForCell } from '../../../base/advised-command.js';
import { sleep } from '../../../base/clock.js';
import { TenureError } from '../../../base/errors.js';
import type { ReadonlyLatch } from '../../../base/latch.js';
import { Broadcast, WakeUp } from '../../../base/wake-up.js';
import { PARTITION_WRITE_UNITS } from '../../../log/store.js';
import type { CellContext } from '../context.js';
import type { MachineTypes } from '../machine.js';
import { isDamage, repaired } from '../recovery/recovery.js';
import { type Replica, reportRecoverable } from '../state/replica.js';
import { Background, reportingFailure, snapshotSchedule } from '../writing/background.js';
import { type Pace, UNPACED } from '../writing/pace.js';
import type { Pacer } from '../writing/pacing.js';
import { checkState, hashOfParts, isCheckDue, isConfirmed, uncheckedAfter } from './check.js';
import { inTimeSlices } from './load.js';
import { isSnapshotDue, sizesOf } from './schedule.js';
import type { SnapshotPointer } from './store.js';
import { SnapshotWriter, saveState } from './writer.js';

/** When the log since the last snapshot fills this share of the ring, the next one goes before the clients' large writes. */
const OVERDUE = 7 / 8;
/**
 * A gateway's batches are then this far apart, so that it takes 20 minutes to fill the ring. The gap grows as the room
 * shrinks, and under a low limit, which slows the snapshot down.
 */
const OVERDUE_GAP_MS = 40;

/** The cell's single items are checked this often, in leases. */
const AUDIT_LEASES = 3;

export interface SnapshotHealth {
  /** The last slot that a snapshot covers. */
  readonly snapshotSlot: number;
  /** Undefined without a snapshot. For one of release 0.2 or 0.3, it counts from when this gateway learned of it. */
  readonly snapshotAgeMs: number | undefined;
  /** The number of this gateway's snapshots that have failed, or had to repair damage, and of their failed requests, since it last loaded. */
  readonly snapshotFailures: number;
  /** The number of slots that can be written before writes wait for a snapshot. */
  readonly ringRoom: number;
  readonly ring: number;
}

export class Snapshotter<M extends MachineTypes> {
  /** The latest snapshot known to this gateway. */
  #last: SnapshotPointer | undefined;
  /** Set while writes wait for a snapshot. */
  readonly #needed = new WakeUp();
  /** Notified whenever this gateway has taken one. */
  readonly #taken = new Broadcast();
  #isSweepDue = false;
  /** Why the next snapshot must repair the cell, if it must. */
  #damage: string | undefined;
  #failures = 0;
  #overdueAfter: number | undefined;
  readonly #writer: SnapshotWriter;

  constructor(
    private readonly context: CellContext<M>,
    private readonly replica: Replica<M>,
    private readonly pacer: Pacer,
    loaded?: SnapshotPointer,
  ) {
    this.#writer = new SnapshotWriter(context);
    this.#learn(loaded);
  }

  get health(): SnapshotHealth {
    const { clock, log } = this.context;
    const snapshotAgeMs = this.#last && Math.max(0, clock.now().wall - this.#last.at!);
    const ringRoom = Math.max(0, this.covered + log.ring - this.replica.replicated.slot);
    return { snapshotSlot: this.covered, snapshotAgeMs, snapshotFailures: this.#failures, ringRoom, ring: log.ring };
  }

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
    if (this.#overdueAfter !== this.covered) this.#needed.set(); // another gateway may have taken it already
    this.#overdueAfter = this.covered;
    return OVERDUE_GAP_MS * (((1 - OVERDUE) * ring) / room) * (PARTITION_WRITE_UNITS / this.pacer.limit);
  }

  /** Waits until the slot can be written, by this gateway's snapshot or by another's. */
  async makeRoom(slot: number, stop: ReadonlyLatch): Promise<void> {
    const { clock, timings } = this.context;
    while (!stop.isSet) {
      await this.#readPointer();
      if (this.hasRoom(slot)) return;
      this.#needed.set();
      await sleep(clock, timings.leaseMs / 10, stop, this.#taken.next);
    }
  }

  /**
   * Checks once per lease whether a snapshot is due.
   * @param isFirst whether this is the gateway with the lowest id, which normally takes the snapshots
   * @param ownId returns this gateway's id
   * @throws TenureError `StateDiverged`, after which the state must be reloaded
   */
  async run(stop: ReadonlyLatch, isFirst: () => boolean, ownId: () => number): Promise<void> {
    const { clock, timings } = this.context;
    // A request that fails is retried without end, so the snapshot itself would never count as failed.
    const report = (error: TenureError) => {
      this.#failures += 1;
      this.context.report(error);
    };
    const newPace = () => {
      const uncovered = () => this.replica.replicated.slot - this.covered;
      const lag = snapshotSchedule(this.context.log.ring, uncovered, sizesOf(this.#last).storedBytes);
      return new Background({ ...this.context, report }, this.pacer, stop, () => this.#isOverdue(), lag);
    };
    let dueAfter: number | undefined;
    for (let round = 0; !stop.isSet; round += 1) {
      await sleep(clock, timings.leaseMs, stop, this.#needed);
      this.#needed.clear();
      if (this.context.relay?.isRelaying) continue;
      try {
        if (round % AUDIT_LEASES === 0 && !stop.isSet) await this.#audit();
        if (stop.isSet || !this.#isDue(isFirst())) continue;
        const base = await this.#readPointer();
        if (!this.#isDue(isFirst())) continue;
        // The others step in only if the same snapshot is due at two checks in a row, and nobody is taking it.
        const isMine = isFirst() || dueAfter === this.covered;
        dueAfter = this.#isAnotherSaving() ? undefined : this.covered;
        if (isMine && dueAfter !== undefined) await this.#take(base, ownId(), newPace(), stop);
      } catch (error) {
        reportRecoverable(this.context, error);
      }
    }
  }

  /** A gateway that relays takes no snapshots, or is stuck in one, but must learn of the others' to keep writing. */
  async followWhileRelaying(stop: ReadonlyLatch): Promise<void> {
    const { clock, timings, relay } = this.context;
    while (!stop.isSet && relay !== undefined) {
      await sleep(clock, timings.leaseMs, stop);
      if (relay.isRelaying) await this.#readPointer().catch((error) => reportRecoverable(this.context, error));
    }
  }

  /** Deletes the snapshots that this gateway's new ones have made useless. It takes as long as writing them did. */
  async sweep(stop: ReadonlyLatch, pace: Pace): Promise<void> {
    const { clock, timings, snapshots } = this.context;
    while (!stop.isSet && snapshots.sweep !== undefined) {
      await sleep(clock, timings.leaseMs, stop, this.#taken.next);
      if (!this.#isSweepDue) continue;
      this.#isSweepDue = false;
      await reportingFailure(this.context, () => snapshots.sweep?.(pace));
    }
  }

  #isDue(isFirst: boolean): boolean {
    // The others do not add a fallback: a first gateway of an earlier release would drop it with each of its snapshots.
    if (this.#damage !== undefined || (isFirst && this.#lacksFallback())) return true;
    return isSnapshotDue(this.#last, this.replica.replicated, this.context.log.ring, isFirst);
  }

  #lacksFallback(): boolean {
    return (
      this.#last !== undefined && this.#last.fallback === undefined && this.context.snapshots.retained !== undefined
    );
  }

  #isOverdue(): boolean {
    return this.replica.replicated.slot - this.covered > OVERDUE * this.context.log.ring;
  }

  /** A gateway that takes a snapshot says so in its batches, which stop when the ring is full. */
  #isAnotherSaving(): boolean {
    const { clock, timings } = this.context;
    return clock.now().mono - this.pacer.otherSavingAt < timings.leaseMs;
  }

  /** A pointer that is ahead of the log must not let the ring wrap. */
  #learn(pointer: SnapshotPointer | undefined): void {
    if (pointer === undefined || pointer.id === this.#last?.id) return;
    if (pointer.slot < this.covered || pointer.slot > this.replica.replicated.slot) return;
    this.#last = { ...pointer, at: pointer.at ?? this.context.clock.now().wall };
    this.#damage = undefined; // the next audit finds what another gateway's snapshot has not repaired
  }

  async #readPointer(pace: Pace = UNPACED): Promise<SnapshotPointer | undefined> {
    try {
      const pointer = await pace.run(() => (this.context.relay ?? this.context.snapshots).pointer());
      this.#learn(pointer);
      return pointer;
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.#damage = error.message;
      return undefined;
    }
  }

  async #audit(): Promise<void> {
    const { audit, title } = this.context;
    if (audit === undefined) return;
    const { covered, replica } = this;
    const { pointer, damage } = await audit();
    const { slot = 0 } = pointer ?? {};
    if (slot > replica.replicated.slot) await replica.catchUp();
    this.#learn(pointer);
    const isWrong = slot < covered || (slot > replica.replicated.slot && replica.hasLease());
    this.#damage =
      damage ?? (isWrong ? `The item "snapshot" of ${title} is missing, or names the wrong snapshot.` : undefined);
  }

  async #take(base: SnapshotPointer | undefined, ownId: number, pace: Pace, stop: ReadonlyLatch): Promise<void> {
    const { report, title } = this.context;
    const { replicated } = this.replica;
    const { slot } = replicated;
    this.pacer.isSaving = true;
    let damage = this.#damage;
    try {
      if (damage === undefined) {
        await this.#saveIfSound(base, ownId, pace, stop).catch((error) => {
          if (!isDamage(error)) throw error;
          damage = error.message;
        });
        // Another gateway's snapshot may have replaced the one that was being read, and let the ring wrap.
        const isReplaced = (await this.#readPointer(pace))?.id !== base?.id || (base?.slot ?? 0) >= slot;
        damage = isReplaced ? undefined : (damage ?? `The log of ${title} has a gap after slot ${base?.slot ?? 0}.`);
      }
      if (damage !== undefined) {
        this.#failures += 1;
        report(repaired(`${damage} This gateway is writing a new snapshot from memory.`));
        const isRepair = this.replica.hasLease() || this.#damage !== undefined;
        await saveState(this.context, replicated, pace, isRepair, uncheckedAfter(this.#last));
        this.#damage = undefined;
        await this.#readPointer(pace);
      }
    } catch (error) {
      this.#failures += Number(damage === undefined);
      throw error;
    } finally {
      this.pacer.isSaving = false;
      this.#isSweepDue = true;
    }
    this.#taken.notify();
  }

  /** Saves nothing if the state needs a check, and the log does not lead to it. */
  async #saveIfSound(base: SnapshotPointer | undefined, ownId: number, pace: Pace, stop: ReadonlyLatch): Promise<void> {
    const { snapshotThread, clock, timings, title } = this.context;
    const { replicated } = this.replica;
    const end = replicated.slot;
    if (end <= (base?.slot ?? 0)) return;
    const frozen = replicated.freeze();
    try {
      const mustGiveUp = () => stop.isSet || !this.hasRoom(replicated.slot + 1);
      const mayTrust = replicated.isIntact && !isCheckDue(base);
      if (mayTrust && (await isConfirmed(replicated.gateways, ownId, { clock, ...timings }, mustGiveUp)))
        return await this.#writer.save(frozen, base, uncheckedAfter(base), pace);
      const state = { end, hash: await hashOfParts(inTimeSlices(frozen.parts(), clock, pace)) };
      const inProcess = () => checkState(this.context, state, pace);
      const verdict = await (snapshotThread?.(state, pace, stop, inProcess) ?? inProcess());
      if (verdict === 'different') throw differs(title, end);
      if (verdict === 'same') await this.#writer.save(frozen, base, {}, pace);
    } finally {
      frozen.release();
    }
  }
}

const differs = (title: string, slot: number): TenureError =>
  new TenureError(
    'StateDiverged',
    `This gateway's state after slot ${slot} of ${title} differs from the one that the snapshot and the log lead to, so it is ` +
      'loading that one. This is a bug, or faulty memory here or at the gateway that took the snapshot: please report it. The last ' +
      `snapshot that passed this check is kept, and ${advisedForCell('history')} lists it.`,
    { details: { slot } },
  );
