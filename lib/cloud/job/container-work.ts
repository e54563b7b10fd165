/** The properties of a job whose work is a container, and the checks that need nothing else. */
import type { ISecurityGroup, SubnetSelection } from 'aws-cdk-lib/aws-ec2';
import type {
  CapacityProviderStrategy,
  FargatePlatformVersion,
  ICluster,
  LaunchType,
  NetworkMode,
  TaskDefinition,
} from 'aws-cdk-lib/aws-ecs';
import type { IRole } from 'aws-cdk-lib/aws-iam';
import { Token } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { TASK_VARIABLES } from '../../names/job-container.js';
import { show, synthesisError } from '../shared/errors.js';
import type { Known } from '../shared/unknown-props.js';

/**
 * An ECS task as the work of a {@link ScheduledJob}. Any image works, and its exit code is the outcome.
 *
 * The job's own `vpc` applies to its function, not to the task. For a FIPS endpoint, set `AWS_ENDPOINT_URL_ECS` in the
 * function's environment. The name of each log stream ends with the task's id.
 *
 * A running task keeps its timeout, even if a deployment changes the cluster. A wait for capacity also ends at
 * `startingDeadline` or a pause. While requests to ECS fail, the try stays open, and `didNotRun` fires.
 *
 * Synthesis cannot check an imported cluster, and checks an imported VPC only for a public address. Values that are
 * known only at deployment do not count when it checks the 4 KB of the function's environment.
 *
 * If `taskDefinition` is in another stack, the job imports the roles, the cluster, the subnets and a family that is a
 * token, so CloudFormation cannot replace those. If that definition has no `Family`, or an aspect puts a token into the
 * name of its export, the job imports the exact revision. Then set the context key
 * `@aws-cdk/core:defaultCrossStackReferences` to `weak`, after one deployment with `both` if the stacks exist, and
 * deploy the job's stack with `--force` after each new image.
 */
export interface ContainerWork {
  /** The task definition, with the work's container already added. One in another stack is started by its family. */
  readonly taskDefinition: TaskDefinition;
  /** The cluster, in the job's account and Region. */
  readonly cluster: ICluster;
  /** The essential container that does the work. Default: the task definition's default container, but no log router. */
  readonly containerName?: string;
  /** Replaces the container's command. Default: that of the task definition. */
  readonly command?: readonly string[];
  /** Further variables for the container. Put secrets in the task definition instead. Default: none. */
  readonly environment?: Readonly<Record<string, string>>;
  /** The task's subnets. Default: the public ones with `assignPublicIp`, and otherwise the VPC's default selection. */
  readonly vpcSubnets?: SubnetSelection;
  /** The task's security groups. Default: a new one that allows only outbound traffic. */
  readonly securityGroups?: readonly ISecurityGroup[];
  /** Whether a Fargate task gets a public address, which it needs in a public subnet. Default `false`. */
  readonly assignPublicIp?: boolean;
  /** Where the task runs. Default: Fargate if the task definition allows it, and otherwise EC2. */
  readonly launchType?: LaunchType;
  /** Capacity providers of the cluster, such as `FARGATE_SPOT`, instead of `launchType`. Default: none. */
  readonly capacityProviderStrategies?: readonly CapacityProviderStrategy[];
  /** Fargate's platform version. Default: the latest. */
  readonly platformVersion?: FargatePlatformVersion;
}

/** An ECS task whose definition is registered outside this app, for example by CI. */
export interface ContainerFamilyWork extends Omit<ContainerWork, 'taskDefinition'> {
  /** The family of the task definition, without a revision. Each try starts its latest active revision. */
  readonly family: string;
  /** The essential container that does the work. */
  readonly containerName: string;
  /** The task role that the task definition names. The job may pass only this and `executionRole`. Default: none. */
  readonly taskRole?: IRole;
  /** The execution role that the task definition names. Default: none. */
  readonly executionRole?: IRole;
  /** The task definition's network mode. Any other than the default implies EC2. Default: `AWS_VPC`. */
  readonly networkMode?: NetworkMode;
}

export type AnyContainerWork = ContainerWork | ContainerFamilyWork;

const LAUNCH: Known<Omit<ContainerWork, 'taskDefinition'>> = {
  cluster: true,
  containerName: true,
  command: true,
  environment: true,
  vpcSubnets: true,
  securityGroups: true,
  assignPublicIp: true,
  launchType: true,
  capacityProviderStrategies: true,
  platformVersion: true,
};
const CONTAINER_WORK: Known<ContainerWork> = { taskDefinition: true, ...LAUNCH };
const FAMILY_WORK: Known<ContainerFamilyWork> = {
  family: true,
  taskRole: true,
  executionRole: true,
  networkMode: true,
  ...LAUNCH,
};

export const isContainerWork = (work: unknown): work is AnyContainerWork =>
  typeof work === 'object' && work !== null && ('taskDefinition' in work || ('family' in work && !('entry' in work)));

export const knownPropsOf = (work: AnyContainerWork): Known<ContainerWork> | Known<ContainerFamilyWork> =>
  'taskDefinition' in work ? CONTAINER_WORK : FAMILY_WORK;

export function checkWork(scope: Construct, work: AnyContainerWork): void {
  const { cluster, command = [], environment = {} } = work;
  const refuse = (message: string): never => {
    throw synthesisError(scope, message);
  };
  if ('entry' in work) refuse('`work` has both `entry` and `taskDefinition`. Keep one of them.');
  if (!('taskDefinition' in work)) checkFamily(work, refuse);
  else if (typeof work.taskDefinition?.findContainer !== 'function') {
    refuse(
      '`work.taskDefinition` must be a TaskDefinition of this app. For one that is registered elsewhere, replace it ' +
        'with `family`, `containerName`, `taskRole` and `executionRole`.',
    );
  }
  if (typeof cluster?.clusterArn !== 'string')
    refuse('`work.cluster` must be an ECS cluster, such as `new Cluster()`.');
  if (work.launchType && work.capacityProviderStrategies) {
    refuse('`work` has both `launchType` and `capacityProviderStrategies`, and ECS takes only one. Keep one of them.');
  }
  if (!Array.isArray(command)) refuse(`\`work.command\` must be like ['node', 'report.js'], but is ${show(command)}.`);
  const taken = TASK_VARIABLES.find((name) => name in environment);
  if (taken !== undefined) refuse(`\`work.environment\` has ${taken}, which the job sets for each try. Remove it.`);
}

function checkFamily(work: ContainerFamilyWork, refuse: (message: string) => never): void {
  const { family, containerName } = work;
  // It becomes part of the policy, where a wildcard would allow other families.
  if (typeof family !== 'string' || !(Token.isUnresolved(family) || /^[\w-]{1,255}$/.test(family))) {
    refuse(
      `\`work.family\` must be 1 to 255 letters, digits, \`_\` or \`-\`, without an ARN or a revision, but is ${show(family)}.`,
    );
  }
  if (typeof containerName !== 'string' || containerName === '') {
    refuse(
      `With \`work.family\`, \`work.containerName\` must name the container that does the work, but is ${show(containerName)}.`,
    );
  }
  for (const name of ['taskRole', 'executionRole'] as const) {
    if (work[name] !== undefined && typeof work[name]?.roleArn !== 'string') {
      refuse(`\`work.${name}\` must be a role, such as \`Role.fromRoleName()\`, but is a ${typeof work[name]}.`);
    }
  }
}
