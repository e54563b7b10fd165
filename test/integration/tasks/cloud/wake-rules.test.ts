/** `wakePort` of a cluster and a pool: who can reach whom, and in which stack each rule is. */
import { CfnOutput, NestedStack, type Stack } from 'aws-cdk-lib';
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions';
import { Peer, SecurityGroup, Vpc } from 'aws-cdk-lib/aws-ec2';
import {
  Cluster,
  ContainerImage,
  Ec2Service,
  Ec2TaskDefinition,
  FargateService,
  FargateTaskDefinition,
  NetworkMode,
} from 'aws-cdk-lib/aws-ecs';
import { expect, test } from 'vitest';
import { ServerlessElection, TenureCluster } from '../../../../lib/cloud/index.js';
import { makeApp, makeStack, Synthesised } from '../../cloud/template.js';

const wakePort = 7655;

function make() {
  const app = makeApp();
  const stack = makeStack({ app });
  const vpc = new Vpc(stack, 'Vpc', { natGateways: 0 });
  const cluster = new Cluster(stack, 'Cluster', { vpc });
  const shop = new TenureCluster(stack, 'Shop', { cluster: 'shop', monitoring: false });
  const groupOf = (id: string, scope: Stack = stack, allowAllOutbound = true) =>
    new SecurityGroup(scope, `${id}Group`, { vpc, allowAllOutbound });
  const serviceOf = (id: string, scope: Stack = stack, group = groupOf(id, scope)) => {
    const taskDefinition = new FargateTaskDefinition(scope, `${id}Task`);
    taskDefinition.addContainer('app', { image: ContainerImage.fromRegistry('app') });
    return new FargateService(scope, id, { cluster, taskDefinition, securityGroups: [group], minHealthyPercent: 100 });
  };
  return { app, stack, cluster, shop, sums: shop.addPool('sums'), groupOf, serviceOf };
}

/** The rules in a stack, as in `A to B on 7655`. */
function rulesOf(stack: Stack, direction: 'Ingress' | 'Egress' = 'Ingress'): string[] {
  const nameOf = (reference: unknown) => /([A-Z])Group[0-9A-F]{8}/.exec(JSON.stringify(reference))![1];
  const found = Template.fromStack(stack).findResources(`AWS::EC2::SecurityGroup${direction}`);
  const rules = Object.values(found).map(({ Properties: rule }) => {
    const { GroupId, SourceSecurityGroupId: from = GroupId, DestinationSecurityGroupId: to = GroupId } = rule;
    expect(rule).toMatchObject({ IpProtocol: 'udp', ToPort: rule.FromPort });
    return `${nameOf(from)} to ${nameOf(to)} on ${rule.FromPort}`;
  });
  return rules.sort();
}

const BETWEEN = ['A to B on 7655', 'B to A on 7655'];

test('services with the option reach each other on their own ports, and the others get nothing', () => {
  const { stack, shop, sums, serviceOf } = make();
  const [a, b, c] = [serviceOf('A'), serviceOf('B'), serviceOf('C')];
  expect(shop.connect(a, { wakePort }).TENURE_CLUSTER_WAKE_PORT).toBe('7655');
  expect(sums.connect(b, { wakePort: 7656 }).TENURE_CLUSTER_WAKE_PORT).toBe('7656');
  shop.addPool('mail').connect(b, { wakePort: 7656 });
  expect(sums.connect(c)).not.toHaveProperty('TENURE_CLUSTER_WAKE_PORT');
  expect(sums.addLambdaWorker().function.node.tryFindChild('SecurityGroup')).toBeUndefined();
  expect(rulesOf(stack)).toEqual(['A to A on 7655', 'A to B on 7656', 'B to A on 7655', 'B to B on 7656']);
  const { resources } = new Synthesised(stack);
  const portsIn = (task: string) =>
    JSON.stringify(resources[task]).match(/(?<="TENURE_CLUSTER_WAKE_PORT","Value":")\d+/g);
  expect(['ATask', 'BTask', 'CTask'].map(portsIn)).toEqual([['7655'], ['7656'], null]);
  // `cdk synth --strict` fails on a warning.
  Annotations.fromStack(stack).hasNoWarning('*', Match.stringLikeRegexp('(?:E|e)gress'));
});

test('a group that limits outbound traffic gets egress rules, and a shared group only one rule', () => {
  const { stack, shop, groupOf, serviceOf } = make();
  const closed = groupOf('A', stack, false);
  for (const service of [serviceOf('A', stack, closed), serviceOf('B'), serviceOf('C', stack, closed)])
    shop.connect(service, { wakePort });
  expect(rulesOf(stack)).toEqual(['A to A on 7655', ...BETWEEN, 'B to B on 7655']);
  expect(rulesOf(stack, 'Egress')).toEqual(['A to A on 7655', 'A to B on 7655']);
});

test.for([
  { kind: 'stacks', dependent: undefined, owner: 'B' },
  { kind: 'stacks', dependent: 'A', owner: 'A' },
  { kind: 'stacks', dependent: 'B', owner: 'B' },
  { kind: 'nested stacks', dependent: 'A', owner: 'A' },
  { kind: 'nested stacks', dependent: 'B', owner: 'B' },
] as const)('between $kind, the rules go to $owner if $dependent refers to the other', ({ kind, dependent, owner }) => {
  const { app, stack, sums, groupOf, serviceOf } = make();
  const stackOf = (id: string) => (kind === 'stacks' ? makeStack({ app, id }) : new NestedStack(stack, id));
  const stacks = { A: stackOf('One'), B: stackOf('Two') };
  const services = { A: serviceOf('A', stacks.A, groupOf('A', stacks.A, false)), B: serviceOf('B', stacks.B) };
  for (const service of [services.B, services.A]) sums.connect(service, { wakePort });
  const other = owner === 'A' ? 'B' : 'A';
  if (dependent) new CfnOutput(stacks[dependent], 'Other', { value: services[other].serviceName });
  Template.fromStack(stack); // fails on a cycle
  expect(rulesOf(stacks[owner])).toEqual([...BETWEEN, `${owner} to ${owner} on 7655`].sort());
  expect(rulesOf(stacks[other])).toEqual([`${other} to ${other} on 7655`]);
  expect(rulesOf(stacks[owner], 'Egress')).toContain('A to B on 7655');
});

test('the rules between a stack and its nested stack go to the parent', () => {
  const { stack, shop, serviceOf } = make();
  for (const service of [serviceOf('A'), serviceOf('B', new NestedStack(stack, 'Inner'))])
    shop.connect(service, { wakePort });
  expect(rulesOf(stack)).toEqual(['A to A on 7655', ...BETWEEN]);
});

test("a submitter reaches only its pool's workers, whichever is added first", () => {
  const { stack, shop, sums, groupOf, serviceOf } = make();
  sums.connect(serviceOf('A'), { wakePort });
  shop.connect(serviceOf('B'), { wakePort });
  sums.allowWakeFrom(groupOf('S'));
  sums.connect(serviceOf('C'), { wakePort });
  shop.addPool('mail').connect(serviceOf('D'), { wakePort });
  expect(rulesOf(stack).filter((rule) => rule.includes('S'))).toEqual(['S to A on 7655', 'S to C on 7655']);
});

test("a member's port is no candidate's, and one port for both has one rule", () => {
  const { stack, shop, sums, serviceOf } = make();
  const election = new ServerlessElection(stack, 'Billing', { election: 'billing', candidates: 0, table: shop.table });
  const [a, b] = [serviceOf('A'), serviceOf('B')];
  expect(election.connect(a, { wakePort })).not.toHaveProperty('TENURE_CLUSTER_WAKE_PORT');
  expect(shop.connect(a, { wakePort })).not.toHaveProperty('TENURE_WAKE_PORT');
  expect(() => sums.connect(a, { wakePort: 7656 })).toThrow('Stack/A is already connected with 7655');
  election.connect(b, { wakePort });
  shop.connect(b);
  expect(rulesOf(stack)).toEqual(['A to A on 7655', 'B to B on 7655']);
});

test('a group that is imported twice gets one rule', () => {
  const { stack, shop, serviceOf } = make();
  for (const id of ['A', 'B'])
    shop.connect(serviceOf(id, stack, SecurityGroup.fromSecurityGroupId(stack, `${id}Group`, 'sg-12345678')), {
      wakePort,
    });
  Template.fromStack(stack).resourceCountIs('AWS::EC2::SecurityGroupIngress', 1);
});

test('a submitter can be a range of addresses', () => {
  const { stack, sums, serviceOf } = make();
  sums.connect(serviceOf('A'), { wakePort });
  sums.allowWakeFrom(Peer.ipv4('10.9.0.0/16'));
  Template.fromStack(stack).hasResourceProperties('AWS::EC2::SecurityGroup', {
    SecurityGroupIngress: [Match.objectLike({ CidrIp: '10.9.0.0/16', IpProtocol: 'udp', FromPort: wakePort })],
  });
});

test('on EC2, the option needs a network mode in which a task has its own address and security group', () => {
  const { stack, shop, cluster } = make();
  const connect = (networkMode: NetworkMode) => () => {
    const taskDefinition = new Ec2TaskDefinition(stack, `${networkMode}Task`, { networkMode });
    shop.connect(new Ec2Service(stack, networkMode, { cluster, taskDefinition }), { wakePort });
  };
  expect(connect(NetworkMode.BRIDGE)).toThrow('needs the network mode awsvpc, but Stack/bridge has bridge');
  expect(connect(NetworkMode.HOST)).toThrow('needs the network mode awsvpc');
  expect(connect(NetworkMode.AWS_VPC)).not.toThrow();
});

test('the option needs a service and a port', () => {
  const { shop, sums, serviceOf } = make();
  const service = serviceOf('A');
  expect(() => sums.connect(service.taskDefinition, { wakePort })).toThrow('connect the service itself. Other members');
  expect(() => shop.connect(service, { wakePort: 0 })).toThrow('must be a port');
});
