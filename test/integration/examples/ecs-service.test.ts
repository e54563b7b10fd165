/** The ECS service example as real processes: a rolling deployment neither loses nor repeats an order. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { CreateTableCommand } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, PutCommand, ScanCommand } from '@aws-sdk/lib-dynamodb';
import { App } from 'aws-cdk-lib';
import { afterEach, expect, test } from 'vitest';
import { OrdersStack } from '../../../examples/ecs-service/stack.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { checkedTemplate } from '../cloud/template.js';
import { endPrograms, Program } from './program.js';

/** Long enough to outlast a stall. A hand-over waits only for the next heartbeat. */
const LEASE_MS = 15_000;
const RENEW_MS = 2_000;
const TASK_ID = 'c13b4cb40f1f4fe4a2971f76ae5a47ad';

interface Line {
  readonly at: number;
  readonly event: string;
  readonly term?: number;
  readonly reason?: string;
  readonly address?: { readonly port: number };
}

afterEach(endPrograms);

test('after each of two SIGTERMs the standby takes over before the lease expires, and each order is processed once', async () => {
  const table = await freshTable();
  const documents = DynamoDBDocumentClient.from(table.client);
  const workTable = `${table.tableName}-work`;
  await table.client.send(
    new CreateTableCommand({
      TableName: workTable,
      KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
      BillingMode: 'PAY_PER_REQUEST',
    }),
  );
  await documents.send(new PutCommand({ TableName: workTable, Item: { id: 'orders', done: 0 } }));
  const orders = async () => {
    const { Items = [] } = await documents.send(new ScanCommand({ TableName: workTable, ConsistentRead: true }));
    const processed = Items.filter(({ id }) => id.startsWith('order#'));
    return processed
      .map(({ id, term }) => ({ order: Number(id.slice(6)), term: term as number }))
      .sort((a, b) => a.order - b.order);
  };
  const start = () =>
    new Program('ecs-service/server.ts', table.endpoint, {
      TENURE_ELECTION: 'orders',
      TENURE_TABLE: table.tableName,
      TENURE_LEASE_MS: String(LEASE_MS),
      TENURE_RENEW_MS: String(RENEW_MS),
      WORK_TABLE: workTable,
      PORT: '0',
      ORDER_EVERY_MS: '50',
      ECS_CONTAINER_METADATA_URI_V4: `http://127.0.0.1/v4/${TASK_ID}-1234567890`,
    });
  const elected = (program: Program) => program.line<Line>('it is elected', ({ event }) => event === 'elected');
  const health = async (program: Program) => {
    const { address } = await program.line<Line>('it listens', ({ event }) => event === 'listening');
    const response = await fetch(`http://127.0.0.1:${address!.port}/health`);
    return { status: response.status, ...((await response.json()) as { state: string }) };
  };
  const works = (term: number) =>
    until(`orders of term ${term}`, async () => (await orders()).filter((order) => order.term === term).length >= 5);

  const tasks = [start()];
  await elected(tasks[0]!);
  await until('a heartbeat for its metrics', async () => Number((await table.item('orders'))!.beat!.N) > 0);
  for (const round of [0, 1]) {
    const old = tasks[round]!;
    const next = start();
    tasks.push(next);
    expect(await health(old)).toMatchObject({ status: 200, state: 'leading', id: expect.stringContaining(TASK_ID) });
    await until('the next one stands by, and is healthy', async () => {
      const { status, state } = await health(next);
      return status === 200 && state === 'standby';
    });
    const { term } = await elected(old);
    await works(term!);
    old.child.kill('SIGTERM');
    expect(await old.closed, old.output).toEqual({ code: 0, signal: null });
    const lost = await old.line<Line>('it says why', ({ event }) => event === 'lost');
    expect(lost).toMatchObject({ term, reason: 'closed' });
    const successor = await elected(next);
    const gapMs = successor.at - lost.at;
    console.log(`[ecs-service] hand-over ${round + 1}: no leader for ${gapMs} ms (the lease is ${LEASE_MS} ms)`);
    expect(successor.term).toBeGreaterThan(term!);
    expect(gapMs).toBeGreaterThanOrEqual(0);
    expect(gapMs).toBeLessThan(LEASE_MS); // no lease had to expire
    expect(await table.item('orders')).toMatchObject({ reason: { S: 'resigned' } });
    await works(successor.term!);
  }
  tasks[2]!.child.kill('SIGTERM');
  expect(await tasks[2]!.closed, tasks[2]!.output).toEqual({ code: 0, signal: null });

  const metrics = tasks[0]!.output.split('\n').find((line) => line.includes('HeartbeatLatency')) ?? '{}';
  expect(JSON.parse(metrics)._aws.CloudWatchMetrics).toMatchObject([
    { Namespace: 'Tenure', Dimensions: [['Election']] },
  ]);

  const processed = await orders();
  expect(processed.map(({ order }) => order)).toEqual(processed.map((_, n) => n + 1)); // no order is missing
  const terms = processed.map(({ term }) => term);
  expect(terms).toEqual([...terms].sort((a, b) => a - b)); // no leader wrote after its successor had started
});

function synthesise() {
  const app = new App({ context: { 'aws:cdk:bundling-stacks': [] } });
  const template = checkedTemplate(new OrdersStack(app, 'Orders'));
  const [task] = Object.values(template.findResources('AWS::ECS::TaskDefinition'));
  return { app, template, task: task!.Properties, container: task!.Properties.ContainerDefinitions[0] };
}

test("ECS's health check passes only if /health answers 200", async () => {
  const [, , ...args] = synthesise().container.HealthCheck.Command as string[];
  let status = 200;
  const server = createServer(({ url }, response) => response.writeHead(url === '/health' ? status : 404).end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const onThisPort = args.map((word) => word.replace(':8080/', `:${port}/`));
  expect(onThisPort).not.toEqual(args);
  const check = async () => (await new Subprocess(process.execPath, onThisPort).closed).code;
  const healthy = await check();
  status = 503;
  const stopping = await check();
  await once(server.close(), 'close');
  expect([healthy, stopping, await check()]).toEqual([0, 1, 1]);
});

test('stack.ts builds the image for the architecture of its task, and has an alarm for no leader', () => {
  const { app, template, task } = synthesise();
  const { dockerImages } = JSON.parse(readFileSync(join(app.outdir, 'Orders.assets.json'), 'utf8'));
  expect(Object.values(dockerImages)).toMatchObject([{ source: { platform: 'linux/arm64' } }]);
  expect(task.RuntimePlatform).toMatchObject({ CpuArchitecture: 'ARM64' });
  expect(Object.keys(template.findResources('AWS::CloudWatch::Alarm')).join()).toMatch(/noLeader/i);
});

test('stack.ts lets the tasks wake each other, below an init process', () => {
  const { template, container } = synthesise();
  expect(container.LinuxParameters).toMatchObject({ InitProcessEnabled: true });
  expect(container.Environment).toContainEqual({ Name: 'TENURE_WAKE_PORT', Value: '7655' });
  template.hasResourceProperties('AWS::EC2::SecurityGroupIngress', { IpProtocol: 'udp', FromPort: 7655 });
});

test('stack.ts runs two tasks, and a deployment starts new tasks before it stops old ones', () => {
  const { template, container } = synthesise();
  template.hasResourceProperties('AWS::ECS::Service', {
    DesiredCount: 2,
    DeploymentConfiguration: { MinimumHealthyPercent: 100, MaximumPercent: 200 },
  });
  expect(container).toMatchObject({ StopTimeout: 30, PortMappings: [{ ContainerPort: 8080 }] });
  expect(container.Environment).toContainEqual({ Name: 'TENURE_ELECTION', Value: 'orders' });
});
