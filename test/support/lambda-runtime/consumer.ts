/**
 * A `leaderOnly()` handler without options for a queue, a DynamoDB stream and an event. It logs each item that it starts
 * or has handled. In the first term, the first item takes until the signal aborts.
 */
import { once } from 'node:events';
import type { DynamoDBRecord, SQSRecord } from 'aws-lambda';
import { Election } from 'tenure';
import { leaderOnly } from 'tenure/lambda';

type Event = { readonly Records: readonly (SQSRecord | DynamoDBRecord)[] } | { readonly items: readonly string[] };

interface Item {
  readonly name: string;
  /** Its identifier in a partial batch response. */
  readonly itemIdentifier: string | undefined;
}

function itemsOf(event: Event): Item[] {
  if ('items' in event) return event.items.map((name) => ({ name, itemIdentifier: name }));
  return event.Records.map((record) =>
    'messageId' in record
      ? { name: record.body, itemIdentifier: record.messageId }
      : { name: `${record.dynamodb?.Keys?.id?.S}`, itemIdentifier: record.dynamodb?.SequenceNumber },
  );
}

export const handler = leaderOnly(Election.fromEnvironment(), async (event: Event, { signal, term }) => {
  const batchItemFailures = [];
  for (const { name, itemIdentifier } of itemsOf(event)) {
    if (signal.aborted) {
      batchItemFailures.push({ itemIdentifier });
      continue;
    }
    console.log(`item ${name} starts`);
    if (name === 'endless') await new Promise(() => {});
    if (term === 1) await once(signal, 'abort');
    console.log(`item ${name} is handled`);
  }
  return process.env.REPORTS_FAILURES === 'false' ? undefined : { batchItemFailures };
});
