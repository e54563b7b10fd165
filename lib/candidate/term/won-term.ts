import type { Instant } from '../../base/clock.js';
import type { LeaseRecord } from '../../lease/record.js';

/** How a term was won. */
export interface WonTerm {
  readonly record: LeaseRecord;
  /**
   * When the winning write was sent. Undefined if the win was only discovered in the record, after a lost reply or a
   * hand-over. Such a win grants no lease time: the lease starts with the first renewal.
   */
  readonly sentAt: Instant | undefined;
  /** The term was handed over, so the record still has the timings and priority of the previous leader. */
  readonly handedOver: boolean;
  /** The nonces of writes for this term that may still land. */
  readonly nonces?: readonly string[];
  /** The value of which the owner token is a hash, if it is one. */
  readonly secret?: string | undefined;
}
