/** The queues of Tenure: encrypted, and reachable only by TLS. */

import type { IKey } from 'aws-cdk-lib/aws-kms';
import { type IQueue, Queue, QueueEncryption, type QueueProps } from 'aws-cdk-lib/aws-sqs';
import { Annotations, Duration, Stack, Validations } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { refusal } from './errors.js';
import { type FunctionSettings, physicalName } from './function-settings.js';
import { isOwn } from './grants.js';

/** A queue, encrypted with `key`, or with a key that SQS owns. */
export function makeQueue(scope: Construct, id: string, key: IKey | undefined, props: QueueProps): Queue {
  return new Queue(scope, id, {
    enforceSSL: true,
    encryption: key ? QueueEncryption.KMS : QueueEncryption.SQS_MANAGED,
    encryptionMasterKey: key,
    ...props,
  });
}

/** The queue for what cannot be handled, which people can read for two weeks: `given`, or a new one. */
export function deadLetters(scope: Construct, settings: FunctionSettings, given?: IQueue): IQueue {
  if (given !== undefined) return checkDeadLetters(scope, given);
  const queue = makeQueue(scope, 'DeadLetters', settings.encryptionKey, {
    queueName: physicalName(scope, settings.namePrefix, 'dead-letters', 80),
    retentionPeriod: Duration.days(14),
  });
  Validations.of(queue).acknowledge({
    id: 'AwsSolutions-SQS3',
    reason: 'This is itself the dead-letter queue. Only people read it, so no message of it can fail.',
  });
  return queue;
}

function checkDeadLetters(scope: Construct, queue: IQueue): IQueue {
  if (queue.fifo) {
    throw refusal(
      scope,
      'the dead-letter queue must be a standard queue: EventBridge and Lambda put nothing on a FIFO queue.',
    );
  }
  if (isOwn(queue)) return queue;
  const { account } = Stack.of(scope);
  const statement = {
    Effect: 'Allow',
    Principal: { Service: 'events.amazonaws.com' },
    Action: 'sqs:SendMessage',
    Resource: queue.queueArn,
    Condition: { StringEquals: { 'aws:SourceAccount': account } },
  };
  Annotations.of(queue).addWarningV2(
    'tenure:imported-dead-letter-queue',
    'The policy of an imported queue cannot be changed from here. EventBridge puts there what it cannot deliver: if the ' +
      `policy does not allow that yet, its owner must add: ${JSON.stringify(Stack.of(scope).resolve(statement))}`,
  );
  return queue;
}
