/**
 * Runs examples/order-locks, from the packed package in a new app. This file uses only DynamoDB, SQS and the CDK, so
 * it suits a real account too. The faults that need the emulator are in order-lock-faults.ts.
 */
import { GetQueueAttributesCommand, SendMessageBatchCommand, SetQueueAttributesCommand } from '@aws-sdk/client-sqs';
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import type { Order } from '../../../../examples/order-locks/handler.js';
import { until } from '../../../support/until.js';
import type { Environment } from '../environment.js';
import type { DeployedApp } from './deployed-app.js';
import { deployPacked } from './job.js';

/** Text that a lock's name could not hold. */
const ORDERS = ['order:17', 'order#17', 'Bestellung 17/ü'];
const LINES = 12;
/** The first lines of each order are sent twice. */
const REPEATED = 3;
const BATCH = 10;
/** Enough for every delivery of a message, up to the dead-letter queue. */
const LIMIT_MS = 240_000;

type App = Omit<DeployedApp, 'destroy'>;
type Fault = (orderIds: readonly string[]) => Promise<void>;

export async function deployOrderLocks(world: Environment, stackName = 'Tenure-order-locks'): Promise<DeployedApp> {
  const app = await deployPacked(world, 'order-locks', stackName, ['tsx', '@aws-sdk/lib-dynamodb']);
  // The shortest that Lambda allows, so that a failed message returns sooner.
  const Attributes = { VisibilityTimeout: String(app.stack.functions[0]!.timeoutMs / 1000) };
  await world.cloud.sqs.send(new SetQueueAttributesCommand({ QueueUrl: app.outputs.QueueUrl, Attributes }));
  return app;
}

/**
 * Sends concurrent messages for a few new orders, and checks the orders once the queue is empty.
 * @param round a name that no earlier round on this stack had
 * @param fault runs while the messages are handled
 */
export async function updateOrders(world: Environment, app: App, round: string, fault?: Fault): Promise<void> {
  const waits = await addLines(world, app, round, fault);
  const isContended = waits.every((count) => count > 0);
  world.report.check(`${round}: in each order, lines waited for another invocation (${waits.join(', ')})`, isContended);
}

/**
 * The same, without requiring contention, which depends on how Lambda batches the messages.
 * @returns for each order, the number of lines that waited for another invocation
 */
export async function addLines(world: Environment, app: App, round: string, fault?: Fault): Promise<number[]> {
  const { report } = world;
  const orderIds = ORDERS.map((id) => `${id} ${round}`);
  const lines = Array.from({ length: LINES }, (_, at) => ({ lineId: `line ${at}`, cents: 100 * (at + 1) }));
  const messages = [...lines, ...lines.slice(0, REPEATED)].flatMap((line) =>
    orderIds.map((orderId) => ({ orderId, ...line })),
  );
  const startedAt = performance.now();
  await Promise.all([send(world, app.outputs.QueueUrl!, messages), fault?.(orderIds)]);
  const read = () => Promise.all(orderIds.map((id) => readOrder(world, app, id)));
  // The counts of SQS can lag by a minute, so an empty queue alone proves nothing. The checks below report a timeout.
  const areComplete = async () => (await read()).every((order) => order.lines.length >= LINES);
  await until('every line', areComplete, { limitMs: LIMIT_MS, everyMs: 1_000 }).catch(() => {});
  await drained(world, app.outputs.QueueUrl!);
  report.time(`${round}: ${messages.length} messages for ${orderIds.length} orders`, performance.now() - startedAt);

  const orders = await read();
  const lineIds = lines.map(({ lineId }) => lineId).sort();
  const totalCents = lines.reduce((sum, { cents }) => sum + Math.round(cents * 1.2), 0);
  for (const order of orders) {
    const came = [order.lines.map(({ lineId }) => lineId).sort(), order.totalCents];
    report.equal(`${round}: "${order.id}" has each line once, and their total`, came, [lineIds, totalCents]);
  }
  report.equal(`${round}: no message is a dead letter`, await countIn(world, app.outputs.DeadLettersUrl!), 0);
  return orders.map(overtaken);
}

export async function readOrder({ cloud }: Environment, { stack }: App, id: string): Promise<Order> {
  const TableName = stack.functions.map(({ environment }) => environment.ORDERS_TABLE).find(Boolean);
  const command = new GetCommand({ TableName, Key: { id }, ConsistentRead: true });
  const { Item } = await DynamoDBDocumentClient.from(cloud.dynamodb).send(command);
  return (Item as Order | undefined) ?? { id, lines: [], totalCents: 0 };
}

/** How many lines had been received when another invocation added an earlier line to the order. */
function overtaken({ lines }: Order): number {
  return lines.filter(({ requestId, receivedAt }, at) =>
    lines.slice(0, at).some((earlier) => earlier.requestId !== requestId && earlier.addedAt > receivedAt),
  ).length;
}

async function send({ cloud }: Environment, QueueUrl: string, messages: readonly object[]): Promise<void> {
  const entries = messages.map((message, at) => ({ Id: String(at), MessageBody: JSON.stringify(message) }));
  for (let at = 0; at < entries.length; at += BATCH) {
    const Entries = entries.slice(at, at + BATCH);
    const { Failed = [] } = await cloud.sqs.send(new SendMessageBatchCommand({ QueueUrl, Entries }));
    if (Failed.length > 0) throw new Error(`SQS refused messages: ${JSON.stringify(Failed)}`);
  }
}

/** The counts of SQS are approximate, so one zero is not enough. */
async function drained(world: Environment, queueUrl: string): Promise<void> {
  let zeros = 0;
  const staysEmpty = async () => {
    zeros = (await countIn(world, queueUrl)) === 0 ? zeros + 1 : 0;
    return zeros >= 3;
  };
  await until('the queue to be empty', staysEmpty, { limitMs: LIMIT_MS, everyMs: 1_000 });
}

/** The messages that are waiting or in flight. */
async function countIn({ cloud }: Environment, QueueUrl: string): Promise<number> {
  const { Attributes } = await cloud.sqs.send(
    new GetQueueAttributesCommand({
      QueueUrl,
      AttributeNames: ['ApproximateNumberOfMessages', 'ApproximateNumberOfMessagesNotVisible'],
    }),
  );
  return Number(Attributes?.ApproximateNumberOfMessages) + Number(Attributes?.ApproximateNumberOfMessagesNotVisible);
}
