/**
 * A worker that charges one subscriber for each task. Start any number of them.
 *
 *     TENURE_TABLE=tenure TENURE_WORK_TABLE=tenure-work LEDGER=2026-11 npx tsx worker.ts
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, UpdateCommand } from '@aws-sdk/lib-dynamodb';
import { Cluster } from 'tenure/cluster';
import { Workforce } from 'tenure/workforce';

const { TENURE_TABLE = 'tenure', TENURE_WORK_TABLE: TableName = 'tenure-work', LEDGER = '2026-11' } = process.env;
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}));
const cluster = new Cluster({ name: LEDGER, tableName: TENURE_TABLE, leaseMs: Number(process.env.LEASE_MS ?? 10_000) });
// Each lane is polled for tasks, so a few workers should have few lanes.
const pool = new Workforce({ cluster, name: 'charges', tableName: TableName, lanes: 16 });
cluster.on('error', (error) => console.error(error.message));

let mustPause = process.env.PAUSE_ONCE !== undefined;

pool.work(await cluster.join(), async ({ key: subscriber, payload: amount, fence }) => {
  await sleep(500); // stands for the real work; if the worker dies here, another restarts the task
  if (mustPause) {
    mustPause = false;
    process.kill(process.pid, 'SIGSTOP'); // only to show what a pause does at the worst moment
  }
  const charge = {
    TableName,
    Key: { pk: `ledger#${LEDGER}`, sk: subscriber },
    UpdateExpression: 'ADD charged :amount',
    ExpressionAttributeValues: { ':amount': amount },
  };
  if (process.env.WITHOUT_FENCE === undefined) {
    // The charge and the task's completion are one transaction.
    await fence.write(documents, [{ Update: charge }, fence.complete('charged')]);
  } else {
    await documents.send(new UpdateCommand(charge)); // only to show what happens then
  }
});

process.once('SIGTERM', async () => {
  await pool.close(); // waits for running tasks
  await cluster.close();
  process.disconnect?.();
});
