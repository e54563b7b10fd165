/** One try of a save whose effects commit with it, sent through the application's client. */
import { type CancellationReason, type DynamoDBClient, TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb';
import { isTransient } from '../../base/errors.js';
import { anySet, Latch } from '../../base/latch.js';
import type { Context } from '../../candidate/context.js';
import type { CheckpointEffects } from '../../candidate/term/checkpoint.js';
import { updateInput } from '../../dynamo/conditional-update.js';
import { CredentialHistory } from '../../dynamo/credential-history.js';
import { classifyError, wasEvaluated } from '../../dynamo/failure.js';
import { keyOf } from '../../dynamo/item.js';
import { cancellationCodes, marshallTransactItem } from '../../dynamo/transaction.js';
import { parseFence } from '../../lease/attributes.js';
import type { FenceRecord } from '../../lease/record.js';
import type { CheckpointWrite, Reply } from '../../lease/store.js';
import { saveCheckpoint } from '../../lease/writes.js';

/** The reasons of a cancellation that a repeat can cure. */
const TRANSIENT_CODES = [undefined, 'None', 'TransactionConflict', 'ThrottlingError', 'ProvisionedThroughputExceeded'];
const TOO_LARGE = 413;

/** Rejects with the SDK's error, unless the checkpoint's own condition has failed. */
export type SendTransaction = (write: CheckpointWrite, timeoutMs: number) => Promise<Reply<FenceRecord>>;

/** Copies the items, except binary values, so the caller may reuse its objects while the save waits. */
export function transactionOf(
  { tableName, place, clock }: Context,
  { documents, items }: CheckpointEffects,
): SendTransaction {
  const marshalled = items.map((item) => marshallTransactItem(item, documents));
  const credentials = new CredentialHistory(documents); // a lapse of credentials that have worked is curable
  return async (write, timeoutMs) => {
    const input = updateInput(tableName, keyOf(place, place.fenceSk!), saveCheckpoint(write));
    // It follows the items, so that those keep their indexes in `CancellationReasons`.
    const own = { Update: { ...input, ReturnValuesOnConditionCheckFailure: 'ALL_OLD' as const } };
    const command = new TransactWriteItemsCommand({ TransactItems: [...marshalled, own] });
    // The application's client may have no timeout, and may be waiting for something that no signal aborts.
    const abort = new AbortController();
    const overdue = new Latch();
    const cancel = clock.after(timeoutMs, () => overdue.set());
    try {
      await Promise.race([(documents as DynamoDBClient).send(command, { abortSignal: abort.signal }), anySet(overdue)]);
      if (overdue.isSet) {
        abort.abort();
        throw new DOMException(`There was no reply within ${Math.round(timeoutMs)} ms`, 'TimeoutError');
      }
      credentials.onAccepted();
      return { applied: true, record: undefined };
    } catch (error) {
      if (wasEvaluated(error)) credentials.onAccepted();
      else await credentials.onFailed(error);
      const reason = (error as { CancellationReasons?: CancellationReason[] })?.CancellationReasons?.[items.length];
      if (reason?.Code !== 'ConditionalCheckFailed') throw error;
      return { applied: false, record: reason.Item && parseFence(place, reason.Item) };
    } finally {
      cancel();
    }
  };
}

/** Whether a repeat can cure the failure of a plain save or of a transaction. */
export function isCurable(error: unknown): boolean {
  const codes = cancellationCodes(error);
  if (codes.length > 0) return codes.every((code) => TRANSIENT_CODES.includes(code));
  const status = (error as { $metadata?: { httpStatusCode?: number } })?.$metadata?.httpStatusCode;
  return status !== TOO_LARGE && isTransient(classifyError('A save', error));
}
