/** SQS through the AWS SDK. It stores no results, so a task counts as done when its message is deleted. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  CreateQueueCommand,
  DeleteMessageBatchCommand,
  GetQueueAttributesCommand,
  ReceiveMessageCommand,
  SendMessageBatchCommand,
  SendMessageCommand,
  SQSClient,
} from '@aws-sdk/client-sqs';
import { CONCURRENCY, type Queue, type QueuePlace, REQUESTS } from './queue.js';

/** SQS's batch size limit. */
const BATCH = 10;
const LEFT = ['ApproximateNumberOfMessages', 'ApproximateNumberOfMessagesNotVisible'] as const;

export function sqs({ name }: QueuePlace): Queue {
  const client = new SQSClient({});
  const made = client.send(new CreateQueueCommand({ QueueName: name }));
  const queue = async () => ({ QueueUrl: (await made).QueueUrl });
  const eachOf = (callers: number, call: () => Promise<void>) => Promise.all(Array.from({ length: callers }, call));
  return {
    submit: async () => void (await client.send(new SendMessageCommand({ ...(await queue()), MessageBody: '{}' }))),
    submitAll: async (tasks) => {
      let left = tasks;
      await eachOf(REQUESTS, async () => {
        while (left > 0) {
          const length = Math.min(BATCH, left);
          left -= length;
          const Entries = Array.from({ length }, (_, n) => ({ Id: `${n}`, MessageBody: '{}' }));
          await client.send(new SendMessageBatchCommand({ ...(await queue()), Entries }));
        }
      });
    },
    done: async () => {
      for (;;) {
        const asked = new GetQueueAttributesCommand({ ...(await queue()), AttributeNames: [...LEFT] });
        const { Attributes = {} } = await client.send(asked);
        if (LEFT.every((name) => Attributes[name] === '0')) return;
        await sleep(20);
      }
    },
    work: async () => {
      const at = await queue();
      const receive = async () => {
        for (;;) {
          const asked = new ReceiveMessageCommand({ ...at, MaxNumberOfMessages: BATCH, WaitTimeSeconds: 1 });
          const { Messages = [] } = await client.send(asked);
          const Entries = Messages.map(({ ReceiptHandle }, n) => ({ Id: `${n}`, ReceiptHandle }));
          if (Entries.length > 0) await client.send(new DeleteMessageBatchCommand({ ...at, Entries }));
        }
      };
      void eachOf(CONCURRENCY / BATCH, receive);
    },
  };
}
