/** The settings that a container job passes to its task, and the warnings about a task that may not start or may be misjudged. */
import { CfnParameter, Lazy, type Stack } from 'aws-cdk-lib';
import { AutoScalingGroup } from 'aws-cdk-lib/aws-autoscaling';
import * as ec2 from 'aws-cdk-lib/aws-ec2';
import * as ecs from 'aws-cdk-lib/aws-ecs';
import { describe, expect, test } from 'vitest';
import type { ContainerWork } from '../../../lib/cloud/index.js';
import { parseContainerSettings } from '../../../lib/names/job-container.js';
import { resourcesOf } from '../../support/account/template.js';
import { addJob, addTask, image, warningsOf } from './container-apps.js';
import { makeStack, Synthesised } from './template.js';

/** The settings as the function reads them, after CloudFormation has filled in the parameters. */
function settingsOf(stack: Stack, parameters: Record<string, string> = {}) {
  const text = JSON.stringify(new Synthesised(stack).json);
  const template = JSON.parse(text, (_, value) => parameters[value?.Ref] ?? value);
  const { properties } = resourcesOf({ name: 'Stack', template, folder: '' }).find(({ path }) =>
    path.endsWith('Job/Function'),
  )!;
  const { Variables } = properties.Environment as { Variables: Record<string, string> };
  return parseContainerSettings(Variables.TENURE_JOB_CONTAINER!, Variables);
}

function jobWith(work: (stack: Stack) => Partial<ContainerWork>) {
  const stack = makeStack();
  const { taskDefinition = addTask(stack), cluster = new ecs.Cluster(stack, 'Cluster'), ...rest } = work(stack);
  return { stack, job: addJob(stack, { taskDefinition, cluster, ...rest }) };
}

test('values that are known only at deployment arrive unchanged', () => {
  const Text = 'say "hi" to C:\\new\\\n{"a": [0]}';
  const environment: Record<string, string> = { PLAIN: '[0]', NONE: Lazy.string({ produce: () => undefined }) };
  const { stack } = jobWith((stack) => {
    const [text, empty] = ['Text', 'Empty'].map((id) => new CfnParameter(stack, id).valueAsString);
    return { command: ['run', `--text="${text}"`, empty!], environment: Object.assign(environment, { TEXT: text }) };
  });
  environment.LATE = 'added';
  const settings = settingsOf(stack, { Text, Empty: '' });
  expect(settings.command).toEqual(['run', `--text="${Text}"`, '']);
  expect(settings.environment).toStrictEqual({ PLAIN: '[0]', TEXT: Text, LATE: 'added' });
});

describe('sidecars', () => {
  const firelensConfig = { type: ecs.FirelensLogRouterType.FLUENTBIT };
  const ADD = {
    export: (task: ecs.TaskDefinition) => task.addContainer('export', { image }),
    collector: (task: ecs.TaskDefinition) => task.addContainer('collector', { image }),
    optional: (task: ecs.TaskDefinition) => task.addContainer('optional', { image, essential: false }),
    router: (task: ecs.TaskDefinition) => task.addFirelensLogRouter('router', { image, firelensConfig }),
    routed: (task: ecs.TaskDefinition) => task.addContainer('routed', { image, logging: ecs.LogDrivers.firelens({}) }),
  };
  type Added = (keyof typeof ADD)[];
  const BOTH = ['uncertainContainer', 'essentialSidecar'];

  test.each<[Added, Added, Partial<ContainerWork>, string, string[] | undefined, string[]]>([
    [['export', 'optional'], [], {}, 'export', undefined, []],
    [['collector'], ['export'], {}, 'collector', ['export'], BOTH],
    [['collector', 'export'], [], { command: ['run'] }, 'collector', ['export'], BOTH],
    [['collector', 'export'], [], { containerName: 'export' }, 'export', undefined, ['essentialSidecar']],
    [['router'], ['export'], {}, 'export', undefined, ['essentialSidecar']],
    [['router', 'optional'], [], {}, 'optional', undefined, BOTH],
    [['routed'], [], {}, 'routed', undefined, ['essentialSidecar']],
  ])('%j before the job and %j after it, with %j', (before, after, work, name, alternatives, warnings) => {
    const stack = makeStack();
    const taskDefinition = new ecs.FargateTaskDefinition(stack, 'Task');
    for (const one of before) ADD[one](taskDefinition);
    const job = addJob(stack, { taskDefinition, cluster: new ecs.Cluster(stack, 'Cluster'), ...work });
    for (const one of after) ADD[one](taskDefinition);
    expect(warningsOf(job)).toEqual(warnings);
    const template = new Synthesised(stack);
    const settings = JSON.parse(template.environment('Export/Job/Function').TENURE_JOB_CONTAINER!);
    expect([settings.name, settings.alternatives]).toEqual([name, alternatives]);
    expect(settings.sidecars !== undefined).toBe(warnings.includes('essentialSidecar'));
  });
});

describe('capacity', () => {
  const SPOT = { capacityProvider: 'FARGATE_SPOT', weight: 1 };
  const enable = (cluster: ecs.Cluster) => cluster.enableFargateCapacityProviders();
  function addInstances(cluster: ecs.Cluster, { minCapacity, ...scaling } = {}) {
    const autoScalingGroup = new AutoScalingGroup(cluster.stack, 'Group', {
      vpc: cluster.vpc,
      minCapacity,
      instanceType: new ec2.InstanceType('t3.micro'),
      machineImage: ecs.EcsOptimizedImage.amazonLinux2023(),
    });
    const props = { autoScalingGroup, capacityProviderName: 'own', ...scaling };
    const provider = new ecs.AsgCapacityProvider(cluster.stack, 'Provider', props);
    cluster.addAsgCapacityProvider(provider);
    return [{ capacityProvider: provider.capacityProviderName, weight: 1 }];
  }
  const associate = ({ stack, clusterName: cluster }: ecs.Cluster) =>
    new ecs.CfnClusterCapacityProviderAssociations(stack, 'Own', {
      cluster,
      capacityProviders: ['FARGATE_SPOT'],
      defaultCapacityProviderStrategy: [],
    });
  const enableOther = ({ stack, vpc }: ecs.Cluster) => enable(new ecs.Cluster(stack, 'Other', { vpc }));

  test.each<[string, ecs.CapacityProviderStrategy[], (cluster: ecs.Cluster) => unknown, string[]]>([
    ['Spot, enabled after the job', [SPOT, { capacityProvider: 'FARGATE' }], enable, []],
    ['Spot, associated by hand', [SPOT], associate, []],
    ['Spot, enabled in another cluster', [SPOT], enableOther, ['noCapacityProvider']],
    ['Spot, with only instances', [SPOT], addInstances, ['noCapacityProvider']],
    ['instances by name', [{ capacityProvider: 'own', weight: 1 }], addInstances, []],
    ['a token', [{ capacityProvider: Lazy.string({ produce: () => 'own' }), weight: 1 }], enable, []],
    ['no weight', [{ capacityProvider: 'FARGATE_SPOT' }], enable, ['noWeight']],
  ])('%s', (_, capacityProviderStrategies, later, warnings) => {
    const { stack, job } = jobWith(() => ({ capacityProviderStrategies }));
    later(stack.node.findChild('Cluster') as ecs.Cluster);
    expect(warningsOf(job)).toEqual(warnings);
  });

  const addGroup = ({ cluster }) => cluster.addCapacity('More', { instanceType: new ec2.InstanceType('t3.micro') });
  const addService = (props) => new ecs.Ec2Service(props.cluster.stack, 'Service', props);
  const addDaemon = ({ cluster, taskDefinition }) => addService({ cluster, taskDefinition, daemon: true });
  const addPolicy = ({ cluster }) =>
    cluster.stack.node.findChild('Group').scaleOnCpuUtilization('Cpu', { targetUtilizationPercent: 50 });

  test.each([
    ['a public address', { assignPublicIp: true }, ['publicIpOnEc2']],
    ['a public address and a provider', { assignPublicIp: true, byProvider: true }, ['publicIpOnEc2']],
    ['a launch type, from zero', { minCapacity: 0 }, ['noInstances']],
    ['a provider, from zero', { minCapacity: 0, byProvider: true }, []],
    ['a spare instance', { minCapacity: 0, targetCapacityPercent: 80 }, []],
    [
      'scaling of its own',
      { minCapacity: 0, enableManagedScaling: false, enableManagedTerminationProtection: false },
      [],
    ],
    ['only a daemon', { minCapacity: 0, add: addDaemon }, ['noInstances']],
    ['a scaling policy', { minCapacity: 0, add: addPolicy }, []],
    ['a second group', { minCapacity: 0, add: addGroup }, []],
    ['a service that keeps instances', { minCapacity: 0, add: addService }, []],
  ])('on EC2, with %s', (_, { assignPublicIp, byProvider, add, ...scaling }, warnings) => {
    const { job } = jobWith((stack) => {
      const cluster = new ecs.Cluster(stack, 'Cluster');
      const taskDefinition = new ecs.Ec2TaskDefinition(stack, 'Task', { networkMode: ecs.NetworkMode.AWS_VPC });
      taskDefinition.addContainer('export', { image, memoryLimitMiB: 256 });
      const capacityProviderStrategies = addInstances(cluster, scaling);
      add?.({ cluster, taskDefinition, capacityProviderStrategies });
      return { cluster, taskDefinition, assignPublicIp, ...(byProvider && { capacityProviderStrategies }) };
    });
    expect(warningsOf(job)).toEqual(warnings);
  });

  test('an imported cluster and its imported VPC are not judged', () => {
    const { job } = jobWith((stack) => {
      const attributes = { vpcId: 'vpc-1', availabilityZones: ['a'], isolatedSubnetIds: ['subnet-1'] };
      const vpc = ec2.Vpc.fromVpcAttributes(stack, 'Vpc', attributes);
      const cluster = ecs.Cluster.fromClusterAttributes(stack, 'Cluster', { clusterName: 'shared', vpc });
      return { cluster, capacityProviderStrategies: [SPOT] };
    });
    expect(warningsOf(job)).toEqual([]);
  });
});

describe('the route to the image', () => {
  test.each([
    [false, ['noPublicIp']],
    [true, []],
  ])('in the public subnet of an imported VPC, with assignPublicIp: %s', (assignPublicIp, warnings) => {
    const { job } = jobWith((stack) => {
      const attributes = { vpcId: 'vpc-1', availabilityZones: ['a'], publicSubnetIds: ['subnet-1'] };
      const vpc = ec2.Vpc.fromVpcAttributes(stack, 'Vpc', attributes);
      return { cluster: new ecs.Cluster(stack, 'Shared', { vpc }), assignPublicIp };
    });
    expect(warningsOf(job)).toEqual(warnings);
  });

  const PUBLIC = { vpcSubnets: { subnetType: ec2.SubnetType.PUBLIC } };
  const nothing = () => {};
  const addEcr = (vpc: ec2.Vpc) => vpc.addInterfaceEndpoint('Ecr', { service: ec2.InterfaceVpcEndpointAwsService.ECR });
  const addS3 = (vpc: ec2.Vpc) => vpc.addGatewayEndpoint('S3', { service: ec2.GatewayVpcEndpointAwsService.S3 });
  const addRoutes = ({ stack, isolatedSubnets }: ec2.Vpc) =>
    isolatedSubnets.map(({ node, routeTable: { routeTableId } }) => {
      const props = { routeTableId, destinationCidrBlock: '0.0.0.0/0', transitGatewayId: 'tgw-1' };
      return new ec2.CfnRoute(stack, node.id, props);
    });

  test.each<[string, Partial<ContainerWork>, (vpc: ec2.Vpc) => unknown, string[]]>([
    ['isolated', {}, nothing, ['noRoute']],
    [
      'isolated, with an endpoint of another service',
      {},
      (vpc) => vpc.addInterfaceEndpoint('Sqs', { service: ec2.InterfaceVpcEndpointAwsService.SQS }),
      ['noRoute'],
    ],
    [
      'isolated, with an endpoint whose service is a token',
      {},
      (vpc) =>
        vpc.addInterfaceEndpoint('Any', {
          service: { name: `com.amazonaws.eu-west-1.${new CfnParameter(vpc, 'Service').valueAsString}`, port: 443 },
        }),
      [],
    ],
    ['isolated, with only a gateway endpoint', {}, addS3, ['noRoute']],
    ['isolated, beside a VPC with endpoints', {}, ({ stack }) => addEcr(new ec2.Vpc(stack, 'Other')), ['noRoute']],
    ['isolated, with a later endpoint', {}, addEcr, []],
    ['isolated, with later routes', {}, addRoutes, []],
    ['isolated, on EC2', { launchType: ecs.LaunchType.EC2 }, nothing, []],
    ['public, without an address', PUBLIC, nothing, ['noPublicIp']],
    ['public, with a later endpoint', PUBLIC, addEcr, []],
    ['public, with an address', { assignPublicIp: true }, nothing, []],
  ])('%s', (_, work, later, warnings) => {
    const { stack, job } = jobWith((stack) => {
      const vpc = new ec2.Vpc(stack, 'Vpc', { natGateways: 0 });
      return { cluster: new ecs.Cluster(stack, 'Cluster', { vpc }), ...work };
    });
    later(stack.node.findChild('Vpc') as ec2.Vpc);
    expect(warningsOf(job)).toEqual(warnings);
  });
});

describe("Lambda's 4 KB", () => {
  const warningsWith = (TEXT: string) => warningsOf(jobWith(() => ({ environment: { TEXT } })).job);

  test('too many bytes are an error', () => {
    expect(() => warningsWith('é'.repeat(2_000))).toThrow(/at least \d+ bytes, and Lambda allows 4096/);
  });

  test('an environment that is too large only as JSON gets a warning, and a smaller one none', () => {
    expect([warningsWith('"'.repeat(1_000)), warningsWith('x'.repeat(3_000))]).toEqual([['environmentSize'], []]);
  });

  test('the name of a dynamic reference does not count', () => {
    expect(warningsWith(`{{resolve:ssm:${'x'.repeat(1_000)}}}`.repeat(5))).toEqual([]);
  });
});
