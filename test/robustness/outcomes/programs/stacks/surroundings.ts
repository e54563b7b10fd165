/** The rest of a user's app: its stage, nested stacks and aspects, and resources that are never passed to Tenure. */
import { isDeepStrictEqual } from 'node:util';
import { ContainerDefinition, ContainerImage, FargateTaskDefinition } from 'aws-cdk-lib/aws-ecs';
import { ManagedPolicy, PermissionsBoundary, PolicyStatement, Role } from 'aws-cdk-lib/aws-iam';
import { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import { StringParameter } from 'aws-cdk-lib/aws-ssm';
import { Aspects, Lazy, RemovalPolicies, type Stack, Tags } from 'aws-cdk-lib/core';
import { Construct, type IConstruct } from 'constructs';
import type { DeployedStack } from './deployment.js';
import { option, type Settings } from './options.js';
import { usersFunction } from './parts/kind.js';

export const SURROUNDINGS = {
  inStage: option(0.4, [true]),
  /** The parts of this stack are in a stack that is nested in it. */
  nested: option(0.5, ['Data', 'Core', 'Service']),
  tags: option(0.6, [true]),
  permissionsBoundary: option(0.5, [true]),
  removalPolicy: option(0.5, [true]),
  /** The priority of an aspect that adds variables to functions and containers, and a statement to functions' roles. */
  additions: option(0.8, [200, 500, 1_000]),
};

export type Surroundings = Settings<typeof SURROUNDINGS>;

const BYSTANDERS = 'Bystanders';

/** Adds resources that have nothing to do with Tenure. One has a lazy value, which an aspect completes. */
export function addBystanders(stack: Stack): void {
  const scope = new Construct(stack, BYSTANDERS);
  new Queue(scope, 'Queue').grantSendMessages(usersFunction(scope, 'Function'));
  new FargateTaskDefinition(scope, 'Task').addContainer('app', { image: ContainerImage.fromRegistry('app') });
  const visited: string[] = [];
  new StringParameter(scope, 'Inventory', { stringValue: Lazy.string({ produce: () => `Has ${visited.join()}` }) });
  Aspects.of(scope).add({ visit: (node) => node instanceof Role && visited.push(node.node.id) }, { priority: 1_000 });
}

function addToWorkload(node: IConstruct): void {
  if (node instanceof LambdaFunction || node instanceof ContainerDefinition) node.addEnvironment('TEAM', 'shop');
  if (node instanceof LambdaFunction)
    node.addToRolePolicy(new PolicyStatement({ actions: ['xray:PutTraceSegments'], resources: ['*'] }));
}

/** Applies the user's aspects to a stack, and so to the stacks that are nested in it. */
export function addAspects(stack: Stack, { tags, permissionsBoundary, removalPolicy, additions }: Surroundings): void {
  if (tags) Tags.of(stack).add('team', 'shop');
  if (permissionsBoundary)
    PermissionsBoundary.of(stack).apply(ManagedPolicy.fromManagedPolicyName(stack, 'Boundary', 'boundary'));
  if (removalPolicy) RemovalPolicies.of(stack).retain();
  if (additions) Aspects.of(stack).add({ visit: addToWorkload }, { priority: additions });
}

function bystandersOf(stacks: readonly DeployedStack[]): Map<string, unknown> {
  const all = stacks.flatMap(({ name, template: { Resources = {} } }) =>
    Object.entries(Resources).map(([id, resource]) => [`${name}/${id}`, resource] as const),
  );
  return new Map(all.filter(([, { Metadata }]) => Metadata?.['aws:cdk:path'].includes(`/${BYSTANDERS}/`)));
}

/** The bystanders that differ between an app and the same app without Tenure. */
export function changedBystanders(withTenure: readonly DeployedStack[], without: readonly DeployedStack[]): string[] {
  const [actual, expected] = [bystandersOf(withTenure), bystandersOf(without)];
  if (expected.size === 0) throw new Error('The app without Tenure has no bystanders, so nothing would be compared.');
  const ids = new Set([...actual.keys(), ...expected.keys()]);
  return [...ids].filter((id) => !isDeepStrictEqual(actual.get(id), expected.get(id)));
}
