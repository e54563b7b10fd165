/** Runs tasks and bare SDK calls in turn, so that both see the same load, and prints the ratio of their CPU times. */
import { randomUUID } from 'node:crypto';
import { createRequire } from 'node:module';
import type * as Sdk from '@aws-sdk/client-dynamodb';
import type * as Tenure from '../../lib/index.js';
import type * as Clusters from '../../lib/tasks/cluster/index.js';
import type * as Pools from '../../lib/tasks/workforce/index.js';
import { load, programInput } from '../../test/compat/builds.js';

const AT_ONCE = 16;
const { build, input } = programInput<{ count: number }>();
// The build's own copy of the SDK, as in an application. A client of another copy would not send directly.
const sdk: typeof Sdk = createRequire(build.entries.tenure!.code)('@aws-sdk/client-dynamodb');
const { createTable }: typeof Tenure = await load(build, 'tenure');
const { Cluster }: typeof Clusters = await load(build, 'tenure/cluster');
const { Workforce, createWorkTable }: typeof Pools = await load(build, 'tenure/workforce');

const client = new sdk.DynamoDBClient({});
const leases = `cpu-${randomUUID()}`;
const tableName = `${leases}-work`;
await createTable({ client, tableName: leases, stream: false });
await createWorkTable({ client, tableName });
const cluster = new Cluster({ name: 'cpu', tableName: leases, client });
const member = await cluster.join();

async function repeat(step: (n: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const loop = async () => {
    while (next < input.count) await step(next++);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, loop));
}

/** Of all threads, in microseconds. */
async function cpuTimeOf(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return user + system;
}

const bareCall = (n: number) =>
  client.send(
    new sdk.UpdateItemCommand({
      TableName: leases,
      Key: { pk: { S: `bare#${n}` }, sk: { S: 'x' } },
      UpdateExpression: 'SET a = :a, b = :b',
      ConditionExpression: 'attribute_not_exists(c)',
      ExpressionAttributeValues: { ':a': { N: `${n}` }, ':b': { S: 'text' } },
      ReturnValues: 'ALL_NEW',
    }),
  );

async function round(name: string): Promise<number> {
  const calls = await cpuTimeOf(() => repeat(bareCall));
  const pool = new Workforce({ cluster, name, tableName });
  await repeat((n) => pool.submit(n));
  const tasks = await cpuTimeOf(async () => {
    let ran = 0;
    let finish = () => {};
    const finished = new Promise<void>((resolve) => {
      finish = resolve;
    });
    const handler = async () => {
      ran += 1;
      if (ran === input.count) finish();
    };
    const worker = pool.work(member, handler, { concurrency: AT_ONCE });
    await finished;
    await worker.close();
  });
  return tasks / calls;
}

await round('warm-up');
console.log(await round('measured'));
process.exit();
