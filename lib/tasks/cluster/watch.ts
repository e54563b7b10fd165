/**
 * Follows the membership log: yields the current members, then every change once and in order. A watcher never writes.
 */

import { sleep } from '../../base/clock.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { retry } from '../../base/retry.js';
import { asTenureError } from '../../candidate/request.js';
import { findNewest, slotState } from '../../log/ring.js';
import { type Change, CURSOR_STRIDE, changesIn, cursorAfter } from './changes.js';
import { type ClusterContext, outageWarningOf } from './context.js';
import { isSame, type LoggedState } from './member.js';
import type { Presence } from './presence.js';

/** A change yielded by `Cluster.watch`. */
export interface MemberChange extends Change {
  /**
   * The position after this change; pass it as `from` to resume. Among the changes of a snapshot, only the last has
   * one.
   */
  readonly cursor: number | undefined;
  /**
   * True if the watcher fell behind by more than the log retains (4,096 slots). The change then comes from a snapshot,
   * and members that joined and left in between are missing. After `from`, all current members are yielded as `joined`,
   * and any other member that you know of has left.
   */
  readonly gap: boolean;
}

/** The members as of one slot, by incarnation, each with the last slot that mentions it. */
interface Snapshot {
  readonly slot: number;
  readonly members: ReadonlyMap<string, KnownMember>;
}

type KnownMember = Omit<LoggedState, 'left'>;

/** The cursor after the last change of this slot. */
const after = (slot: number): number => (slot + 1) * CURSOR_STRIDE;

/** The members at the end of the log: their recorded states, plus the last slots, which may not be recorded yet. */
export async function snapshotOf({ log, store, name }: ClusterContext): Promise<Snapshot> {
  let slot = await findNewest(log.ring, async (index) => (await log.read(index + 1))?.slot);
  let last = slot === 0 ? undefined : await log.read(slot);
  const { entries } = await store.list();
  const recorded = new Map(entries.flatMap(({ incarnation, logged }) => (logged ? [[incarnation, logged]] : [])));
  // The log may have grown meanwhile. A cursor behind the items would yield their changes twice.
  const end = Math.max(...[...recorded.values()].map((logged) => logged.slot));
  for (; ; slot += 1) {
    if (last?.slot === slot) {
      for (const { what, member } of changesIn(name, last)) {
        const isRecorded = (recorded.get(member.incarnation)?.slot ?? 0) >= slot;
        if (!isRecorded) recorded.set(member.incarnation, { slot, member, left: what === 'left' });
      }
    }
    last = slot < end ? await log.read(slot + 1) : undefined;
    if (last?.slot !== slot + 1) return { slot, members: new Map([...recorded].filter(([, { left }]) => !left)) };
  }
}

export class Watcher {
  /** Called before a slot or a snapshot is yielded. It gets the changes only of a slot that has just been written. */
  onSlot: ((slot: number, changes?: readonly Change[]) => void) | undefined;
  /** The members yielded so far that have not left, by incarnation. */
  readonly #known = new Map<string, KnownMember>();
  /** Whether `#known` has every member, so that no other can change or leave. */
  #isComplete = false;
  #hasRead = false;
  /** Whether a resumed watch has a gap that no change has reported yet, because the cluster was empty. */
  #hasUnreportedGap = false;

  constructor(
    private readonly context: ClusterContext,
    private readonly stop: ReadonlyLatch,
    private readonly presence?: Presence,
    private readonly snapshot = () => snapshotOf(context),
  ) {}

  /** @param from the cursor of the last handled change. Default: start with the current members */
  async *watch(from: number | undefined): AsyncGenerator<MemberChange, void, undefined> {
    const { clock, pollMs, wakeUps } = this.context;
    let cursor = from;
    let woken = wakeUps.next;
    let atEndAt = Number.NEGATIVE_INFINITY;
    if (from !== undefined && !(await this.#readWithRetry(() => this.#isOfThisLog(from)))) cursor = undefined;
    while (!this.stop.isSet) {
      if (cursor === undefined) {
        const snapshot = await this.#readWithRetry(this.snapshot);
        if (snapshot === undefined) return;
        this.#hasUnreportedGap ||= from !== undefined && !this.#isComplete;
        this.onSlot?.(snapshot.slot);
        yield* this.#diffSnapshot(snapshot, from !== undefined || this.#isComplete);
        this.#isComplete = true;
        cursor = after(snapshot.slot);
        continue;
      }
      const slot = Math.max(1, Math.floor(cursor / CURSOR_STRIDE));
      const eventual = !woken.isSet; // a replica may lack the slot that a datagram has announced
      const next = wakeUps.next;
      const changes = await this.#readWithRetry(() => this.#read(slot, eventual));
      if (changes === 'lapped') cursor = undefined;
      else if (changes === 'not yet' || changes === undefined) {
        if (changes === 'not yet') this.presence?.checkLog();
        atEndAt = clock.now().mono;
        woken = next;
        await sleep(clock, pollMs, this.stop, woken);
      } else {
        this.onSlot?.(slot, clock.now().mono - atEndAt < 2 * pollMs ? changes : undefined);
        yield* this.#unseenChanges(slot, changes, cursor % CURSOR_STRIDE);
        cursor = after(slot);
      }
    }
  }

  async #read(slot: number, eventual: boolean): Promise<readonly Change[] | 'not yet' | 'lapped'> {
    const { log, name } = this.context;
    const found = await log.read(slot, { eventual });
    const is = slotState(slot, found?.slot);
    return is === 'there' ? changesIn(name, found!) : is;
  }

  /** False for a cursor ahead of the log, after the table was restored or recreated. Such a watch would never yield. */
  async #isOfThisLog(from: number): Promise<boolean> {
    const before = Math.floor(from / CURSOR_STRIDE) - 1;
    return before < 1 || slotState(before, (await this.context.log.read(before))?.slot) !== 'not yet';
  }

  /** Yields the slot's changes from this index on, skipping those already known. */
  *#unseenChanges(slot: number, changes: readonly Change[], from: number): Generator<MemberChange> {
    for (const [index, change] of changes.entries()) {
      const { what, member } = change;
      const known = this.#known.get(member.incarnation);
      const isNew = known === undefined ? what === 'joined' || !this.#isComplete : slot > known.slot;
      if (index >= from && isNew) yield this.#track(slot, change, cursorAfter(slot, index), this.#hasUnreportedGap);
    }
  }

  /** Yields the difference between the known members and the snapshot. */
  *#diffSnapshot({ slot, members }: Snapshot, gap: boolean): Generator<MemberChange> {
    const gone = [...this.#known.values()].filter(({ member }) => !members.has(member.incarnation));
    const changes = gone.map(({ member }): Change => ({ what: 'left', member }));
    for (const { member } of members.values()) {
      const known = this.#known.get(member.incarnation)?.member;
      if (known === undefined) changes.push({ what: 'joined', member });
      else if (!isSame(known, member)) changes.push({ what: 'changed', member });
    }
    for (const [index, change] of changes.entries()) {
      const seenAt = members.get(change.member.incarnation)?.slot ?? slot;
      yield this.#track(seenAt, change, index === changes.length - 1 ? after(slot) : undefined, gap);
    }
  }

  #track(slot: number, change: Change, cursor: number | undefined, gap: boolean): MemberChange {
    const { what, member } = change;
    if (what === 'left') this.#known.delete(member.incarnation);
    else this.#known.set(member.incarnation, { slot, member });
    this.#hasUnreportedGap = false;
    return { ...change, cursor, gap };
  }

  /**
   * Retries a read until it succeeds, emitting each failure as an `error` event. Undefined if stopped first.
   * @throws TenureError a permanent failure before the first successful read
   */
  #readWithRetry<T>(read: () => Promise<T>): Promise<T | undefined> {
    const { emitter, timings } = this.context;
    const outage = outageWarningOf(this.context);
    const readOnce = async () => {
      const result = await read();
      outage.onSuccess();
      this.#hasRead = true;
      return result;
    };
    return retry(this.context, readOnce, {
      maxDelayMs: timings.renewMs,
      stop: this.stop,
      shouldRetry: (cause) => {
        if (this.stop.isSet) return false; // usually the failure is the closed connection
        const error = asTenureError(cause, 'Reading the membership log');
        if (error.permanent && !this.#hasRead) throw error;
        emitter.emit('error', error);
        outage.onFailure(error);
        return true;
      },
    });
  }
}
