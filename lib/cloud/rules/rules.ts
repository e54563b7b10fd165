/**
 * Rules that AWS enforces at deployment or at run time, and that CDK does not check. They follow AWS's documentation
 * and apply to any app's templates, independently of Tenure's constructs.
 */
import { type Estate, isOurs, type Placed } from './deployment.js';
import { grantsTookEffect } from './grants-rule.js';
import { invalidHealthChecks } from './health-check-rule.js';
import { NO_DESTINATION, REPLICAS_EXIST } from './metadata.js';
import { isAllowed, policiesOfResource } from './policies.js';

/** A resource that breaks a rule. */
export interface Finding {
  readonly resource: Placed;
  readonly message: string;
}

/** A rule, and the fix for its findings. */
export interface Rule {
  readonly fix: string;
  readonly find: (estate: Estate) => readonly Finding[];
}

/** The rules by id. */
export const RULES = {
  TopicLetsCloudWatchPublish: {
    fix: 'Allow cloudwatch.amazonaws.com `sns:Publish` in the policy of the topic, with `aws:SourceAccount`, and the use of its key.',
    find: (estate) =>
      estate.of('AWS::CloudWatch::Alarm').flatMap((alarm) =>
        actionsOf(estate, alarm).flatMap((topic) => {
          const problem = topicProblem(estate, topic);
          return problem === undefined
            ? []
            : [{ resource: alarm, message: `it is sent to ${topic.id}, which ${problem}` }];
        }),
      ),
  },
  NewReplicaHasNoPolicy: {
    fix: 'Deploy without the policy of that replica first, and add it once the replica exists.',
    find: (estate) =>
      estate.of('AWS::DynamoDB::GlobalTable').flatMap((table) => {
        if (table.metadata[REPLICAS_EXIST] === true) return [];
        const replicas = (table.properties.Replicas ?? []) as { Region: unknown; ResourcePolicy?: unknown }[];
        const { region: own } = table.stack;
        const protectedIn = replicas
          .filter(({ ResourcePolicy }) => ResourcePolicy !== undefined)
          .map(({ Region }) => estate.text(table.stack, Region));
        // If the stack's Region is unknown, assume that a single policy belongs to it.
        if (own === undefined && protectedIn.length === 1) return [];
        return protectedIn
          .filter((region) => region !== (own ?? '<Region>'))
          .map((region) => ({
            resource: table,
            message: `its replica in ${region} gets a policy in the deployment that creates it, which CloudFormation refuses`,
          }));
      }),
  },
  StreamHasRoomForItsReaders: {
    fix: 'Let one function read the stream and publish on an event bus: `SharedParts.of(table).leadershipEvents`.',
    find: (estate) => {
      const mappings = estate.of('AWS::Lambda::EventSourceMapping');
      return mappings.flatMap((resource) => {
        const stream = streamOf(estate, resource);
        if (stream === undefined) return [];
        const before = mappings.slice(0, mappings.indexOf(resource)).filter((one) => streamOf(estate, one) === stream);
        const table = estate.behind(resource.stack, resource.properties.EventSourceArn);
        const room = ((table?.properties.Replicas ?? []) as unknown[]).length > 1 ? 1 : 2;
        if (before.length < room) return [];
        return [
          {
            resource,
            message: `it is reader ${before.length + 1} of a stream that supports ${room}, so all readers are throttled`,
          },
        ];
      });
    },
  },
  NamesDoNotCollide: {
    fix: 'Let CloudFormation generate the name, or prefix it with the name of the stack.',
    find: (estate) => {
      const named = estate.resources.flatMap((resource) => {
        const name = resource.properties[NAMES[resource.type] ?? ''];
        if (name === undefined) return [];
        const { region = '', account = '' } = resource.stack;
        return [{ resource, name, key: [resource.type, account, region, estate.text(resource.stack, name)].join(' ') }];
      });
      return named.flatMap(({ resource, name, key }) => {
        const other = named.find((one) => one.key === key && one.resource !== resource);
        if (other)
          return [{ resource, message: `it has the same name as ${other.resource.id}: ${JSON.stringify(name)}` }];
        if (typeof name !== 'string' || !isPath(name, String(resource.metadata['aws:cdk:path'] ?? ''))) return [];
        return [
          {
            resource,
            message: `its name ${name} is derived from its construct path, and collides if the app is deployed twice`,
          },
        ];
      });
    },
  },
  TargetHasFailureDestination: {
    fix: `Give the target a dead-letter queue, and the function \`onFailure\`; or give a reason in the metadata \`${NO_DESTINATION}\`.`,
    find: (estate) => [...targetsWithoutQueue(estate), ...functionsWithoutDestination(estate)],
  },
  GrantTookEffect: {
    fix: 'Grant it to that role, or add the statement that the warning `tenure:grant-without-effect` shows.',
    find: grantsTookEffect,
  },
  HealthCheckIsValid: {
    fix: 'Give the health check an `interval` of 5 to 300 s, a shorter `timeout` of 2 to 120 s, and thresholds of 2 to 10.',
    find: invalidHealthChecks,
  },
} as const satisfies Record<string, Rule>;

const NAMES: Readonly<Record<string, string>> = {
  'AWS::Events::EventBus': 'Name',
  'AWS::Events::Rule': 'Name',
  'AWS::Scheduler::Schedule': 'Name',
  'AWS::Scheduler::ScheduleGroup': 'Name',
  'AWS::Lambda::Function': 'FunctionName',
  'AWS::SQS::Queue': 'QueueName',
  'AWS::SNS::Topic': 'TopicName',
  'AWS::IAM::Role': 'RoleName',
  'AWS::DynamoDB::GlobalTable': 'TableName',
  'AWS::DynamoDB::Table': 'TableName',
  'AWS::Logs::LogGroup': 'LogGroupName',
  'AWS::CloudWatch::Alarm': 'AlarmName',
  'AWS::CloudWatch::Dashboard': 'DashboardName',
};

/** Whether CDK derived the name from the construct path, by joining its alphanumeric characters. */
function isPath(name: string, path: string): boolean {
  const parts = path.split('/').filter((part) => part !== 'Resource' && part !== 'Default');
  const joined = parts.map((part) => part.replace(/[^A-Za-z0-9]/g, '')).join('');
  return parts.length > 1 && name.replace(/[^A-Za-z0-9]/g, '').startsWith(joined.slice(0, 200));
}

/** The topics in this deployment that an alarm notifies. */
function actionsOf(estate: Estate, { stack, properties }: Placed): Placed[] {
  const { AlarmActions = [], OKActions = [], InsufficientDataActions = [] } = properties;
  const behind = [AlarmActions, OKActions, InsufficientDataActions]
    .flat()
    .map((action) => estate.behind(stack, action));
  return [...new Set(behind)].filter((one) => one?.type === 'AWS::SNS::Topic') as Placed[];
}

/** The reason why CloudWatch cannot publish to a topic, if any. SNS's default policy allows the account's alarms. */
function topicProblem(estate: Estate, topic: Placed): string | undefined {
  const { stack, properties } = topic;
  const by = 'service:cloudwatch.amazonaws.com';
  const context = { 'aws:SourceAccount': [stack.account ?? '<account>'], 'aws:SecureTransport': ['true'] };
  const on = `{${topic.id}}`;
  if (policiesOfResource(estate, on).length > 0 && !isAllowed(estate, { by, action: 'sns:Publish', on, context })) {
    return 'has a policy that does not let cloudwatch.amazonaws.com publish';
  }
  if (properties.KmsMasterKeyId === undefined) return undefined;
  const key = estate.behind(stack, properties.KmsMasterKeyId);
  if (/alias\/aws\/sns$/.test(estate.text(stack, properties.KmsMasterKeyId))) {
    return 'is encrypted with the key alias/aws/sns, which CloudWatch can never use';
  }
  if (key === undefined) return undefined;
  const uses = ['kms:Decrypt', 'kms:GenerateDataKey'].every((action) =>
    isAllowed(estate, { by, action, on: `{${key.id}!Arn}`, context }),
  );
  return uses ? undefined : 'is encrypted with a key that cloudwatch.amazonaws.com may not use';
}

function streamOf(estate: Estate, { stack, properties }: Placed): string | undefined {
  const source = estate.text(stack, properties.EventSourceArn);
  return /!StreamArn\}$|:dynamodb:.*\/stream\//.test(source) ? source : undefined;
}

interface Target {
  readonly Arn: unknown;
  readonly DeadLetterConfig?: unknown;
}

function targetsWithoutQueue(estate: Estate): Finding[] {
  return estate.of('AWS::Events::Rule', 'AWS::Scheduler::Schedule').flatMap((resource) => {
    const targets = [resource.properties.Targets ?? resource.properties.Target ?? []].flat() as Target[];
    return targets
      .filter(
        ({ Arn, DeadLetterConfig }) => DeadLetterConfig === undefined && isOurs(estate.behind(resource.stack, Arn)),
      )
      .map(() => ({ resource, message: 'events that it cannot deliver to its target are lost' }));
  });
}

/** Without an on-failure destination, an asynchronously invoked function loses the events that it fails on. */
function functionsWithoutDestination(estate: Estate): Finding[] {
  const configs = estate.of('AWS::Lambda::EventInvokeConfig').map((config) => ({
    config,
    called: estate.behind(config.stack, config.properties.FunctionName),
  }));
  const targets = estate
    .of('AWS::Events::Rule', 'AWS::Scheduler::Schedule')
    .flatMap(({ stack, properties }) =>
      ([properties.Targets ?? properties.Target ?? []].flat() as Target[]).map(({ Arn }) => estate.behind(stack, Arn)),
    );
  return [...new Set(targets)].flatMap((resource) => {
    if (resource?.type !== 'AWS::Lambda::Function' || !isOurs(resource)) return [];
    const config = configs.find(({ called }) => called === resource)?.config;
    const destination = (config?.properties.DestinationConfig as { OnFailure?: object } | undefined)?.OnFailure;
    const isStated = [config, resource].some((one) => one?.metadata[NO_DESTINATION] !== undefined);
    return destination || isStated || resource.properties.DeadLetterConfig
      ? []
      : [{ resource, message: 'events on which it fails are lost' }];
  });
}
