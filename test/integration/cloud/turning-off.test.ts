/**
 * Options that are turned off again. For some properties CloudFormation keeps the old value if the template omits them, so
 * each property that a resource can lose must be known to be reset.
 */
import type { Stack } from 'aws-cdk-lib';
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import * as ecs from 'aws-cdk-lib/aws-ecs';
import { Key } from 'aws-cdk-lib/aws-kms';
import { Topic } from 'aws-cdk-lib/aws-sns';
import { expect, test } from 'vitest';
import {
  Cell,
  type CellProps,
  LeaseApi,
  LeaseTable,
  ScheduledJob,
  ServerlessElection,
  TenureCluster,
} from '../../../lib/cloud/index.js';
import { makeStack, Synthesised } from './template.js';

const image = ecs.ContainerImage.fromRegistry('any');
const work = { entry: 'lambda/work.ts' };

function network(stack: Stack) {
  const subnets = { availabilityZones: ['a'], privateSubnetIds: ['subnet-01234567'] };
  return Vpc.fromVpcAttributes(stack, 'Vpc', { vpcId: 'vpc-01234567', ...subnets });
}

function templateOf(props: Partial<CellProps>, adjust = (_: Cell) => {}): Synthesised {
  const stack = makeStack({ region: 'eu-west-1' });
  adjust(new Cell(stack, 'Cell', { cell: 'shop', vpc: network(stack), image, ...props }));
  return new Synthesised(stack);
}

const serviceOf = (...given: Parameters<typeof templateOf>) => templateOf(...given).only('AWS::ECS::Service');

test('a service without a load balancer or a Cloud Map name has an empty list, which detaches an earlier one', () => {
  expect(serviceOf({ loadBalancer: false })).toMatchObject({ LoadBalancers: [], ServiceRegistries: [{}] });
  expect(serviceOf({})).toMatchObject({ LoadBalancers: [{}], ServiceRegistries: [] });
});

test('a name that the app adds to the service itself is kept', () => {
  const { ServiceRegistries } = serviceOf({}, ({ gateways }) => {
    (gateways!.service.cluster as ecs.Cluster).addDefaultCloudMapNamespace({ name: 'shop.internal' });
    gateways!.service.enableCloudMap({ name: 'cell' });
  });
  expect(ServiceRegistries).toHaveLength(1);
});

test.each([
  [{}, 'enabled'],
  [{ containerInsights: false }, 'disabled'],
  [{ loadBalancer: false }, 'disabled'],
  [{ loadBalancer: false, containerInsights: true }, 'enabled'],
])('with %j, Container Insights is explicitly %s, and no resource is replaced for it', (props, Value) => {
  const template = templateOf(props);
  expect(template.only('AWS::ECS::Cluster').ClusterSettings).toEqual([{ Name: 'containerInsights', Value }]);
  expect(JSON.stringify(template.json)).not.toContain('ECS/ContainerInsights');
  const others = ({ resources }: Synthesised) =>
    Object.entries(resources).map(([id, resource]) => (resource.Type === 'AWS::ECS::Cluster' ? id : [id, resource]));
  expect(others(template)).toEqual(others(templateOf({ ...props, containerInsights: undefined })));
});

test('`containerInsights` is refused where it would have no effect, and if it is not a boolean', () => {
  const stack = makeStack();
  const vpc = network(stack);
  const cluster = new ecs.Cluster(stack, 'Own', { vpc });
  const make = (id: string, props: Partial<CellProps>) => () => new Cell(stack, id, { cell: 'shop', image, ...props });
  expect(make('Given', { vpc, cluster, containerInsights: false })).toThrow('is for the cluster that a cell creates');
  expect(make('Sidecars', { containerInsights: false })).toThrow('is for the cluster that a cell creates');
  expect(make('Text', { vpc, containerInsights: 'false' as never })).toThrow('must be `true` or `false`');
});

/** Every construct, with its optional parts on or off. */
function everything(isOn: boolean): Synthesised {
  const stack = makeStack({ region: 'eu-west-1' });
  const when = <T>(props: T) => (isOn ? props : undefined);
  const vpc = network(stack);
  const encryptionKey = new Key(stack, 'Key');
  const monitoring = when({ topic: new Topic(stack, 'Pager') });
  const settings = when({ vpc, encryptionKey, monitoring });
  const table = new LeaseTable(stack, 'Leases');
  new LeaseTable(stack, 'Other', {
    expireLocks: isOn,
    stream: isOn,
    deletionProtection: isOn,
    pointInTimeRecovery: isOn,
  });
  new ServerlessElection(stack, 'Election', {
    election: 'billing',
    table,
    crashRelease: isOn,
    notices: isOn ? 'on' : 'off',
    ...settings,
  });
  new ScheduledJob(stack, 'Job', { job: 'report', work, schedule: '@daily', ...settings });
  new LeaseApi(stack, 'Api', { table, elections: ['billing'], ...when({ vpc, reservedConcurrentExecutions: 5 }) });
  new TenureCluster(stack, 'Cluster', { cluster: 'shop', table, ...settings })
    .addPool('mail')
    .addLambdaWorker({ work });
  const registry = { token: false, dns: isOn, eureka: isOn } as const;
  const cell = {
    vpc,
    image,
    protocol: 'registry',
    registry,
    ...when({ encryptionKey, monitoring, writeBudget: 20, assignPublicIp: true }),
  } as const;
  new Cell(stack, 'Balanced', { ...cell, cell: 'balanced', containerInsights: isOn, cloudMap: when({}) });
  new Cell(stack, 'Named', { ...cell, cell: 'named', cloudMap: {}, loadBalancer: isOn });
  return new Synthesised(stack);
}

/** The paths of the properties that `before` has and `after` lacks. A list that stays is replaced as a whole. */
function lost(before: unknown, after: unknown, path: string): string[] {
  if (after === undefined) return [path];
  if (typeof before !== 'object' || before === null || Array.isArray(before)) return [];
  return Object.entries(before).flatMap(([name, value]) =>
    lost(value, Reflect.get(Object(after), name), `${path} ${name}`),
  );
}

// CloudFormation's reference asks for an empty value in place of none of these. Check it before you add one.
test('a resource loses only properties that CloudFormation resets', () => {
  const after = everything(false).resources;
  const paths = Object.entries(everything(true).resources).flatMap(([name, { Type, Properties }]) =>
    name in after ? lost(Properties, after[name]!.Properties ?? {}, Type) : [],
  );
  expect([...new Set(paths)].sort()).toEqual([
    'AWS::CloudWatch::Alarm AlarmActions',
    'AWS::CloudWatch::Alarm OKActions',
    'AWS::DynamoDB::GlobalTable SSESpecification SSEType',
    'AWS::DynamoDB::GlobalTable StreamSpecification',
    'AWS::DynamoDB::GlobalTable TimeToLiveSpecification',
    'AWS::ECS::Service HealthCheckGracePeriodSeconds',
    'AWS::Events::EventBus KmsKeyIdentifier',
    'AWS::Lambda::Function Environment Variables TENURE_NOTICE_QUEUE_URL',
    'AWS::Lambda::Function KmsKeyArn',
    'AWS::Lambda::Function ReservedConcurrentExecutions',
    'AWS::Lambda::Function VpcConfig',
    'AWS::Logs::LogGroup KmsKeyId',
    'AWS::SQS::Queue KmsMasterKeyId',
    'AWS::Scheduler::Schedule KmsKeyArn',
  ]);
});
