/**
 * The write path of a gateway. Entries submitted while a batch is in flight form the next one. A batch is immutable
 * once sent, and is sent again until the log accepts it, so it takes effect once whatever happened to each attempt, and
 * whether this gateway or the writer put it into a slot.
 */

import { type Instant, sleep } from '../../base/clock.js';
import { isTenureError, type TenureError } from '../../base/errors.js';
import { Latch, type ReadonlyLatch } from '../../base/latch.js';
import { backoffMs } from '../../base/retry.js';
import { isThrottled } from '../../dynamo/failure.js';
import { remainingLeaseMs } from '../../lease/timing.js';
import { type AppendResult, type Slot, writeUnitsOf } from '../../log/store.js';
import type { CellContext } from '../context.js';
import type { Disruptions } from '../liveness/disruptions.js';
import { HEARTBEAT_WAIT } from '../peers/followers.js';
import type { Peers } from '../peers/peers.js';
import type { Snapshotter } from '../snapshot/snapshotter.js';
import { type Batch, type Entry, isHeartbeat, type SlotBody, storedBytesOf } from '../state/batch.js';
import { OutOfSync, type Replica, reportRecoverable } from '../state/replica.js';
import type { AppliedEntry } from '../state/replicated-state.js';
import { quickRetryMs } from '../storage/persistent-log.js';
import type { OutcomeCallback, WriteOptions } from '../types.js';
import { BatchSize } from './batch-size.js';
import type { Pacer } from './pacing.js';
import { Turns } from './turns.js';
import { type EntryCallback, WriteQueue } from './write-queue.js';

/** How long a forwarded batch may take, as a share of the lease, in addition to the writer's own latency, and at most. */
const FORWARD_TIMEOUT = 1 / 12;
const MAX_FORWARD_TIMEOUT = 1 / 4;
/** A throttled write costs nothing, so it is sent again after this share of the lease at the latest. */
const THROTTLED_RETRY = 1 / 24;
/** After finding slots that it did not know of, a gateway reads before it writes for this many leases. */
const READ_FIRST_LEASES = 3;
/** A gateway that has waited for its rivals for as long as this many writes take reads before it writes. */
const LONG_YIELD_WRITES = 3;

export class Appender<State, Command, Result, Event> {
  /** This gateway's id, or 0 until it has joined. */
  gateway = 0;
  /** The slot of the latest write. The response contains that slot, whichever gateway wins it. */
  writing = 0;
  #nonce: string;
  #queue: WriteQueue<Command>;
  /** The batch in flight, and the callbacks of its entries. */
  #sealed: Batch<Command> | undefined;
  #pending: { readonly seq: number; readonly callbacks: readonly EntryCallback[] } = { seq: 0, callbacks: [] };
  /** The writer that has that batch, when this gateway stops waiting for it, and whether it may hold it back. */
  #forwarded: { readonly writer: number; readonly until: number; readonly mayWait: boolean } | undefined;
  #work = new Latch();
  /** When the pending batch was first sent, and when the last accepted batch was. The lease counts from the latter. */
  #sentAt: Instant | undefined;
  #renewedAt: Instant | undefined;
  #dueSince: number | undefined;
  #writeMs = 0;
  /** Consecutive lost writes. Each one returns a single slot. */
  #lostWrites = 0;
  /** How often its `join` has lost to another, and when it tries again. */
  #lostJoins = 0;
  #joinAt = Number.NEGATIVE_INFINITY;
  /** When the latest write was answered, and when it succeeded; undefined if it lost. */
  #answeredAt = Number.NEGATIVE_INFINITY;
  #wonAt: number | undefined;
  /** When a write after a pause last found that this gateway was behind. */
  #behindAt = Number.NEGATIVE_INFINITY;
  /** The read before a put that is still unanswered. */
  #read: { readonly at: number; readonly isToEnd: boolean } | undefined;
  #reportedAt = Number.NEGATIVE_INFINITY;
  /** The number of entries that the last write acknowledged, and until when the next one waits for as many. */
  #expected = { entries: 0, until: 0 };
  readonly #turns: Turns;
  readonly #batchSize: BatchSize;

  constructor(
    private readonly context: CellContext<State, Command, Result, Event>,
    private readonly replica: Replica<State, Command, Result, Event>,
    private readonly snapshotter: Snapshotter<State, Command, Result, Event>,
    private readonly peers: Peers<State, Command, Result, Event>,
    private readonly pacer: Pacer,
    private readonly disruptions: Disruptions,
  ) {
    this.#nonce = context.chance.id();
    this.#queue = new WriteQueue(this.context.log.slotBytes);
    this.#turns = new Turns(context.timings.leaseMs);
    this.#batchSize = new BatchSize(context.timings.leaseMs);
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

  /** When this gateway sent the last batch that the log has accepted. */
  get renewedAt(): Instant | undefined {
    return this.#renewedAt;
  }

  /** For how long this gateway has been trying to write its next batch; at most 0 if none is due. */
  get waitingMs(): number {
    const now = this.context.clock.now().mono;
    return this.gateway === 0 ? 0 : now - (this.#dueSince ?? this.#sentAt?.mono ?? now);
  }

  get queuedBytes(): number {
    return this.#queue.bytes;
  }

  queuedBytesOf(flow: unknown): number {
    return this.#queue.bytesOf(flow);
  }

  /** @throws TenureError `BadOption` for an entry that readers would reject */
  submit<T>(entry: Entry<Command>, callback: OutcomeCallback<T>, options?: WriteOptions): void {
    this.#queue.add(entry, callback, options);
    this.wake();
  }

  /** Makes the loop check again whether something is due. */
  wake(): void {
    this.#work.set();
  }

  /** Drops all queued entries and callbacks. Batches that were already sent may still take effect. */
  dropPending(): void {
    this.#queue.clear();
    this.#pending = { seq: 0, callbacks: [] };
  }

  /** Called after an eviction. The gateway rejoins under a new id. */
  onEvicted(): void {
    this.dropPending();
    this.#queue = new WriteQueue(this.context.log.slotBytes);
    this.gateway = 0;
    this.#nonce = this.context.chance.id();
    this.#sealed = undefined;
    this.#forwarded = undefined;
    this.#sentAt = undefined;
    this.wake();
  }

  /** Called for every applied entry. Completes those that this gateway submitted. */
  onApplied({ gateway, seq, position, entry, outcome }: AppliedEntry<Command, Event>): void {
    if (entry.do === 'join' && entry.nonce === this.#nonce && outcome.ok && this.gateway === 0) {
      this.gateway = outcome.value as number;
      this.#lostJoins = 0;
      this.#renewLease();
    } else if (gateway === this.gateway && seq === this.#pending.seq) {
      this.#dropAccepted(); // the log accepted the batch, which renews the lease
      this.#pending.callbacks[position]?.(outcome as never);
    }
  }

  /** Called after every applied slot. */
  onSlot(slot: Slot, body: SlotBody<Command>): void {
    // A gateway without a lease may be far behind, and old slots say nothing about the table's load.
    if (this.hasLease) {
      this.pacer.charge(writeUnitsOf(storedBytesOf(slot, body)));
      for (const { gateway, usage } of [body, ...(body.forwarded ?? [])])
        if (usage !== undefined && gateway !== this.gateway) this.pacer.onUsage(usage);
    }
    if (body.gateway !== this.gateway) this.#turns.onRivalSlot(slot.slot, body);
    this.#dropAccepted();
    if (this.#sealed === undefined || this.#forwarded !== undefined) this.wake();
  }

  async run(stop: ReadonlyLatch): Promise<void> {
    const { clock, chance, timings } = this.context;
    for (let failures = 0; !stop.isSet; ) {
      const idleMs = this.#idleMs();
      if (idleMs > 0) {
        this.#work = new Latch();
        await sleep(clock, Math.ceil(idleMs), stop, this.#work);
        continue;
      }
      if (this.gateway !== 0) this.#dueSince ??= clock.now().mono;
      if (this.#forward()) continue;
      let maxDelayMs = timings.leaseMs / 3;
      try {
        const throttled = await this.#write(stop);
        failures = throttled === undefined ? 0 : failures + 1;
        if (throttled === undefined) continue;
        // Followers keep forwarding, because the table would throttle them too.
        if (failures === 1) this.pacer.onThrottled(throttled);
        if (!this.hasLease) this.context.report(throttled);
        maxDelayMs = THROTTLED_RETRY * timings.leaseMs;
      } catch (error) {
        const isPartial = isTenureError(error, 'RequestFailed') && this.disruptions.reachesTable;
        if (isPartial) maxDelayMs = quickRetryMs(timings.leaseMs);
        // Quick retries must not flood the operator's log.
        if (!isPartial || clock.now().mono - this.#reportedAt >= timings.leaseMs / 3) {
          this.#reportedAt = clock.now().mono;
          reportRecoverable(this.context, error);
        }
        this.peers.followers?.onFailure();
        failures += 1;
      }
      await sleep(clock, backoffMs(failures, maxDelayMs, chance.unit()), stop);
    }
  }

  /** The time until the next write is due. An idle gateway writes a heartbeat three times per lease. */
  #idleMs(): number {
    const { clock, timings } = this.context;
    const now = clock.now().mono;
    if (this.gateway === 0) return this.#joinAt - now;
    const othersMs = (this.peers.followers?.dueAt ?? Number.POSITIVE_INFINITY) - now;
    const queueMs = this.#queueMs();
    if (this.#forwarded !== undefined) {
      const { writer, until, mayWait } = this.#forwarded;
      if (!this.peers.forwarder?.isReachable(writer)) return 0;
      // A heartbeat that the writer holds back is sent again as soon as something waits behind it.
      return Math.min(othersMs, until - now, mayWait ? queueMs : Number.POSITIVE_INFINITY);
    }
    if (this.#sealed !== undefined) return 0;
    const heartbeatMs = Math.ceil(this.#renewedAt!.mono + timings.leaseMs / 3 - now);
    return Math.min(heartbeatMs, Math.max(Math.min(othersMs, queueMs), this.#lingerMs(now)));
  }

  /** The time until something in the queue may be sent. */
  #queueMs(): number {
    const priority = this.#queue.priority(this.replica.replicated.sharesSlots);
    if (priority === undefined) return Number.POSITIVE_INFINITY;
    const gapMs = this.#renewedAt!.mono + this.snapshotter.gapMs - this.context.clock.now().mono;
    return Math.max(gapMs, this.pacer.waitMs(priority));
  }

  /** Clients that were answered together send their next requests at almost the same time, so a write waits for them. */
  #lingerMs(now: number): number {
    const { entries, until } = this.#expected;
    if (entries < 2 || now >= until) return 0;
    return this.#queue.length + (this.peers.followers?.entries ?? 0) < entries ? until - now : 0;
  }

  /** Hands the next batch to the writer. Returns false if this gateway must write to the table itself. */
  #forward(): boolean {
    const { clock, timings } = this.context;
    const { forwarder, followers } = this.peers;
    const now = clock.now();
    const previous = this.#forwarded;
    this.#forwarded = undefined;
    if (previous?.mayWait) this.#dueSince = Math.min(this.#dueSince ?? now.mono, now.mono);
    if (previous !== undefined && now.mono >= previous.until) {
      forwarder?.doubt(previous.writer);
      return false;
    }
    // A gateway that cannot read the table cannot sync, so it must not keep its clients through a writer.
    const writer = this.replica.isCutOff ? undefined : forwarder?.writer;
    if (writer === undefined || followers!.dueAt !== Number.POSITIVE_INFINITY) return false;
    const batch = this.#batch();
    const mayWait = this.#sentAt === undefined && isHeartbeat(batch) && this.#pending.callbacks.length === 0;
    const share = FORWARD_TIMEOUT + (mayWait ? HEARTBEAT_WAIT : 0);
    const timeoutMs = share * timings.leaseMs + 2 * this.replica.replicated.gateways.get(writer)!.tookMs;
    this.#forwarded = { writer, mayWait, until: now.mono + Math.min(timeoutMs, MAX_FORWARD_TIMEOUT * timings.leaseMs) };
    // The time for which the writer may hold a heartbeat back is no delay, and with a long lease it would count as one.
    if (mayWait) this.#dueSince = now.mono + HEARTBEAT_WAIT * timings.leaseMs;
    this.#sentAt ??= now;
    forwarder!.send(writer, { batch, mayWait });
    return true;
  }

  /** Resolves with the error if the table has throttled the put. A throttled read is a failure like any other. */
  async #write(stop: ReadonlyLatch): Promise<TenureError | undefined> {
    const { clock } = this.context;
    const { replicated } = this.replica;
    const isAfterPause = clock.now().mono - this.#answeredAt > 2 * this.#writeMs + 1;
    await this.#yieldToOthers(stop);
    const before = replicated.slot;
    await this.#readIfBehind(isAfterPause);
    const slot = replicated.slot + 1;
    // Checked just before the write, because the log may advance while a snapshot is taken.
    if (!this.snapshotter.hasRoom(slot)) return void (await this.snapshotter.makeRoom(slot, stop));
    if (stop.isSet) return;
    if (this.context.mayAppend?.() === false) return void this.onEvicted();
    const hasWon = await this.#put(slot).catch((error: unknown) =>
      isThrottled(error) ? error : Promise.reject(error),
    );
    if (typeof hasWon !== 'boolean') return hasWon;
    if (!isAfterPause || (hasWon && slot === before + 1)) return;
    if (this.peers.forwarder?.writer === undefined) this.#behindAt = clock.now().mono;
    // The rejection has returned one slot, and any number may follow it.
    if (!hasWon) await this.replica.catchUp();
    return undefined;
  }

  /** A rejected write is billed like any other, and a read costs a fifth of that. */
  async #readIfBehind(isAfterPause: boolean): Promise<void> {
    const { clock, timings } = this.context;
    const isLikelyBehind = isAfterPause && clock.now().mono - this.#behindAt < READ_FIRST_LEASES * timings.leaseMs;
    const isToEnd = this.gateway !== 0 && !this.hasLease;
    // If each try of a put needed a read as well, few would get through a table that fails in part.
    if (this.#read?.isToEnd === isToEnd && clock.now().mono - this.#read.at < timings.leaseMs) return;
    if (isToEnd) await this.replica.catchUpToEnd();
    else if (isLikelyBehind || this.#lostWrites > this.#turns.rivals + 1) await this.replica.catchUp();
    else return;
    this.#read = { at: clock.now().mono, isToEnd };
  }

  /** This gateway's batch in flight, or else its next one. */
  #batch(): Batch<Command> {
    const { replicated } = this.replica;
    if (this.gateway === 0) {
      const { leaseMs } = this.context.timings;
      const { version } = this.context.machine;
      const entry = { do: 'join', nonce: this.#nonce, leaseMs, pokedAt: this.context.notifier?.address } as const;
      const entries: Entry<Command>[] = [{ ...entry, knows: version }];
      // A new cell has no older gateways, so it starts at the latest version.
      if (replicated.slot === 0 && version > 1) entries.push({ do: 'upgrade', version });
      return { gateway: 0, seq: 0, bytes: 0, entries };
    }
    if (this.#sealed !== undefined) return this.#sealed;
    const { callbacks, ...content } = this.pacer.fill(replicated.gateways.size, this.#batchSize.scale, (room) =>
      this.#queue.take({ ...room, mayInterleave: replicated.sharesSlots }),
    );
    const paced = this.pacer.takeUsage();
    const usage = this.disruptions.takeInterruption() ? { ...paced, wasInterrupted: true } : paced;
    const seq = replicated.gateways.get(this.gateway)!.accepted + 1;
    this.#pending = { seq, callbacks };
    this.#sealed = { gateway: this.gateway, seq, ...content, ...(usage && { usage }) };
    return this.#sealed;
  }

  /** Puts this gateway's batch and those of its followers into a slot. Returns whether it won the slot. */
  async #put(slot: number): Promise<boolean> {
    const { clock, log } = this.context;
    const { replicated } = this.replica;
    const { followers } = this.peers;
    const batch = this.#batch();
    const forwarded = followers?.batches(log.slotBytes - batch.bytes) ?? [];
    const sentAt = clock.now();
    this.#sentAt ??= sentAt;
    const head = { at: Math.floor(sentAt.wall), tookMs: Math.ceil(this.#writeMs), digest: replicated.digest };
    const body: SlotBody<Command> = { ...batch, ...head, ...(forwarded.length > 0 && { forwarded }) };
    const by = `${batch.gateway}.${batch.seq}`;
    this.writing = slot;
    const {
      applied,
      found,
      replacedBytes = 0,
    } = await log.put({ slot, by, body }).catch((error): AppendResult => {
      if (!isTenureError(error, 'MalformedRecord')) throw error;
      return { applied: false, found: undefined };
    });
    if (found?.slot !== slot) {
      if ((found?.slot ?? 0) < slot && (await this.replica.unblock())) return false;
      throw new OutOfSync();
    }
    this.#answeredAt = clock.now().mono;
    this.#read = undefined;
    this.#writeMs = this.#answeredAt - sentAt.mono;
    this.#lostWrites = applied ? 0 : this.#lostWrites + 1;
    if (followers !== undefined) followers.isWriting = true;
    const theirs = forwarded.reduce((sum, { entries }) => sum + entries.length, 0);
    // The rejected writes of its rivals are billed too, and only they see those.
    const units = writeUnitsOf(found.bytes ?? 0);
    if (!applied) this.pacer.charge(units * Math.max(1, this.#turns.rivals));
    else if (theirs + this.#pending.callbacks.length > 0) this.#notifyOthers(slot);
    if (writeUnitsOf(replacedBytes) > units) this.pacer.chargeUnseen(writeUnitsOf(replacedBytes) - units);
    const waiting = this.#queue.length + (followers?.entries ?? 0) - theirs;
    this.replica.applyIfNext(found);
    if (this.gateway === 0 && (found.body as SlotBody).gateway === 0) this.#postponeJoin();
    this.#wonAt = applied ? clock.now().mono : undefined;
    // A follower's clients are one round trip further away.
    if (theirs > 0) this.#expect(batch.entries.length + theirs + waiting, this.#writeMs / 2);
    return applied;
  }

  /** The rejected writes of many gateways that start at once would throttle the heartbeats of the members. */
  #postponeJoin(): void {
    const { clock, chance, timings } = this.context;
    this.#lostJoins += 1;
    this.#joinAt = clock.now().mono + chance.unit() * Math.min(timings.leaseMs, 4 ** this.#lostJoins * this.#writeMs);
  }

  #expect(entries: number, withinMs: number): void {
    this.#expected = { entries, until: this.context.clock.now().mono + withinMs };
  }

  /** Followers get the slot itself. */
  #notifyOthers(slot: number): void {
    const { notifier } = this.context;
    const others = [...this.replica.replicated.gateways].flatMap(([id, { pokedAt }]) =>
      id === this.gateway || !pokedAt || this.peers.followers?.has(id) ? [] : [pokedAt],
    );
    if (others.length > 0) notifier?.send(slot, others);
  }

  /** Drops the batch once the log has accepted it, whether a write, a read or the writer revealed that. */
  #dropAccepted(): void {
    const accepted = this.replica.replicated.gateways.get(this.gateway)?.accepted ?? 0;
    if (this.#sealed === undefined || this.#sealed.seq > accepted) return;
    this.#expect(this.#sealed.entries.length, Math.min(this.#writeMs, 8) / 8);
    // The table works again, so this gateway can take over from its writer.
    if (this.#forwarded !== undefined && this.peers.followers !== undefined) this.peers.followers.isWriting = true;
    if (this.#sentAt !== undefined) this.#batchSize.onAccepted(this.context.clock.now().mono - this.#sentAt.mono);
    this.#sealed = undefined;
    this.#forwarded = undefined;
    this.#renewLease();
  }

  #renewLease(): void {
    this.#renewedAt = this.#sentAt;
    this.#dueSince = undefined;
    this.#sentAt = undefined;
  }

  async #yieldToOthers(stop: ReadonlyLatch): Promise<void> {
    if (this.#wonAt === undefined) return;
    const { clock } = this.context;
    const { slot, gateways } = this.replica.replicated;
    const now = clock.now().mono;
    const others = [...gateways].flatMap(([id, other]) => (id === this.gateway ? [] : [other]));
    const leftMs = this.#turns.waitMs(others, slot, this.#writeMs, now) - (now - this.#wonAt);
    if (leftMs > 0) await sleep(clock, leftMs, stop);
    // Learning its rivals' slots from one rejection after another would take so long that they stop waiting for it.
    if (this.#turns.rivals > 0 && leftMs > LONG_YIELD_WRITES * this.#writeMs) await this.replica.catchUp();
  }
}
