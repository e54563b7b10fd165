/** Checks that a role may use the resources named in its function's environment, or in its schedule's target. */
import { ENVIRONMENT } from '../../names/environment.js';
import { type Estate, isOurs, type Placed } from './deployment.js';
import { isAllowed, type Request } from './policies.js';

/** A function or container, with its environment and its role. */
interface Process {
  readonly resource: Placed;
  readonly variables: Readonly<Record<string, unknown>>;
  readonly role: Placed;
}

/** The action that a role needs on the resource that each variable names. */
const DEMANDS: readonly { variable: string; action: string; attribute: string }[] = [
  { variable: ENVIRONMENT.noticeQueue, action: 'sqs:SendMessage', attribute: 'Arn' },
  { variable: ENVIRONMENT.deadLetterQueue, action: 'sqs:SendMessage', attribute: 'Arn' },
  { variable: ENVIRONMENT.bus, action: 'events:PutEvents', attribute: 'Arn' },
  { variable: ENVIRONMENT.table, action: 'dynamodb:GetItem', attribute: 'Arn' },
  { variable: ENVIRONMENT.workTable, action: 'dynamodb:GetItem', attribute: 'Arn' },
];

interface Missing {
  readonly resource: Placed;
  readonly message: string;
}

/** Finds functions, tasks and schedules that lack a permission their own settings require. */
export const grantsTookEffect = (estate: Estate): Missing[] => [
  ...missingOfProcesses(estate),
  ...missingOfSchedules(estate),
];

/** EventBridge Scheduler does everything with the role that the schedule names. */
function missingOfSchedules(estate: Estate): Missing[] {
  return estate.of('AWS::Scheduler::Schedule').flatMap((resource) => {
    const { Arn, RoleArn, DeadLetterConfig } = resource.properties.Target as Record<string, unknown>;
    const role = estate.behind(resource.stack, RoleArn);
    if (role === undefined || !isOurs(estate.behind(resource.stack, Arn))) return [];
    const demands: [string, unknown][] = [
      ['lambda:InvokeFunction', Arn],
      ['sqs:SendMessage', (DeadLetterConfig as { Arn?: unknown } | undefined)?.Arn],
    ];
    return demands.flatMap(([action, arn]) => {
      const on = estate.text(resource.stack, arn);
      if (on === '' || isAllowed(estate, { by: role.id, action, on })) return [];
      return [{ resource, message: `its role ${role.id} has no permission ${action} on ${on}` }];
    });
  });
}

function missingOfProcesses(estate: Estate): Missing[] {
  return processesOf(estate).flatMap(({ resource, variables, role }) => {
    return DEMANDS.flatMap(({ variable, action, attribute }) => {
      const used = estate.behind(resource.stack, variables[variable]);
      if (used === undefined) return [];
      const keys = variable === ENVIRONMENT.table ? partitionsOf(variables) : [undefined];
      const isDenied = keys.some((key) => {
        const context = { 'dynamodb:LeadingKeys': key === undefined ? [] : [key] };
        const request: Request = { by: role.id, action, on: `{${used.id}!${attribute}}`, context };
        return !isAllowed(estate, request);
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
 * two are in different tables, one of them is not in the table that the environment names.
 */
function partitionsOf(variables: Readonly<Record<string, unknown>>): string[] {
  const { election, elections, cluster } = ENVIRONMENT;
  const name = variables[election] ?? variables[elections];
  const ofCluster = variables[cluster] === undefined ? [] : [`cluster#${variables[cluster]}`];
  if (name === undefined && ofCluster.length > 0) return ofCluster;
  return [`election#${String(name ?? 'any').split(',')[0]}`, ...ofCluster];
}

function processesOf(estate: Estate): Process[] {
  return estate.of('AWS::Lambda::Function', 'AWS::ECS::TaskDefinition').flatMap((resource) => {
    const { stack, properties } = resource;
    const role = estate.behind(stack, properties.Role ?? properties.TaskRoleArn);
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
