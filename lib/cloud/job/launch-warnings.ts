/**
 * Warns of a task that can never start. These are no errors, because a provider or a route may be added outside the app.
 * They are checked at synthesis, when the app is complete.
 */
import { CfnRoute, CfnVPCEndpoint, type ISubnet, type IVpc, PublicSubnet, Subnet, Vpc } from 'aws-cdk-lib/aws-ec2';
import {
  type CapacityProviderStrategy,
  CfnCapacityProvider,
  Cluster,
  type ICluster,
  LaunchType,
} from 'aws-cdk-lib/aws-ecs';
import { Annotations, CfnResource, Stack, Token } from 'aws-cdk-lib/core';
import type { Construct, IConstruct } from 'constructs';
import { stageOf } from '../shared/after-aspects.js';
import { show } from '../shared/errors.js';
import { plainReferencesOf } from '../shared/plain-references.js';
import { propertiesOf } from '../shared/resolving.js';
import type { AnyContainerWork } from './container-work.js';

export function warnOfCapacity(
  job: Construct,
  cluster: ICluster,
  strategies: readonly CapacityProviderStrategy[],
): void {
  warnIf(job, 'noWeight', () => {
    if (strategies.length === 0 || strategies.some(({ weight }) => weight) || Token.isUnresolved(strategies)) return;
    return 'ECS refuses `work.capacityProviderStrategies` unless one has a `weight` above 0, and the default is 0. Add `weight: 1`.';
  });
  warnIf(job, 'noCapacityProvider', () => {
    // The aspects of another stage may not have run yet.
    if (!Cluster.isCluster(cluster) || stageOf(cluster) !== stageOf(job)) return;
    const missing = strategies.map((one) => one.capacityProvider).filter((name) => lacksProvider(cluster, name));
    if (missing.length === 0) return;
    return (
      `ECS starts no task, because the cluster ${cluster.node.path} lacks the capacity providers ${show(missing)}. Set ` +
      'its `enableFargateCapacityProviders`, or call its `addAsgCapacityProvider()`.'
    );
  });
}

function lacksProvider(cluster: Cluster, name: string): boolean {
  if (typeof name !== 'string' || Token.isUnresolved(name)) return false;
  const providers = resourcesOf(cluster, 'ECS::CapacityProvider');
  // The name of a provider that an app creates cannot start with this.
  const isFargate = name.startsWith('FARGATE');
  if (!isFargate && providers.some((one) => one instanceof CfnCapacityProvider && one.clusterName)) return false;
  const isCreated = (entry: { Ref?: string }) =>
    providers.some((one) => Stack.of(one).resolve(one.logicalId) === entry.Ref);
  const mayBeIt = (entry: string | object) =>
    typeof entry === 'string' ? entry === name : !(isFargate && isCreated(entry));
  return !resourcesOf(cluster, 'ECS::ClusterCapacityProviderAssociations')
    .filter((one) => mayBelongTo(one, 'ECS::Cluster', cluster))
    .concat(cluster.node.defaultChild as CfnResource)
    .flatMap((one) => (stageOf(one) === stageOf(cluster) ? (propertiesOf(one).CapacityProviders ?? []) : {}))
    .some(mayBeIt);
}

/** @param launchType undefined if the task has capacity providers */
export function warnOfEc2(job: Construct, work: AnyContainerWork, launchType: LaunchType | undefined): void {
  const { cluster, assignPublicIp, capacityProviderStrategies: strategies = [] } = work;
  const isOfInstances = ({ capacityProvider: name }: CapacityProviderStrategy): boolean =>
    Token.isUnresolved(name)
      ? plainReferencesOf(job, name).some((target) => isOfType(target, 'ECS::CapacityProvider'))
      : typeof name === 'string' && !name.startsWith('FARGATE');
  warnIf(job, 'publicIpOnEc2', () => {
    if (assignPublicIp !== true || !(launchType === LaunchType.EC2 || strategies.some(isOfInstances))) return;
    return 'ECS refuses a public address for a task on EC2. Remove `work.assignPublicIp`, or run the task on Fargate.';
  });
  warnIf(job, 'noInstances', () => {
    if (launchType !== LaunchType.EC2 || !Cluster.isCluster(cluster) || !scalesFromZero(job, cluster)) return;
    return (
      `The cluster ${cluster.node.path} scales from zero instances, and ECS adds none for a task with the launch type ` +
      'EC2. Name its capacity provider in `work.capacityProviderStrategies`, or set a `minCapacity` above 0.'
    );
  });
}

/** Whether the app shows that the idle cluster has no instance. Anything else that may add one makes that unknown. */
function scalesFromZero(job: Construct, cluster: Cluster): boolean {
  const ofCluster = (type: string): CfnResource[] =>
    resourcesOf(cluster, type).filter((one) => mayBelongTo(one, 'ECS::Cluster', cluster));
  const associations = ofCluster('ECS::ClusterCapacityProviderAssociations');
  const services = ofCluster('ECS::Service');
  const sources = resourcesOf(
    cluster,
    'AutoScaling::AutoScalingGroup',
    'AutoScaling::ScheduledAction',
    'AutoScaling::ScalingPolicy',
    'EC2::Instance',
  );
  // The aspects of another stage may not have run yet.
  if ([cluster, ...associations, ...services].some((one) => stageOf(one) !== stageOf(job))) return false;
  if (services.some(mayKeepInstance)) return false;
  const names = associations.flatMap((one) => propertiesOf(one).CapacityProviders ?? []);
  const emptied = names.filter((name) => !`${name}`.startsWith('FARGATE')).map((name) => groupEmptiedBy(cluster, name));
  const others = sources.filter((one) => stageOf(one) === stageOf(job) && !emptied.includes(one));
  return emptied.length > 0 && !emptied.includes(undefined) && others.length === 0;
}

function mayKeepInstance(service: CfnResource): boolean {
  const properties = propertiesOf(service);
  return `${properties.LaunchType}` !== LaunchType.FARGATE && `${properties.SchedulingStrategy}` !== 'DAEMON';
}

interface GroupProvider {
  readonly AutoScalingGroupArn?: { readonly Ref?: string };
  readonly ManagedScaling?: { readonly Status?: unknown; readonly TargetCapacity?: unknown };
}

/** The group of a capacity provider, if both are in the cluster's stack and the provider scales it to zero. */
function groupEmptiedBy(cluster: Cluster, name: { Ref?: string }): CfnResource | undefined {
  const stack = Stack.of(cluster);
  const find = (type: string, id: string | undefined): CfnResource | undefined =>
    resourcesOf(cluster, type).find((one) => one.stack === stack && stack.resolve(one.logicalId) === id);
  const provider = find('ECS::CapacityProvider', name.Ref);
  const settings: GroupProvider = (provider && propertiesOf(provider).AutoScalingGroupProvider) ?? {};
  // A lower target keeps a spare instance.
  const { Status, TargetCapacity = 100 } = settings.ManagedScaling ?? {};
  if (Status !== 'ENABLED' || TargetCapacity !== 100) return undefined;
  const group = find('AutoScaling::AutoScalingGroup', settings.AutoScalingGroupArn?.Ref);
  return group && `${propertiesOf(group).MinSize}` === '0' ? group : undefined;
}

export function warnOfRoutes(job: Construct, vpc: IVpc, subnets: ISubnet[], hasAddress: boolean): void {
  const cutOff = () => (vpc instanceof Vpc && !hasEndpoint(vpc) ? subnets.filter((one) => !mayHaveRoute(one)) : []);
  const mayHaveRoute = (subnet: ISubnet) =>
    !(subnet instanceof Subnet) ||
    resourcesOf(vpc, 'EC2::Route', 'EC2::VPNGatewayRoutePropagation')
      .filter((route) => mayBelongTo(route, 'EC2::RouteTable', subnet))
      .some((route) => hasAddress || !needsAddress(route));
  warnIf(job, 'noPublicIp', () => {
    // An imported VPC says which subnets are public, but not which endpoints it has.
    const isPublic = (one: ISubnet) => vpc.publicSubnets.includes(one) || one instanceof PublicSubnet;
    if (hasAddress || !(vpc instanceof Vpc ? cutOff() : subnets).some(isPublic)) return;
    return 'In a public subnet, a task without a public address can pull its image only through VPC endpoints. Set `work.assignPublicIp`.';
  });
  warnIf(job, 'noRoute', () => {
    const isolated = cutOff().find((one) => !(one instanceof PublicSubnet));
    if (isolated === undefined) return;
    return (
      `The subnet ${isolated.node.path} has no route out of its VPC, so a task cannot pull its image. Add a NAT gateway ` +
      'or VPC endpoints for ECR and S3, or use public subnets with `work.assignPublicIp`.'
    );
  });
}

/** Whether an endpoint may reach a registry. */
const hasEndpoint = (vpc: Vpc): boolean =>
  resourcesOf(vpc, 'EC2::VPCEndpoint')
    .filter((one) => mayBelongTo(one, 'EC2::VPC', vpc))
    .some((one) => !(one instanceof CfnVPCEndpoint) || mayReachRegistry(one));

/** A gateway endpoint alone reaches none, and nor does that of another AWS service than ECR. */
function mayReachRegistry(endpoint: CfnVPCEndpoint): boolean {
  const service = JSON.stringify(Stack.of(endpoint).resolve(endpoint.serviceName ?? ''));
  const endsInLiteral = /\.[a-z][a-z0-9.-]*"(\]\]\})?$/.test(service); // a string, or the last part of `Fn::Join`
  const isOtherService = service.includes('com.amazonaws.') && endsInLiteral && !/\.ecr|\.vpce\./.test(service);
  return (endpoint.vpcEndpointType ?? 'Gateway') !== 'Gateway' && !isOtherService;
}

/** Whether it is an IPv4 route to an internet gateway. */
const needsAddress = (route: CfnResource): boolean =>
  route instanceof CfnRoute &&
  route.destinationIpv6CidrBlock === undefined &&
  plainReferencesOf(route).some((target) => isOfType(target, 'EC2::InternetGateway'));

/** False only if the resource refers to resources of this type, and none of them is part of `owner`. */
function mayBelongTo(resource: CfnResource, type: string, owner: IConstruct): boolean {
  const targets = plainReferencesOf(resource).filter((target) => isOfType(target, type));
  return targets.length === 0 || targets.some(({ node }) => node.scopes.includes(owner));
}

const isOfType = (construct: IConstruct, type: string): construct is CfnResource =>
  CfnResource.isCfnResource(construct) && construct.cfnResourceType === `AWS::${type}`;

/** The resources of these types in the whole app. */
const resourcesOf = ({ node }: IConstruct, ...types: string[]): CfnResource[] =>
  node.root.node.findAll().filter((one): one is CfnResource => types.some((type) => isOfType(one, type)));

function warnIf(job: Construct, id: string, problem: () => string | undefined): void {
  job.node.addValidation({
    validate: () => {
      const message = problem();
      if (message !== undefined) Annotations.of(job).addWarningV2(`tenure:${id}`, message);
      return [];
    },
  });
}
