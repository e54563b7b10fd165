/** `OnceAlarms`, and a `LeaseApi` for a `Once`. The rehearsal of the alarms runs the check's bundle under its role. */
import type { Stack } from 'aws-cdk-lib';
import { Annotations, Match } from 'aws-cdk-lib/assertions';
import { TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { Topic } from 'aws-cdk-lib/aws-sns';
import { expect, test } from 'vitest';
import { ChargesStack } from '../../../examples/once/stack.js';
import { LeaseApi, LeaseTable, OnceAlarms } from '../../../lib/cloud/index.js';
import { makeStack, Synthesised } from './template.js';

const TOPIC = 'arn:aws:sns:eu-west-1:123456789012:pager';
const KEYS = 'Leases/Table.Arn if {"ForAllValues:StringLike":{"dynamodb:LeadingKeys":["election#lock#charges#*"]}}';

const roleIn = (stack: Stack): Role =>
  new Role(stack, 'Caller', { assumedBy: new ServicePrincipal('ec2.amazonaws.com') });

test("the manual's stack pages for an unknown outcome or a silent check, and the check may only query the index", () => {
  const other = makeStack();
  const stack = new ChargesStack(other.node.root, 'Charges', { topic: Topic.fromTopicArn(other, 'Topic', TOPIC) });
  const template = new Synthesised(stack);
  expect(template.only('AWS::CloudWatch::Alarm')).toMatchObject({
    MetricName: 'UnknownKeys',
    Threshold: 0,
    EvaluationPeriods: 3,
    TreatMissingData: 'breaching',
    AlarmActions: [TOPIC],
  });
  expect(template.permissions()['ChargeAlarms/Check/Role']).toEqual([
    expect.stringMatching(/^logs:/),
    'dynamodb:Query on Leases/Table.Arn/index/once if {"ForAllValues:StringEquals":{"dynamodb:LeadingKeys":["started"]}}',
  ]);
  const { GlobalSecondaryIndexes } = template.only('AWS::DynamoDB::GlobalTable');
  const Projection = { ProjectionType: 'INCLUDE', NonKeyAttributes: expect.not.arrayContaining(['result']) };
  expect(GlobalSecondaryIndexes).toMatchObject([{ IndexName: 'once', Projection }]);
  Annotations.fromStack(stack).hasNoWarning('*', Match.not(Match.stringLikeRegexp('an imported topic')));
});

test('the alarm never adds the index: a new table must ask for it, and an imported one is told of it', () => {
  const stack = makeStack();
  const table = new LeaseTable(stack, 'Leases');
  expect(() => new OnceAlarms(stack, 'Alarms', { name: 'charges', table })).toThrow('needs `onceIndex: true`');
  const second = makeStack();
  const imported = LeaseTable.fromTable(second, 'Leases', TableV2.fromTableName(second, 'Table', 'leases'));
  new OnceAlarms(second, 'Alarms', { name: 'charges', table: imported });
  Annotations.fromStack(second).hasInfo('*', Match.stringLikeRegexp('table create --once-index'));
});

test('the API and its caller reach only the keys of their Once, and a table without a TTL is reported', () => {
  const stack = makeStack();
  const api = new LeaseApi(stack, 'Api', {
    table: new LeaseTable(stack, 'Leases'),
    once: 'charges',
    functionUrl: false,
  });
  api.grantOnce(roleIn(stack));
  const template = new Synthesised(stack);
  expect(template.permissions()).toEqual({
    'Api/LeaseApi/Role': [expect.stringMatching(/^logs:/), `dynamodb:GetItem, dynamodb:UpdateItem on ${KEYS}`],
    Caller: [
      'lambda:InvokeFunction on Api/LeaseApi/Function.Arn',
      `dynamodb:UpdateItem, dynamodb:ConditionCheckItem on ${KEYS}`,
    ],
  });
  expect(template.environment('Api/LeaseApi/Function')).toMatchObject({ TENURE_ONCE: 'charges' });
  Annotations.fromStack(stack).hasWarning('*', Match.stringLikeRegexp('`retentionMs` of a Once has no effect'));
});

test('an API serves a Once beside no other name, and grants none that it does not serve', () => {
  const stack = makeStack();
  const table = new LeaseTable(stack, 'Leases');
  for (const [id, more] of Object.entries({ A: { locks: ['orders'] }, B: { elections: ['billing'] } }))
    expect(() => new LeaseApi(stack, id, { table, once: 'charges', ...more })).toThrow('could read the results');
  const api = new LeaseApi(stack, 'Locks', { table, locks: ['charges'] });
  expect(() => api.grantOnce(roleIn(stack))).toThrow('there is no Once to grant');
});
