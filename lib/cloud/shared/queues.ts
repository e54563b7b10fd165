/** Tenure's queues, which are encrypted and require TLS. */

import type { IKey } from 'aws-cdk-lib/aws-kms';
import { type IQueue, Queue, QueueEncryption, type QueueProps } from 'aws-cdk-lib/aws-sqs';
import { Duration, Stack, Validations } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { synthesisError } from './errors.js';
import { type FunctionSettings, physicalName } from './function-settings.js';
import { isDefinedInApp } from './grants.js';
import { warnAtSynthesis } from './resolving.js';

/** Creates a queue encrypted with `key`, or with an SQS-managed key. */
export function makeQueue(scope: Construct, id: string, key: IKey | undefined, props: QueueProps): Queue {
  return new Queue(scope, id, {
    enforceSSL: true,
    encryption: key ? QueueEncryption.KMS : QueueEncryption.SQS_MANAGED,
    encryptionMasterKey: key,
    ...props,
  });
}

/** Returns `given` after validating it, or a new dead-letter queue that keeps messages for two weeks. */
export function deadLetters(scope: Construct, settings: FunctionSettings, given?: IQueue): IQueue {
  if (given !== undefined) return checkDeadLetters(scope, given);
  const queue = makeQueue(scope, 'DeadLetters', settings.encryptionKey, {
    queueName: physicalName(scope, settings.namePrefix, 'dead-letters', 80),
    retentionPeriod: Duration.days(14),
  });
  Validations.of(queue).acknowledge({
    id: 'AwsSolutions-SQS3',
    reason: 'This is the dead-letter queue. Only operators read it, so its messages cannot fail.',
  });
  return queue;
}

function checkDeadLetters(scope: Construct, queue: IQueue): IQueue {
  if (queue.fifo) {
    throw synthesisError(
      scope,
      'the dead-letter queue must be a standard queue: EventBridge and Lambda do not support FIFO dead-letter queues.',
    );
  }
  if (isDefinedInApp(queue)) return queue;
  const { account } = Stack.of(scope);
  const statement = {
    Effect: 'Allow',
    Principal: { Service: 'events.amazonaws.com' },
    Action: 'sqs:SendMessage',
    Resource: queue.queueArn,
    Condition: { StringEquals: { 'aws:SourceAccount': account } },
  };
  warnAtSynthesis(
    queue,
    'tenure:imported-dead-letter-queue',
    (json) =>
      'The policy of an imported queue cannot be changed from here. EventBridge sends undeliverable events to it. If the ' +
      `policy does not allow that yet, its owner must add: ${json(statement)}`,
  );
  return queue;
}
