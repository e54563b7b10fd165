/**
 * The item of a `Once`: an ordinary lease record with `state`, `input` and `result`. It is also its own fence.
 *
 *   absent or free ── start ──> started ── end ──> done, or free after a harmless error
 *                                  ├── start again, if the work is safe to repeat
 *                                  └── replace ──> done or free, by an operator
 *
 * Every change of `state` changes the lease's version, so a start needs only the lease's own condition.
 */
import type { CallOptions } from '../base/call-options.js';
import type { LeaseRecord } from '../lease/record.js';
import type { LeaseStore, TermOwnership, TermSettings } from '../lease/store.js';

export const STATES = ['started', 'done', 'free'] as const;

/** Why a result was not stored: the code of the error that each caller gets. */
type Unstored = 'BadOption' | 'RecordTooLarge';

export interface OnceRecord {
  readonly state: (typeof STATES)[number];
  readonly lease: LeaseRecord;
  /** The hash of the input. */
  readonly input?: string | undefined;
  /** JSON. Absent if the work has returned undefined. */
  readonly result?: string | undefined;
  readonly unstored?: Unstored | undefined;
}

/** How a try has ended. Only these states have a TTL: an unknown outcome that expired would let the work run twice. */
export interface Outcome extends Pick<OnceRecord, 'result' | 'unstored'> {
  readonly state: 'done' | 'free';
  /** In epoch seconds. */
  readonly expiresAt: number | undefined;
}

/** A write that begins a new term, if the lease is still at the version that was read. */
export interface NewTermWrite {
  readonly seen: LeaseRecord | undefined;
  readonly ownership: TermOwnership;
  readonly mark: string;
  readonly declare: TermSettings;
  readonly at: number;
}

export interface EndWrite {
  readonly ownership: TermOwnership;
  readonly outcome: Outcome;
  readonly at: number;
}

/** An element of `TransactItems`, with plain values. */
export interface TransactUpdate {
  readonly Update: {
    readonly TableName: string;
    readonly Key: { pk: string; sk: string };
    readonly ConditionExpression: string;
    readonly UpdateExpression: string;
    readonly ExpressionAttributeNames: Record<string, string>;
    readonly ExpressionAttributeValues: Record<string, unknown>;
    readonly ReturnValuesOnConditionCheckFailure: 'ALL_OLD';
  };
}

/** Each write is sent once, and returns the record after it, or the one that has refused it. */
export interface OnceStore {
  /** For the heartbeats, the release and the expiry. None of those sets a TTL. */
  readonly leases: LeaseStore;
  /** A strongly consistent read. */
  read(options?: CallOptions): Promise<OnceRecord | undefined>;
  /** Takes the lease. An input of undefined keeps that of an earlier try. */
  start(write: NewTermWrite, input: string | undefined, options?: CallOptions): Promise<OnceRecord | undefined>;
  /** Ends the runner's own try, and releases its lease. It passes after an expiry, but not after a takeover. */
  end(write: EndWrite, options?: CallOptions): Promise<OnceRecord | undefined>;
  /** Stores an outcome in a term of its own. So the earlier try can store nothing, and no start in flight can land. */
  replace(write: NewTermWrite, outcome: Outcome, options?: CallOptions): Promise<OnceRecord | undefined>;
  /** {@link end}, for the user's transaction. */
  endInTransaction(write: EndWrite): TransactUpdate;
}
