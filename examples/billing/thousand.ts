/**
 * Three workers charge a thousand subscribers while one is paused and one is killed, first without the fence and then
 * with it. Run `npx tsx examples/billing/thousand.ts` in the clone.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type DynamoDBClient, paginateQuery } from '@aws-sdk/client-dynamodb';
import { createTable } from 'tenure';
import { Cluster } from 'tenure/cluster';
import { createWorkTable, Workforce } from 'tenure/workforce';
import { programBeside } from '../../lib/base/thread.js';
import { engineClient, startEngine } from '../../lib/local/engine/engine.js';
import { SupervisedProcess } from '../../lib/local/process/supervised-process.js';

const AMOUNT = 10;
const LEASE_MS = Number(process.env.LEASE_MS ?? 3_000);
const PROGRAM = programBeside(import.meta.url, 'worker');
const subscribers = Array.from({ length: Number(process.env.SUBSCRIBERS ?? 1_000) }, (_, n) => `subscriber-${n + 1}`);

const engine = await startEngine({ prefer: 'dynoxide', onProgress: console.log });
const client = engineClient(engine.endpoint);
const run = Date.now().toString(36); // new tables and ledgers, in case the engine is reused
const tableName = `billing-${run}`;
const workTable = `billing-${run}-work`;
await createTable({ client, tableName, stream: false });
await createWorkTable({ client, tableName: workTable });

function start(ledger: string, fenced: boolean, more: NodeJS.ProcessEnv = {}): SupervisedProcess<never, never> {
  const names = { TENURE_TABLE: tableName, TENURE_WORK_TABLE: workTable, LEDGER: ledger, LEASE_MS: `${LEASE_MS}` };
  const env = { ...names, ...more, ...(!fenced && { WITHOUT_FENCE: '' }) };
  return new SupervisedProcess({ program: PROGRAM, task: {}, endpoint: engine.endpoint, env, onReport: () => {} });
}

/** Charges all subscribers while workers fail. */
async function bill(ledger: string, fenced: boolean): Promise<void> {
  await using cluster = new Cluster({ name: ledger, tableName, client, leaseMs: LEASE_MS });
  await using pool = new Workforce({ cluster, name: 'charges', tableName: workTable });
  const ada = start(ledger, fenced, { PAUSE_ONCE: '' });
  const ben = start(ledger, fenced);
  const cleo = start(ledger, fenced);
  const owners = async () => new Set((await pool.lanes()).flatMap(({ owner }) => owner ?? []));
  while ((await owners()).size < 3) await sleep(200); // each has its share
  const keys = await pool.scatter(subscribers.map((key) => ({ key, payload: AMOUNT })));
  console.log('  a worker is paused, just before its first charge');
  while ((await owners()).size === 3) await sleep(200);
  console.log('  the others take it for dead, and take over its tasks; another worker is killed');
  await ben.end('SIGKILL');
  for await (const _ of pool.gather(keys)); // all tasks have ended
  process.kill(ada.pid, 'SIGCONT'); // it sends the charges that it had prepared
  await Promise.all([ada, cleo].map((worker) => worker.end('SIGTERM')));
}

/** The amount charged to each subscriber. */
async function charges(ledger: string, from: DynamoDBClient): Promise<number[]> {
  const query = {
    TableName: workTable,
    KeyConditionExpression: 'pk = :ledger',
    ExpressionAttributeValues: { ':ledger': { S: `ledger#${ledger}` } },
    ConsistentRead: true,
  };
  const charged: number[] = [];
  for await (const { Items = [] } of paginateQuery({ client: from }, query)) {
    charged.push(...Items.map((item) => Number(item.charged?.N)));
  }
  return charged;
}

for (const fenced of [false, true]) {
  console.log(fenced ? '\nWith the fence' : '\nWithout the fence');
  const ledger = fenced ? 'fenced' : 'unfenced';
  await bill(ledger, fenced);
  const charged = await charges(ledger, client);
  const twice = charged.filter((amount) => amount > AMOUNT).length;
  console.log(`  ${charged.length} subscribers are charged, ${twice} of them twice`);
}
client.destroy();
await engine.stop();
