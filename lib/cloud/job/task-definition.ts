/** How a job names its task definition: by the revision if both are deployed together, and otherwise by the family. */
import { NetworkMode } from 'aws-cdk-lib/aws-ecs';
import { type IPrincipal, type IRole, UnknownPrincipal } from 'aws-cdk-lib/aws-iam';
import { Lazy, Stack, Token } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { deployedWith } from '../shared/stack-links.js';
import type { AnyContainerWork, ContainerFamilyWork, ContainerWork } from './container-work.js';
import { familyInOtherStack } from './task-family.js';
import { type WorkContainer, workContainerOf } from './work-container.js';

/** The facts about a task definition that a job needs. */
export interface Definition extends WorkContainer {
  /** The value for `RunTask`. */
  readonly name: string;
  /** The resources of `ecs:RunTask`. */
  readonly arns: string[];
  readonly roleArns: string[];
  /** The grantee for the work's permissions. */
  readonly principal: IPrincipal;
  readonly networkMode: NetworkMode;
  readonly isFargateCompatible: boolean;
}

export const definitionOf = (job: Construct, work: AnyContainerWork): Definition =>
  'taskDefinition' in work ? ofThisApp(job, work) : registeredElsewhere(job, work);

function ofThisApp(job: Construct, work: ContainerWork): Definition {
  const { taskDefinition } = work;
  const { taskDefinitionArn, taskRole, networkMode, isFargateCompatible } = taskDefinition;
  const common = {
    ...workContainerOf(job, work),
    // A container that is added later may create the execution role.
    roleArns: Lazy.list({ produce: () => arnsOf(taskRole, taskDefinition.executionRole) }),
    principal: taskRole,
    networkMode,
    isFargateCompatible,
  };
  if (deployedWith(job) === deployedWith(taskDefinition)) {
    return { ...common, name: taskDefinitionArn, arns: [taskDefinitionArn] };
  }
  const family = familyInOtherStack(job, taskDefinition);
  // An import would keep the other stack from replacing the log group, as it does when the container is renamed.
  const logGroup = Token.isUnresolved(common.logGroup)
    ? logGroupLookup(job, family, common.containerName)
    : common.logGroup;
  return { ...common, ...byFamily(job, family), logGroup };
}

function registeredElsewhere(job: Construct, work: ContainerFamilyWork): Definition {
  const { family, containerName, taskRole, executionRole, networkMode = NetworkMode.AWS_VPC } = work;
  return {
    ...byFamily(job, family),
    containerName,
    roleArns: arnsOf(taskRole, executionRole),
    principal: taskRole ?? new UnknownPrincipal({ resource: job }),
    networkMode,
    isFargateCompatible: networkMode === NetworkMode.AWS_VPC,
  };
}

const arnsOf = (...roles: (IRole | undefined)[]): string[] => roles.flatMap((role) => role?.roleArn ?? []);

/** ECS authorises such a launch against the latest revision. Until 2024 it used the family's own ARN. */
function byFamily(job: Construct, family: string): Pick<Definition, 'name' | 'arns'> {
  const arn = Stack.of(job).formatArn({ service: 'ecs', resource: 'task-definition', resourceName: family });
  return { name: family, arns: [arn, `${arn}:*`] };
}

/** A shell expression for the container's current log group. */
function logGroupLookup(job: Construct, family: string, containerName: string): string {
  const query = `taskDefinition.containerDefinitions[?name==\`"${containerName}"\`].logConfiguration.options."awslogs-group"`;
  const options = `--query '${query}' --output text --region ${Stack.of(job).region}`;
  return `$(aws ecs describe-task-definition --task-definition ${family} ${options})`;
}
