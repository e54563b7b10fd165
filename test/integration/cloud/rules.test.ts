/**
 * Each rule, on templates that break it and on corrected ones. `Synthesised` checks the constructs against the rules in
 * every test that reads a template.
 */
import { Stack, Validations } from 'aws-cdk-lib';
import { EventBus } from 'aws-cdk-lib/aws-events';
import { describe, expect, test } from 'vitest';
import { type RuleId, TenureRules } from '../../../lib/cloud/index.js';
import type { StackTemplate } from '../../../lib/cloud/rules/deployment.js';
import { checkTemplates } from '../../../lib/cloud/rules/tenure-rules.js';
import { makeApp } from './template.js';

type Resources = Record<string, { Type: string; Properties?: object; Metadata?: object }>;
const stack = (Resources: Resources, name = 'S'): StackTemplate => ({
  name,
  region: 'eu-west-1',
  account: '123456789012',
  template: { Resources } as StackTemplate['template'],
});
/** The findings, as `rule logicalId`. */
const found = (...stacks: StackTemplate[]) =>
  checkTemplates(stacks).map(({ rule, logicalId }) => `${rule} ${logicalId}`);
const ref = (Ref: string) => ({ Ref });
const arn = (id: string, attribute = 'Arn') => ({ 'Fn::GetAtt': [id, attribute] });
const allow = (more: object) => ({ Effect: 'Allow', Action: 'sns:Publish', Resource: ref('Topic'), ...more });

const CLOUDWATCH = { Service: 'cloudwatch.amazonaws.com' };
const ENFORCES_TLS = {
  Effect: 'Deny',
  Action: 'sns:Publish',
  Resource: ref('Topic'),
  Principal: '*',
  Condition: { Bool: { 'aws:SecureTransport': 'false' } },
};
const alarmed = (statements?: object[], topic: object = {}): Resources => ({
  Alarm: { Type: 'AWS::CloudWatch::Alarm', Properties: { AlarmActions: [ref('Topic')] } },
  Topic: { Type: 'AWS::SNS::Topic', Properties: topic },
  ...(statements && {
    Policy: {
      Type: 'AWS::SNS::TopicPolicy',
      Properties: { Topics: [ref('Topic')], PolicyDocument: { Statement: statements } },
    },
  }),
});
const fromAccount = (account: string) => ({ StringEquals: { 'aws:SourceAccount': account } });

test.each<[string, Resources, string[]]>([
  ['a topic with its default policy', alarmed(), []],
  ['a topic whose policy only enforces TLS', alarmed([ENFORCES_TLS]), ['Alarm']],
  ['that topic, opened to CloudWatch', alarmed([ENFORCES_TLS, allow({ Principal: CLOUDWATCH })]), []],
  [
    'a topic opened to this account',
    alarmed([allow({ Principal: CLOUDWATCH, Condition: fromAccount('123456789012') })]),
    [],
  ],
  [
    'a topic opened to another account',
    alarmed([allow({ Principal: CLOUDWATCH, Condition: fromAccount('1') })]),
    ['Alarm'],
  ],
  ['a topic encrypted with the SNS managed key', alarmed(undefined, { KmsMasterKeyId: 'alias/aws/sns' }), ['Alarm']],
  [
    'a topic encrypted with a key that CloudWatch may not use',
    {
      ...alarmed(undefined, { KmsMasterKeyId: arn('Key') }),
      Key: { Type: 'AWS::KMS::Key', Properties: { KeyPolicy: { Statement: [] } } },
    },
    ['Alarm'],
  ],
])('an alarm is sent to %s', (_, resources, expected) => {
  expect(found(stack(resources))).toEqual(expected.map((id) => `TopicLetsCloudWatchPublish ${id}`));
});

const replica = (Region: unknown, ResourcePolicy?: object) => ({ Region, ResourcePolicy });
test.each<[string, object, string[]]>([
  ['in the Region of the stack', { Replicas: [replica('eu-west-1', {}), replica('eu-west-2')] }, []],
  ['in that Region, by reference', { Replicas: [replica(ref('AWS::Region'), {}), replica('eu-west-2')] }, []],
  [
    'in another Region',
    { Replicas: [replica('eu-west-1', {}), replica('eu-west-2', {})] },
    ['NewReplicaHasNoPolicy T'],
  ],
])('a policy on a replica %s', (_, Properties, expected) => {
  expect(found(stack({ T: { Type: 'AWS::DynamoDB::GlobalTable', Properties } }))).toEqual(expected);
  const Metadata = { 'tenure:replicas-exist': true };
  expect(found(stack({ T: { Type: 'AWS::DynamoDB::GlobalTable', Properties, Metadata } }))).toEqual([]);
});

const reader = (source: unknown) => ({
  Type: 'AWS::Lambda::EventSourceMapping',
  Properties: { EventSourceArn: source },
});
test('a stream supports two readers across all stacks, or one on a global table', () => {
  const table = (regions: string[]): Resources => ({
    T: { Type: 'AWS::DynamoDB::GlobalTable', Properties: { Replicas: regions.map((one) => replica(one)) } },
  });
  const stream = arn('T', 'StreamArn');
  const readers = { A: reader(stream), B: reader(stream) };
  expect(found(stack({ ...table(['eu-west-1']), ...readers }))).toEqual([]);
  expect(found(stack({ ...table(['eu-west-1']), ...readers, C: reader(stream) }))).toEqual([
    'StreamHasRoomForItsReaders C',
  ]);
  expect(found(stack({ ...table(['eu-west-1', 'eu-west-2']), ...readers }))).toEqual(['StreamHasRoomForItsReaders B']);
  const old = 'arn:aws:dynamodb:eu-west-1:123456789012:table/old/stream/2026';
  const apart = ['X', 'Y', 'Z'].map((name) => stack({ [`In${name}`]: reader(old) }, name));
  expect(found(...apart)).toEqual(['StreamHasRoomForItsReaders InZ']);
  const exported = {
    name: 'S',
    template: { Resources: table(['eu-west-1']), Outputs: { O: { Value: stream, Export: { Name: 'S:Stream' } } } },
  };
  const imported = reader({ 'Fn::ImportValue': 'S:Stream' });
  expect(found(exported as StackTemplate, stack({ A: imported, B: imported, C: imported }, 'T'))).toEqual([
    'StreamHasRoomForItsReaders C',
  ]);
});

test('a name collides if two stacks share it or it derives from a construct path', () => {
  const bus = (Name: unknown, path?: string): Resources => ({
    Bus: { Type: 'AWS::Events::EventBus', Properties: { Name }, Metadata: { 'aws:cdk:path': path } },
  });
  expect(found(stack(bus('office'), 'A'), stack(bus('office'), 'B'))).toEqual([
    'NamesDoNotCollide Bus',
    'NamesDoNotCollide Bus',
  ]);
  const ownName = { 'Fn::Join': ['-', [ref('AWS::StackName'), 'office']] };
  expect(found(stack(bus(ownName), 'A'), stack(bus(ownName), 'B'))).toEqual([]);
  expect(found(stack(bus('AppBillingBus1A2B3C4D', 'App/Billing/Bus/Resource')))).toEqual(['NamesDoNotCollide Bus']);
  expect(found(stack(bus('billing', 'App/Billing/Bus/Resource')))).toEqual([]);
});

const candidate = (variables: object, more: object = {}) => ({
  Type: 'AWS::Lambda::Function',
  Properties: { Role: arn('Role'), Environment: { Variables: { TENURE_ELECTION: 'e', ...variables } }, ...more },
});
const ROLE = { Type: 'AWS::IAM::Role' };
const may = (...Statement: object[]) => ({
  Type: 'AWS::IAM::Policy',
  Properties: { Roles: [ref('Role')], PolicyDocument: { Statement } },
});

test.each<[string, string]>([
  ['AWS::Events::Rule', 'Targets'],
  ['AWS::Scheduler::Schedule', 'Target'],
])('a target of %s needs a destination for undelivered and failed events, or a reason', (Type, property) => {
  const woken = (DeadLetterConfig: object | undefined, config: object, Metadata?: object): Resources => {
    const target = { Arn: arn('F'), DeadLetterConfig };
    return {
      Role: ROLE,
      F: { ...candidate({}), Metadata },
      Wake: { Type, Properties: { [property]: property === 'Targets' ? [target] : target } },
      Config: { Type: 'AWS::Lambda::EventInvokeConfig', Properties: { FunctionName: ref('F'), ...config } },
    };
  };
  const kept = { DestinationConfig: { OnFailure: { Destination: arn('Dead') } } };
  expect(found(stack(woken({ Arn: arn('Dead') }, kept)))).toEqual([]);
  expect(found(stack(woken(undefined, kept)))).toEqual(['TargetHasFailureDestination Wake']);
  expect(found(stack(woken({}, {})))).toEqual(['TargetHasFailureDestination F']);
  expect(found(stack(woken({}, {}, { 'tenure:no-failure-destination': 'the next tick' })))).toEqual([]);
});

test('a candidate must have access to the resources in its environment', () => {
  const resources = (...statements: object[]): Resources => ({
    Role: ROLE,
    Table: { Type: 'AWS::DynamoDB::GlobalTable' },
    Notices: { Type: 'AWS::SQS::Queue' },
    F: candidate({ TENURE_TABLE: ref('Table'), TENURE_NOTICE_QUEUE_URL: ref('Notices') }),
    Policy: may(...statements),
  });
  const keys = (name: string) => ({ 'ForAllValues:StringEquals': { 'dynamodb:LeadingKeys': [`election#${name}`] } });
  const read = (name: string) => ({
    Effect: 'Allow',
    Action: 'dynamodb:GetItem',
    Resource: arn('Table'),
    Condition: keys(name),
  });
  const send = { Effect: 'Allow', Action: ['sqs:SendMessage'], Resource: [arn('Notices')] };
  expect(found(stack(resources(read('e'), send)))).toEqual([]);
  expect(found(stack(resources(read('e'))))).toEqual(['GrantTookEffect F']);
  expect(found(stack(resources(read('other'), send)))).toEqual(['GrantTookEffect F']);
  expect(found(stack(resources(read('e'), send, { ...send, Effect: 'Deny' })))).toEqual(['GrantTookEffect F']);
});

describe('a function whose environment names only the table and a queue', () => {
  const send = { Effect: 'Allow', Action: 'sqs:SendMessage', Resource: arn('Notices') };
  const on = (Action: string, key: string) => ({
    ...{ Effect: 'Allow', Action, Resource: arn('Table') },
    Condition: { 'ForAllValues:StringEquals': { 'dynamodb:LeadingKeys': [key] } },
  });
  const managed = (...ManagedPolicyArns: unknown[]) => ({ Role: { ...ROLE, Properties: { ManagedPolicyArns } } });
  const aws = (name: string) => `arn:aws:iam::aws:policy/${name}`;
  const own = (Action: string[], ...Roles: unknown[]) => ({
    Type: 'AWS::IAM::ManagedPolicy',
    Properties: { Roles, PolicyDocument: { Statement: [{ Effect: 'Allow', Action, Resource: 'arn:aws:*' }] } },
  });
  const Variables = { TENURE_TABLE: ref('Table'), TENURE_NOTICE_QUEUE_URL: ref('Notices') };

  test.each<[string, Resources, boolean]>([
    [
      'any election',
      { P: may(send, on('dynamodb:PutItem', 'election#a'), on('dynamodb:GetItem', 'election#b')) },
      true,
    ],
    ['no election', { P: may(send, on('dynamodb:GetItem', 'cell#a')) }, false],
    ['a managed policy of the account', managed('arn:aws:iam::123456789012:policy/Leases'), true],
    ['one that names the role', { P: own(['dynamodb:*', 'sqs:Send*'], ref('Role')) }, true],
    ['one for buckets that names the role', { Q: may(send), P: own(['s3:GetObject'], ref('Role')) }, false],
    ['one for buckets that the role names', { Q: may(send), P: own(['s3:GetObject']), ...managed(ref('P')) }, false],
    [
      "AWS's policies for tables and queues",
      managed(aws('AmazonDynamoDBFullAccess'), aws('AmazonSQSFullAccess')),
      true,
    ],
    ["AWS's policy for traces", { P: may(send), ...managed(aws('AWSXRayDaemonWriteAccess')) }, false],
    ["AWS's policy for queues", managed(aws('AmazonSQSFullAccess')), false],
  ])('with %s', (_, grants, isAccepted) => {
    const resources = {
      Role: ROLE,
      Table: { Type: 'AWS::DynamoDB::GlobalTable' },
      Notices: { Type: 'AWS::SQS::Queue' },
      F: { Type: 'AWS::Lambda::Function', Properties: { Role: arn('Role'), Environment: { Variables } } },
    };
    expect(found(stack({ ...resources, ...grants }))).toEqual(isAccepted ? [] : ['GrantTookEffect F']);
  });
});

test('a schedule must have access to its function and its queue', () => {
  const resources = (...statements: object[]): Resources => ({
    Role: ROLE,
    Dead: { Type: 'AWS::SQS::Queue' },
    F: { ...candidate({}), Metadata: { 'tenure:no-failure-destination': 'the next tick' } },
    Wake: {
      Type: 'AWS::Scheduler::Schedule',
      Properties: { Target: { Arn: arn('F'), RoleArn: arn('Role'), DeadLetterConfig: { Arn: arn('Dead') } } },
    },
    Policy: may(...statements),
  });
  const invoke = { Effect: 'Allow', Action: 'lambda:InvokeFunction', Resource: arn('F') };
  const send = { Effect: 'Allow', Action: 'sqs:SendMessage', Resource: arn('Dead') };
  expect(found(stack(resources(invoke, send)))).toEqual([]);
  expect(found(stack(resources(invoke)))).toEqual(['GrantTookEffect Wake']);
  expect(found(stack(resources(send)))).toEqual(['GrantTookEffect Wake']);
});

const TCP = { Protocol: 'TCP' };
const HTTP_CHECK = { Protocol: 'TCP', HealthCheckProtocol: 'HTTP' };
const every = (interval: unknown, timeout?: unknown) => ({
  HealthCheckIntervalSeconds: interval,
  HealthCheckTimeoutSeconds: timeout,
});
test.each<[string, object, string?]>([
  ['the defaults', HTTP_CHECK],
  ['HTTP every 5 s, default timeout', { ...HTTP_CHECK, ...every(5) }, 'timeout of 6 s (the default)'],
  ['HTTP every 5 s, timeout 5 s', { ...HTTP_CHECK, ...every(5, 5) }, 'timeout of 5 s, but'],
  ['HTTP every 5 s, timeout 4 s', { ...HTTP_CHECK, ...every(5, 4) }],
  ['an application load balancer every 5 s', { Protocol: 'HTTP', ...every(5) }, 'timeout of 6 s'],
  ['TCP every 10 s', { ...TCP, ...every(10) }],
  ['TCP every 9 s', { ...TCP, ...every(9) }, 'timeout of 10 s'],
  ['a timeout beyond the default interval', { ...TCP, ...every(undefined, 31) }, 'interval of only 30 s'],
  ['a function every 30 s', { TargetType: 'lambda', ...every(30) }, 'timeout of 30 s'],
  ['GENEVE every 6 s', { Protocol: 'GENEVE', ...every(6) }],
  ['an interval of 301 s', { ...TCP, ...every(301) }, 'from 5 to 300'],
  ['a timeout of 1 s', { ...TCP, ...every(5, 1) }, 'from 2 to 120'],
  ['a threshold of 1', { ...TCP, HealthyThresholdCount: 1 }, 'from 2 to 10'],
  ['an interval from a parameter', { ...TCP, ...every(ref('Interval')) }],
])('a health check: %s', (_, Properties, problem) => {
  const findings = checkTemplates([stack({ G: { Type: 'AWS::ElasticLoadBalancingV2::TargetGroup', Properties } })]);
  expect(findings).toMatchObject(
    problem === undefined ? [] : [{ rule: 'HealthCheckIsValid', message: expect.stringContaining(problem) }],
  );
});

test('as a plugin, the rules fail the synthesis, and a finding can be acknowledged', () => {
  const make = (acknowledged: boolean) => {
    const app = makeApp();
    const bus = new EventBus(new Stack(app, 'Billing'), 'Bus'); // CDK derives its name from the path
    const id: `Tenure::${RuleId}` = 'Tenure::NamesDoNotCollide';
    if (acknowledged) Validations.of(bus).acknowledge({ id, reason: 'This app is deployed once in an account.' });
    Validations.of(app).addPlugins(new TenureRules());
    return app;
  };
  expect(() => make(false).synth()).toThrow();
  expect(() => make(true).synth()).not.toThrow();
});
