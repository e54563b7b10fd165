/** A log of write-once slots, as an interface: `dynamodb.ts` is the one that ships, `memory.ts` is for tests. */
import type { CallOptions } from '../base/call-options.js';

/** One entry of a log. */
export interface Slot {
  /** Its number: from 1 on, without a gap. */
  readonly slot: number;
  /** Drawn for this one write, by which its writer knows it again when the answer was lost. */
  readonly by: string;
  /** Anything that JSON can hold. */
  readonly body: unknown;
}

/** How much text a slot takes in an item of DynamoDB, and so in any log that is to behave like one there. */
export const SLOT_BYTES = 250_000;

/** What came back from a write: the slot that stands in this place now, or the one that refused it. */
export interface Appended {
  readonly applied: boolean;
  readonly found: Slot | undefined;
}

/**
 * The slots of one log. What cannot be reached or read rejects with a `TenureError`, as of a `LeaseStore`: `RequestFailed`
 * leaves the outcome of a write unknown.
 */
export interface LogStore {
  /** How many slots there are: the log remembers so many. */
  readonly ring: number;
  /** How much text the body of a slot may be, in bytes of UTF-8: it is stored whatever compression makes of it. */
  readonly slotBytes: number;
  /**
   * Writes a slot over the one that stood a lap before. It is refused where that place holds anything else; then what is
   * there **is** this slot, unless the writer was more than a lap behind or ahead of the log.
   */
  put(slot: Slot, options?: CallOptions): Promise<Appended>;
  /** What stands in the place of this slot: it may be of another lap. Strongly consistent, unless `eventual`. */
  read(slot: number, options?: CallOptions & { readonly eventual?: boolean }): Promise<Slot | undefined>;
  /** The slots from this one on that are there, in order: at most so many, in one request. There may be more of them. */
  readOn(slot: number, most: number, options?: CallOptions & { readonly eventual?: boolean }): Promise<Following>;
}

/** What follows in a log. */
export interface Following {
  readonly slots: readonly Slot[];
  /** The slot that was asked for has been overwritten by a later lap. */
  readonly lapped: boolean;
  /** Nothing stood after them at the moment of the read. False: there may be more. */
  readonly isEnd: boolean;
}
