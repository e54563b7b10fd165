/** Which results of an interrupted handler make Lambda deliver the rest of its batch again. */
import { expect, test } from 'vitest';
import { namesTheRest } from '../../../lib/serverless/batches.js';

const MESSAGES = ['1', '2', '3'].map((messageId) => ({ eventSource: 'aws:sqs', messageId }));
const from = (eventSource: string) => ({ Records: [{ eventSource }, { eventSource }] });
const naming = (...ids: string[]) => ({ batchItemFailures: ids.map((itemIdentifier) => ({ itemIdentifier })) });

test.for([
  ["a queue's last message", { Records: MESSAGES }, naming('2', '3'), true],
  ['the last message of a pipe', MESSAGES, naming('3'), true],
  ['an earlier message', { Records: MESSAGES }, naming('2'), false],
  ['a record of DynamoDB', from('aws:dynamodb'), naming('1'), true],
  ['a record of Kinesis', from('aws:kinesis'), naming('1'), true],
  ['no record of a stream', from('aws:kinesis'), naming(), false],
  ['an object of S3', from('aws:s3'), naming('1'), false],
  ['a notification of SNS', { Records: [{ EventSource: 'aws:sns' }] }, naming('1'), false],
  ['a part of any other event', null, naming('1'), false],
  ['no result', { Records: MESSAGES }, undefined, false],
  ['a malformed result', { Records: MESSAGES }, { batchItemFailures: [null, '3'] }, false],
] as const)('%s', ([, event, result, expected]) => {
  expect(namesTheRest(event, result)).toBe(expected);
});
