/**
 * The program of one member. It uses the library as an application would, and reports to its parent
 * (`member-process.ts`). It runs until it is killed or its parent exits.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { DynamoDBClient, TransactionCanceledException } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { givenTask, SupervisorChannel } from '../../lib/local/process/supervisor-channel.js';
import { Cluster } from '../../lib/tasks/cluster/index.js';
import { type Task, Workforce } from '../../lib/tasks/workforce/index.js';
import { ledgerKey, type MemberReport, type MemberSettings } from './member-messages.js';

/** The interval between checks of its membership and lanes. */
const POLL_MS = 100;

const settings = givenTask<MemberSettings>();
const { id, zone, cluster: name, tableName, workTable, leaseMs, renewMs, pollMs, concurrency, workMs } = settings;
const channel = new SupervisorChannel<MemberReport, never>();
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}));
const cluster = new Cluster({ name, tableName, leaseMs, renewMs, pollMs });
const pool = new Workforce({ cluster, name: settings.pool, tableName: workTable, lanes: settings.lanes });
cluster.on('error', ({ message }) => channel.report({ is: 'error', message }));

/**
 * Records a payment in the transaction that completes the task. The table checks ownership, so the handler does not
 * have to.
 */
async function pay({ key, fence }: Task): Promise<void> {
  channel.report({ is: 'started', key });
  await sleep(workMs);
  const payment = {
    TableName: workTable,
    Key: { pk: ledgerKey(name), sk: key },
    UpdateExpression: 'ADD times :one',
    ExpressionAttributeValues: { ':one': 1 },
  };
  try {
    await fence.write(documents, [fence.complete(id), { Update: payment }]);
    channel.report({ is: 'ended', key, how: 'paid' });
  } catch (error) {
    const [reason] = (error instanceof TransactionCanceledException && error.CancellationReasons) || [];
    channel.report({ is: 'ended', key, how: reason?.Code === 'ConditionalCheckFailed' ? 'refused' : 'failed' });
    throw error;
  }
}

const me = await cluster.join({ id, zone, address: `process ${process.pid}`, guardian: true, wake: {} });
const worker = pool.work(me, pay, { concurrency });

let incarnation = '';
let lanes = '';
setInterval(() => {
  if (me.incarnation !== incarnation && me.remainingMs() > 0) {
    incarnation = me.incarnation;
    channel.report({ is: 'member', incarnation });
  }
  const now = worker.lanes;
  if (now.join() === lanes) return;
  lanes = now.join();
  channel.report({ is: 'lanes', lanes: now });
}, POLL_MS);
