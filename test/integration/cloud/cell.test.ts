/** The `Cell` construct: least-privilege gateways, a working image, and configurations that follow AWS's rules. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type App, Stack, Validations } from 'aws-cdk-lib';
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { type IVpc, Vpc } from 'aws-cdk-lib/aws-ec2';
import * as ecs from 'aws-cdk-lib/aws-ecs';
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { Key } from 'aws-cdk-lib/aws-kms';
import { expect, test } from 'vitest';
import { withGateways, withSidecar } from '../../../examples/zookeeper/stack.js';
import { DynamoSnapshots, headOf } from '../../../lib/cell/dynamodb.js';
import { Cell, type CellProps } from '../../../lib/cloud/index.js';
import { Deployment } from '../../../lib/cloud/rules/deployment.js';
import { isAllowed } from '../../../lib/cloud/rules/policies.js';
import { startGateway } from '../../../lib/gateway/gateway.js';
import { engineClient } from '../../../lib/local/engine/engine.js';
import { zookeeper } from '../../../lib/zookeeper/machine/machine.js';
import { zookeeperProtocol } from '../../../lib/zookeeper/protocol.js';
import { WireClient } from '../../../lib/zookeeper/wire/client.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { noteRequests, type SeenRequest } from './requests.js';
import { makeStack, makeApp as newApp, Synthesised, withNag } from './template.js';

const NETWORK = {
  vpcId: 'vpc-0123456789abcdef0',
  availabilityZones: ['a', 'b'],
  privateSubnetIds: ['subnet-01234567', 'subnet-89abcdef'],
};

function makeCell(props: Partial<CellProps> = {}, stack = makeStack({ region: 'eu-west-1' })) {
  const vpc = Vpc.fromVpcAttributes(stack, 'Vpc', NETWORK);
  return { stack, vpc, cell: new Cell(stack, 'Cell', { cell: 'shop', vpc, ...props }) };
}

/** Every request that a gateway sends while it joins a cell and replaces an old snapshot. */
async function requestsOfGateway(): Promise<SeenRequest[]> {
  const seen: SeenRequest[] = [];
  const { endpoint, tableName } = await freshTable();
  const client = noteRequests(engineClient(endpoint), (request) => seen.push(request));
  const gateway = await startGateway(zookeeperProtocol, {
    name: 'shop',
    table: { tableName, client },
    zookeeper: { port: 0 },
  });
  await gateway.close();
  let ids = 0;
  const snapshots = new DynamoSnapshots({ client, tableName, name: 'shop' }, 16, () => `${ids++}`);
  const parts = async function* () {
    yield {};
  };
  for (const slot of [1, 1_000]) await snapshots.save({ slot, logBytes: 0 }, parts());
  return seen;
}

test('a gateway is allowed exactly its own requests, in its own cell only', async () => {
  const seen = await requestsOfGateway();
  const { stack, cell } = makeCell();
  const role = new Role(stack, 'Elsewhere', { assumedBy: new ServicePrincipal('ec2.amazonaws.com') });
  cell.grantGateway(role);
  const template = new Synthesised(stack);
  const deployment = new Deployment([{ name: 'Stack', template: template.json as never }]);
  const idOf = (path: string) => deployment.resources.find(({ logicalId }) => template.name(logicalId) === path)!.id;
  for (const by of ['Elsewhere', 'Cell/Gateways/Task/TaskRole'].map(idOf)) {
    const may = ({ action, key }: SeenRequest) =>
      isAllowed(deployment, {
        by,
        action,
        on: `{${idOf('Cell/Table')}!Arn}`,
        context: { 'dynamodb:LeadingKeys': [key] },
      });
    expect(seen.filter((request) => !may(request))).toEqual([]);
    expect(seen.filter((request) => may({ ...request, key: request.key.replace('shop', 'shop2') }))).toEqual([]);
  }
  const [line = ''] = template.permissions().Elsewhere!;
  const granted = line.split(' on ')[0]!.split(', ');
  expect(granted.sort()).toEqual([...new Set(seen.map(({ action }) => action))].sort());
});

/** A service whose container uses the cell. */
function makeApp(stack: Stack, vpc: IVpc) {
  const cluster = new ecs.Cluster(stack, 'Cluster', { vpc, containerInsightsV2: ecs.ContainerInsights.ENABLED });
  const taskDefinition = new ecs.FargateTaskDefinition(stack, 'Task');
  const logging = ecs.LogDrivers.awsLogs({ streamPrefix: 'app' });
  // cdk-nag reports variables that are not Tenure's, and the user must acknowledge them.
  Validations.of(taskDefinition).acknowledge({
    id: 'AwsSolutions-ECS2',
    reason: 'The address of ZooKeeper is no secret.',
  });
  const app = taskDefinition.addContainer('app', { image: ecs.ContainerImage.fromRegistry('app'), logging });
  const service = new ecs.FargateService(stack, 'Service', { cluster, taskDefinition, minHealthyPercent: 100 });
  return { service, app };
}

test('the example: only allowed clients reach the gateways, through the load balancer', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const vpc = Vpc.fromVpcAttributes(stack, 'Vpc', NETWORK);
  const { service, app } = makeApp(stack, vpc);
  withGateways(stack, vpc, service, app);
  const template = new Synthesised(withNag(stack));
  const [clients, balancer, gateways] = [
    'Service/SecurityGroup',
    'ZooKeeper/Gateways/Clients',
    'ZooKeeper/Gateways/Service/SecurityGroup',
  ].map((path) => `${path}.GroupId`);
  const ways = Object.values(template.of('AWS::EC2::SecurityGroupIngress')).map(({ Properties }) => {
    const { SourceSecurityGroupId: from, GroupId: to, IpProtocol, ToPort } = Properties;
    return `${template.text(from)} -> ${template.text(to)} ${IpProtocol} ${ToPort}`;
  });
  expect(ways.sort()).toEqual(
    [
      `${clients} -> ${balancer} tcp 2181`,
      `${balancer} -> ${gateways} tcp 2181`,
      `${balancer} -> ${gateways} tcp 8080`,
      `${gateways} -> ${gateways} udp 65535`,
    ].sort(),
  );
});

test('the example: a sidecar gateway is reachable only from its task', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  withSidecar(stack, makeApp(stack, Vpc.fromVpcAttributes(stack, 'Vpc', NETWORK)).app);
  const template = new Synthesised(withNag(stack));
  expect(template.of('AWS::ElasticLoadBalancingV2::LoadBalancer')).toEqual({});
  expect(template.of('AWS::EC2::SecurityGroupIngress')).toEqual({});
  const { ContainerDefinitions: containers } = template.resources.Task!.Properties as {
    ContainerDefinitions?: unknown;
  };
  expect(containers).toMatchObject([
    { DependsOn: [{ Condition: 'HEALTHY', ContainerName: 'gateway' }] },
    { Command: expect.arrayContaining(['--host', '127.0.0.1']), LinuxParameters: { InitProcessEnabled: true } },
  ]);
});

test('with a customer managed key, the logs may use it and cdk-nag finds nothing', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  makeCell({ encryptionKey: new Key(stack, 'Key', { enableKeyRotation: true }), gateways: 3 }, stack);
  const template = new Synthesised(withNag(stack));
  expect(template.only('AWS::ECS::Service').DesiredCount).toBe(3);
  const deployment = new Deployment([{ name: 'Stack', region: 'eu-west-1', template: template.json as never }]);
  const [key] = deployment.of('AWS::KMS::Key');
  const groups = 'arn:aws:logs:eu-west-1:123456789012:log-group:any';
  const context = { 'kms:EncryptionContext:aws:logs:arn': [groups] };
  const request = { by: 'service:logs.eu-west-1.amazonaws.com', action: 'kms:GenerateDataKey', on: `{${key!.id}!Arn}` };
  expect(isAllowed(deployment, { ...request, context })).toBe(true);
});

test('a shared table must have the right key schema', () => {
  const stack = makeStack();
  const table = new TableV2(stack, 'Table', { partitionKey: { name: 'id', type: AttributeType.STRING } });
  new Cell(stack, 'Cell', { cell: 'shop', table });
  expect(() => new Synthesised(stack)).toThrow('but this one has id HASH S');
});

test('the image contains a self-contained gateway that serves clients', async () => {
  const stack = new Stack(newApp({ bundling: true }), 'Stack', {
    env: { account: '123456789012', region: 'eu-west-1' },
  });
  makeCell({}, stack);
  const assembly = (stack.node.root as App).synth();
  const image = readdirSync(assembly.directory).find((name) =>
    existsSync(join(assembly.directory, name, 'tenure.mjs')),
  )!;
  const { client, tableName, endpoint } = await freshTable();
  const ring = 16;
  await headOf({ client, tableName, name: 'short' }, { machine: zookeeper.name, incarnation: 'first', ring });
  const cell = ['--endpoint', endpoint, '--table', tableName, '--cell', 'short', '--lease', '20s'];
  const child = spawn(process.execPath, ['tenure.mjs', 'serve', '--zookeeper', '0', ...cell], {
    cwd: join(assembly.directory, image),
  });
  const errors: Buffer[] = [];
  child.stderr.on('data', (data) => errors.push(data));
  const closed = once(child, 'close');
  const [line] = await Promise.race([once(createInterface(child.stdout), 'line'), closed]);
  expect(line, Buffer.concat(errors).toString()).toMatch(/clients connect to 127\.0\.0\.1:\d+/);
  // Each session takes a slot, so the log needs a snapshot.
  const port = Number(/127\.0\.0\.1:(\d+)/.exec(line)![1]);
  for (let n = 0; n < ring; n += 1) await (await until('a session', () => WireClient.connect(port))).hangUp();
  child.kill('SIGTERM');
  expect(await closed).toEqual([0, null]);
  expect(Buffer.concat(errors).toString()).not.toContain('snapshot thread');
});

test.each<[Partial<CellProps>, string]>([
  [{ cell: 'no such name' }, 'the name of a cell must be a literal of 1 to 64 letters'],
  [{ protocol: 'chubby' as never }, '`protocol` must be one of zookeeper, but is "chubby"'],
  [{ gateways: 0 }, '`gateways` must be a whole number from 1 to 100'],
  [{ leaseMs: 10 }, '`leaseMs` must be a whole number from 500 to 60000'],
  [{ monitoring: { alarms: { silent: false } as never } }, 'there is no alarm "silent"'],
])('%o is refused', (props, message) => {
  expect(() => makeCell(props)).toThrow(message);
});
