/**
 * A candidate's place on the roster: gives a sign of life now and then, sees which others do, and knows its place in the
 * line of succession (section 6). What fails here is an `error` event, and costs courtesy alone.
 */
import type { CallOptions } from '../../base/call-options.js';
import { sleep } from '../../base/clock.js';
import { Latch, type Once } from '../../base/latch.js';
import { backoffMs } from '../../base/retry.js';
import type { LeaseRecord } from '../../lease/record.js';
import { endingOf } from '../../names/reasons.js';
import type { Order } from '../../names/succession.js';
import type { Context } from '../context.js';
import { asTenureError, call, readNow } from '../request.js';
import { MOST_STEPS } from '../takeover-plan.js';
import type { Member, RosterStore } from './roster-store.js';
import {
  goneAfterMs,
  isPresent,
  lastLeader,
  look,
  type RosterMember,
  rosterOf,
  type Seen,
  succession,
} from './succession.js';

/** A candidate without a sign of life for so many times what makes it gone is struck off, by the leader. */
const STRUCK_OFF_AFTER = 3;

/** A leader that has resigned leaves the table to the next one for so long. */
const REJOIN_MS = 200;

/** A newcomer is known after so long at the latest. */
const MOST_REFRESH_PAUSE_MS = 1_000;

export class Roster {
  #self: Member | undefined;
  /** It is to draw a number again. */
  #anew = false;
  #seen = new Map<string, Seen>();
  /** The last other leader, as it stood on the roster while it led. */
  #predecessor: Member | undefined;
  #announced: ReadonlySet<string> = new Set();
  #again = new Latch();
  #kept: Promise<void> = Promise.resolve();
  #leads = false;
  #lookedAt = Number.NEGATIVE_INFINITY;
  /** Calls off the refresh that is due soon; undefined if none is. */
  #callOff: (() => void) | undefined;
  /** With `wake`: begins to listen for datagrams. */
  listen: (() => () => void) | undefined;

  constructor(
    private readonly context: Context,
    private readonly store: RosterStore,
    private readonly order: Order | undefined,
  ) {
    context.emitter.on('state', ({ state }) => {
      this.#leads = state === 'leading';
      // A leader has to know whom to wake. A newcomer may have said that it is there before there was a leader to hear it.
      if (this.#leads && this.listen !== undefined) this.refresh();
    });
    context.emitter.on('office', () => this.#noteLeader());
  }

  /** Stands on the roster from now on; the way to get off it again. */
  enter(): () => void {
    const stop = new Latch();
    const listenNoMore = this.listen?.();
    this.#kept = this.#kept.then(() => this.#keep(stop));
    return () => {
      listenNoMore?.();
      this.#callOff?.();
      this.#callOff = undefined;
      stop.set();
    };
  }

  get leads(): boolean {
    return this.#leads;
  }

  /** Something is new: looks now, and gives a sign of life. */
  refresh(): void {
    this.#again.set();
  }

  /** It listens from now on, and its item has to say so; one that is still to be written will. */
  reachable(): void {
    if (this.#self !== undefined && this.#self.wakeAt !== this.context.datagrams.address) this.refresh();
  }

  /** The same, once in a while: anybody may send what asks for it. */
  refreshSoon(leastMs = 0): void {
    if (this.#callOff !== undefined) return;
    const { clock, timings } = this.context;
    const pauseMs = Math.min(timings.renewMs, MOST_REFRESH_PAUSE_MS);
    this.#callOff = clock.after(Math.max(leastMs, this.#lookedAt + pauseMs - clock.now().mono), () => {
      this.#callOff = undefined;
      this.refresh();
    });
  }

  /** This candidate goes on under another id: its old place belongs to the process that it was copied from. */
  enterAnew(): void {
    this.#self = undefined;
    this.rejoin();
  }

  /** Resolves when what was left has left. */
  left(): Promise<void> {
    return this.#kept;
  }

  /** Goes back to the end of the line: a term of one's own has ended. */
  rejoin(): void {
    this.#anew = true;
    this.refreshSoon(REJOIN_MS);
  }

  /**
   * How many candidates come before this one after that record's leader; while the roster was not seen, all that may. Undefined
   * without an order.
   */
  placeAfter(record: LeaseRecord | undefined): number | undefined {
    if (this.order === undefined) return undefined;
    const found = this.#line(record).findIndex(({ id }) => id === this.context.id);
    return found < 0 ? MOST_STEPS : found;
  }

  async #keep(stop: Once): Promise<void> {
    let failures = 0;
    while (!stop.isSet) {
      const { clock, chance, emitter, election, rosterMs } = this.context;
      const unit = chance.unit();
      this.#lookedAt = clock.now().mono;
      try {
        await this.#signOfLife(stop);
        failures = 0;
      } catch (cause) {
        failures += 1;
        emitter.emit('error', asTenureError(cause, `Standing on the roster of election "${election}"`));
      }
      // Not all at the same time, for ever.
      const pause = failures > 0 ? backoffMs(failures, rosterMs, unit) : rosterMs * (0.9 + unit / 10);
      await sleep(clock, pause, stop, this.#again);
      if (this.#again.isSet) this.#again = new Latch();
    }
    await this.#leave();
  }

  async #signOfLife(stop: Once): Promise<void> {
    const { clock } = this.context;
    const stays = this.#anew ? undefined : this.#self;
    const was = stays ?? this.#newcomer(await this.#call((o) => this.store.draw(o)));
    if (stop.isSet) return;
    this.#anew = false;
    const wakeAt = this.context.datagrams.address;
    const self = { ...was, wakeAt, beat: was.beat + 1, aliveAt: Math.round(clock.now().wall) };
    this.#self = self;
    await this.#call((o) => this.store.keep(self, o));
    if (this.#leads) await this.#strikeOffPredecessor();
    const { members, malformed } = await this.#call((o) => this.store.list(o), 'readRoster');
    for (const error of malformed) this.context.emitter.emit('error', error);
    const now = clock.now().mono;
    this.#seen = look(this.#seen, members, now);
    this.#noteLeader();
    this.#noteStandbys(stays === undefined);
    this.#tell();
    if (this.#leads) await this.#strikeOff(now);
  }

  #noteLeader(): void {
    const holder = this.context.view.latest?.holder;
    if (holder !== undefined && holder !== this.context.id) this.#predecessor = this.#seen.get(holder)?.member;
  }

  #noteStandbys(isNew: boolean): void {
    const { standbys, datagrams, guardian, id, view, election } = this.context;
    const others = this.#line(view.latest).filter((member) => member.id !== id);
    const before = JSON.stringify(standbys.listening);
    standbys.listening = others.flatMap(({ id, wakeAt }) => (wakeAt === undefined ? [] : [{ id, wakeAt }]));
    standbys.allListen = others.length > 0 && standbys.listening.length === others.length;
    if (JSON.stringify(standbys.listening) !== before) guardian?.regroup(standbys.listening);
    // So that the leader knows of this one before its next look at the roster.
    if (isNew && this.listen !== undefined) {
      const all = standbys.listening.map(({ wakeAt }) => wakeAt);
      datagrams.send({ election, term: view.latest?.term ?? 0, beat: 0 }, all);
    }
  }

  #newcomer(seq: number): Member {
    const { clock, id, priority, rosterMs, value } = this.context;
    const at = Math.round(clock.now().wall);
    return { id, seq, beat: 0, priority, order: this.order, everyMs: rosterMs, joinedAt: at, aliveAt: at, value };
  }

  /**
   * A leader that was lost would stay first in the line, and each later vacancy would wait for its turn to pass. If it lives, or
   * has started again, it draws another number: that item is not removed.
   */
  async #strikeOffPredecessor(): Promise<void> {
    const predecessor = this.#predecessor;
    this.#predecessor = undefined;
    if (predecessor !== undefined && endingOf(this.context.view.latest ?? {}).isLoss) await this.#remove(predecessor);
  }

  /** Removes the item while it has this member's number, whatever signs of life it has given since. */
  #remove(member: Member): Promise<void> {
    return this.#call((o) => this.store.remove(member, Object.assign(o, { left: true })));
  }

  async #strikeOff(now: number): Promise<void> {
    for (const { member, since } of this.#seen.values()) {
      if (now - since > STRUCK_OFF_AFTER * goneAfterMs(member)) await this.#call((o) => this.store.remove(member, o));
    }
  }

  async #leave(): Promise<void> {
    const self = this.#self;
    this.#self = undefined;
    this.#seen = new Map();
    this.#announced = new Set();
    if (self === undefined) return;
    try {
      await this.#remove(self);
    } catch {
      // It will be seen that it gives no sign of life.
    }
  }

  #line(record: LeaseRecord | undefined): Member[] {
    const now = this.context.clock.now().mono;
    const present = [...this.#seen.values()].filter((one) => isPresent(one, now)).map(({ member }) => member);
    return succession(present, this.order, lastLeader(record));
  }

  #tell(): void {
    const { emitter, view } = this.context;
    const line = this.#line(view.latest).map(({ id }) => id);
    const now = new Set(line);
    const joined = line.filter((id) => !this.#announced.has(id));
    const left = [...this.#announced].filter((id) => !now.has(id));
    this.#announced = now;
    if (joined.length + left.length > 0) emitter.emit('roster', { line, joined, left });
  }

  #call<T>(send: (options: CallOptions) => Promise<T>, operation: 'roster' | 'readRoster' = 'roster'): Promise<T> {
    return call(this.context, operation, send);
  }
}

/** The candidates that stand, for people: read now. */
export async function listRoster(context: Context): Promise<RosterMember[]> {
  const { rosterStore: store, emitter, clock } = context;
  if (store === undefined) return [];
  const record = await readNow(context);
  const { members, malformed } = await call(context, 'readRoster', (options) => store.list(options));
  for (const error of malformed) emitter.emit('error', error);
  return rosterOf(members, record, clock.now().wall);
}
