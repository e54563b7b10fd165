/**
 * Keeps a cell's writes below a limit, so that DynamoDB does not throttle a heartbeat: that of the log's partition, the
 * operator's budget, or what the table has recently accepted. Every gateway charges all the cell's writes to its own
 * leaky bucket, and holds writes back while that is full. A heartbeat is never held back.
 *
 * The partition's limit is 1,000 units a second. Writes that the log does not show, such as snapshots, are announced in
 * the field `usage` of a batch, which does not affect the state. When the table throttles, the gateways lower the
 * limit, and then raise it again gradually.
 *
 * Writes have these priorities, highest first. As the bucket fills, the lowest are held back first.
 *
 * 1. Heartbeats, which are always sent.
 * 2. Urgent writes: the opening, moving and ending of sessions, and renewals.
 * 3. Light writes: those of a client that has little queued.
 * 4. Heavy writes: all others. Some are sent at regular intervals, so that they never starve.
 * 5. Snapshots and trimming (`background.ts`). They keep a small share, which rises when a snapshot lags behind the
 *    ring.
 *
 * A session's commands keep their order, and sessions are served round-robin. If several gateways that cannot reach each other
 * write large values, their rejected puts use up much of the partition, and small writes can wait for seconds.
 *
 * DynamoDB bills a write by the larger of the old and the new item. The gateway with the lowest id therefore trims
 * unusually large slots that a snapshot covers, before they are overwritten: it replaces the body with `null`, and
 * keeps the number.
 */
import { TenureError } from '../../../base/errors.js';
import { PARTITION_WRITE_UNITS, UNIT_BYTES } from '../../../log/store.js';
import { WRITE_BUDGET_RANGE } from '../../../names/limits.js';
import type { CellContext } from '../context.js';
import type { Usage } from '../state/batch.js';
import { PRIORITY, type Priority, type Room } from './write-queue.js';

/** The share of the limit at which the bucket drains. */
const SHARE = 0.75;
/**
 * It also drains in proportion to its level, with this time constant, but never faster than the limit. Otherwise a gateway
 * whose bucket is fuller than the others' would wait for as long as they keep writing.
 */
const DECAY_MS = 2_000;
/** How full the bucket may be for each priority, in seconds of the limit. */
const DEPTH = { [PRIORITY.urgent]: 0.6, [PRIORITY.light]: 0.4, [PRIORITY.heavy]: 0.05 } as const;
/**
 * Light writes can keep the bucket too full for heavy ones, so those count as light for one full batch in this time. It is
 * longer than the bucket takes to drain a full slot, so that heavy writes alone leave room for light ones.
 */
const HEAVY_INTERVAL_MS = 400;
/** Heavy writes that are overdue by this long go along with a heartbeat. */
const STARVED_MS = 3_000;
/** With more gateways than this, batches get no smaller. */
const MOST_SHARES = 32;
/** Batches are made no smaller than this, because every slot is rounded up to whole units. */
const LEAST_BATCH_BYTES = 8_192;

/** When the table throttles, the limit falls to this share of the recent rate. */
const DECREASE = 0.8;
/** It falls at most once in this time. */
const DECREASE_MS = 1_000;
/** The time constant of the recent rate. */
const RECENT_MS = 2_000;
/** The limit then doubles in this time, and ever faster: it stays near the table's at first, and recovers within a minute. */
const RECOVERY_MS = 20_000;
const [LEAST_LIMIT] = WRITE_BUDGET_RANGE;
const WARN_EVERY_MS = 60_000;

export class Pacer {
  /** Whether this gateway is taking a snapshot. */
  isSaving = false;
  /** When another gateway last said that it is. */
  otherSavingAt = Number.NEGATIVE_INFINITY;
  readonly #ceiling: number;
  /** The limit that followed from the last throttled write. */
  #lowered = { limit: Number.POSITIVE_INFINITY, at: Number.NEGATIVE_INFINITY };
  #units = 0;
  #recentRate = 0;
  #drainedAt = 0;
  #heavyDueAt = Number.NEGATIVE_INFINITY;
  #warnedAt = Number.NEGATIVE_INFINITY;
  /** What this gateway's next batch tells the others. */
  #untold: { units: number; limit?: number } = { units: 0 };

  constructor(private readonly context: Pick<CellContext, 'clock' | 'log' | 'timings' | 'title' | 'report' | 'relay'>) {
    const { log, timings } = context;
    this.#ceiling = Math.min(
      log.writeUnitsPerSecond ?? PARTITION_WRITE_UNITS,
      timings.writeBudget ?? Number.POSITIVE_INFINITY,
    );
  }

  /** In write units per second. */
  get limit(): number {
    const { limit, at } = this.#lowered;
    return Math.min(this.#ceiling, limit * 2 ** (((this.#now() - at) / RECOVERY_MS) ** 2));
  }

  /** Charges a write that the other gateways see for themselves, or estimate. */
  charge(units: number): void {
    this.#units = Math.min(Math.max(this.limit, PARTITION_WRITE_UNITS), this.#level() + units);
    this.#recentRate += (1_000 * units) / RECENT_MS;
  }

  /** Charges units that the log does not show. The other gateways learn of them from {@link takeUsage}. */
  chargeUnseen(units: number): void {
    this.charge(units);
    this.#untold.units += units;
  }

  /** Returns what this gateway's next batch must tell the others, if anything. */
  takeUsage(): Usage | undefined {
    const { units, limit } = this.#untold;
    // The snapshot of a gateway that relays is stuck, and must not keep the others from taking one.
    const isSaving = this.isSaving && !this.context.relay?.isRelaying;
    this.#untold = { units: 0 };
    const budget = this.context.timings.writeBudget;
    if (units === 0 && limit === undefined && !isSaving && budget === undefined) return undefined;
    return {
      ...(units > 0 && { units }),
      ...(limit !== undefined && { limit }),
      ...(isSaving && { isSaving }),
      ...(budget !== undefined && { budget }),
    };
  }

  /** Takes in what another gateway's batch tells. */
  onUsage({ units = 0, limit, isSaving }: Usage): void {
    if (limit !== undefined && limit < this.limit) this.#lower(limit);
    if (isSaving) this.otherSavingAt = this.#now();
    this.charge(units);
  }

  /** Lowers the limit, because the table has throttled a write of this gateway. */
  onThrottled(cause: TenureError): void {
    const now = this.#now();
    if (now - this.#lowered.at < DECREASE_MS) return;
    this.#level();
    // A cell that has written little is not the only cause, so its rate says little about the table's limit.
    const rate = Math.min(this.limit, Math.max(this.#recentRate, this.limit / 4));
    this.#lower(Math.floor(DECREASE * rate));
    this.#untold.limit = this.#lowered.limit;
    if (now - this.#warnedAt < WARN_EVERY_MS) return;
    this.#warnedAt = now;
    const message =
      `DynamoDB throttles the writes of ${this.context.title}, which slows down to ${this.#lowered.limit} write units a second for now. ` +
      "Raise the table's write capacity, or give the gateways a write budget that it can take.";
    this.context.report(new TenureError('LimitReached', message, { cause, details: { limit: 'throughput' } }));
  }

  /** The time until writes of this priority may be sent. */
  waitMs(priority: Priority): number {
    const drainMs = this.drainMs(priority);
    if (priority !== PRIORITY.heavy) return drainMs;
    const dueInMs = Math.ceil(this.#heavyDueAt - this.#now());
    return Math.min(drainMs, Math.max(dueInMs, this.drainMs(PRIORITY.light)));
  }

  /** The time until the bucket has room for this priority, if nothing else is written. */
  drainMs(priority: Priority): number {
    const { limit } = this;
    const excess = this.#level() - DEPTH[priority] * limit;
    return excess > 0 ? Math.ceil((1_000 * excess) / (SHARE * limit)) : 0;
  }

  /**
   * Fills a batch that is sent now.
   * @param scale the share of its full size that the batch may have
   * @param take removes what the room allows from the queue
   */
  fill<T extends { readonly bytes: number }>(
    gateways: number,
    scale: number,
    take: (room: Omit<Room, 'mayInterleave'>) => T,
  ): T {
    const now = this.#now();
    const fullBytes = this.#batchBytes(gateways, scale);
    // A heartbeat takes along what waits, but if the bucket is full, only about the unit that it costs anyway.
    const isFull = this.drainMs(PRIORITY.urgent) > 0;
    const isHeavy = now - this.#heavyDueAt >= (isFull ? STARVED_MS : 0) || this.drainMs(PRIORITY.heavy) === 0;
    const bytes = isFull ? Math.min(UNIT_BYTES, fullBytes) : fullBytes;
    const taken = take({ priority: isHeavy ? PRIORITY.heavy : PRIORITY.light, bytes });
    if (isHeavy && !isFull) this.#heavyDueAt = now + (taken.bytes / fullBytes) * HEAVY_INTERVAL_MS;
    return taken;
  }

  /**
   * The size of one gateway's batch. All gateways may start one at the same moment, so together they fill one slot, or
   * as much of it as the limit is of a partition's.
   */
  #batchBytes(gateways: number, scale: number): number {
    const share = this.context.log.slotBytes / Math.min(gateways, MOST_SHARES);
    const bytes = share * Math.min(scale, this.limit / PARTITION_WRITE_UNITS);
    return Math.floor(Math.min(share, Math.max(LEAST_BATCH_BYTES, bytes)));
  }

  /** The table has no units to spare at this moment, so the bucket starts half full. */
  #lower(limit: number): void {
    const seconds = Math.max(0.5, this.#level() / this.limit);
    this.#lowered = { limit: Math.max(LEAST_LIMIT, limit), at: this.#now() };
    this.#units = seconds * this.limit;
  }

  #level(): number {
    const now = this.#now();
    const ms = Math.max(0, now - this.#drainedAt);
    const drained = (this.limit * ms) / 1_000;
    this.#units = Math.max(0, this.#units - drained, this.#units * Math.exp(-ms / DECAY_MS) - SHARE * drained);
    this.#recentRate *= Math.exp(-ms / RECENT_MS);
    this.#drainedAt = now;
    return this.#units;
  }

  #now(): number {
    return this.context.clock.now().mono;
  }
}
