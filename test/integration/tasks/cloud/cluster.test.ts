/**
 * The `TenureCluster` construct: its roles allow exactly the runtime's requests, and its tables match the runtime's.
 */
import { randomBytes } from 'node:crypto';
import { DescribeTableCommand, DescribeTimeToLiveCommand, type DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, TransactWriteCommand } from '@aws-sdk/lib-dynamodb';
import { Duration } from 'aws-cdk-lib';
import { Annotations, Match } from 'aws-cdk-lib/assertions';
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import * as ecs from 'aws-cdk-lib/aws-ecs';
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { Key } from 'aws-cdk-lib/aws-kms';
import { beforeAll, expect, test } from 'vitest';
import { shopCluster } from '../../../../examples/workforce/stack.js';
import { LeaseTable, ServerlessElection, TenureCluster } from '../../../../lib/cloud/index.js';
import { Deployment } from '../../../../lib/cloud/rules/deployment.js';
import { isAllowed } from '../../../../lib/cloud/rules/policies.js';
import { engineClient } from '../../../../lib/local/engine/engine.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { createWorkTable, listPools, Workforce } from '../../../../lib/tasks/workforce/index.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { freshTable, type TestTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';
import { noteRequests } from '../../cloud/requests.js';
import { makeStack, Synthesised, withNag } from '../../cloud/template.js';

ignoreStalls();

/** A request as IAM sees it: the action, the table or index, the partition key and the attributes. */
interface Seen {
  readonly action: string;
  readonly on: 'Leases' | 'Work' | 'Work/index/open';
  readonly key: string;
  readonly attributes: readonly string[];
}

const GRANTS = ['member', 'observer', 'submitter', 'worker', 'watcher', 'operator'] as const;
type Grantee = (typeof GRANTS)[number];

let leases: TestTable;
let work: string;
const seen = new Map<Grantee, Seen[]>(GRANTS.map((grantee) => [grantee, []]));

/** A client that records its requests. */
const clientOf = (grantee: Grantee): DynamoDBClient =>
  noteRequests(engineClient(leases.endpoint), ({ action, tableName, indexName, key, attributes }) => {
    const on = tableName === work ? (indexName ? 'Work/index/open' : 'Work') : 'Leases';
    seen.get(grantee)!.push({ action, on, key, attributes });
  });

const clusterOf = (grantee: Grantee) =>
  new Cluster({ name: 'shop', tableName: leases.tableName, leaseMs: 3_000, client: clientOf(grantee) });
const poolOf = (cluster: Cluster, name = 'sums') => new Workforce({ cluster, name, tableName: work, lanes: 2 });

/** Exercises every part of a cluster on a real engine. */
async function life(): Promise<void> {
  const clusters = Object.fromEntries(GRANTS.map((grantee) => [grantee, clusterOf(grantee)])) as Record<
    Grantee,
    Cluster
  >;
  const { member, observer, submitter, worker, watcher, operator } = clusters;
  const me = await member.join({ id: 'web-1', guardian: true, wake: {} });
  const joined = (async () => {
    for await (const { member } of observer.watch()) if (member.id === 'web-1') return;
  })();
  await Promise.all([joined, observer.discover()]);
  await member.join({ id: 'follower', registrar: false, wake: {} }).then((follower) => follower.leave());
  // A watcher's discovery then reads the log's slots.
  for await (const { member } of observer.watch({ from: 0 })) if (member.id === 'follower') break;
  await observer.discoverAll();
  // A submitter writes to the lease table only if it is the first to use the pool, whose settings it then stores.
  const submitted = poolOf(submitter);
  await submitted.submit(0, { group: 'g', ordered: true });
  const sums = poolOf(worker);
  const shards = poolOf(worker, 'shards');
  const own = await worker.join({ id: 'worker-1', guardian: true, wake: {} });
  const documents = DynamoDBDocumentClient.from(clientOf('worker'));
  const check = (...items: object[]) => documents.send(new TransactWriteCommand({ TransactItems: items as never }));
  let owned = false;
  shards.own(own, async ({ fence, signal }) => {
    await check(fence.check());
    owned = true;
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
  });
  sums.work(own, async ({ fence, payload }) => {
    if (payload === 'fail') throw new Error('no paper');
    await check(fence.check());
    await check(fence.complete('done'));
  });
  await submitted.submit(1, { key: 'a', group: 'g', ordered: true });
  await submitted.scatter([{ payload: 2, key: 'b' }]);
  expect(await submitted.result('a')).toMatchObject({ state: 'done' });
  expect(await submitted.cancel('b')).toBeTypeOf('boolean');
  await submitted.submit('fail', { key: 'c', maxTries: 1 });
  await submitted.submit('fail', { key: 'd', maxTries: 1, group: 'g', ordered: true });
  const operated = poolOf(operator);
  await until('two failures', async () => (await operated.list({ state: 'failed' })).tasks.length === 2);
  expect(await operated.counts()).toMatchObject({ failed: 2 });
  expect(await operated.get('c')).toMatchObject({ error: 'no paper' });
  expect(await operated.retry('c')).toBe(true);
  expect((await operated.retryAll()).retried).toBeGreaterThan(0);
  await operated.cancel('c');
  await until('a lane is owned', () => owned);
  expect(await poolOf(operator, 'shards').lane(0).setCheckpoint(1)).toMatchObject({ changed: true });
  for (const { name, tableName } of await until('the pools', () => listPools(watcher))) {
    await until('the lanes', () => new Workforce({ cluster: watcher, name, tableName }).lanes());
    await until('the counts', () => new Workforce({ cluster: watcher, name, tableName }).counts());
  }
  await Promise.all([sums.close(), shards.close()]);
  await worker.close();
  await me.leave();
  // It was the registrar, so another registrar removes its item a lease later.
  const last = await member.join({ id: 'web-2' });
  await until('an item was removed', () => seen.get('member')!.some(({ action }) => action.endsWith('DeleteItem')));
  await last.leave();
  await Promise.all(Object.values(clusters).map((cluster) => cluster.close()));
}

beforeAll(async () => {
  leases = await freshTable();
  work = `work-${randomBytes(4).toString('hex')}`;
  await createWorkTable({ client: leases.client, tableName: work });
});

test('each grant allows exactly the requests that are sent', async () => {
  await life();
  const stack = makeStack();
  const cluster = new TenureCluster(stack, 'Shop', { cluster: 'shop' });
  const pools = ['sums', 'shards'].map((pool) => cluster.addPool(pool));
  const roles = Object.fromEntries(
    GRANTS.map((id) => [id, new Role(stack, id, { assumedBy: new ServicePrincipal('ecs-tasks.amazonaws.com') })]),
  ) as Record<Grantee, Role>;
  cluster.grantMember(roles.member);
  cluster.grantObserve(roles.observer);
  pools[0]!.grantSubmit(roles.submitter);
  for (const pool of pools) {
    pool.grantOperate(roles.operator);
    pool.grantWork(roles.worker);
    pool.grantObserve(roles.watcher);
  }
  const template = new Synthesised(stack);
  const deployment = new Deployment([{ name: 'Stack', template: template.json as never }]);
  const idOf = (path: string) => deployment.resources.find(({ logicalId }) => template.name(logicalId) === path)!.id;
  const arns = { Leases: idOf('Shop/Leases/Table'), Work: idOf('Shop/Work') };
  const arnOf = (on: Seen['on']) =>
    on === 'Leases' ? `{${arns.Leases}!Arn}` : on.replace('Work', `{${arns.Work}!Arn}`);
  for (const grantee of GRANTS) {
    const requests = seen.get(grantee)!;
    const may = ({ action, on, key, attributes }: Seen) =>
      isAllowed(deployment, {
        by: idOf(grantee),
        action,
        on: arnOf(on),
        context: { 'dynamodb:LeadingKeys': [key], 'dynamodb:Attributes': [...attributes] },
      });
    expect(requests.length, grantee).toBeGreaterThan(0);
    expect(
      requests.filter((request) => !may(request)),
      grantee,
    ).toEqual([]);
    expect(requests.filter((request) => may({ ...request, key: request.key.replace('shop', 'other') }))).toEqual([]);
    // A worker is a member, too.
    const all = grantee === 'worker' ? [...requests, ...seen.get('member')!] : requests;
    const used = new Set(all.map(({ action, on }) => `${action} on ${on}`));
    const granted = template.permissions()[grantee]!.flatMap((line) => {
      const [, actions = '', on = ''] = /^(.*) on (.*) if /.exec(line) ?? [];
      return actions
        .split(', ')
        .map(
          (action) => `${action} on ${on.replace('Shop/Leases/Table.Arn', 'Leases').replace('Shop/Work.Arn', 'Work')}`,
        );
    });
    expect([...new Set(granted)].sort(), grantee).toEqual([...used].sort());
  }
});

test('the task table matches the one that the runtime creates, with recovery and deletion protection', async () => {
  const stack = makeStack();
  new TenureCluster(stack, 'Shop', { cluster: 'shop' }).addPool('sums');
  const made = new Synthesised(stack).resources['Shop/Work']!;
  const { Table } = await leases.client.send(new DescribeTableCommand({ TableName: work }));
  const { TimeToLiveDescription: ttl } = await leases.client.send(new DescribeTimeToLiveCommand({ TableName: work }));
  const [index] = Table!.GlobalSecondaryIndexes!;
  const { IndexName, KeySchema, Projection } = index!;
  expect(made.Properties).toMatchObject({
    KeySchema: Table!.KeySchema,
    GlobalSecondaryIndexes: [{ IndexName, KeySchema, Projection: { ProjectionType: Projection!.ProjectionType } }],
    TimeToLiveSpecification: { AttributeName: ttl!.AttributeName, Enabled: true },
    Replicas: [
      { DeletionProtectionEnabled: true, PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true } },
    ],
  });
  expect(made.DeletionPolicy).toBe('Retain');
});

test('the example with services and a function passes cdk-nag and the rules', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const network = { vpcId: 'vpc-0123456789abcdef0', availabilityZones: ['a'], privateSubnetIds: ['subnet-01234567'] };
  const vpc = Vpc.fromVpcAttributes(stack, 'Vpc', network);
  const cluster = new ecs.Cluster(stack, 'Cluster', { vpc, containerInsightsV2: ecs.ContainerInsights.ENABLED });
  const [web, workers] = ['Web', 'Workers'].map((id) => {
    const taskDefinition = new ecs.FargateTaskDefinition(stack, `${id}Task`);
    const logging = ecs.LogDrivers.awsLogs({ streamPrefix: id });
    taskDefinition.addContainer('app', { image: ecs.ContainerImage.fromRegistry('app'), logging });
    return new ecs.FargateService(stack, id, { cluster, taskDefinition, minHealthyPercent: 100 });
  }) as [ecs.FargateService, ecs.FargateService];
  const api = new Role(stack, 'Api', { assumedBy: new ServicePrincipal('lambda.amazonaws.com') });
  shopCluster(stack, web, workers, api);
  const template = new Synthesised(withNag(stack));
  const alarms = Object.keys(template.of('AWS::CloudWatch::Alarm'));
  const ofPool = ['DeadTasks', 'FailedTasks', 'LanesFailing', 'LanesUnowned', 'OldestTask'].map(
    (name) => `Pool-sums/${name}`,
  );
  const names = ['BrakeOn', 'DeadLetters', 'NoMembers', ...ofPool, 'RegistrarErrors'];
  expect(alarms.sort()).toEqual(names.map((name) => `Shop/Monitoring/${name}`));
  const variablesOf = (task: string) => {
    const { ContainerDefinitions } = template.resources[task]!.Properties;
    const [container] = ContainerDefinitions as { Environment: { Name: string; Value: unknown }[] }[];
    return Object.fromEntries(container!.Environment.map(({ Name, Value }) => [Name, template.text(Value)]));
  };
  const members = { TENURE_CLUSTER: 'shop', TENURE_TABLE: 'Shop/Leases/Table', TENURE_CLUSTER_LEASE_MS: '30000' };
  for (const task of ['WebTask', 'WorkersTask']) expect(variablesOf(task).TENURE_CLUSTER_WAKE_PORT).toBe('7655');
  expect(variablesOf('WebTask')).toMatchObject(members);
  expect(variablesOf('WorkersTask')).toMatchObject({ ...members, TENURE_WORK_TABLE: 'Shop/Work' });
  const worker = template.environment('Shop/Pool-sums/Worker1/Worker/Function');
  expect(worker).toMatchObject({ ...members, TENURE_WORK_TABLE: 'Shop/Work', TENURE_POOL: 'sums' });
});

test("a cluster's alarms watch its dead letters and its registrar, and a later election keeps its own alarm", () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const { table, deadLetterQueue, registrar } = new TenureCluster(stack, 'Shop', { cluster: 'shop' });
  new ServerlessElection(stack, 'Billing', { election: 'billing', candidates: 0, table });
  const alarms = new Synthesised(stack).of('AWS::CloudWatch::Alarm');
  const onQueue = {
    MetricName: 'ApproximateNumberOfMessagesVisible',
    Statistic: 'Maximum',
    Threshold: 0,
    Dimensions: [{ Name: 'QueueName', Value: stack.resolve(deadLetterQueue.queueName) }],
  };
  expect(alarms['Shop/Monitoring/DeadLetters']?.Properties).toMatchObject(onQueue);
  expect(alarms['Billing/Monitoring/DeadLetters']?.Properties).toMatchObject(onQueue);
  expect(alarms['Shop/Monitoring/RegistrarErrors']?.Properties).toMatchObject({
    Namespace: 'AWS/Lambda',
    MetricName: 'Errors',
    Statistic: 'Sum',
    Period: 60,
    Threshold: 0,
    Dimensions: [{ Name: 'FunctionName', Value: stack.resolve(registrar.function.functionName) }],
  });
});

test('a cluster with a key shares the table and the publisher of an election', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const table = new LeaseTable(stack, 'Leases');
  new ServerlessElection(stack, 'Billing', { election: 'billing', candidates: 0, table, monitoring: false });
  const props = { cluster: 'shop', table, encryptionKey: new Key(stack, 'Key'), monitoring: false as const };
  new TenureCluster(stack, 'Shop', props).addPool('sums').addLambdaWorker();
  const mappings = Object.values(new Synthesised(stack).of('AWS::Lambda::EventSourceMapping'));
  const streams = mappings.filter(({ Properties }) => JSON.stringify(Properties.EventSourceArn).includes('StreamArn'));
  expect(streams).toHaveLength(1);
});

test('the rules report a process that is both a candidate and a member of different tables', () => {
  const stack = makeStack();
  const election = new ServerlessElection(stack, 'Billing', { election: 'billing', candidates: 0, monitoring: false });
  const taskDefinition = new ecs.FargateTaskDefinition(stack, 'Task');
  taskDefinition.addContainer('app', { image: ecs.ContainerImage.fromRegistry('app') });
  election.connect(taskDefinition);
  new TenureCluster(stack, 'Shop', { cluster: 'shop', monitoring: false }).connect(taskDefinition);
  expect(() => new Synthesised(stack)).toThrow('GrantTookEffect');
});

test.each<[string, (cluster: TenureCluster) => void, string]>([
  ['a pool twice', (cluster) => void [cluster.addPool('a'), cluster.addPool('a')], 'the pool "a" already exists'],
  [
    'an invalid pool name',
    (cluster) => cluster.addPool('a.b'),
    'the name of a pool must be a literal of letters, digits',
  ],
  [
    'a missing work file',
    (cluster) => cluster.addPool('a').addLambdaWorker({ work: { entry: 'none.ts' } }),
    '`work.entry` must be a file that exports `work(task)`',
  ],
  [
    'zero concurrency',
    (cluster) => cluster.addPool('a').addLambdaWorker({ concurrency: 0 }),
    '`concurrency` must be a whole number from 1 to 1000',
  ],
])('%s is refused', (_, make, message) => {
  expect(() => make(new TenureCluster(makeStack(), 'Shop', { cluster: 'shop' }))).toThrow(message);
});

test('the task table must differ from the lease table, and have the index', () => {
  const stack = makeStack();
  const table = new LeaseTable(stack, 'Leases');
  const make = (workTable: TableV2, id = 'Shop') => new TenureCluster(stack, id, { cluster: 'shop', table, workTable });
  expect(() => make(table.table)).toThrow('`workTable` must not be the table of the members');
  make(new TableV2(stack, 'Other', { partitionKey: { name: 'pk', type: AttributeType.STRING } }), 'Second');
  expect(() => new Synthesised(stack)).toThrow('needs an index `open`');
});

test.each([
  [{ cluster: 'no such name' }, 'the name of a cluster must be a literal of 1 to 56 letters'],
  [{ cluster: 'shop', leaseMs: 1_000, renewMs: 900 }, 'cannot survive one lost heartbeat'],
  [{ cluster: 'shop', monitoring: { alarms: { brake: false } } }, 'there is no alarm "brake"'],
])('%o is refused', (props, message) => {
  expect(() => new TenureCluster(makeStack(), 'Shop', props as never)).toThrow(message);
});

test.each([
  [200_000, 0],
  [300_000, 1],
])("a lease of %i ms causes %i warnings that the brake outlasts the registrar's timeout", (leaseMs, warnings) => {
  const stack = makeStack();
  new TenureCluster(stack, 'Shop', { cluster: 'shop', leaseMs, monitoring: false });
  const found = Annotations.fromStack(stack).findWarning('*', Match.stringLikeRegexp('may never expire a member'));
  expect(found).toHaveLength(warnings);
});

test.each([
  [300_000, 900, 'by default, or raise `registrarTimeout`\\.'],
  [600_000, 900, 'by default\\.'],
])(
  'with a lease of %i ms and a timeout of %i s, a longer timeout is advised only if it can help',
  (leaseMs, timeoutS, advice) => {
    const stack = makeStack();
    const registrarTimeout = Duration.seconds(timeoutS);
    new TenureCluster(stack, 'Shop', { cluster: 'shop', leaseMs, registrarTimeout, monitoring: false });
    Annotations.fromStack(stack).hasWarning('*', Match.stringLikeRegexp(`may never expire a member.*${advice}`));
  },
);

test('as in the CDK, a timeout may exceed 15 minutes', () => {
  const stack = makeStack();
  const timeout = Duration.minutes(30);
  new TenureCluster(stack, 'Shop', { cluster: 'shop', leaseMs: 300_000, registrarTimeout: timeout, monitoring: false })
    .addPool('sums')
    .addLambdaWorker({ timeout });
  const { resources } = new Synthesised(stack);
  for (const path of ['Shop/Registrar/Registrar/Function', 'Shop/Pool-sums/Worker1/Worker/Function']) {
    expect(resources[path]!.Properties.Timeout).toBe(1_800);
  }
  Annotations.fromStack(stack).hasNoWarning('*', Match.stringLikeRegexp('may never expire a member'));
});
