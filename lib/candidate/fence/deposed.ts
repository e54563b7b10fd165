/**
 * Refuses the writes of a deposed holder without a request. A fence's term only rises. So once DynamoDB has shown a
 * later one, it would cancel every further transaction, and bill each in full.
 *
 * In both functions, `items` are those of a transaction, and end with the checks of `fences` in that order.
 */
import type { TransactWriteItem } from '@aws-sdk/client-dynamodb';
import { type Cancellation, narrowCancellation, withReasons } from '../../dynamo/transaction.js';

/** By fence, a cancellation whose only reason has the later term. */
const refusals = new WeakMap<object, Cancellation>();

/** Remembers each fence whose own item has a higher term in this error. A failed condition alone does not count. */
export function noteLaterTerms(fences: readonly object[], items: readonly TransactWriteItem[], error: unknown): void {
  const reasons = (error as Cancellation | undefined)?.CancellationReasons;
  // Otherwise the error has no reasons, or a middleware has changed the items.
  if (reasons?.length !== items.length) return;
  for (const [n, fence] of fences.entries()) {
    const index = items.length - fences.length + n;
    const ownTerm = Number(items[index]!.ConditionCheck?.ExpressionAttributeValues?.[':term']?.N);
    const storedTerm = Number(reasons[index]!.Item?.term?.N);
    if (storedTerm > ownTerm) refusals.set(fence, narrowCancellation(error as Cancellation, [index]));
  }
}

/** @throws the cancellation that DynamoDB would return if the caller's own conditions held */
export function throwIfDeposed(fences: readonly object[], items: readonly TransactWriteItem[]): void {
  const known = fences.map((fence) => refusals.get(fence));
  const refusal = known.find((one) => one !== undefined);
  if (refusal === undefined) return;
  const firstCheck = items.length - fences.length;
  const reasons = items.map((_, index) => known[index - firstCheck]?.CancellationReasons?.[0] ?? { Code: 'None' });
  throw withReasons(refusal, reasons);
}
