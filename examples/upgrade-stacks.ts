/** Upgrades a CDK app of several stacks that was deployed with release 0.1. See docs/reference/compatibility.md. */
import { Duration, Stack } from 'aws-cdk-lib';
import { EventBus } from 'aws-cdk-lib/aws-events';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import { Construct } from 'constructs';
import type { ServerlessElection } from 'tenure/cloud';

/** Keeps the old bus and queues, and their exports. Pass the election's `encryptionKey` if it has one. */
export function keepOldExports(election: ServerlessElection, key?: IKey): void {
  const stack = Stack.of(election);
  const settings = { enforceSSL: true, encryptionMasterKey: key, retentionPeriod: Duration.days(14) };
  // The same construct paths give the same logical ids and export names as before.
  const bus = new EventBus(new Construct(election, 'OfficeEvents'), 'Bus', { kmsKey: key });
  const notices = new Queue(new Construct(election, 'Watchdog'), 'Notices', settings);
  const deadLetters = election.node.tryFindChild('DeadLetters')
    ? election.deadLetterQueue
    : new Queue(election, 'DeadLetters', settings);
  const ofQueues = [notices, deadLetters].flatMap((queue) => [queue.queueArn, queue.queueUrl, queue.queueName]);
  for (const value of [bus.eventBusName, bus.eventBusArn, ...ofQueues]) stack.exportValue(value);
  // The publisher moves to the table's stack, so the election's stack stops importing the stream.
  const tableStack = Stack.of(election.table);
  if (tableStack !== stack) tableStack.exportValue(election.table.tableStreamArn);
}
