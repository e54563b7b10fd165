/**
 * A gateway that cannot reach its table. ECS stops an old task once a new one passes its checks, and stops any task that fails
 * them after its start period. Its circuit breaker rolls back a deployment whose tasks keep being stopped.
 */
import { execFile } from 'node:child_process';
import { createServer } from 'node:http';
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import * as ecs from 'aws-cdk-lib/aws-ecs';
import { expect, onTestFinished, test } from 'vitest';
import { isSnapshotDue } from '../../../../lib/cells/cell/snapshot/schedule.js';
import type { SnapshotPointer } from '../../../../lib/cells/cell/snapshot/store.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { zookeeperProtocol } from '../../../../lib/cells/zookeeper/protocol.js';
import { Cell, type CellProps, type SidecarOptions } from '../../../../lib/cloud/index.js';
import { engineEnv } from '../../../../lib/local/engine/engine.js';
import { freePort } from '../../../../lib/local/engine/server.js';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { built } from '../../../support/built.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { freshTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';
import { makeStack, type Properties, Synthesised } from '../../cloud/template.js';

ignoreStalls();

const image = ecs.ContainerImage.fromRegistry('any');

function makeCell(props: Partial<CellProps> = {}) {
  const stack = makeStack({ region: 'eu-west-1' });
  const subnets = { availabilityZones: ['a'], privateSubnetIds: ['subnet-01234567'] };
  const vpc = Vpc.fromVpcAttributes(stack, 'Vpc', { vpcId: 'vpc-01234567', ...subnets });
  return { stack, cell: new Cell(stack, 'Cell', { cell: 'shop', vpc, ...props }) };
}

/** The health check of a standalone gateway, or with `sidecar` of a sidecar. */
function checkOf(props: Partial<CellProps>, sidecar?: SidecarOptions) {
  const { stack, cell } = makeCell(props);
  const container = sidecar
    ? cell.addSidecar(new ecs.FargateTaskDefinition(stack, 'Task'), sidecar)
    : cell.gateways!.taskDefinition.defaultContainer!;
  return container.renderContainerDefinition().healthCheck as { command: string[]; interval: number };
}

/** Runs a container's check against a local admin port. */
function passes({ command }: { command: string[] }, port: number): Promise<boolean> {
  const [, program, ...args] = command.map((word) => word.replace(/\b(8080|21810)\b/, `${port}`));
  return new Promise((resolve) => execFile(program!, args, (error) => resolve(error === null)));
}

const statusAt = (port: number, path: unknown) =>
  fetch(`http://127.0.0.1:${port}${path}`).then(
    ({ status }) => status,
    () => undefined,
  );

/** The outcomes of all default checks: of the load balancer, and of each kind of container with each kind of image. */
function healthChecks(port: number): () => Promise<boolean[]> {
  const ofContainers = [{}, { image }].flatMap((props) => [checkOf(props), checkOf(props, {})]);
  const group = new Synthesised(makeCell({ image }).stack).only('AWS::ElasticLoadBalancingV2::TargetGroup');
  const passing = (group.Matcher as { HttpCode: string }).HttpCode.split(',');
  return async () => {
    const status = await statusAt(port, group.HealthCheckPath);
    const outcomes = await Promise.all(ofContainers.map((check) => passes(check, port)));
    return [...new Set([passing.includes(`${status}`), ...outcomes])];
  };
}

test('health checks fail until a gateway has joined its cell, and then pass during any outage of the table', async () => {
  const port = await freePort('127.0.0.1');
  const check = healthChecks(port);
  const lenient = checkOf({}, { startWithoutTable: true });
  const { tableName, endpoint, clientAt } = await freshTable();
  const client = clientAt(endpoint);
  let table: 'slow' | 'out' | 'up' = 'slow';
  client.middlewareStack.add(
    (next) => async (args) => {
      await until('the table to answer', () => table !== 'slow');
      if (table === 'out') throw Object.assign(new Error('Internal server error'), { name: 'InternalServerError' });
      return next(args);
    },
    { step: 'initialize' },
  );
  const start = (name: string, leaseMs: number) =>
    startGateway(zookeeperProtocol, {
      name,
      leaseMs,
      table: { tableName, client },
      zookeeper: { port: 0 },
      admin: { port },
    });

  const starting = start('slow', 60_000);
  await until('the admin endpoint', async () => (await statusAt(port, '/health')) === 503);
  expect([await check(), await passes(lenient, port)]).toEqual([[false], false]);
  table = 'out';
  await until('the check of `startWithoutTable` to pass', () => passes(lenient, port));
  expect(await check()).toEqual([false]);
  table = 'up';
  const started = await starting;
  expect(await check()).toEqual([true]);
  await started.close();
  expect(await check()).toEqual([false]);

  const gateway = await start('shop', 1_000);
  onTestFinished(() => gateway.close());
  table = 'out';
  await until('the lease to end', async () => (await statusAt(port, '/health')) === 503);
  expect(await check()).toEqual([true]);
});

test('a server that lacks the route fails the health checks', async () => {
  const server = createServer((_, response) => response.writeHead(404).end());
  const port = await freePort('127.0.0.1');
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  expect(await healthChecks(port)()).toEqual([false]);
});

test("the default image's check starts no Node, and that of the user's image needs no shell", () => {
  for (const sidecar of [undefined, {}]) {
    expect(checkOf({}, sidecar).command.join(' ')).toMatch(/^CMD bash -c (?!.*node)/);
    expect(checkOf({ image }, sidecar)).toMatchObject({
      command: ['CMD', 'node', '-e', expect.anything()],
      interval: 30,
    });
  }
});

test('old gateways stay until new ones are healthy, and a deployment that fails is rolled back', () => {
  const { DeploymentConfiguration } = new Synthesised(makeCell({ image }).stack).only('AWS::ECS::Service');
  expect(DeploymentConfiguration).toMatchObject({
    MinimumHealthyPercent: 100,
    DeploymentCircuitBreaker: { Enable: true, Rollback: true },
  });
});

test.each<[string, number[], string[]]>([
  ['both serve', [1, 1], []],
  ['a third serves during a deployment', [1, 1, 1], []],
  ['one cannot reach the table', [1, 0], ['NotServing', 'FewServing']],
  ['a new one never reaches the table', [1, 1, 0], ['NotServing']],
  ['one cannot reach CloudWatch either', [1], ['FewServing']],
  ['none reports', [], ['NotServing']],
])('the alarms of two gateways, if %s for several minutes', (_, reported, expected) => {
  const isBreached = ({ Statistic, Threshold, ComparisonOperator, TreatMissingData }: Properties) => {
    expect(ComparisonOperator).toBe('LessThanThreshold');
    if (reported.length === 0) return TreatMissingData === 'breaching';
    const statistics = { Minimum: Math.min(...reported), Sum: reported.reduce((sum, one) => sum + one) };
    return statistics[Statistic as 'Sum'] < Number(Threshold);
  };
  const firing = Object.entries(new Synthesised(makeCell({ image }).stack).of('AWS::CloudWatch::Alarm'))
    .filter(([, { Properties }]) => Properties.MetricName === 'Gateways' && isBreached(Properties))
    .map(([path]) => path.split('/').at(-1));
  expect(firing).toEqual(expected);
});

test('a gateway that has never reached its table reports that it does not serve', async () => {
  const table = createServer(() => {}); // never answers
  const port = await freePort('127.0.0.1');
  await new Promise<void>((resolve) => table.listen(port, '127.0.0.1', resolve));
  const args = ['serve', '--emf', '--table', 'cells', '--cell', 'shop', '--zookeeper', '0'];
  const env = { ...engineEnv(`http://127.0.0.1:${port}`), TENURE_METRIC_SERIES: 'both' };
  const gateway = new Subprocess(process.execPath, [built('bin/tenure.ts'), ...args], { env });
  onTestFinished(async () => void (await gateway.end().then(() => table.close())));
  const [line] = await gateway.waitFor(/.*\n/, 'out');
  const Dimensions = [['Cell'], ['Cell', 'Table']];
  const CloudWatchMetrics = [{ Namespace: 'Tenure', Dimensions, Metrics: [{ Name: 'Gateways' }] }];
  expect(JSON.parse(line)).toMatchObject({ _aws: { CloudWatchMetrics }, Cell: 'shop', Table: 'cells', Gateways: 0 });
});

test('an alarm fires after a snapshot is due, and before writes slow down for want of one', () => {
  const alarms = Object.entries(new Synthesised(makeCell({ image }).stack).of('AWS::CloudWatch::Alarm'));
  const [, { Properties }] = alarms.find(([path]) => path.endsWith('/SnapshotOverdue'))!;
  expect(Properties).toMatchObject({
    MetricName: 'RingUsage',
    Statistic: 'Maximum',
    ComparisonOperator: 'GreaterThanThreshold',
    TreatMissingData: 'notBreaching',
  });
  const ring = 65_536;
  const slot = (ring * Number(Properties.Threshold)) / 100;
  const costly = { slot: 0, logBytes: 0, bytes: 1e9, storedBytes: 1e9 } as SnapshotPointer;
  expect([isSnapshotDue(costly, { slot, bytes: 0 }, ring, false), slot < (7 / 8) * ring]).toEqual([true, true]);
});
