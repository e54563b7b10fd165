import { TransactionCanceledException } from '@aws-sdk/client-dynamodb';
import { expect, test } from 'vitest';
import { narrowCancellation } from '../../../lib/dynamo/transaction.js';

test("a narrowed cancellation names only the caller's own items, in both of the SDK's messages", () => {
  const message = 'Transaction cancelled [None, ConditionalCheckFailed, ValidationError]';
  const CancellationReasons = [{ Code: 'None' }, { Code: 'ConditionalCheckFailed' }, { Code: 'ValidationError' }];
  const whole = new TransactionCanceledException({ $metadata: {}, message, Message: message, CancellationReasons });
  const narrowed = narrowCancellation(whole, [1]);
  expect(narrowed).toBeInstanceOf(TransactionCanceledException);
  expect(narrowed).toMatchObject({
    message: 'Transaction cancelled [ConditionalCheckFailed]',
    Message: 'Transaction cancelled [ConditionalCheckFailed]',
    CancellationReasons: [{ Code: 'ConditionalCheckFailed' }],
  });
  expect(whole).toMatchObject({ message, CancellationReasons });
});
