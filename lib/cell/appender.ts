/**
 * The write path of a gateway. Entries submitted while a write is in flight form the next batch. A batch is immutable
 * once sent, and is retried until the log accepts it, so it takes effect once whatever happened to each attempt. A
 * rejected write returns the slot that won, which saves a read.
 */

import { type Instant, sleep } from '../base/clock.js';
import { Latch, type ReadonlyLatch } from '../base/latch.js';
import { backoffMs } from '../base/retry.js';
import { remainingLeaseMs } from '../lease/timing.js';
import { type Batch, BatchBuilder, bytesOf, type Entry } from './batch.js';
import type { CellContext } from './context.js';
import { OutOfSync, type Replica, reportRecoverable } from './replica.js';
import type { AppliedEntry, GatewayMember } from './replicated-state.js';
import type { Snapshotter } from './snapshot/snapshotter.js';
import type { OutcomeCallback } from './types.js';

type EntryCallback = OutcomeCallback<never>;

export class Appender<State, Command, Result, Event> {
  /** This gateway's id, or 0 until it has joined. */
  gateway = 0;
  #nonce: string;
  #queue: { readonly entry: Entry<Command>; readonly bytes: number; readonly callback: EntryCallback }[] = [];
  /** The batches in flight or next to be sent. The log accepts the first one next. */
  #sealed: Batch<Command>[] = [];
  /** The callbacks for the entries of the most recently sealed batch. */
  #pending: { readonly seq: number; readonly callbacks: readonly EntryCallback[] } = { seq: 0, callbacks: [] };
  #work = new Latch();
  /** When the pending batch was first sent, and when the last accepted batch was. The lease counts from the latter. */
  #sentAt: Instant | undefined;
  #renewedAt: Instant | undefined;
  #writeMs = 0;
  /** The slot of the latest write. The response contains that slot, whichever gateway wins it. */
  writing = 0;
  /** Consecutive lost writes. Each one returns a single slot. */
  #lostWrites = 0;
  /** When the latest write succeeded; undefined if it lost. */
  #wonAt: number | undefined;
  /** When this gateway last paused long enough for any other gateway to write. */
  #gapAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly context: CellContext<State, Command, Result, Event>,
    private readonly replica: Replica<State, Command, Result, Event>,
    private readonly snapshotter: Snapshotter<State, Command, Result, Event>,
  ) {
    this.#nonce = context.chance.attempt();
  }

  /**
   * Whether this gateway's lease is valid. If so, it cannot have been evicted, and its state is at most one lease old.
   */
  get hasLease(): boolean {
    const { clock, timings } = this.context;
    return (
      this.gateway !== 0 && this.#renewedAt !== undefined && remainingLeaseMs(this.#renewedAt, clock.now(), timings) > 0
    );
  }

  /** @throws TenureError `BadOption` for an entry that readers would reject */
  submit<T>(entry: Entry<Command>, callback: OutcomeCallback<T>): void {
    this.#queue.push({ entry, bytes: bytesOf(entry), callback });
    this.#work.set();
  }

  /** Drops all queued entries and callbacks. Batches that were already sent may still take effect. */
  dropPending(): void {
    this.#queue = [];
    this.#pending = { seq: 0, callbacks: [] };
  }

  /** Called after an eviction. The gateway rejoins under a new id. */
  onEvicted(): void {
    this.dropPending();
    this.gateway = 0;
    this.#nonce = this.context.chance.attempt();
    this.#sealed = [];
    this.#sentAt = undefined;
  }

  /** Called for every applied entry. Completes those that this gateway submitted. */
  onApplied({ gateway, seq, position, entry, outcome }: AppliedEntry<Command, Event>): void {
    if (entry.do === 'join' && entry.nonce === this.#nonce && outcome.ok && this.gateway === 0) {
      this.gateway = outcome.value as number;
      this.#renewLease();
    } else if (gateway === this.gateway && seq === this.#pending.seq) {
      this.#dropAccepted(); // the log accepted the batch, which renews the lease
      this.#pending.callbacks[position]?.(outcome as never);
    }
  }

  async run(stop: ReadonlyLatch): Promise<void> {
    const { clock, chance, timings } = this.context;
    for (let failures = 0; !stop.isSet; ) {
      this.#dropAccepted();
      const idleMs = this.#idleMs();
      if (idleMs > 0) {
        this.#work = new Latch();
        await sleep(clock, idleMs, stop, this.#work);
        continue;
      }
      try {
        await this.#yieldToOthers(stop);
        await this.#linger(stop);
        // Too far behind to catch up by one slot per lost write.
        if (this.#lostWrites > this.replica.replicated.gateways.size) await this.replica.catchUp();
        const slot = this.replica.replicated.slot + 1;
        // Checked just before the write, because the log may advance while a snapshot is taken.
        if (!this.snapshotter.hasRoom(slot)) await this.snapshotter.makeRoom(slot, stop);
        else if (!stop.isSet) await this.#put(slot, this.#nextBatch());
        failures = 0;
      } catch (error) {
        reportRecoverable(this.context, error);
        failures += 1;
        await sleep(clock, backoffMs(failures, timings.leaseMs / 3, chance.unit()), stop);
      }
    }
  }

  /**
   * Waits briefly to fill the batch: clients that were answered together send their next requests at almost the same
   * time.
   */
  async #linger(stop: ReadonlyLatch): Promise<void> {
    const before = this.#pending.callbacks.length;
    if (this.#sealed.length > 0 || before < 2 || this.#queue.length >= before) return;
    await sleep(this.context.clock, this.#writeMs / 8, stop);
  }

  /** The time until the next write is due. An idle gateway writes a heartbeat three times per lease. */
  #idleMs(): number {
    if (this.gateway === 0 || this.#sealed.length > 0 || this.#queue.length > 0) return 0;
    const { clock, timings } = this.context;
    return Math.ceil(this.#renewedAt!.mono + timings.leaseMs / 3 - clock.now().mono);
  }

  #nextBatch(): Batch<Command> {
    const at = Math.floor(this.context.clock.now().wall);
    if (this.gateway === 0) {
      const { leaseMs } = this.context.timings;
      const { version } = this.context.machine;
      const entry = { do: 'join', nonce: this.#nonce, leaseMs, pokedAt: this.context.notifier?.address } as const;
      const entries: Entry<Command>[] = [{ ...entry, knows: version }];
      // A new cell has no older gateways, so it starts at the latest version.
      if (this.replica.replicated.slot === 0 && version > 1) entries.push({ do: 'upgrade', version });
      return { gateway: 0, seq: 0, at, tookMs: 0, bytes: 0, entries };
    }
    if (this.#sealed.length === 0) this.#sealed = this.#seal(at);
    return this.#sealed[0]!;
  }

  #seal(at: number): Batch<Command>[] {
    const builder = new BatchBuilder<Command>(this.context.log.slotBytes);
    let count = 0;
    for (const { entry, bytes } of this.#queue) {
      if (!builder.add(entry, bytes)) break;
      count += 1;
    }
    const taken = this.#queue.splice(0, count);
    const { accepted } = this.replica.replicated.gateways.get(this.gateway)!;
    const tookMs = Math.ceil(this.#writeMs);
    const batches = builder.close({ gateway: this.gateway, seq: accepted + 1, at, tookMs });
    this.#pending = { seq: batches.at(-1)!.seq, callbacks: taken.map(({ callback }) => callback) };
    return batches;
  }

  async #put(slot: number, batch: Batch<Command>): Promise<void> {
    const { clock, log } = this.context;
    const { replicated } = this.replica;
    const sentAt = clock.now();
    this.#sentAt ??= sentAt;
    const by = `${batch.gateway}.${batch.seq}`;
    this.writing = slot;
    const { applied, found } = await log.put({ slot, by, body: { ...batch, digest: replicated.digest } });
    if (found?.slot !== slot) throw new OutOfSync();
    const now = clock.now().mono;
    this.#writeMs = now - sentAt.mono;
    this.#lostWrites = applied ? 0 : this.#lostWrites + 1;
    if (applied && this.#pending.callbacks.length > 0) this.#notifyOthers(slot);
    this.replica.applyIfNext(found);
    this.#wonAt = applied ? clock.now().mono : undefined;
  }

  #notifyOthers(slot: number): void {
    const { notifier } = this.context;
    const { gateways } = this.replica.replicated;
    const others = [...gateways].flatMap(([id, { pokedAt }]) => (id === this.gateway || !pokedAt ? [] : [pokedAt]));
    if (others.length > 0) notifier?.send(slot, others);
  }

  /** Drops the batches that the log has accepted, whether a write or a read revealed that. */
  #dropAccepted(): void {
    const accepted = this.replica.replicated.gateways.get(this.gateway)?.accepted ?? 0;
    while (this.#sealed.length > 0 && this.#sealed[0]!.seq <= accepted) {
      this.#sealed.shift();
      this.#renewLease();
    }
  }

  #renewLease(): void {
    this.#renewedAt = this.#sentAt;
    this.#sentAt = undefined;
  }

  /**
   * Waits after a successful write. Otherwise a busy gateway with lower latency would win every slot, and the others
   * would be evicted.
   */
  async #yieldToOthers(stop: ReadonlyLatch): Promise<void> {
    if (this.#wonAt === undefined) return;
    const { clock, timings } = this.context;
    const { slot, gateways } = this.replica.replicated;
    const others = [...gateways].flatMap(([id, other]) => (id === this.gateway ? [] : [other]));
    const now = clock.now().mono;
    const isGap = now - this.#gapAt >= timings.leaseMs / 3;
    if (isGap) this.#gapAt = now;
    const waitMs = yieldMs(others, { last: slot, ownMs: this.#writeMs, leaseMs: timings.leaseMs, isGap });
    const leftMs = waitMs - (now - this.#wonAt);
    if (leftMs > 0) await sleep(clock, leftMs, stop);
  }
}

type Other = Pick<GatewayMember, 'accepted' | 'slot' | 'tookMs'>;

/** A gateway that has skipped this many rounds counts as idle. */
const IDLE_ROUNDS = 4;
/**
 * The bounds of a gap, as divisors of the lease. The upper bound limits every other wait too, so that heartbeats stay
 * on time.
 */
const [SHORTEST_GAP, LONGEST_GAP] = [100, 30];

/**
 * Returns how long the winner of a slot waits before its next write.
 * @param isGap whether a gap is due: a pause in which any gateway can catch up and write, even one that has never won a
 * slot
 */
function yieldMs(
  others: readonly Other[],
  { last, ownMs, leaseMs, isGap }: { last: number; ownMs: number; leaseMs: number; isGap: boolean },
): number {
  return Math.min(leaseMs / LONGEST_GAP, isGap ? gapMs(others, leaseMs) : turnMs(others, last, ownMs));
}

/**
 * The loser of a slot learns it from the rejection and tries the next slot at once. The winner therefore waits for an
 * eighth of the loser's write latency, plus twice the difference between their latencies, plus one write for each round
 * that the loser has missed.
 *
 * @param last the newest slot
 * @param ownMs the latency of this gateway's last write
 */
function turnMs(others: readonly Other[], last: number, ownMs: number): number {
  const rivals = others.filter(({ slot }) => last - slot < IDLE_ROUNDS * others.length);
  const missed = (slot: number) => (last - slot) / rivals.length - 1;
  return longest(rivals.map(({ slot, tookMs }) => 2 * (tookMs - Math.ceil(ownMs)) + (missed(slot) + 1 / 8) * tookMs));
}

function gapMs(others: readonly Other[], leaseMs: number): number {
  // The latency of a gateway that has only just joined is unknown.
  if (others.some(({ accepted }) => accepted === 0)) return leaseMs;
  return Math.max(leaseMs / SHORTEST_GAP, 4 * longest(others.map(({ tookMs }) => tookMs)));
}

const longest = (waits: readonly number[]): number => Math.max(0, ...waits);
