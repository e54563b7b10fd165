/**
 * The write path of a gateway. Entries submitted while a batch is in flight form the next one. A batch is immutable
 * once sent, and is sent again until the log accepts it, so it takes effect once whatever happened to each attempt, and
 * whether this gateway or the writer put it into a slot.
 */

import { type Instant, sleep } from '../../../base/clock.js';
import { isTenureError, isTransient, type TenureError } from '../../../base/errors.js';
import type { ReadonlyLatch } from '../../../base/latch.js';
import { backoffMs } from '../../../base/retry.js';
import { WakeUp } from '../../../base/wake-up.js';
import { isThrottled } from '../../../dynamo/failure.js';
import { type AppendResult, type Slot, writeUnitsOf } from '../../../log/store.js';
import type { CellContext } from '../context.js';
import type { Disruptions } from '../liveness/disruptions.js';
import type { MachineTypes } from '../machine.js';
import { HEARTBEAT_WAIT } from '../peers/followers.js';
import type { Peers } from '../peers/peers.js';
import type { Snapshotter } from '../snapshot/snapshotter.js';
import { type Ages, type Batch, type Entry, isHeartbeat, type SlotBody, storedBytesOf } from '../state/batch.js';
import { OutOfSync, type Replica, reportRecoverable } from '../state/replica.js';
import type { AppliedEntry } from '../state/replicated-state.js';
import { quickRetryMs } from '../storage/persistent-log.js';
import type { OutcomeCallback, WriteOptions } from '../types.js';
import { BatchInFlight } from './batch-in-flight.js';
import { BatchSize } from './batch-size.js';
import { Contention } from './contention.js';
import { ForwardAttempt } from './forward-attempt.js';
import { GatewayLease } from './gateway-lease.js';
import type { Pacer } from './pacing.js';
import { WriteQueue } from './write-queue.js';

/** A throttled write costs nothing, so it is sent again after this share of the lease at the latest. */
const THROTTLED_RETRY = 1 / 24;

export class Appender<M extends MachineTypes> {
  /** This gateway's id, or 0 until it has joined. */
  gateway = 0;
  /** The slot of the latest write. The response contains that slot, whichever gateway wins it. */
  writing = 0;
  #nonce: string;
  #queue: WriteQueue<M['command']>;
  readonly #work = new WakeUp();
  /** Whether the loop waits for work, and so notices by itself when a batch is due. */
  #isIdle = true;
  #reportedAt = Number.NEGATIVE_INFINITY;
  /** The number of entries that the last write acknowledged, and until when the next one waits for as many. */
  #expected = { entries: 0, until: 0 };
  readonly #inFlight = new BatchInFlight<M['command']>();
  readonly #lease: GatewayLease;
  readonly #attempt: ForwardAttempt<M>;
  readonly #contention: Contention<M>;
  readonly #batchSize: BatchSize;

  constructor(
    private readonly context: CellContext<M>,
    private readonly replica: Replica<M>,
    private readonly snapshotter: Snapshotter<M>,
    private readonly peers: Peers<M>,
    private readonly pacer: Pacer,
    private readonly disruptions: Disruptions,
    private readonly takeAges: () => Ages | undefined,
  ) {
    this.#nonce = context.random.id();
    this.#queue = new WriteQueue(this.context.log.slotBytes);
    this.#lease = new GatewayLease(context);
    this.#attempt = new ForwardAttempt(context, replica, peers);
    this.#contention = new Contention(context, replica);
    this.#batchSize = new BatchSize(context.timings.leaseMs);
  }

  /**
   * Whether this gateway's lease is valid. If so, it cannot have been evicted, and its state is at most one lease old.
   */
  get hasLease(): boolean {
    return this.gateway !== 0 && this.#lease.isValid;
  }

  /** When this gateway sent the last batch that the log has accepted. */
  get renewedAt(): Instant | undefined {
    return this.#lease.renewedAt;
  }

  /** Returns for how long this gateway's next batch has been due; at most 0 if none is. Call it regularly. */
  checkWaitingMs(): number {
    if (this.gateway === 0) return 0;
    const now = this.context.clock.now().mono;
    // The loop may still be waiting for a request about the last batch, which a read has shown to be accepted.
    const isHeldUp = !this.#isIdle && this.#lease.waitingMs(now) === 0;
    if (isHeldUp && this.#idleMs() <= 0) this.#lease.onDue(now);
    return this.#lease.waitingMs(now);
  }

  get queuedBytes(): number {
    return this.#queue.bytes;
  }

  queuedBytesOf(flow: unknown): number {
    return this.#queue.bytesOf(flow);
  }

  /** @throws TenureError `BadOption` for an entry that readers would reject */
  submit<T>(entry: Entry<M['command']>, callback: OutcomeCallback<T>, options?: WriteOptions): void {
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
    this.#inFlight.dropCallbacks();
  }

  /** Called after an eviction. The gateway rejoins under a new id. */
  onEvicted(): void {
    this.dropPending();
    this.#queue = new WriteQueue(this.context.log.slotBytes);
    this.gateway = 0;
    this.#nonce = this.context.random.id();
    this.#inFlight.dropBatch();
    this.#attempt.close();
    this.#lease.onEvicted();
    this.wake();
  }

  /** Called for every applied entry. Completes those that this gateway submitted. */
  onApplied({ gateway, seq, position, entry, outcome }: AppliedEntry<M['command'], M['event']>): void {
    if (entry.do === 'join' && entry.nonce === this.#nonce && outcome.ok && this.gateway === 0) {
      this.gateway = outcome.value as number;
      this.#contention.onJoined();
      this.#lease.onAccepted();
    } else if (gateway === this.gateway && this.#inFlight.awaits(seq)) {
      this.#dropAccepted(); // the log accepted the batch, which renews the lease
      this.#inFlight.complete(position, outcome as never);
    }
  }

  /** Called after every applied slot. */
  onSlot(slot: Slot, body: SlotBody<M['command']>): void {
    // A gateway without a lease may be far behind, and old slots say nothing about the table's load.
    if (this.hasLease) {
      this.pacer.charge(writeUnitsOf(storedBytesOf(slot, body)));
      for (const { gateway, usage } of [body, ...(body.forwarded ?? [])])
        if (usage !== undefined && gateway !== this.gateway) this.pacer.onUsage(usage);
    }
    if (body.gateway !== this.gateway) this.#contention.onRivalSlot(slot.slot, body);
    this.#dropAccepted();
    if (this.#inFlight.batch === undefined || this.#attempt.isOpen) this.wake();
  }

  async run(stop: ReadonlyLatch): Promise<void> {
    const { clock, random, timings } = this.context;
    for (let failures = 0; !stop.isSet;) {
      const idleMs = this.#idleMs();
      this.#isIdle = idleMs > 0;
      if (this.#isIdle) {
        this.#work.clear();
        await sleep(clock, Math.ceil(idleMs), stop, this.#work);
        continue;
      }
      if (this.gateway !== 0) this.#lease.onDue(clock.now().mono);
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
        const isPartial = isTransient(error) && this.disruptions.reachesTable;
        if (isPartial) maxDelayMs = quickRetryMs(timings.leaseMs);
        // Quick retries must not flood the operator's log.
        if (!isPartial || clock.now().mono - this.#reportedAt >= timings.leaseMs / 3) {
          this.#reportedAt = clock.now().mono;
          reportRecoverable(this.context, error);
        }
        this.peers.followers?.onFailure();
        failures += 1;
      }
      await sleep(clock, backoffMs(failures, maxDelayMs, random.unit()), stop);
    }
  }

  /** The time until the next write is due. */
  #idleMs(): number {
    const now = this.context.clock.now().mono;
    if (this.gateway === 0) return this.#contention.joinAt - now;
    const othersMs = (this.peers.followers?.dueAt ?? Number.POSITIVE_INFINITY) - now;
    const queueMs = this.#queueMs();
    if (this.#attempt.isOpen) return Math.min(othersMs, this.#attempt.waitMs(now, queueMs));
    if (this.#inFlight.batch !== undefined) return 0;
    return Math.min(this.#lease.heartbeatMs(now), Math.max(Math.min(othersMs, queueMs), this.#lingerMs(now)));
  }

  /** The time until something in the queue may be sent. */
  #queueMs(): number {
    const priority = this.#queue.priority(this.replica.replicated.sharesSlots);
    if (priority === undefined) return Number.POSITIVE_INFINITY;
    const gapMs = this.#lease.renewedAt!.mono + this.snapshotter.gapMs - this.context.clock.now().mono;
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
    const now = clock.now();
    const writer = this.#attempt.nextWriter(now.mono);
    if (writer === undefined) return false;
    const batch = this.#batch();
    const mayWait = this.#lease.sentAt === undefined && isHeartbeat(batch) && !this.#inFlight.hasCallbacks;
    if (mayWait) this.#lease.onHeldBack(now.mono + HEARTBEAT_WAIT * timings.leaseMs);
    this.#lease.onSent(now);
    this.#attempt.send(writer, batch, mayWait, now.mono);
    return true;
  }

  /** Resolves with the error if the table has throttled the put. A throttled read is a failure like any other. */
  async #write(stop: ReadonlyLatch): Promise<TenureError | undefined> {
    const { replicated } = this.replica;
    const { isAfterPause } = this.#contention;
    await this.#contention.yieldToOthers(this.gateway, stop);
    const before = replicated.slot;
    await this.#contention.readIfBehind(isAfterPause, this.gateway !== 0 && !this.hasLease);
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
    if (this.peers.forwarder?.writer === undefined) this.#contention.onBehind();
    // The rejection has returned one slot, and any number may follow it.
    if (!hasWon) await this.replica.catchUp();
    return undefined;
  }

  /** This gateway's batch in flight, or else its next one. */
  #batch(): Batch<M['command']> {
    const { replicated } = this.replica;
    if (this.gateway === 0) {
      const { leaseMs } = this.context.timings;
      const { version } = this.context.machine;
      const entry = { do: 'join', nonce: this.#nonce, leaseMs, pokedAt: this.context.notifier?.address } as const;
      const entries: Entry<M['command']>[] = [{ ...entry, knows: version }];
      // A new cell has no older gateways, so it starts at the latest version.
      if (replicated.slot === 0 && version > 1) entries.push({ do: 'upgrade', version });
      return { gateway: 0, seq: 0, bytes: 0, entries };
    }
    if (this.#inFlight.batch !== undefined) return this.#inFlight.batch;
    const { callbacks, ...content } = this.pacer.fill(replicated.gateways.size, this.#batchSize.scale, (room) =>
      this.#queue.take({ ...room, mayInterleave: replicated.sharesSlots }),
    );
    const paced = this.pacer.takeUsage();
    const usage = this.disruptions.takeInterruption() ? { ...paced, wasInterrupted: true } : paced;
    const seq = replicated.gateways.get(this.gateway)!.accepted + 1;
    const ages = this.takeAges();
    const batch = { gateway: this.gateway, seq, ...content, ...(usage && { usage }), ...(ages && { ages }) };
    return this.#inFlight.seal(batch, callbacks);
  }

  /** Puts this gateway's batch and those of its followers into a slot. Returns whether it won the slot. */
  async #put(slot: number): Promise<boolean> {
    const { clock, log } = this.context;
    const { replicated } = this.replica;
    const { followers } = this.peers;
    const batch = this.#batch();
    const forwarded = followers?.batches(log.slotBytes - batch.bytes) ?? [];
    const sentAt = clock.now();
    this.#lease.onSent(sentAt);
    const head = {
      at: Math.floor(sentAt.wall),
      tookMs: Math.ceil(this.#contention.writeMs),
      digest: replicated.digest,
    };
    const body: SlotBody<M['command']> = { ...batch, ...head, ...(forwarded.length > 0 && { forwarded }) };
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
    this.#contention.onAnswer(sentAt.mono, applied);
    if (followers !== undefined) followers.isWriting = true;
    const theirs = forwarded.reduce((sum, { entries }) => sum + entries.length, 0);
    // The rejected writes of its rivals are billed too, and only they see those.
    const units = writeUnitsOf(found.bytes ?? 0);
    if (!applied) this.pacer.charge(units * Math.max(1, this.#contention.rivals));
    else if (theirs > 0 || this.#inFlight.hasCallbacks) this.#notifyOthers(slot);
    if (writeUnitsOf(replacedBytes) > units) this.pacer.chargeUnseen(writeUnitsOf(replacedBytes) - units);
    const waiting = this.#queue.length + (followers?.entries ?? 0) - theirs;
    this.replica.applyIfNext(found);
    if (this.gateway === 0 && (found.body as SlotBody).gateway === 0) this.#contention.onLostJoin();
    this.#contention.onApplied(applied);
    // A follower's clients are one round trip further away.
    if (theirs > 0) this.#expect(batch.entries.length + theirs + waiting, this.#contention.writeMs / 2);
    return applied;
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
    const { batch } = this.#inFlight;
    if (batch === undefined || batch.seq > accepted) return;
    this.#expect(batch.entries.length, Math.min(this.#contention.writeMs, 8) / 8);
    // The table works again, so this gateway can take over from its writer.
    if (this.#attempt.isOpen && this.peers.followers !== undefined) this.peers.followers.isWriting = true;
    const { sentAt } = this.#lease;
    if (sentAt !== undefined) this.#batchSize.onAccepted(this.context.clock.now().mono - sentAt.mono);
    this.#inFlight.dropBatch();
    this.#attempt.close();
    this.#lease.onAccepted();
  }
}
