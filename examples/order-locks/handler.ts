/**
 * Adds lines to orders, from messages such as `{ "orderId": "17", "lineId": "a", "cents": 250 }`. Different orders are
 * updated in parallel, and each order by one invocation at a time.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import type { Context, SQSBatchResponse, SQSEvent } from 'aws-lambda';
import { Mutex } from 'tenure/recipes';

interface Message {
  readonly orderId: string;
  /** Chosen by the sender, so that a message is also recognized if it was sent twice. */
  readonly lineId: string;
  readonly cents: number;
}

/** The invocation that added a line, for the order's history. */
interface Origin {
  readonly requestId: string;
  readonly receivedAt: number;
}

export interface Order {
  readonly id: string;
  readonly lines: (Origin & { readonly lineId: string; readonly cents: number; readonly addedAt: number })[];
  totalCents: number;
}

const LOCKS_TABLE = process.env.LOCKS_TABLE!;
const ORDERS_TABLE = process.env.ORDERS_TABLE!;
const client = DynamoDBDocumentClient.from(new DynamoDBClient());

export async function handler({ Records }: SQSEvent, context: Context): Promise<SQSBatchResponse> {
  const origin = { requestId: context.awsRequestId, receivedAt: Date.now() };
  const batchItemFailures: SQSBatchResponse['batchItemFailures'] = [];
  await Promise.all(
    Records.map(async ({ messageId, body }) => {
      try {
        await addLine(parse(body), origin);
      } catch (error) {
        console.error(`Message ${messageId} failed.`, error);
        batchItemFailures.push({ itemIdentifier: messageId }); // SQS delivers only these again
      }
    }),
  );
  return { batchItemFailures };
}

async function addLine({ orderId, lineId, cents }: Message, origin: Origin): Promise<void> {
  const mutex = new Mutex({ name: 'orders', key: orderId, tableName: LOCKS_TABLE, client, leaseMs: 10_000 });
  // Wait for longer than the lease: a new process must watch a crashed holder for that long before it takes over.
  await using lease = await mutex.acquire({ signal: AbortSignal.timeout(20_000) });

  const order = await readOrder(orderId);
  if (order.lines.some((line) => line.lineId === lineId)) return; // SQS delivers at least once
  order.totalCents += await withTax(cents, lease.signal);
  order.lines.push({ lineId, cents, ...origin, addedAt: Date.now() });

  // If this process was paused and another has taken the lock, the fence cancels the write.
  const write = { Put: { TableName: ORDERS_TABLE, Item: order } };
  await lease.fence.write(client, [write]);
  // `fence.stamp()` would not do here. It lets the late write pass between the next holder's read and its write, which
  // then overwrites the line.
}

/** The read is strongly consistent, or it could miss the previous holder's write. */
async function readOrder(id: string): Promise<Order> {
  const { Item } = await client.send(new GetCommand({ TableName: ORDERS_TABLE, Key: { id }, ConsistentRead: true }));
  return (Item as Order | undefined) ?? { id, lines: [], totalCents: 0 };
}

/** Stands for your own work, such as a call to a tax service. The signal aborts if the lock is lost. */
async function withTax(cents: number, signal: AbortSignal): Promise<number> {
  await sleep(200, undefined, { signal });
  return Math.round(cents * 1.2);
}

function parse(body: string): Message {
  const { orderId, lineId, cents } = JSON.parse(body) ?? {};
  if (typeof orderId === 'string' && typeof lineId === 'string' && Number.isSafeInteger(cents)) {
    return { orderId, lineId, cents };
  }
  throw new Error(`Expected the strings orderId and lineId and the integer cents, but got ${body}`);
}
