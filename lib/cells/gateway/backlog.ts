/**
 * Limits the memory that unsent responses and unprocessed requests take, across all connections of a gateway.
 *
 * Once 128 MiB are unread in all, etcd's calls that make no progress for 2 s are reset. ZooKeeper's large reads then wait,
 * and its clients that are 2 s or 2 MB behind can be disconnected. Apart from that, a ZooKeeper client's requests wait while
 * it has 1 MB unread, and it is disconnected after 300,000 more packets.
 */
import type { Clock } from '../../base/clock.js';
import type { Warn } from './protocol.js';

export interface HolderLimits {
  /** Less than this is not counted: every holder may have it. */
  readonly freeBytes: number;
  /** A holder with more than this is far behind, and may be disconnected without waiting for it to stall. */
  readonly ownBytes: number;
}

/** `ownBytes` is a full socket buffer plus one node. */
const DEFAULT_LIMITS: HolderLimits = { freeBytes: 64 << 10, ownBytes: 2 << 20 };
const SHARED_BYTES = 128 << 20;
/** For clients that have read all their responses, so that they do not wait behind those that have not. */
const RESERVE_BYTES = 128 << 20;
/** While the backlog is full, a client that has not caught up for this long makes room for the others. */
const STALLED_MS = 2_000;
const CHECK_MS = 50;

/** A connection or a call that holds memory. */
export interface Holder {
  /** For the log. */
  readonly address: string;
  /** Disconnects the client. */
  destroy(): void;
  /** Called when the backlog has room again, after {@link Backlog.hasRoomFor} returned false. */
  wake(): void;
}

export class Backlog {
  readonly #clock: Clock;
  readonly #warn: Warn;
  readonly #limits: HolderLimits;
  readonly #held = new Map<Holder, { readonly bytes: number; readonly sinceMs: number }>();
  /** With the size of the backlog at which each may go on. */
  readonly #waiting = new Map<Holder, number>();
  #bytes = 0;
  /** The part of those that is held by clients that are far behind. */
  #behindBytes = 0;
  #isCheckDue = false;

  constructor(clock: Clock, warn: Warn, limits = DEFAULT_LIMITS) {
    this.#limits = limits;
    this.#clock = clock;
    this.#warn = warn;
  }

  /** Whether a request with a large response may start. If not, the holder is woken later. */
  hasRoomFor(holder: Holder, mayUseReserve = false): boolean {
    const limit = SHARED_BYTES + (mayUseReserve ? RESERVE_BYTES : 0);
    if (this.#bytes <= limit) return true;
    this.#waiting.set(holder, limit);
    this.#planCheck();
    return false;
  }

  /** Records how much a connection holds now: 0 once it is closed. */
  update(holder: Holder, bytes: number): void {
    const before = this.#held.get(holder);
    if (before === undefined && bytes <= this.#limits.freeBytes) return;
    if (before !== undefined) this.#count(-1, before.bytes);
    if (bytes <= this.#limits.freeBytes) return void this.#held.delete(holder);
    this.#held.set(holder, { bytes, sinceMs: before?.sinceMs ?? this.#clock.now().mono });
    this.#count(1, bytes);
    if (this.#behindBytes > SHARED_BYTES) this.#evict(Infinity, () => this.#behindBytes);
    if (this.#bytes > SHARED_BYTES) this.#planCheck();
  }

  #count(sign: 1 | -1, bytes: number): void {
    this.#bytes += sign * bytes;
    if (bytes > this.#limits.ownBytes) this.#behindBytes += sign * bytes;
  }

  #planCheck(): void {
    if (this.#isCheckDue) return;
    this.#isCheckDue = true;
    this.#clock.after(CHECK_MS, () => {
      this.#isCheckDue = false;
      this.#evict(this.#clock.now().mono - STALLED_MS, () => this.#bytes);
      if (this.#bytes > SHARED_BYTES) this.#planCheck();
      const woken = [...this.#waiting].filter(([, limit]) => this.#bytes <= limit);
      for (const [holder] of woken) this.#waiting.delete(holder);
      for (const [holder] of woken) holder.wake();
    });
  }

  /** Disconnects those that were already behind at `beforeMs`, the largest first, until `total` is within the limit. */
  #evict(beforeMs: number, total: () => number): void {
    const late = [...this.#held].filter(([, { sinceMs }]) => sinceMs < beforeMs);
    for (const [holder, { bytes }] of late.sort(([, a], [, b]) => b.bytes - a.bytes)) {
      if (total() <= SHARED_BYTES) return;
      this.update(holder, 0);
      this.#warn(
        'backlog',
        `Disconnected ${holder.address}, which held ${bytes} bytes of unread responses and waiting requests. ` +
          `All clients together may hold ${SHARED_BYTES}. Find out why this one is slow.`,
      );
      holder.destroy();
    }
  }
}
