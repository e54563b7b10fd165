/** Following the log of a cluster: the members that are there, then each join and leave once, in order. A watcher only reads. */

import { sleep } from '../base/clock.js';
import type { Once } from '../base/latch.js';
import { retry } from '../base/retry.js';
import { asTenureError } from '../election/request.js';
import { findNewest, judgeFound } from '../log/ring.js';
import { type Change, changesIn, cursorAfter, PLACES } from './changes.js';
import type { ClusterContext } from './context.js';
import { isSame, type Logged } from './member.js';

/** What a watcher yields. */
export interface MemberChange extends Change {
  /**
   * The place after this change: pass it as `from` to go on there. Undefined for the members that were there at the beginning, but
   * for the last of them.
   */
  readonly cursor: number | undefined;
  /**
   * The watcher was away for longer than the log remembers (4,096 slots), so this comes from comparing what it knew with what is
   * there: members that came and went meanwhile are missing. With `from`, all members are yielded as `joined`, and any other one that
   * you know of has left.
   */
  readonly gap: boolean;
}

/** The members that the log has at one of its slots, by incarnation, each with the last slot that names it. */
interface Snapshot {
  readonly slot: number;
  readonly members: ReadonlyMap<string, Seen>;
}

type Seen = Omit<Logged, 'left'>;

/** The cursor at which all of this slot is handled. */
const after = (slot: number): number => (slot + 1) * PLACES;

/** What the log has at its end: as it is noted on the members' items, and what the last slots say, which may not be noted yet. */
export async function snapshotOf({ log, store, name }: ClusterContext): Promise<Snapshot> {
  let slot = await findNewest(log.ring, async (place) => (await log.read(place + 1))?.slot);
  let last = slot === 0 ? undefined : await log.read(slot);
  const { entries } = await store.list();
  const noted = new Map(entries.flatMap(({ incarnation, logged }) => (logged ? [[incarnation, logged]] : [])));
  // The log may have grown meanwhile. A cursor before what the items show would repeat that.
  const end = Math.max(...[...noted.values()].map((logged) => logged.slot));
  for (; ; slot += 1) {
    if (last?.slot === slot) {
      for (const { what, member } of changesIn(name, last)) {
        const isNoted = (noted.get(member.incarnation)?.slot ?? 0) >= slot;
        if (!isNoted) noted.set(member.incarnation, { slot, member, left: what === 'left' });
      }
    }
    last = slot < end ? await log.read(slot + 1) : undefined;
    if (last?.slot !== slot + 1) return { slot, members: new Map([...noted].filter(([, { left }]) => !left)) };
  }
}

export class Watcher {
  /** The members that were yielded and have not left, by incarnation. */
  readonly #known = new Map<string, Seen>();
  /** Every member is in `known`: no other one can change or leave. */
  #isComplete = false;
  #hasRead = false;
  /** A resumed watch has a gap, and no change has said so yet: the cluster may be empty. */
  #owesGap = false;

  constructor(
    private readonly context: ClusterContext,
    private readonly stop: Once,
    private readonly snapshot = () => snapshotOf(context),
  ) {}

  /** @param from the cursor of the last change that was handled. Default: begin with the members that are there */
  async *watch(from: number | undefined): AsyncGenerator<MemberChange, void, undefined> {
    const { clock, pollMs } = this.context;
    let cursor = from;
    if (from !== undefined && !(await this.#insist(() => this.#isOfThisLog(from)))) cursor = undefined;
    while (!this.stop.isSet) {
      if (cursor === undefined) {
        const snapshot = await this.#insist(this.snapshot);
        if (snapshot === undefined) return;
        this.#owesGap ||= from !== undefined && !this.#isComplete;
        yield* this.#compared(snapshot, from !== undefined || this.#isComplete);
        this.#isComplete = true;
        cursor = after(snapshot.slot);
        continue;
      }
      const slot = Math.max(1, Math.floor(cursor / PLACES));
      const changes = await this.#insist(() => this.#read(slot));
      if (changes === 'lapped') cursor = undefined;
      else if (changes === 'not yet' || changes === undefined) await sleep(clock, pollMs, this.stop);
      else {
        yield* this.#newIn(slot, changes, cursor % PLACES);
        cursor = after(slot);
      }
    }
  }

  async #read(slot: number): Promise<readonly Change[] | 'not yet' | 'lapped'> {
    const { log, name } = this.context;
    const found = await log.read(slot, { eventual: true });
    const is = judgeFound(slot, found?.slot);
    return is === 'there' ? changesIn(name, found!) : is;
  }

  /** False for a cursor ahead of the log: the table was restored or made anew, and nothing would ever come. */
  async #isOfThisLog(from: number): Promise<boolean> {
    const before = Math.floor(from / PLACES) - 1;
    return before < 1 || judgeFound(before, (await this.context.log.read(before))?.slot) !== 'not yet';
  }

  /** The changes of one slot, from this place on, that are not known yet. */
  *#newIn(slot: number, changes: readonly Change[], from: number): Generator<MemberChange> {
    for (const [place, change] of changes.entries()) {
      const { what, member } = change;
      const known = this.#known.get(member.incarnation);
      const isNew = known === undefined ? what === 'joined' || !this.#isComplete : slot > known.slot;
      if (place >= from && isNew) yield this.#noted(slot, change, cursorAfter(slot, place), this.#owesGap);
    }
  }

  /** The difference between what is known and what is there. */
  *#compared({ slot, members }: Snapshot, gap: boolean): Generator<MemberChange> {
    const gone = [...this.#known.values()].filter(({ member }) => !members.has(member.incarnation));
    const changes = gone.map(({ member }): Change => ({ what: 'left', member }));
    for (const { member } of members.values()) {
      const known = this.#known.get(member.incarnation)?.member;
      if (known === undefined) changes.push({ what: 'joined', member });
      else if (!isSame(known, member)) changes.push({ what: 'changed', member });
    }
    for (const [place, change] of changes.entries()) {
      const seenAt = members.get(change.member.incarnation)?.slot ?? slot;
      yield this.#noted(seenAt, change, place === changes.length - 1 ? after(slot) : undefined, gap);
    }
  }

  #noted(slot: number, change: Change, cursor: number | undefined, gap: boolean): MemberChange {
    const { what, member } = change;
    if (what === 'left') this.#known.delete(member.incarnation);
    else this.#known.set(member.incarnation, { slot, member });
    this.#owesGap = false;
    return { ...change, cursor, gap };
  }

  /**
   * Reads until it works; each failure is an `error` event. Undefined if it is stopped first.
   * @throws TenureError a permanent failure, as long as no read has worked
   */
  #insist<T>(read: () => Promise<T>): Promise<T | undefined> {
    const { emitter, timings } = this.context;
    const readOnce = async () => {
      const result = await read();
      this.#hasRead = true;
      return result;
    };
    return retry(this.context, readOnce, {
      maxDelayMs: timings.renewMs,
      stop: this.stop,
      shouldRetry: (cause) => {
        if (this.stop.isSet) return false; // usually the failure is the closed connection
        const error = asTenureError(cause, 'Reading the log of the cluster');
        if (error.permanent && !this.#hasRead) throw error;
        emitter.emit('error', error);
        return true;
      },
    });
  }
}
