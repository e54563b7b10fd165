/** The public interface of a leader's checkpoint. */
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import type { TransactItem } from '../fence/fenced-write.js';

/** The writes that commit together with a checkpoint. */
export interface CheckpointEffects {
  /** A `DynamoDBDocument` or a `DynamoDBDocumentClient`. */
  readonly documents: DynamoDBDocumentClient;
  /** Up to 99 elements of `TransactItems`, in the Region and account of the lease table, without `fence.check()`. */
  readonly items: readonly TransactItem[];
}

/**
 * A small value, such as a cursor, that each leader leaves to the next. It is stored on the election's fence item. A lane has one too, which its calls leave to each other.
 *
 * @example
 * for (const message of await messagesAfter(leadership.checkpoint.value)) {
 *   await deliver(message);
 *   await leadership.checkpoint.save(message.id);
 * }
 */
export interface Checkpoint {
  /**
   * A copy of the value that this leader last saved, or else that the earlier leaders left. Undefined if there is none.
   * @throws TenureError `MalformedRecord` if the stored value is damaged. A save replaces it
   */
  readonly value: unknown;

  /**
   * Stores the value, unless a later leader has started its work. With `effects`, their items commit in the same
   * transaction, exactly once. It waits for the fence's earlier writes and saves, and is then repeated until a reply
   * decides it or the lease ends.
   *
   * @param value at most 700 bytes as JSON, and not `undefined`. To erase it, call `leadership.resetCheckpoint()`
   * @param effects see {@link CheckpointEffects}
   * @throws the SDK's error if DynamoDB rejects the items, such as for a condition: the save then never commits.
   * TenureError `BadOption`, `RecordTooLarge` or `FenceUnsupported` before any request. TenureError `RequestFailed` if
   * it was queued behind a save that failed, or another write came first: continue from {@link Checkpoint.value}. TenureError
   * `LeadershipLost`, for which `fence.refused()` is true if a later leader has started, or a permanent failure such as
   * `AccessDenied`: a try whose reply was lost may then have committed, which the next leader's `value` shows
   */
  save<Value>(value: Value & NonNullable<unknown>, effects?: CheckpointEffects): Promise<void>;
  // TypeScript erases the type parameter only of an overloaded method, so that a stub for any type of value matches it.
  /** The same, for a value that can be `null`. That is stored like any other value. */
  save<Value>(value: Value & (NonNullable<unknown> | null), effects?: CheckpointEffects): Promise<void>;

  /** @internal Users call `leadership.resetCheckpoint()`. */
  reset(effects?: CheckpointEffects): Promise<void>;
}
