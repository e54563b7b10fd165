/**
 * The `LeaseTable` construct: its protection, its resource policy, its multi-Region form, its grants and its
 * validation.
 */
import { RemovalPolicy, type Stack } from 'aws-cdk-lib';
import { AttributeType, type CfnGlobalTable, Table, TableEncryptionV2, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { Key } from 'aws-cdk-lib/aws-kms';
import { expect, test } from 'vitest';
import { LeaseTable, type LeaseTableProps } from '../../../lib/cloud/index.js';
import { makeStack, Synthesised } from './template.js';

const GLOBAL_TABLE = 'AWS::DynamoDB::GlobalTable';
/** DynamoDB's replication role must never be denied, or replicas would be lost. */
const BUT_REPLICATION = {
  ArnNotLike: {
    'aws:PrincipalArn':
      'arn:*:iam::*:role/aws-service-role/replication.dynamodb.amazonaws.com/AWSServiceRoleForDynamoDBReplication',
  },
};
const DENY = { Effect: 'Deny', Principal: { AWS: '*' }, Resource: '*' };
const POLICY = {
  PolicyDocument: {
    Version: '2012-10-17',
    Statement: [
      {
        ...DENY,
        Sid: 'RecordsOfElectionsAreNeverDeletedOrReplaced',
        Action: [
          'dynamodb:DeleteItem',
          'dynamodb:PutItem',
          'dynamodb:BatchWriteItem',
          'dynamodb:PartiQLDelete',
          'dynamodb:PartiQLInsert',
          'dynamodb:PartiQLUpdate',
        ],
        Condition: { 'ForAnyValue:StringLike': { 'dynamodb:LeadingKeys': ['election#*'] }, ...BUT_REPLICATION },
      },
    ],
  },
};
const KEY = {
  partitionKey: { name: 'pk', type: AttributeType.STRING },
  sortKey: { name: 'sk', type: AttributeType.STRING },
};

const tableOf = (stack: Stack) => Object.values(new Synthesised(stack).of(GLOBAL_TABLE))[0]!;
const make = (props?: LeaseTableProps, region?: string) => {
  const stack = makeStack({ region });
  return { stack, table: new LeaseTable(stack, 'Leases', props) };
};
const person = (stack: Stack) => new Role(stack, 'Person', { assumedBy: new ServicePrincipal('ec2.amazonaws.com') });

test('by default it is on demand, recoverable, protected and retained, with a stream and a resource policy', () => {
  const { Properties, DeletionPolicy, UpdateReplacePolicy } = tableOf(make().stack);
  expect([DeletionPolicy, UpdateReplacePolicy]).toEqual(['Retain', 'Retain']);
  expect(Properties).toEqual({
    AttributeDefinitions: [
      { AttributeName: 'pk', AttributeType: 'S' },
      { AttributeName: 'sk', AttributeType: 'S' },
    ],
    KeySchema: [
      { AttributeName: 'pk', KeyType: 'HASH' },
      { AttributeName: 'sk', KeyType: 'RANGE' },
    ],
    BillingMode: 'PAY_PER_REQUEST',
    SSESpecification: { SSEEnabled: false },
    StreamSpecification: { StreamViewType: 'NEW_AND_OLD_IMAGES' },
    Replicas: [
      {
        Region: { Ref: 'AWS::Region' },
        DeletionProtectionEnabled: true,
        PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true },
        ResourcePolicy: POLICY,
      },
    ],
  });
});

test('removal, protection and recovery are configurable, and DESTROY disables protection', () => {
  const { Properties, DeletionPolicy } = tableOf(make({ removalPolicy: RemovalPolicy.DESTROY }).stack);
  expect(DeletionPolicy).toBe('Delete');
  expect(Properties.Replicas).toMatchObject([{ DeletionProtectionEnabled: false }]);
  const chosen = tableOf(make({ deletionProtection: false, pointInTimeRecovery: false, tableName: 'mine' }).stack);
  expect(chosen.Properties).toMatchObject({
    TableName: 'mine',
    Replicas: [
      { DeletionProtectionEnabled: false, PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: false } },
    ],
  });
});

test('a customer managed key is used, and granted to each role that uses the table', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const key = new Key(stack, 'Key');
  const table = new LeaseTable(stack, 'Leases', { encryption: TableEncryptionV2.customerManagedKey(key) });
  table.grantObserve(person(stack));
  const template = new Synthesised(stack);
  expect(template.only(GLOBAL_TABLE).SSESpecification).toEqual({ SSEEnabled: true, SSEType: 'KMS' });
  expect(template.permissions()).toEqual({
    Person: [
      'kms:Decrypt, kms:DescribeKey on Key.Arn',
      'dynamodb:GetItem on Leases/Table.Arn if {"ForAllValues:StringLike":{"dynamodb:LeadingKeys":["election#*"]},"ForAllValues:StringNotLike":{"dynamodb:LeadingKeys":["election#lock#*"]}}',
    ],
  });
});

test('a customer managed key is refused in a stack without a Region', () => {
  const stack = makeStack();
  const encryption = TableEncryptionV2.customerManagedKey(new Key(stack, 'Key'));
  expect(() => new LeaseTable(stack, 'Leases', { encryption })).toThrow('needs a stack with a Region');
});

test('each grant allows these actions, on the records of one election, or of all', () => {
  const { stack, table } = make();
  const role = person(stack);
  table.grantCandidate(role, 'billing');
  table.grantObserve(role, 'a.b_c-D9');
  table.grantRevoke(role, 'billing');
  table.grantCandidate(role);
  table.grantRoster(role, 'billing');
  table.grantRoster(role);
  const one = (name: string) => `if {"ForAllValues:StringEquals":{"dynamodb:LeadingKeys":["election#${name}"]}}`;
  expect(new Synthesised(stack).permissions().Person).toEqual([
    `dynamodb:GetItem, dynamodb:UpdateItem, dynamodb:ConditionCheckItem on Leases/Table.Arn ${one('billing')}`,
    `dynamodb:GetItem on Leases/Table.Arn ${one('a.b_c-D9')}`,
    `dynamodb:GetItem, dynamodb:UpdateItem on Leases/Table.Arn ${one('billing')}`,
    'dynamodb:GetItem, dynamodb:UpdateItem, dynamodb:ConditionCheckItem on Leases/Table.Arn if ' +
      '{"ForAllValues:StringLike":{"dynamodb:LeadingKeys":["election#*"]}}',
    'dynamodb:Query, dynamodb:UpdateItem, dynamodb:DeleteItem on Leases/Table.Arn if ' +
      '{"ForAllValues:StringEquals":{"dynamodb:LeadingKeys":["roster#billing"]}}',
    'dynamodb:Query, dynamodb:UpdateItem, dynamodb:DeleteItem on Leases/Table.Arn if ' +
      '{"ForAllValues:StringLike":{"dynamodb:LeadingKeys":["roster#*"]}}',
  ]);
});

test.each(['', 'a b', 'a*', 'a#b', 'ü', 'x'.repeat(65)])('a grant of election %j is refused', (name) => {
  const { stack, table } = make();
  expect(() => table.grantCandidate(person(stack), name)).toThrow(
    `Tenure, at Stack/Leases: the name of an election must be a literal of 1 to 64 letters, digits, \`.\`, \`_\` or \`-\`, but is ${JSON.stringify(name)}.`,
  );
});

test('a name that is an unresolved token is refused', () => {
  const { stack, table } = make();
  expect(() => table.grantCandidate(person(stack), stack.stackId)).toThrow(
    'but is a token that is resolved at deployment',
  );
});

test.each([
  ['two replicas', { replicas: ['us-east-2', 'us-west-2'] }, ['us-east-1', 'us-east-2', 'us-west-2'], undefined],
  [
    'a replica and a witness',
    { replicas: ['us-east-2'], witness: 'us-west-2' },
    ['us-east-1', 'us-east-2'],
    'us-west-2',
  ],
])(
  'with %s, it is strongly consistent; replicas elsewhere get the policy with the second deployment',
  (_, multiRegion, regions, witness) => {
    const { stack, table } = make({ multiRegion }, 'us-east-1');
    table.grantCandidate(person(stack), 'billing');
    const template = new Synthesised(stack);
    const properties = template.only(GLOBAL_TABLE);
    expect(table.multiRegion).toBe(true);
    expect(properties.MultiRegionConsistency).toBe('STRONG');
    expect(properties.GlobalTableWitnesses).toEqual(witness && [{ Region: witness }]);
    expect(properties.StreamSpecification).toEqual({ StreamViewType: 'NEW_AND_OLD_IMAGES' });
    const replicas = properties.Replicas as { Region: string; ResourcePolicy?: object }[];
    expect(replicas.map(({ Region }) => Region).sort()).toEqual(regions);
    for (const replica of replicas) {
      expect(replica).toMatchObject({
        DeletionProtectionEnabled: true,
        PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true },
      });
    }
    const protectedIn = (some: typeof replicas) =>
      some.filter(({ ResourcePolicy }) => ResourcePolicy !== undefined).map(({ Region }) => Region);
    expect(protectedIn(replicas)).toEqual(['us-east-1']);
    const second = make({ multiRegion: { ...multiRegion, protectReplicas: true } }, 'us-east-1').stack;
    const later = new Synthesised(second).only(GLOBAL_TABLE).Replicas as typeof replicas;
    expect(protectedIn(later).sort()).toEqual(regions);
    for (const { ResourcePolicy } of later) expect(ResourcePolicy).toEqual(POLICY);
    const [line] = template.permissions().Person!;
    for (const region of regions.slice(1)) expect(line).toContain(`dynamodb:${region}:123456789012:table/Leases/Table`);
    expect(line).toContain('Leases/Table.Arn');
  },
);

test.each([
  ['two Regions', { replicas: ['us-east-2'] }, 'exactly three Regions'],
  ['four Regions', { replicas: ['us-east-2', 'us-west-2'], witness: 'us-west-1' }, 'exactly three Regions'],
  ['a Region twice', { replicas: ['us-east-2', 'us-east-2'] }, 'exactly three Regions'],
  ['the Region of the stack as a replica', { replicas: ['us-east-1', 'us-west-2'] }, 'exactly three Regions'],
  ['a witness alone', { replicas: [], witness: 'us-east-2' }, 'exactly three Regions'],
  ['Regions of two sets', { replicas: ['us-east-2', 'eu-west-1'] }, 'must be within the same region set'],
  ['an unsupported Region', { replicas: ['us-east-2', 'us-west-1'] }, 'must be within the same region set'],
])('a multi-Region table with %s is refused, and the error says what to do', (_, multiRegion, message) => {
  expect(() => make({ multiRegion }, 'us-east-1')).toThrow(message);
});

test('a multi-Region table in a stack without a Region is refused', () => {
  expect(() => make({ multiRegion: { replicas: ['us-east-2', 'us-west-2'] } })).toThrow('needs a stack with a Region');
});

test.each([
  ['timeToLiveAttribute', 'must not have a TTL'],
  ['replicas', 'must not be an eventually consistent global table'],
  ['billing', 'Known properties: tableName, multiRegion'],
])('the property `%s` is refused when the types are bypassed', (name, message) => {
  expect(() => make({ [name]: 'x' } as LeaseTableProps)).toThrow(message);
});

test('`expireLocks` enables the TTL, except on a strongly consistent global table, which supports none', () => {
  expect(tableOf(make({ expireLocks: true }).stack)).toMatchObject({
    Properties: { TimeToLiveSpecification: { AttributeName: 'expiresAt', Enabled: true } },
  });
  const multiRegion = { replicas: ['eu-west-2', 'eu-west-3'] };
  expect(() => tableOf(make({ expireLocks: true, multiRegion }, 'eu-west-1').stack)).toThrow('does not support a TTL');
});

test('a TTL or an eventually consistent replica added through an escape hatch is refused at synthesis', () => {
  const ttl = make();
  (ttl.table.table.node.defaultChild as CfnGlobalTable).timeToLiveSpecification = {
    enabled: true,
    attributeName: 'ttl',
  };
  expect(() => tableOf(ttl.stack)).toThrow('must not have a TTL');
  const overridden = make();
  (overridden.table.table.node.defaultChild as CfnGlobalTable).addPropertyOverride('TimeToLiveSpecification', {
    Enabled: true,
    AttributeName: 'ttl',
  });
  expect(() => tableOf(overridden.stack)).toThrow('must not have a TTL');
  const ordinary = make({}, 'us-east-1');
  ordinary.table.table.addReplica({ region: 'us-west-2' });
  expect(() => tableOf(ordinary.stack)).toThrow('must not be an eventually consistent global table');
});

test('an existing table gets the same grants as a new one, in all of its Regions', () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const table = LeaseTable.fromTable(stack, 'Leases', TableV2.fromTableName(stack, 'Old', 'old'), {
    multiRegion: { replicas: ['eu-west-2', 'eu-west-3'] },
  });
  table.grantRevoke(person(stack), 'billing');
  expect([table.tableName, table.multiRegion, table.tableStreamArn]).toEqual(['old', true, undefined]);
  const arn = (region: string) => `arn:<AWS::Partition>:dynamodb:${region}:123456789012:table/old`;
  expect(new Synthesised(stack).permissions().Person).toEqual([
    `dynamodb:GetItem, dynamodb:UpdateItem on ${['eu-west-1', 'eu-west-2', 'eu-west-3'].map(arn).join(', ')} if ` +
      '{"ForAllValues:StringEquals":{"dynamodb:LeadingKeys":["election#billing"]}}',
  ]);
});

test.each([
  ['a TTL', (stack: Stack) => new TableV2(stack, 'T', { ...KEY, timeToLiveAttribute: 'ttl' }), 'must not have a TTL'],
  [
    'a TTL on the older Table construct',
    (stack: Stack) => new Table(stack, 'T', { ...KEY, timeToLiveAttribute: 'ttl' }),
    'must not have a TTL',
  ],
  [
    'eventually consistent replicas',
    (stack: Stack) => new TableV2(stack, 'T', { ...KEY, replicas: [{ region: 'us-west-2' }] }),
    'must not be an eventually consistent global table',
  ],
  [
    'replicas on the older Table construct',
    (stack: Stack) => new Table(stack, 'T', { ...KEY, replicationRegions: ['us-west-2'] }),
    'must not be an eventually consistent global table',
  ],
  [
    'another key schema',
    (stack: Stack) => new TableV2(stack, 'T', { partitionKey: KEY.partitionKey }),
    'this one has pk HASH S.',
  ],
])('an existing table of this app with %s is refused at synthesis', (_, table, message) => {
  const stack = makeStack({ region: 'us-east-1' });
  LeaseTable.fromTable(stack, 'Leases', table(stack));
  expect(() => new Synthesised(stack)).toThrow(message);
});

test('`multiRegion` must be passed if and only if an existing table is strongly consistent across Regions', () => {
  const silent = makeStack({ region: 'us-east-1' });
  const strong = new LeaseTable(silent, 'Strong', { multiRegion: { replicas: ['us-east-2', 'us-west-2'] } });
  LeaseTable.fromTable(silent, 'Leases', strong.table);
  expect(() => new Synthesised(silent)).toThrow('so pass `multiRegion`');
  const boast = makeStack({ region: 'us-east-1' });
  LeaseTable.fromTable(boast, 'Leases', new Table(boast, 'T', KEY), { multiRegion: { replicas: ['us-east-2'] } });
  expect(() => new Synthesised(boast)).toThrow('not strongly consistent across Regions');
  const none = makeStack();
  expect(() =>
    LeaseTable.fromTable(none, 'Leases', new TableV2(none, 'T', KEY), { multiRegion: { replicas: [] } }),
  ).toThrow("must name the table's other Regions, but is []");
});
