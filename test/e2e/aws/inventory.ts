/** Lists the account's resources. The list must be the same before a deployment and after its destruction. */
import { DescribeStacksCommand } from '@aws-sdk/client-cloudformation';
import { ListTablesCommand } from '@aws-sdk/client-dynamodb';
import { ListEventBusesCommand, ListRulesCommand } from '@aws-sdk/client-eventbridge';
import { ListEventSourceMappingsCommand, ListFunctionsCommand } from '@aws-sdk/client-lambda';
import { ListQueuesCommand } from '@aws-sdk/client-sqs';
import type { Cloud } from './cloud.js';
import { get, json, query, texts } from './signed.js';

/**
 * One sorted line for each resource, without the log groups that were created after their stack's deletion began. The
 * emulator recreates one when a deleted function's last invocation ends, whereas Lambda would need
 * `logs:CreateLogGroup`, which the roles of Tenure's functions lack.
 * @param destroyedAt when the deletion began, for a log group that is not named after a stack in `cloud.deletions`
 */
export async function inventory(cloud: Cloud, destroyedAt = Number.POSITIVE_INFINITY): Promise<string[]> {
  const { account, formation, dynamodb, sqs, lambda, events } = cloud;
  const monitoring = (Action: string) => query(account, 'monitoring', '2010-08-01', { Action });
  const { EventBuses = [] } = await events.send(new ListEventBusesCommand({}));
  const buses = EventBuses.map(({ Name = '' }) => Name);
  const rules = await Promise.all(
    buses.map(async (bus) => (await events.send(new ListRulesCommand({ EventBusName: bus }))).Rules ?? []),
  );
  const groups = await json<{ logGroups?: { logGroupName: string; creationTime: number }[] }>(
    account,
    'logs',
    'Logs_20140328.DescribeLogGroups',
    {},
  );
  const deletionOf = (group: string) => [...cloud.deletions].find(([stack]) => group.includes(`/${stack}/`))?.[1];
  const alarms = await monitoring('DescribeAlarms');
  const { Schedules } = await get<{ Schedules: { Name: string }[] }>(account, 'scheduler', '/schedules');
  const { ScheduleGroups } = await get<{ ScheduleGroups: { Name: string }[] }>(
    account,
    'scheduler',
    '/schedule-groups',
  );
  const found: Record<string, (string | undefined)[]> = {
    stack: ((await formation.send(new DescribeStacksCommand({}))).Stacks ?? []).map((one) => one.StackName),
    table: (await dynamodb.send(new ListTablesCommand({}))).TableNames ?? [],
    queue: (await sqs.send(new ListQueuesCommand({}))).QueueUrls ?? [],
    function: ((await lambda.send(new ListFunctionsCommand({}))).Functions ?? []).map((one) => one.FunctionName),
    mapping: ((await lambda.send(new ListEventSourceMappingsCommand({}))).EventSourceMappings ?? []).map((m) => m.UUID),
    bus: buses,
    rule: rules.flat().map((one) => one.Name),
    schedule: Schedules.map((one) => one.Name),
    'schedule-group': ScheduleGroups.map((one) => one.Name),
    'log-group': (groups.logGroups ?? [])
      .filter((one) => one.creationTime <= (deletionOf(one.logGroupName) ?? destroyedAt))
      .map((one) => one.logGroupName),
    topic: texts(await query(account, 'sns', '2010-03-31', { Action: 'ListTopics' }), 'TopicArn'),
    alarm: texts(alarms, 'AlarmName'),
    dashboard: texts(await monitoring('ListDashboards'), 'DashboardName'),
    role: texts(await query(account, 'iam', '2010-05-08', { Action: 'ListRoles' }), 'RoleName'),
  };
  return Object.entries(found)
    .flatMap(([kind, names]) => names.map((name) => `${kind} ${name}`))
    .sort();
}
