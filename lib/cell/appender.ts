/**
 * How this gateway writes. What comes while a write is under way goes together with the next. A parcel that was sent is sent again,
 * unchanged, until the log has accepted it: so it takes effect once, whatever became of each try. A write that is refused returns the slot
 * that was there first, and so needs no read.
 */

import { type Instant, sleep } from '../base/clock.js';
import { Latch, type Once } from '../base/latch.js';
import { backoffMs } from '../base/retry.js';
import { leftOfLease } from '../lease/timing.js';
import { bytesOf, type Entry, Packing, type Parcel } from './batch.js';
import type { CellContext } from './context.js';
import { OutOfStep, type Replica, reportPassing } from './replica.js';
import type { Gateway, Ran } from './replicated-state.js';
import type { Snapshotter } from './snapshot/snapshotter.js';
import type { Then } from './types.js';

type Answer = Then<never>;

export class Appender<State, Command, Result, Event> {
  /** The number of this gateway; 0 while it has none. */
  gateway = 0;
  #nonce: string;
  #waiting: { readonly entry: Entry<Command>; readonly bytes: number; readonly then: Answer }[] = [];
  /** What has been sent, or is the next to be. Its first parcel is the next that the log accepts. */
  #frozen: Parcel<Command>[] = [];
  /** What to call for the entries of the last parcel that was frozen. */
  #answers: { readonly seq: number; readonly thens: readonly Answer[] } = { seq: 0, thens: [] };
  #work = new Latch();
  /** Just before the next parcel was first sent, and the same of the last one that was accepted. */
  #sentAt: Instant | undefined;
  #provenAt: Instant | undefined;
  #writeMs = 0;
  /** The slot that the last write was for. Its answer brings that slot, whichever gateway wins it. */
  writing = 0;
  /** How many writes in a row were refused. Each refusal brings one slot. */
  #refused = 0;
  /** When it won the last slot that it has tried for. */
  #wonAt: number | undefined;
  /** When this gateway last left the log to the others for long enough. */
  #gapAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly context: CellContext<State, Command, Result, Event>,
    private readonly replica: Replica<State, Command, Result, Event>,
    private readonly snapshotter: Snapshotter<State, Command, Result, Event>,
  ) {
    this.#nonce = context.chance.attempt();
  }

  /** No other gateway can have closed this one yet: what it knows is not older than a lease. */
  get isTrusted(): boolean {
    const { clock, timings } = this.context;
    return this.gateway !== 0 && this.#provenAt !== undefined && leftOfLease(this.#provenAt, clock.now(), timings) > 0;
  }

  /** @throws TenureError `BadOption` for what no gateway could read */
  submit<T>(entry: Entry<Command>, then: Then<T>): void {
    this.#waiting.push({ entry, bytes: bytesOf(entry), then });
    this.#work.set();
  }

  /** Nobody waits for an answer any more. What was sent may still take effect. */
  forget(): void {
    this.#waiting = [];
    this.#answers = { seq: 0, thens: [] };
  }

  /** The others have closed this gateway. It takes part again, under another number. */
  closed(): void {
    this.forget();
    this.gateway = 0;
    this.#nonce = this.context.chance.attempt();
    this.#frozen = [];
    this.#sentAt = undefined;
  }

  /** Called for every entry that has run: answers for those of this gateway. */
  ran({ gateway, seq, place, entry, outcome }: Ran<Command, Event>): void {
    if (entry.do === 'join' && entry.nonce === this.#nonce && outcome.ok && this.gateway === 0) {
      this.gateway = outcome.value as number;
      this.#proven();
    } else if (gateway === this.gateway && seq === this.#answers.seq) {
      this.#advance(); // that it is there proves that this gateway was believed when it was sent
      this.#answers.thens[place]?.(outcome as never);
    }
  }

  async run(stop: Once): Promise<void> {
    const { clock, chance, timings } = this.context;
    for (let failures = 0; !stop.isSet; ) {
      this.#advance();
      const idleMs = this.#idleMs();
      if (idleMs > 0) {
        this.#work = new Latch();
        await sleep(clock, idleMs, stop, this.#work);
        continue;
      }
      try {
        await this.#giveWay(stop);
        await this.#gather(stop);
        // The log is ahead by more than one slot.
        if (this.#refused > this.replica.fold.gateways.size) await this.replica.catchUp();
        const slot = this.replica.fold.slot + 1;
        // Asked at the moment of the write: the log may go on while room is made.
        if (!this.snapshotter.hasRoom(slot)) await this.snapshotter.makeRoom(slot, stop);
        else if (!stop.isSet) await this.#put(slot, this.#next());
        failures = 0;
      } catch (error) {
        reportPassing(this.context, error);
        failures += 1;
        await sleep(clock, backoffMs(failures, timings.leaseMs / 3, chance.unit()), stop);
      }
    }
  }

  /** Clients that were answered together ask again at nearly the same time: after a moment, one write does for all of them. */
  async #gather(stop: Once): Promise<void> {
    const before = this.#answers.thens.length;
    if (this.#frozen.length > 0 || before < 2 || this.#waiting.length >= before) return;
    await sleep(this.context.clock, this.#writeMs / 8, stop);
  }

  /** How long there is nothing to send: an idle gateway shows three times a lease that it is there. */
  #idleMs(): number {
    if (this.gateway === 0 || this.#frozen.length > 0 || this.#waiting.length > 0) return 0;
    const { clock, timings } = this.context;
    return Math.ceil(this.#provenAt!.mono + timings.leaseMs / 3 - clock.now().mono);
  }

  #next(): Parcel<Command> {
    const at = Math.floor(this.context.clock.now().wall);
    if (this.gateway === 0) {
      const { leaseMs } = this.context.timings;
      const { version } = this.context.machine;
      const entry = { do: 'join', nonce: this.#nonce, leaseMs, pokedAt: this.context.pokes?.address } as const;
      const entries: Entry<Command>[] = [{ ...entry, knows: version }];
      // A new cell has no older gateway to wait for.
      if (this.replica.fold.slot === 0 && version > 1) entries.push({ do: 'upgrade', version });
      return { gateway: 0, seq: 0, at, tookMs: 0, bytes: 0, entries };
    }
    if (this.#frozen.length === 0) this.#frozen = this.#freeze(at);
    return this.#frozen[0]!;
  }

  #freeze(at: number): Parcel<Command>[] {
    const packing = new Packing<Command>(this.context.log.slotBytes);
    let count = 0;
    for (const { entry, bytes } of this.#waiting) {
      if (!packing.add(entry, bytes)) break;
      count += 1;
    }
    const taken = this.#waiting.splice(0, count);
    const { accepted } = this.replica.fold.gateways.get(this.gateway)!;
    const tookMs = Math.ceil(this.#writeMs);
    const parcels = packing.close({ gateway: this.gateway, seq: accepted + 1, at, tookMs });
    this.#answers = { seq: parcels.at(-1)!.seq, thens: taken.map(({ then }) => then) };
    return parcels;
  }

  async #put(slot: number, parcel: Parcel<Command>): Promise<void> {
    const { clock, log } = this.context;
    const { fold } = this.replica;
    const sentAt = clock.now();
    this.#sentAt ??= sentAt;
    const by = `${parcel.gateway}.${parcel.seq}`;
    this.writing = slot;
    const { applied, found } = await log.put({ slot, by, body: { ...parcel, digest: fold.digest } });
    if (found?.slot !== slot) throw new OutOfStep();
    const now = clock.now().mono;
    this.#writeMs = now - sentAt.mono;
    this.#refused = applied ? 0 : this.#refused + 1;
    if (applied && this.#answers.thens.length > 0) this.#pokeOthers(slot);
    this.replica.take(found);
    this.#wonAt = applied ? clock.now().mono : undefined;
  }

  #pokeOthers(slot: number): void {
    const { pokes } = this.context;
    const { gateways } = this.replica.fold;
    const others = [...gateways].flatMap(([id, { pokedAt }]) => (id === this.gateway || !pokedAt ? [] : [pokedAt]));
    if (others.length > 0) pokes?.send(slot, others);
  }

  /** Drops what the log has accepted, however this gateway has learned of it. */
  #advance(): void {
    const accepted = this.replica.fold.gateways.get(this.gateway)?.accepted ?? 0;
    while (this.#frozen.length > 0 && this.#frozen[0]!.seq <= accepted) {
      this.#frozen.shift();
      this.#proven();
    }
  }

  #proven(): void {
    this.#provenAt = this.#sentAt;
    this.#sentAt = undefined;
  }

  /** One that writes without a pause would win every slot, if it is nearer to the table than the others, and they would seem dead. */
  async #giveWay(stop: Once): Promise<void> {
    if (this.#wonAt === undefined) return;
    const { clock, timings } = this.context;
    const { slot, gateways } = this.replica.fold;
    const others = [...gateways].flatMap(([id, other]) => (id === this.gateway ? [] : [other]));
    const now = clock.now().mono;
    const isGap = now - this.#gapAt >= timings.leaseMs / 3;
    if (isGap) this.#gapAt = now;
    const waitMs = restMs(others, { last: slot, ownMs: this.#writeMs, leaseMs: timings.leaseMs, isGap });
    const leftMs = waitMs - (now - this.#wonAt);
    if (leftMs > 0) await sleep(clock, leftMs, stop);
  }
}

type Other = Pick<Gateway, 'accepted' | 'slot' | 'tookMs'>;

/** A gateway that has let so many turns pass has nothing to write. */
const TURNS = 4;
/** What part of a lease a gap takes, at least and at most. No other wait is longer either: each gateway must show that it is there. */
const [SHORTEST_GAP, LONGEST_GAP] = [100, 30];

/** @param isGap whether it is time for a gap, in which any gateway can read what it has missed, and write: one that has not won a slot yet, too */
function restMs(
  others: readonly Other[],
  { last, ownMs, leaseMs, isGap }: { last: number; ownMs: number; leaseMs: number; isGap: boolean },
): number {
  return Math.min(leaseMs / LONGEST_GAP, isGap ? gapMs(others, leaseMs) : turnMs(others, last, ownMs));
}

/**
 * A gateway that was refused has learned the slot by that, and tries for the next one at once. So the winner waits a moment, an eighth of
 * the other's write. To that it adds what the other needs more than itself to be refused and to write, and a whole write for each turn that
 * the other has missed.
 *
 * @param last the newest slot
 * @param ownMs how long its own last write took
 */
function turnMs(others: readonly Other[], last: number, ownMs: number): number {
  const rivals = others.filter(({ slot }) => last - slot < TURNS * others.length);
  const missed = (slot: number) => (last - slot) / rivals.length - 1;
  return longest(rivals.map(({ slot, tookMs }) => 2 * (tookMs - Math.ceil(ownMs)) + (missed(slot) + 1 / 8) * tookMs));
}

function gapMs(others: readonly Other[], leaseMs: number): number {
  // One that has joined and written nothing yet may be slow.
  if (others.some(({ accepted }) => accepted === 0)) return leaseMs;
  return Math.max(leaseMs / SHORTEST_GAP, 4 * longest(others.map(({ tookMs }) => tookMs)));
}

const longest = (waits: readonly number[]): number => Math.max(0, ...waits);
