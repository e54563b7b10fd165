/** Checks that a role may use the resources named in its function's environment, or in its schedule's target. */
import { ENVIRONMENT } from '../../names/environment.js';
import { type Deployment, isTenureFunction, type StackResource } from './deployment.js';
import { type IamRequest, isAllowed, leadingKeysOf } from './policies.js';

/** A function or container, with its environment and its role. */
interface Process {
  readonly resource: StackResource;
  readonly variables: Readonly<Record<string, unknown>>;
  readonly role: StackResource;
}

/** The action that a role needs on the resource that each variable names. */
const REQUIREMENTS: readonly { variable: string; action: string; attribute: string }[] = [
  { variable: ENVIRONMENT.noticeQueue, action: 'sqs:SendMessage', attribute: 'Arn' },
  { variable: ENVIRONMENT.deadLetterQueue, action: 'sqs:SendMessage', attribute: 'Arn' },
  { variable: ENVIRONMENT.bus, action: 'events:PutEvents', attribute: 'Arn' },
  { variable: ENVIRONMENT.table, action: 'dynamodb:GetItem', attribute: 'Arn' },
  { variable: ENVIRONMENT.workTable, action: 'dynamodb:GetItem', attribute: 'Arn' },
];

interface Missing {
  readonly resource: StackResource;
  readonly message: string;
}

/** Finds functions, tasks and schedules that lack a permission their own settings require. */
export const grantsTookEffect = (deployment: Deployment): Missing[] => [
  ...missingOfProcesses(deployment),
  ...missingOfSchedules(deployment),
];

/** EventBridge Scheduler does everything with the role that the schedule names. */
function missingOfSchedules(deployment: Deployment): Missing[] {
  return deployment.of('AWS::Scheduler::Schedule').flatMap((resource) => {
    const { Arn, RoleArn, DeadLetterConfig } = resource.properties.Target as Record<string, unknown>;
    const role = deployment.resolveResource(resource.stack, RoleArn);
    if (role === undefined || !isTenureFunction(deployment.resolveResource(resource.stack, Arn))) return [];
    const requirements: [string, unknown][] = [
      ['lambda:InvokeFunction', Arn],
      ['sqs:SendMessage', (DeadLetterConfig as { Arn?: unknown } | undefined)?.Arn],
    ];
    return requirements.flatMap(([action, arn]) => {
      const on = deployment.text(resource.stack, arn);
      if (on === '' || isAllowed(deployment, { by: role.id, action, on })) return [];
      return [{ resource, message: `its role ${role.id} has no permission ${action} on ${on}` }];
    });
  });
}

function missingOfProcesses(deployment: Deployment): Missing[] {
  return processesOf(deployment).flatMap(({ resource, variables, role }) => {
    return REQUIREMENTS.flatMap(({ variable, action, attribute }) => {
      const used = deployment.resolveResource(resource.stack, variables[variable]);
      if (used === undefined) return [];
      const use = { by: role.id, action, on: `{${used.id}!${attribute}}` };
      const keys =
        variable === ENVIRONMENT.table ? partitionsOf(variables, leadingKeysOf(deployment, use)) : [undefined];
      const isDenied = keys.some((key) => {
        const context = { 'dynamodb:LeadingKeys': key === undefined ? [] : [key] };
        const request: IamRequest = { ...use, context };
        return !isAllowed(deployment, request);
      });
      if (!isDenied) return [];
      return [
        {
          resource,
          message: `${variable} names ${used.id}, but its role ${role.id} has no permission ${action} there`,
        },
      ];
    });
  });
}

/**
 * The partitions that a process must be able to read in its lease table: those of its election and its cluster. If the
 * two are in different tables, one of them is not in the table that the environment names. No variable names a
 * lock, so a process with neither may instead read one that it was granted.
 */
function partitionsOf(variables: Readonly<Record<string, unknown>>, granted: readonly string[]): string[] {
  const { election, elections, cluster } = ENVIRONMENT;
  const name = variables[election] ?? variables[elections];
  const ofCluster = variables[cluster] === undefined ? [] : [`cluster#${variables[cluster]}`];
  if (name !== undefined) return [`election#${String(name).split(',')[0]}`, ...ofCluster];
  if (ofCluster.length > 0) return ofCluster;
  return [granted.find((key) => key.startsWith('election#lock#')) ?? 'election#any'];
}

function processesOf(deployment: Deployment): Process[] {
  return deployment.of('AWS::Lambda::Function', 'AWS::ECS::TaskDefinition').flatMap((resource) => {
    const { stack, properties } = resource;
    const role = deployment.resolveResource(stack, properties.Role ?? properties.TaskRoleArn);
    if (role === undefined) return []; // an imported role, whose policies are unknown
    const environments =
      resource.type === 'AWS::Lambda::Function'
        ? [(properties.Environment as { Variables?: Record<string, unknown> } | undefined)?.Variables ?? {}]
        : ((properties.ContainerDefinitions ?? []) as { Environment?: { Name: string; Value: unknown }[] }[]).map(
            ({ Environment = [] }) => Object.fromEntries(Environment.map(({ Name, Value }) => [Name, Value])),
          );
    return environments.map((variables) => ({ resource, variables, role }));
  });
}
