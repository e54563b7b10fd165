/**
 * The member list that discovery uses. It is listed again after `renewMs`, because only the items show missed heartbeats.
 * In between, a wake-up makes it apply the log's new slots. Listing instead would make each of n members read n items at
 * every change.
 */
import { sleep } from '../../base/clock.js';
import { Latch, type ReadonlyLatch } from '../../base/latch.js';
import { asTenureError } from '../../candidate/request.js';
import { slotState } from '../../log/ring.js';
import { type Change, changesIn, superseded } from './changes.js';
import type { ClusterContext } from './context.js';
import { HeartbeatTracker } from './heartbeat-tracker.js';
import { isLive, type Member } from './member.js';
import type { Presence } from './presence.js';

/** After how many missed heartbeats a member is skipped. It may merely be slow. */
const UNRESPONSIVE_PERIODS = 2;
/** For how long a request waits for a refresh before it uses the cached list, which may be very old. */
const REFRESH_WAIT_MS = 250;
/** Slots are read one after the other. A cache that is further behind than this lists the members instead. */
const MAX_SLOTS = 8;

export interface CachedMember {
  readonly member: Member;
  readonly isSilent: boolean;
  /** Whether its lease seems to have run out. */
  readonly isOverdue: boolean;
  /** Whether the registrar will revoke it, because a later registration has its id. */
  readonly isSuperseded?: boolean;
}

export class MemberCache {
  members: readonly CachedMember[] = [];
  #listedAt = Number.NEGATIVE_INFINITY;
  /** The list reflects the log at least up to this slot. */
  #slot = 0;
  /** The incarnations that had ended when they were listed. The log may not say so yet. */
  #ended: ReadonlySet<string> = new Set();
  /** Set by a wake-up since the last refresh began. */
  #woken: ReadonlyLatch | undefined;
  /** Whether a watcher has seen a later slot since then. */
  #isBehind = false;
  #refreshing: Promise<void> | undefined;
  readonly #heartbeats: HeartbeatTracker;

  constructor(
    private readonly context: ClusterContext,
    private readonly presence: Presence,
    private readonly onChange: (members: readonly CachedMember[]) => void,
  ) {
    this.#heartbeats = new HeartbeatTracker(context.timings.drift);
  }

  get isStale(): boolean {
    return this.#refreshing !== undefined || this.#isOutdated || this.#isOld;
  }

  get #isOutdated(): boolean {
    return this.#isBehind || this.#woken?.isSet === true;
  }

  get #isOld(): boolean {
    const { clock, timings } = this.context;
    return clock.now().mono - this.#listedAt >= timings.renewMs;
  }

  /**
   * Takes note of a slot that a watcher has read.
   * @param changes given if they are recent. They then save the reads, unless the list lacks an earlier slot
   */
  noteSlot(slot: number, changes?: readonly Change[]): void {
    if (changes === undefined || slot !== this.#slot + 1 || this.isStale) this.#isBehind ||= slot > this.#slot;
    else this.#apply(changes, slot);
  }

  /** Resolves when the list has been refreshed, or after a timeout if a cached list exists. */
  async update(): Promise<void> {
    // A refresh that is in flight may have begun before the change.
    if (this.#refreshing !== undefined && this.#isOutdated) await this.#refreshing;
    if (!this.isStale) return;
    this.#refreshing ??= this.#startRefresh();
    await this.#refreshing;
  }

  #startRefresh(): Promise<void> {
    const { clock, wakeUps } = this.context;
    this.#woken = wakeUps.next;
    this.#isBehind = false;
    const ended = new Latch();
    const refreshing = this.#refresh().finally(() => {
      this.#refreshing = undefined;
      ended.set();
    });
    return this.members.length === 0 ? refreshing : sleep(clock, REFRESH_WAIT_MS, ended);
  }

  /** Keeps the cached list if a read fails: stale addresses are better than none. */
  async #refresh(): Promise<void> {
    const { clock, emitter } = this.context;
    try {
      // A listing also replaces a log that cannot be read.
      const isCaughtUp = !this.#isOld && (await this.#catchUp().catch(() => false));
      if (!isCaughtUp) await this.#list();
      this.onChange(this.members);
    } catch (cause) {
      const error = asTenureError(cause, 'Listing the members');
      if (this.#listedAt === Number.NEGATIVE_INFINITY) throw error;
      this.#listedAt = clock.now().mono; // do not retry on every request
      emitter.emit('error', error);
    }
  }

  async #list(): Promise<void> {
    const { store, clock } = this.context;
    let { entries } = await store.list();
    let live = entries.filter(isLive);
    this.#heartbeats.observe(live, clock.now());
    // Either all are dead, or this machine's clock is ahead. With nobody else to call, it pays to find out.
    if (live.length > 0 && live.every((entry) => this.#heartbeats.isOverdue(entry, clock.now()))) {
      const overdue = live;
      ({ entries } = await this.presence.list());
      live = entries.filter(isLive);
      // The omitted ones stay observed, or the next listing would take them for new members.
      this.#heartbeats.observe([...overdue, ...live], clock.now());
    }
    const replaced = new Set(superseded(live));
    const now = clock.now();
    this.#listedAt = now.mono;
    this.#slot = Math.max(0, ...entries.map(({ logged }) => logged?.slot ?? 0));
    this.#ended = new Set(entries.filter(({ member }) => member === undefined).map(({ incarnation }) => incarnation));
    this.members = live.map((entry) => ({
      member: entry.member,
      isSilent: this.#heartbeats.unchangedMs(entry, now) >= UNRESPONSIVE_PERIODS * entry.record.renewMs,
      isOverdue: this.#heartbeats.isOverdue(entry, now),
      isSuperseded: replaced.has(entry),
    }));
  }

  /**
   * Reads to the end of the log, and only then applies the changes. The first slots may be older than the list, and may
   * have the join of a member that has left long ago.
   *
   * @returns false if the end is too far away
   */
  async #catchUp(): Promise<boolean> {
    const { log, name } = this.context;
    const changes: Change[] = [];
    for (let slot = this.#slot + 1; slot <= this.#slot + 1 + MAX_SLOTS; slot += 1) {
      const found = await log.read(slot);
      const state = slotState(slot, found?.slot);
      if (state === 'lapped') break;
      if (state === 'not yet') {
        this.#apply(changes, slot - 1);
        return true;
      }
      changes.push(...changesIn(name, found!));
    }
    return false;
  }

  #apply(changes: readonly Change[], lastSlot: number): void {
    this.members = withChanges(this.members, changes, this.#ended);
    this.#slot = lastSlot;
  }
}

/** A join never replaces a listed member, whose details are at least as new. */
function withChanges(
  members: readonly CachedMember[],
  changes: readonly Change[],
  ended: ReadonlySet<string>,
): readonly CachedMember[] {
  if (changes.length === 0) return members;
  const byIncarnation = new Map(members.map((cached) => [cached.member.incarnation, cached]));
  for (const { what, member } of changes) {
    const known = byIncarnation.get(member.incarnation);
    if (what === 'left' || ended.has(member.incarnation)) byIncarnation.delete(member.incarnation);
    else if (known === undefined) byIncarnation.set(member.incarnation, { member, isSilent: false, isOverdue: false });
    else if (what === 'changed') byIncarnation.set(member.incarnation, { ...known, member });
  }
  return [...byIncarnation.values()].sort((a, b) => Buffer.compare(sortKeyOf(a), sortKeyOf(b)));
}

/** The order of the table, so that a listing does not reorder the members. */
const sortKeyOf = ({ member }: CachedMember): Buffer => Buffer.from(`${member.id}#${member.incarnation}`);
