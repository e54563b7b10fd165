/** The `Cell` construct: least-privilege gateways, a working image, and configurations that follow AWS's rules. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { type App, Stack, Validations } from 'aws-cdk-lib';
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { type IVpc, Vpc } from 'aws-cdk-lib/aws-ec2';
import * as ecs from 'aws-cdk-lib/aws-ecs';
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { Key } from 'aws-cdk-lib/aws-kms';
import { Secret } from 'aws-cdk-lib/aws-secretsmanager';
import { expect, onTestFinished, test } from 'vitest';
import { withEtcd } from '../../../../examples/etcd/stack.js';
import { withGateways, withSidecar } from '../../../../examples/zookeeper/stack.js';
import { DynamoSnapshots } from '../../../../lib/cells/cell/snapshot/dynamodb.js';
import { type CellPlace, headOf } from '../../../../lib/cells/cell/storage/dynamodb.js';
import { Client } from '../../../../lib/cells/etcd/import/client.js';
import { etcd } from '../../../../lib/cells/etcd/machine/machine.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { registry } from '../../../../lib/cells/registry/machine/machine.js';
import { zookeeper } from '../../../../lib/cells/zookeeper/machine/machine.js';
import { zookeeperProtocol } from '../../../../lib/cells/zookeeper/protocol.js';
import { WireClient } from '../../../../lib/cells/zookeeper/wire/client.js';
import { Cell, type CellProps } from '../../../../lib/cloud/index.js';
import { Deployment } from '../../../../lib/cloud/rules/deployment.js';
import { isAllowed } from '../../../../lib/cloud/rules/policies.js';
import { engineClient } from '../../../../lib/local/engine/engine.js';
import { freePort } from '../../../../lib/local/engine/server.js';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { built } from '../../../support/built.js';
import { certificate } from '../../../support/certificate.js';
import { freshTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';
import { noteRequests, type SeenRequest } from '../../cloud/requests.js';
import { makeStack, makeApp as newApp, Synthesised, withNag } from '../../cloud/template.js';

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
  await snapshots.sweep();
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
        context: key === '' ? {} : { 'dynamodb:LeadingKeys': [key] },
      });
    expect(seen.filter((request) => !may(request))).toEqual([]);
    const ofItems = seen.filter(({ key }) => key !== '');
    expect(ofItems.filter((request) => may({ ...request, key: request.key.replace('shop', 'shop2') }))).toEqual([]);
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
      `${gateways} -> ${gateways} tcp 21829`,
      `${gateways} -> ${gateways} udp 21829`,
    ].sort(),
  );
});

test('etcd gateways advertise the address that their clients may reach: the load balancer, or their own task', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const vpc = Vpc.fromVpcAttributes(stack, 'Vpc', NETWORK);
  const { service, app } = makeApp(stack, vpc);
  const cell = withEtcd(stack, vpc, service, app);
  cell.addSidecar(service.taskDefinition, { port: 12_379 });
  const template = new Synthesised(withNag(stack));
  const commandIn = (task: string) => {
    const containers = template.resources[task]!.Properties.ContainerDefinitions as { Command: unknown[] }[];
    return containers
      .at(-1)!
      .Command.map((word) => template.text(word))
      .join(' ');
  };
  const endpoint = 'http://Etcd/Gateways/LoadBalancer.DNSName:2379';
  expect(template.text(stack.resolve(cell.endpoint))).toBe(endpoint);
  expect(commandIn('Etcd/Gateways/Task')).toContain(`--host 0.0.0.0 --etcd 2379 --advertise ${endpoint} `);
  expect(commandIn('Task')).toContain('--host 127.0.0.1 --etcd 12379 --advertise http://127.0.0.1:12379 ');
  // The security group takes the place of authentication. A sidecar is on loopback, and needs no waiver.
  const isWaived = (task: string) =>
    JSON.stringify(template.resources[task]).includes('{"Name":"TENURE_NO_AUTH","Value":"1"}');
  expect([isWaived('Etcd/Gateways/Task'), isWaived('Task')]).toEqual([true, false]);
  // An application load balancer would need TLS for gRPC, and could not pass client certificates on.
  for (const type of ['Listener', 'TargetGroup'])
    expect(template.only(`AWS::ElasticLoadBalancingV2::${type}`)).toMatchObject({ Protocol: 'TCP', Port: 2379 });
  const opened = Object.values(template.of('AWS::EC2::SecurityGroupIngress'))
    .filter(({ Properties }) => Properties.ToPort === 2379)
    .map(
      ({ Properties }) => `${template.text(Properties.SourceSecurityGroupId)} -> ${template.text(Properties.GroupId)}`,
    );
  expect(opened.sort()).toEqual([
    'Etcd/Gateways/Clients.GroupId -> Etcd/Gateways/Service/SecurityGroup.GroupId',
    'Service/SecurityGroup.GroupId -> Etcd/Gateways/Clients.GroupId',
  ]);
  expect(makeCell().cell.endpoint).toBeUndefined();
});

test('the example: only its own task reaches a sidecar as a client', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const { service, app } = makeApp(stack, Vpc.fromVpcAttributes(stack, 'Vpc', NETWORK));
  withSidecar(stack, service, app);
  const template = new Synthesised(withNag(stack));
  expect(template.of('AWS::ElasticLoadBalancingV2::LoadBalancer')).toEqual({});
  const opened = Object.values(template.of('AWS::EC2::SecurityGroupIngress')).map(
    ({ Properties }) => Properties.FromPort,
  );
  expect(opened).toEqual([21820, 21820]);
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

test('the connect string gives a client three attempts within its session timeout', () => {
  const { cell } = makeCell();
  expect(cell.connectString!.split(',')).toEqual(Array(3).fill(cell.address));
  const { address, connectString } = new Cell(makeStack(), 'Cell', { cell: 'shop' });
  expect([address, connectString]).toEqual([undefined, undefined]);
});

test('`baseImage` is the build argument of the default image, and of no other', () => {
  const buildArgsWith = (props: object) => {
    const stack = makeStack();
    makeCell(props, stack);
    const { directory } = (stack.node.root as App).synth();
    const { dockerImages } = JSON.parse(readFileSync(join(directory, `${stack.artifactId}.assets.json`), 'utf8'));
    return Object.values<{ source: { dockerBuildArgs?: object } }>(dockerImages).map(
      (one) => one.source.dockerBuildArgs,
    );
  };
  expect(buildArgsWith({ baseImage: 'node:26-slim' })).toEqual([{ BASE: 'node:26-slim' }]);
  expect(buildArgsWith({})).toEqual([undefined]);
  expect(() => buildArgsWith({ baseImage: '' })).toThrow("must be an image's name");
  expect(() => buildArgsWith({ baseImage: 'node', image: ecs.ContainerImage.fromRegistry('own') })).toThrow('left out');
});

/** Follows the Dockerfile as far as is possible without Docker: copies its files to `root`, and returns the entry point there. */
function unpack(context: string, root: string): string[] {
  const dockerfile = readFileSync(join(context, 'Dockerfile'), 'utf8');
  expect(dockerfile).toMatch(
    /^ARG BASE=\S+\/node:\d+\.\d+\.\d+-slim\nFROM \$BASE\nCOPY --chown=node:node \*\.mjs \/\nUSER node\nENTRYPOINT .*\n$/,
  );
  for (const example of ['ecs-service', 'sidecar'])
    expect(readFileSync(`examples/${example}/Dockerfile`, 'utf8')).toContain(/=(.*\n)/.exec(dockerfile)![1]);
  for (const file of readdirSync(context).filter((name) => name.endsWith('.mjs'))) {
    expect(statSync(join(context, file)).mode & 0o777, `the mode of ${file}`).toBe(0o644);
    cpSync(join(context, file), join(root, file));
  }
  const [program, ...args]: string[] = JSON.parse(/ENTRYPOINT (.*)/.exec(dockerfile)![1]!);
  expect(program).toBe('node');
  return args.map((path) => join(root, path));
}

/** A thread that fails is logged, and the serving thread takes over. So a snapshot without a log line is the thread's. */
async function expectSnapshotByThread(place: CellPlace, log: string): Promise<void> {
  expect(log).toBe('');
  expect(await new DynamoSnapshots(place, 16, () => 'unused').pointer()).toBeDefined();
}

test('the image, with or without the CDK, is a self-contained gateway that runs the command of its container', async () => {
  const umask = process.umask(0o077);
  onTestFinished(() => void process.umask(umask));
  const stack = new Stack(newApp({ bundling: true }), 'Stack', {
    env: { account: '123456789012', region: 'eu-west-1' },
  });
  const settings = {
    tickTimeMs: 1_000,
    minSessionTimeoutMs: 21_000,
    maxSessionTimeoutMs: 60_000,
    maxBufferBytes: 4_096,
  };
  const { gateways } = makeCell({ cell: 'short', leaseMs: 20_000, zookeeper: settings }, stack).cell;
  const assembly = (stack.node.root as App).synth();
  const asset = readdirSync(assembly.directory)
    .map((name) => join(assembly.directory, name))
    .find((folder) => existsSync(join(folder, 'tenure.mjs')))!;
  const root = mkdtempSync(join(tmpdir(), 'tenure-image-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const context = join(root, 'context');
  const writeContext = () => promisify(execFile)(process.execPath, [built('bin/tenure.ts'), 'cell', 'image', context]);
  await writeContext();
  await expect(writeContext()).rejects.toThrow('is not empty');
  expect(readdirSync(context)).toEqual(readdirSync(asset));
  expect(unpack(asset, root)).toEqual(unpack(context, root));

  const { client, tableName, endpoint } = await freshTable();
  const ring = 16;
  await headOf({ client, tableName, name: 'short' }, { machine: zookeeper.name, incarnation: 'first', ring });
  const { command } = gateways!.taskDefinition.defaultContainer!.renderContainerDefinition();
  const admin = await freePort('127.0.0.1');
  // The last of two equal flags counts.
  const local = [
    '--endpoint',
    endpoint,
    '--table',
    tableName,
    '--host',
    '127.0.0.1',
    '--zookeeper',
    '0',
    '--admin',
    `${admin}`,
  ];
  const child = spawn(process.execPath, [...unpack(context, root), ...command!, ...local], { cwd: root });
  onTestFinished(() => void child.kill('SIGKILL'));
  const errors: Buffer[] = [];
  child.stderr.on('data', (data) => errors.push(data));
  const closed = once(child, 'close');
  const [line] = await Promise.race([once(createInterface(child.stdout), 'line'), closed]);
  expect(line, Buffer.concat(errors).toString()).toMatch(/clients connect to 127\.0\.0\.1:\d+/);
  expect(await (await fetch(`http://127.0.0.1:${admin}/commands/configuration`)).json()).toMatchObject({
    tick_time: 1_000,
    min_session_timeout: 21_000,
    max_session_timeout: 60_000,
  });
  // Each session takes a slot, so the log needs a snapshot.
  const port = Number(/127\.0\.0\.1:(\d+)/.exec(line)![1]);
  for (let n = 0; n < ring; n += 1) await (await until('a session', () => WireClient.connect(port))).hangUp();
  child.kill('SIGTERM');
  expect(await closed).toEqual([0, null]);
  await expectSnapshotByThread({ client, tableName, name: 'short' }, Buffer.concat(errors).toString());
  await serveEtcdWithTls(unpack(context, root));
  await serveRegistry(unpack(context, root));
  // `run` also starts a program by its path.
  const tenure = (...args: string[]) => promisify(execFile)(process.execPath, [...unpack(context, root), ...args]);
  const run = [
    'run',
    'job',
    '--once',
    '--endpoint',
    endpoint,
    '--table',
    tableName,
    '--lease',
    '60s',
    '--',
    'echo',
    'led',
  ];
  expect(await tenure(...run)).toMatchObject({ stdout: 'led\n', stderr: expect.not.stringContaining('Error') });
});

/** Runs an etcd gateway as ECS would, with its secrets in the environment. */
async function serveEtcdWithTls(entryPoint: readonly string[]): Promise<void> {
  const stack = makeStack({ region: 'eu-west-1' });
  const secret = (name: string) => ecs.Secret.fromSecretsManager(Secret.fromSecretNameV2(stack, name, name));
  const tls = { key: secret('key'), cert: secret('cert'), ca: secret('ca') };
  const settings = { tls, hostName: 'etcd.example', progressIntervalMs: 5_000 };
  const { cell } = makeCell({ protocol: 'etcd', leaseMs: 20_000, etcd: settings }, stack);
  const template = new Synthesised(withNag(stack));
  expect(template.permissions()['Cell/Gateways/Task/ExecutionRole']!.join()).toMatch(/GetSecretValue.*secret:key-/);
  const { command, secrets } = cell.gateways!.taskDefinition.defaultContainer!.renderContainerDefinition();
  const { key, cert } = certificate();
  const texts = (secrets as { name: string; valueFrom: string }[]).map(({ name, valueFrom }) => [
    name,
    valueFrom.endsWith(':key') ? key : cert,
  ]);

  const { client, tableName, endpoint } = await freshTable();
  const ring = 16;
  await headOf({ client, tableName, name: 'shop' }, { machine: etcd.name, incarnation: 'first', ring });
  const local = ['--endpoint', endpoint, '--table', tableName, '--host', '127.0.0.1', '--tls', '0', '--admin', '0'];
  const env = { ...process.env, ...Object.fromEntries(texts) };
  const gateway = new Subprocess(process.execPath, [...entryPoint, ...command!, ...local], { env });
  onTestFinished(async () => void (await gateway.end()));
  await gateway.waitFor('clients connect to', 'out');
  const url = `https://localhost:${/127\.0\.0\.1:(\d+)/.exec(gateway.out)![1]}`;
  const [ca, own] = [Buffer.from(cert), { key: Buffer.from(key), cert: Buffer.from(cert) }];
  const [stranger, member] = [new Client({ url, tls: { ca } }), new Client({ url, tls: { ca, ...own } })];
  await expect(stranger.call('status', {})).rejects.toThrow('failed');
  expect((await member.call('memberList', {})).members).toMatchObject([{ clientURLs: ['https://etcd.example:2379'] }]);
  expect(cell.endpoint).toBe('https://etcd.example:2379');
  for (let n = 0; n < ring; n += 1) await member.call('put', { key: Buffer.of(n) });
  for (const one of [stranger, member]) one.close();
  expect(await gateway.end('SIGTERM')).toMatchObject({ code: 0 });
  await expectSnapshotByThread({ client, tableName, name: 'shop' }, gateway.err);
}

/** Runs a gateway for Consul and Eureka as ECS would, with its token in the environment. */
async function serveRegistry(entryPoint: readonly string[]): Promise<void> {
  const stack = makeStack({ region: 'eu-west-1' });
  const token = ecs.Secret.fromSecretsManager(Secret.fromSecretNameV2(stack, 'Token', 'token'));
  const settings = { token, datacenter: 'west', checkNetworks: ['10.0.0.0/16', 'fd12::/64'] };
  const { cell } = makeCell({ protocol: 'registry', leaseMs: 20_000, registry: settings }, stack);
  const { command, secrets } = cell.gateways!.taskDefinition.defaultContainer!.renderContainerDefinition();
  const text = 'a-token-of-some-length';

  const { client, tableName, endpoint } = await freshTable();
  const ring = 16;
  await headOf({ client, tableName, name: 'shop' }, { machine: registry.name, incarnation: 'first', ring });
  const local = `--endpoint ${endpoint} --table ${tableName} --host 127.0.0.1 --consul 0 --eureka 0 --admin 0 --json`;
  const env = { ...process.env, [(secrets as { name: string }[])[0]!.name]: text };
  const gateway = new Subprocess(process.execPath, [...entryPoint, ...command!, ...local.split(' ')], { env });
  onTestFinished(async () => void (await gateway.end()));
  await gateway.waitFor(/"eureka":.*\n/, 'out');
  const { consul, eureka } = JSON.parse(gateway.out.split('\n')[0]!);
  const headers = { 'x-consul-token': text, authorization: `Basic ${btoa(`tenure:${text}`)}` };
  const urls = [`http://${consul}/v1/catalog/datacenters`, `http://${eureka}/eureka/apps`];
  const statuses = (init?: RequestInit) => Promise.all(urls.map(async (url) => (await fetch(url, init)).status));
  expect([await statuses(), await statuses({ headers })]).toEqual([
    [403, 401],
    [200, 200],
  ]);
  expect(await (await fetch(urls[0]!, { headers })).json()).toEqual(['west']);
  for (let n = 0; n < ring; n += 1) await fetch(`http://${consul}/v1/kv/${n}`, { method: 'PUT', headers });
  expect(await gateway.end('SIGTERM')).toMatchObject({ code: 0 });
  const denial = /^.*Refused a request to .* it has no token\.\n|^.*Further denials .*: 1\.\n/gm;
  expect(gateway.err.match(denial)).toHaveLength(2);
  await expectSnapshotByThread({ client, tableName, name: 'shop' }, gateway.err.replace(denial, ''));
}

test.each<[Partial<CellProps>, string]>([
  [{ cell: 'no such name' }, 'the name of a cell must be a literal of 1 to 64 letters'],
  [{ protocol: 'chubby' as never }, '`protocol` must be one of zookeeper, etcd, registry, but is "chubby"'],
  [{ etcd: {} }, "`etcd` has no effect with the protocol zookeeper. Set `protocol: 'etcd'`"],
  [{ registry: {} }, "`registry` has no effect with the protocol zookeeper. Set `protocol: 'registry'`"],
  [{ protocol: 'etcd', zookeeper: {} }, '`zookeeper` has no effect with the protocol etcd'],
  [{ protocol: 'etcd', etcd: { hostName: 'https://etcd.example' } }, 'a DNS name without a scheme or a port'],
  [{ protocol: 'etcd', etcd: { progressIntervalMs: 1 } }, '`etcd.progressIntervalMs` must be a whole number from 100'],
  [{ protocol: 'etcd', etcd: { tls: {} as never } }, '`etcd.tls` needs both `key` and `cert`'],
  [{ gateways: 0 }, '`gateways` must be a whole number from 1 to 100'],
  [{ writeBudget: 9 }, '`writeBudget` must be a whole number from 10'],
  [{ writeBudget: 10.5 }, '`writeBudget` must be a whole number from 10'],
  [{ leaseMs: 10 }, '`leaseMs` must be a whole number from 500 to 60000'],
  [{ zookeeper: { minSessionTimeoutMs: 2_000 } }, '`zookeeper.minSessionTimeoutMs` must be a whole number from 3000'],
  [{ zookeeper: { maxSessionTimeoutMs: 3_500 } }, '`zookeeper.maxSessionTimeoutMs` must be a whole number from 4000'],
  [{ zookeeper: { tickTimeMs: Number.NaN } }, '`zookeeper.tickTimeMs` must be a whole number from 1'],
  [{ zookeeper: { maxBufferBytes: 1 << 30 } }, '`zookeeper.maxBufferBytes` must be a whole number from 1024'],
  [{ zookeeper: { requireSasl: true } }, '`zookeeper.requireSasl` needs users'],
  [{ zookeeper: { saslSuperUsers: ['admin'] } }, '`zookeeper.saslSuperUsers` needs users'],
  [{ zookeeper: { jaas: {} as never, saslSuperUsers: ['--emf'] } }, 'user names that do not start with "-"'],
  [{ monitoring: { alarms: { silent: false } as never } }, 'there is no alarm "silent"'],
])('%o is refused', (props, message) => {
  expect(() => makeCell(props)).toThrow(message);
});
