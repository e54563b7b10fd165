/** Resources that the elections of a table share, resources that users bring, and candidates in other apps. */
import { App, Stack, Stage } from 'aws-cdk-lib';
import { StreamViewType, Table, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { EventBus } from 'aws-cdk-lib/aws-events';
import { AccountPrincipal, ArnPrincipal, Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { Key } from 'aws-cdk-lib/aws-kms';
import { Tracing } from 'aws-cdk-lib/aws-lambda';
import { Topic } from 'aws-cdk-lib/aws-sns';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import { expect, test } from 'vitest';
import { LeadershipEvents, LeaseTable, ServerlessElection, SharedParts } from '../../../lib/cloud/index.js';
import { Deployment, type Template } from '../../../lib/cloud/rules/deployment.js';
import { isAllowed } from '../../../lib/cloud/rules/policies.js';
import { makeApp, makeStack, Synthesised } from './template.js';

const env = { account: '123456789012', region: 'eu-west-1' };
const KEY = { partitionKey: { name: 'pk', type: 'S' }, sortKey: { name: 'sk', type: 'S' } } as never;
const person = (stack: Stack, id = 'Person') =>
  new Role(stack, id, { assumedBy: new ServicePrincipal('ec2.amazonaws.com') });
/** The warnings anywhere in an app, once it is synthesised. */
function warnings(stack: Stack): string {
  const app = Stage.of(stack)!;
  app.synth({ force: true });
  const entries = app.node.findAll().flatMap(({ node }) => node.metadata);
  return entries.flatMap(({ type, data }) => (type === 'aws:cdk:warning' ? [String(data)] : [])).join('\n');
}

test('ten elections on one table share one publisher, one watchdog, and one dead-letter queue with one alarm', () => {
  const stack = makeStack();
  const table = new LeaseTable(stack, 'Leases');
  for (let n = 0; n < 10; n += 1) new ServerlessElection(stack, `E${n}`, { election: `e${n}`, table });
  const template = new Synthesised(stack);
  expect(Object.keys(template.resources).length).toBeLessThan(400); // CloudFormation allows 500 per stack
  expect(Object.keys(template.of('AWS::Lambda::EventSourceMapping'))).toEqual([
    'Leases/Shared/OfficeEvents/Changes',
    'Leases/Shared/Watchdog/Deliveries',
  ]);
  const rung = Object.keys(template.of('AWS::CloudWatch::Alarm')).filter((path) => path.endsWith('DeadLetters'));
  expect(rung).toEqual(['E0/Monitoring/DeadLetters']);
});

test('a table that is imported twice, and used by two stacks, still has one reader', () => {
  const app = makeApp();
  const stacks = ['A', 'B'].map((id) => new Stack(app, id, { env }));
  for (const stack of stacks) {
    const attributes = {
      tableName: 'old',
      tableStreamArn: 'arn:aws:dynamodb:eu-west-1:123456789012:table/old/stream/1',
    };
    const table = LeaseTable.fromTable(stack, 'Leases', TableV2.fromTableAttributes(stack, 'Old', attributes));
    new ServerlessElection(stack, 'Election', { election: `in-${stack.stackName}`, table, candidates: 1 });
  }
  const mappings = stacks.map((stack) => Object.values(new Synthesised(stack).of('AWS::Lambda::EventSourceMapping')));
  expect(mappings.map(({ length }) => length)).toEqual([2, 0]);
  // An existing table's history must not be republished.
  expect(mappings[0]!.map(({ Properties }) => Properties.StartingPosition)).toContain('LATEST');
});

test('an election whose bus or drift differs from that of its table is refused with a fix', () => {
  const stack = makeStack();
  const table = new LeaseTable(stack, 'Leases');
  new ServerlessElection(stack, 'First', { election: 'first', table, candidates: 0 });
  const props = { election: 'second', table, candidates: 0 };
  expect(
    () => new ServerlessElection(stack, 'B', { ...props, bus: new EventBus(stack, 'Bus', { eventBusName: 'mine' }) }),
  ).toThrow('shared: { bus }');
  expect(() => new ServerlessElection(stack, 'C', { ...props, drift: 0.05 })).toThrow('shared: { drift }');
});

test('a bus in another account or Region is refused, because its rules could not invoke candidates', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const bus = EventBus.fromEventBusArn(stack, 'Bus', 'arn:aws:events:eu-west-1:999999999999:event-bus/central');
  expect(() => new ServerlessElection(stack, 'E', { election: 'e', bus })).toThrow(
    'forward events from the new bus with a rule',
  );
});

test.each([StreamViewType.KEYS_ONLY, StreamViewType.NEW_IMAGE, StreamViewType.OLD_IMAGE])(
  'an existing table with a stream of %s is refused',
  (stream) => {
    const stack = makeStack();
    const table = LeaseTable.fromTable(
      stack,
      'Leases',
      new Table(stack, 'Old', { ...(KEY as object), stream } as never),
    );
    new LeadershipEvents(stack, 'Events', { table });
    expect(() => new Synthesised(stack)).toThrow(`one of ${stream}`);
  },
);

test('a grant to a principal without a policy goes into the policies of the table and the queue', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const election = new ServerlessElection(stack, 'E', { election: 'e', candidates: 0, monitoring: false });
  const same = new ArnPrincipal('arn:aws:iam::123456789012:role/legacy');
  expect(election.grantCandidate(same).success).toBe(true);
  expect(warnings(stack)).not.toContain('grant-without-effect');
  expect(election.grantObserve(new AccountPrincipal('999999999999')).success).toBe(true);
  const text = JSON.stringify(new Synthesised(stack).json);
  expect(text.match(/role\/legacy/g)?.length).toBe(2); // the table's policy, and the queue's
});

test('a grant that cannot take effect fails, with a warning that shows the missing statement', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const table = LeaseTable.fromTable(stack, 'Leases', TableV2.fromTableName(stack, 'Old', 'old'));
  expect(table.grantObserve(new ArnPrincipal('arn:aws:iam::123456789012:role/legacy'), 'e').success).toBe(false);
  expect(warnings(stack)).toContain('"dynamodb:LeadingKeys":["election#e"]');
  const frozen = Role.fromRoleArn(stack, 'Frozen', 'arn:aws:iam::123456789012:role/frozen', { mutable: false });
  expect(table.grantObserve(frozen, 'e').success).toBe(false);
  const foreign = Role.fromRoleArn(stack, 'Foreign', 'arn:aws:iam::999999999999:role/foreign');
  const election = new ServerlessElection(stack, 'E', { election: 'e', candidates: 0, monitoring: false });
  expect(election.grantObserve(foreign).success).toBe(true);
  expect(warnings(stack)).toContain("gets only the resource's side of the permission here");
});

test('for an imported key, queue or topic, warnings show the statements that its owner must add', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const at = (service: string, rest: string) => `arn:aws:${service}:eu-west-1:123456789012:${rest}`;
  new ServerlessElection(stack, 'E', {
    election: 'e',
    candidates: 1,
    encryptionKey: Key.fromKeyArn(stack, 'Key', at('kms', 'key/12345678-1234-1234-1234-123456789012')),
    deadLetterQueue: Queue.fromQueueArn(stack, 'Dead', at('sqs', 'dead')),
    monitoring: { topic: Topic.fromTopicArn(stack, 'Pager', at('sns', 'pager')) },
  });
  new Synthesised(stack);
  const found = warnings(stack);
  for (const part of [
    '"logs.eu-west-1.amazonaws.com"',
    '"events.amazonaws.com"',
    '"cloudwatch.amazonaws.com"',
    ':root"',
  ]) {
    expect(found).toContain(part);
  }
});

test('function properties, the role path and the name prefix reach every function', () => {
  const stack = makeStack();
  new ServerlessElection(stack, 'E', {
    election: 'e',
    candidates: [{ id: 'one' }],
    namePrefix: 'acme',
    rolePath: '/teams/billing/',
    functionProps: { tracing: Tracing.ACTIVE, environment: { TEAM: 'billing' } },
  });
  const template = new Synthesised(stack);
  const functions = Object.values(template.of('AWS::Lambda::Function')).map(({ Properties }) => Properties);
  expect(functions.map(({ FunctionName }) => FunctionName).sort()).toEqual([
    'acme-one',
    'acme-publisher',
    'acme-watchdog',
  ]);
  for (const { TracingConfig, Environment } of functions) {
    expect([TracingConfig, Environment.Variables.TEAM]).toEqual([{ Mode: 'Active' }, 'billing']);
  }
  for (const { Properties } of Object.values(template.of('AWS::IAM::Role')))
    expect(Properties.Path).toBe('/teams/billing/');
  expect(template.only('AWS::Events::EventBus').Name).toBe('acme-office');
});

test('a candidate keeps its resources when another one is removed', () => {
  const idsOf = (candidates: string[]) => {
    const stack = makeStack();
    new ServerlessElection(stack, 'E', {
      election: 'e',
      candidates: candidates.map((id) => ({ id })),
      monitoring: false,
    });
    return Object.entries(new Synthesised(stack).json.Resources).filter(
      ([, { Type }]) => Type === 'AWS::Lambda::Function',
    );
  };
  const all = new Map(idsOf(['one', 'two/2', 'e-c']));
  const rest = idsOf(['two/2', 'e-c']);
  expect(rest).toHaveLength(4);
  for (const [id, { Properties }] of rest) {
    // The asset hash covers this folder, to which other tests write.
    expect({ ...Properties, Code: undefined }).toEqual({ ...all.get(id)?.Properties, Code: undefined });
  }
});

test('another app joins through one parameter, with only the permissions of a candidate', () => {
  const app = new App({ context: { 'aws:cdk:bundling-stacks': [], 'aws:cdk:enable-path-metadata': true } });
  const platform = new Stack(app, 'Platform', { env });
  new ServerlessElection(platform, 'E', { election: 'e', candidates: 0 }).shareAt('/tenure/e');
  const team = makeStack({ region: 'eu-west-1' });
  const joined = ServerlessElection.fromParameter(team, 'E', { election: 'e', parameterName: '/tenure/e' });
  expect(Object.keys(joined.connect(person(team)))).toContain('TENURE_LEASE_MS');
  const written = new Synthesised(platform).only('AWS::SSM::Parameter');
  const value = new Synthesised(platform).text(written.Value).split('|');
  const actions = new Synthesised(team).permissions().Person!;
  expect(actions).toHaveLength(3);
  // Each permission takes the ARN of its own resource from the parameter.
  expect(value.slice(0, 5)).toEqual([
    'E/Leases/Table.Arn',
    'E/Leases/Shared/Watchdog/Notices.Arn',
    'E/Leases/Table',
    'E/Leases/Shared/Watchdog/Notices',
    '10000',
  ]);
});

test('the deployed policies decide who reads the stream, who publishes, and what a candidate may access', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const table = new LeaseTable(stack, 'Leases');
  const [billing] = ['billing', 'mailing'].map(
    (election) => new ServerlessElection(stack, election, { election, table, candidates: 1 }),
  );
  const { json } = new Synthesised(stack);
  const deployment = new Deployment([{ name: 'S', ...env, template: json as Template }]);
  const idOf = (construct: { node: { defaultChild?: unknown } }) =>
    String(stack.resolve((construct.node.defaultChild as { logicalId: string }).logicalId));
  const leases = `{S.${idOf(table.table)}!Arn}`;
  const roles = deployment.of('AWS::IAM::Role');
  const whoMay = (action: string, on: string, key?: string) =>
    roles
      .filter(({ id }) =>
        isAllowed(deployment, { by: id, action, on, context: key ? { 'dynamodb:LeadingKeys': [key] } : {} }),
      )
      .map(({ metadata }) => String(metadata['aws:cdk:path']).split('/').slice(1, -2).join('/'));
  const watchdog = 'Leases/Shared/Watchdog/Watchdog';
  expect(whoMay('dynamodb:UpdateItem', leases, 'election#billing').sort()).toEqual([
    watchdog,
    'billing/HeartbeaterA/Heartbeater',
  ]);
  expect(whoMay('dynamodb:DeleteItem', leases, 'election#billing')).toEqual([]);
  expect(whoMay('dynamodb:GetRecords', leases.replace('!Arn', '!StreamArn'))).toEqual([
    'Leases/Shared/OfficeEvents/Publisher',
  ]);
  const bus = `{S.${idOf(SharedParts.of(table).leadershipEvents.bus)}!Arn}`;
  expect(whoMay('events:PutEvents', bus)).toEqual(['Leases/Shared/OfficeEvents/Publisher']);
  expect(billing?.bus).toBe(SharedParts.of(table).leadershipEvents.bus);
  // Not even an administrator can delete or replace a record. DynamoDB's replication role is exempt.
  const admin = { by: 'service:any', on: leases };
  const replication =
    'arn:aws:iam::123456789012:role/aws-service-role/replication.dynamodb.amazonaws.com/AWSServiceRoleForDynamoDBReplication';
  const table1 = deployment.of('AWS::DynamoDB::GlobalTable')[0]!;
  const [policy] = (
    table1.properties.Replicas as { ResourcePolicy: { PolicyDocument: { Statement: object[] } } }[]
  ).map(({ ResourcePolicy }) => ResourcePolicy.PolicyDocument);
  policy!.Statement.push({ Effect: 'Allow', Principal: '*', Action: 'dynamodb:*', Resource: '*' });
  const may = (action: string, who: string, key = 'election#billing') =>
    isAllowed(deployment, { ...admin, action, context: { 'aws:PrincipalArn': [who], 'dynamodb:LeadingKeys': [key] } });
  const somebody = 'arn:aws:iam::123456789012:role/Admin';
  expect(['PutItem', 'DeleteItem', 'UpdateTimeToLive'].map((one) => may(`dynamodb:${one}`, somebody))).toEqual([
    false,
    false,
    true, // for locks and barriers
  ]);
  expect(['PutItem', 'DeleteItem', 'UpdateTimeToLive'].map((one) => may(`dynamodb:${one}`, replication))).toEqual([
    true,
    true,
    true,
  ]);
  expect(may('dynamodb:DeleteItem', somebody, 'order#1')).toBe(true);
});
