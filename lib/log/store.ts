/** A log of write-once slots, implemented by `dynamodb.ts` and `memory.ts`. */
import type { CallOptions } from '../base/call-options.js';

/** One entry of a log. */
export interface Slot {
  /** The slot number. Numbers start at 1 and have no gaps. */
  readonly slot: number;
  /** A random id of this write, by which the writer recognises it after a lost response. */
  readonly by: string;
  /** Any JSON value. */
  readonly body: unknown;
  /** The stored size of the body, if the store knows it. */
  readonly bytes?: number | undefined;
}

/** The body size that fits in a DynamoDB item. The in-memory log uses the same limit. */
export const SLOT_BYTES = 250_000;

/** The write units that one DynamoDB partition accepts per second. A log is one partition. */
export const PARTITION_WRITE_UNITS = 1_000;

/** The bytes that one write unit pays for. */
export const UNIT_BYTES = 1_024;
/** An item's keys and attribute names, about. */
const ITEM_BYTES = 100;

/** The write units of an item whose body has this size. */
export const writeUnitsOf = (bytes: number): number => Math.ceil((bytes + ITEM_BYTES) / UNIT_BYTES);

/** The result of a write: the slot now at that position, which is another writer's if the write was not applied. */
export interface AppendResult {
  readonly applied: boolean;
  readonly found: Slot | undefined;
  /** The stored size of the body that the write replaced, if the store knows it. The larger of the two is billed. */
  readonly replacedBytes?: number | undefined;
}

/** The body of a slot that was trimmed. Its number remains, which the next lap's write requires. */
export const TRIMMED = null;

/** Frees the space of slots that nobody needs any more. Readers see such a slot as overwritten. */
export interface OldSlots {
  /**
   * Finds the slots from `from` to `to` whose stored body exceeds `bytes`.
   * @returns also the last slot that was searched, which may come before `to`
   */
  findLarge(from: number, to: number, bytes: number): Promise<LargeSlots>;
  /** Replaces the body with {@link TRIMMED}, unless the slot has been overwritten. */
  trim(slot: number): Promise<void>;
}

export interface LargeSlots {
  readonly large: readonly { readonly slot: number; readonly bytes: number }[];
  readonly last: number;
}

/**
 * The slots of one log. Methods reject with a `TenureError` as those of a `LeaseStore` do: after `RequestFailed`, the
 * outcome of a write is unknown.
 */
export interface LogStore {
  /** The number of slots that the log retains. */
  readonly ring: number;
  /** The body size, in UTF-8 bytes, that is guaranteed to fit however badly it compresses. */
  readonly slotBytes: number;
  /** The rate above which the store throttles writes. Default: {@link PARTITION_WRITE_UNITS}. */
  readonly writeUnitsPerSecond?: number;
  /** Absent if the size of an old slot costs nothing. */
  readonly oldSlots?: OldSlots;
  /**
   * Writes a slot if its position holds the previous lap's slot. Otherwise another writer has won this slot, unless the
   * caller is more than a lap behind or ahead of the log.
   */
  put(slot: Slot, options?: CallOptions): Promise<AppendResult>;
  /**
   * Reads the slot at this slot's position, which may belong to another lap. Strongly consistent unless `eventual` is
   * set.
   */
  read(slot: number, options?: CallOptions & { readonly eventual?: boolean }): Promise<Slot | undefined>;
  /** Reads up to `max` consecutive slots from `slot` on, in one request. */
  readOn(slot: number, max: number, options?: CallOptions & { readonly eventual?: boolean }): Promise<SlotRange>;
  /** Absent if the store cannot be damaged. */
  readonly damage?: LogDamage;
}

/** Finds and repairs what other reads would take for the end of the log. */
export interface LogDamage {
  /** The first slot above `slot`, also beyond a gap. It need not search the whole ring. */
  firstAfter(slot: number): Promise<number | undefined>;
  /** Whether this slot's position holds neither it, nor a later slot, nor the one that it must overwrite. */
  isBlocked(slot: number): Promise<boolean>;
  /** Puts the slot that this one must overwrite back, trimmed, if its position is blocked. Returns whether it was. */
  unblock(slot: number): Promise<boolean>;
}

/** Consecutive slots of a log. */
export interface SlotRange {
  readonly slots: readonly Slot[];
  /** The requested slot has been trimmed, or overwritten by a later lap. */
  readonly lapped: boolean;
  /** The log ended here at the time of the read. If false, there may be more slots. */
  readonly isEnd: boolean;
}
