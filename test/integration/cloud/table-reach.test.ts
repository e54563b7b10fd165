/** Synthesis refuses a table that its users would not find, and one that is replicated with eventual consistency. */
import { type App, CfnParameter, Stack } from 'aws-cdk-lib';
import * as dynamodb from 'aws-cdk-lib/aws-dynamodb';
import { FargateTaskDefinition } from 'aws-cdk-lib/aws-ecs';
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam';
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda';
import { describe, expect, test } from 'vitest';
import * as cloud from '../../../lib/cloud/index.js';
import { makeStack } from './template.js';

const { Table, TableV2 } = dynamodb;
const [OWN, OTHER] = ['123456789012', '222222222222'];
const region = 'eu-west-1';
const work = { entry: 'examples/scheduled-job/report.ts' };
const arnOf = (account: string, region: string) => `arn:aws:dynamodb:${region}:${account}:table/leases`;
const leasesOn = (stack: Stack, table: dynamodb.ITable) => cloud.LeaseTable.fromTable(stack, 'Leases', table);
const errorsOf = (stack: Stack, about: RegExp): string[] =>
  stack.node
    .findAll()
    .flatMap(({ node }) => node.validate())
    .filter((error) => about.test(error));
const functionIn = (stack: Stack) =>
  new LambdaFunction(stack, 'Own', { runtime: Runtime.NODEJS_26_X, handler: 'index.run', code: Code.fromInline('//') });
const joined = (stack: Stack, table: cloud.ILeaseTable) =>
  cloud.ServerlessElection.fromAttributes(stack, 'Joined', { election: 'billing', table });

describe('a table elsewhere', () => {
  const OUT_OF_REACH = /table-out-of-reach/;
  const job = (stack: Stack, table: cloud.ILeaseTable) =>
    new cloud.ScheduledJob(stack, 'Job', { job: 'report', schedule: '@daily', work, table });

  const USERS: [string, (stack: Stack, table: dynamodb.ITable) => unknown][] = [
    ['a job', (stack, table) => job(stack, leasesOn(stack, table))],
    [
      'a lease API',
      (stack, table) => new cloud.LeaseApi(stack, 'Api', { elections: ['billing'], table: leasesOn(stack, table) }),
    ],
    [
      'a cluster',
      (stack, table) => new cloud.TenureCluster(stack, 'Shop', { cluster: 'shop', table: leasesOn(stack, table) }),
    ],
    [
      'a worker',
      (stack, workTable) =>
        new cloud.TenureCluster(stack, 'Shop', { cluster: 'shop', workTable })
          .addPool('mail')
          .addLambdaWorker({ work }),
    ],
    [
      'a connected task',
      (stack, table) => joined(stack, leasesOn(stack, table)).connect(new FargateTaskDefinition(stack, 'Task')),
    ],
    [
      'a gateway',
      (stack, table) =>
        new cloud.Cell(stack, 'Cell', { cell: 'main', table }).addSidecar(new FargateTaskDefinition(stack, 'Task')),
    ],
  ];

  test.each(USERS)('is not assumed if the app defines the table of %s', (_, use) => {
    const { STRING: type } = dynamodb.AttributeType;
    const key = { partitionKey: { name: 'pk', type }, sortKey: { name: 'sk', type } };
    const stream = dynamodb.StreamViewType.NEW_AND_OLD_IMAGES;
    const [older, newer] = [makeStack({ region }), makeStack({ region })];
    use(older, new Table(older, 'Table', { ...key, stream }));
    use(newer, new TableV2(newer, 'Table', { ...key, dynamoStream: stream }));
    expect([older, newer].flatMap((stack) => errorsOf(stack, OUT_OF_REACH))).toEqual([]);
  });

  test.each(USERS)('is refused for %s', (_, use) => {
    const stack = makeStack({ region });
    use(stack, Table.fromTableArn(stack, 'Table', arnOf(OTHER, region)));
    expect(errorsOf(stack, OUT_OF_REACH)).toEqual([expect.stringContaining(`this table is in ${OTHER}`)]);
  });

  test('in another Region is refused, unless it has a replica in this one', () => {
    const errors = [
      ['us-east-2', 'us-west-2'],
      ['us-east-2', region],
    ].map((replicas) => {
      const stack = makeStack({ region });
      const table = TableV2.fromTableArn(stack, 'Table', arnOf(OWN, 'us-east-1'));
      job(stack, cloud.LeaseTable.fromTable(stack, 'Leases', table, { multiRegion: { replicas } }));
      return errorsOf(stack, OUT_OF_REACH);
    });
    expect(errors).toEqual([[expect.stringContaining('this table is in us-east-1, us-east-2, us-west-2')], []]);
  });

  test.each<[string, string | undefined, (stack: Stack) => dynamodb.ITable]>([
    ['a name', region, (stack) => TableV2.fromTableName(stack, 'Table', 'leases')],
    ['an ARN of this account', region, (stack) => TableV2.fromTableArn(stack, 'Table', arnOf(OWN, region))],
    ['a token', region, (stack) => TableV2.fromTableArn(stack, 'Table', new CfnParameter(stack, 'Arn').valueAsString)],
    ['a stack without an env', undefined, (stack) => TableV2.fromTableArn(stack, 'Table', arnOf(OTHER, region))],
  ])('is not assumed for %s', (_, region, imported) => {
    const stack = makeStack(region === undefined ? {} : { region });
    job(stack, leasesOn(stack, imported(stack)));
    expect(errorsOf(stack, /./)).toEqual([]);
  });

  test('can be granted to a role, and used by a function that has its ARN', () => {
    const stack = makeStack({ region });
    const table = leasesOn(stack, TableV2.fromTableArn(stack, 'Table', arnOf(OTHER, region)));
    const election = joined(stack, table);
    election.connect(new Role(stack, 'Role', { assumedBy: new AccountRootPrincipal() }));
    const own = functionIn(stack);
    election.connect(own);
    own.addEnvironment('TENURE_TABLE', table.tableArn);
    expect(errorsOf(stack, /./)).toEqual([]);
  });
});

describe.each<[string, (stack: Stack, table: dynamodb.ITable) => unknown]>([
  ['a lease table', leasesOn],
  ["a cell's table", (stack, table) => new cloud.Cell(stack, 'Cell', { cell: 'main', table })],
])('%s', (_, use) => {
  const REPLICATED = /eventually consistent global table/;
  const type = dynamodb.AttributeType.STRING;
  const key = { partitionKey: { name: 'pk', type }, sortKey: { name: 'sk', type } };
  const common = {
    tableName: 'leases',
    globalTableSettingsReplicationMode: dynamodb.GlobalTableSettingsReplicationMode.ALL,
  };
  const source = (stack: Stack) => new TableV2(stack, 'Table', { ...key, ...common });
  const recovery = (stack: Stack) =>
    new Stack(stack.node.root as App, 'Recovery', { env: { account: OTHER, region: 'eu-central-1' } });
  const replicate = (stack: Stack, replicaSourceTable: dynamodb.ITableV2) =>
    new dynamodb.TableV2MultiAccountReplica(stack, 'Copy', { ...common, replicaSourceTable });

  test.each<[string, (stack: Stack) => dynamodb.ITable]>([
    ['of the older construct', (stack) => new Table(stack, 'Table', { ...key, replicationRegions: ['eu-central-1'] })],
    [
      'in another app',
      (stack) => {
        const table = source(stack);
        table.grants.multiAccountReplicationTo(arnOf(OTHER, 'eu-central-1'));
        return table;
      },
    ],
    [
      'of an imported source',
      (stack) => {
        const other = recovery(stack);
        replicate(other, TableV2.fromTableArn(other, 'Source', arnOf(OWN, region)));
        return TableV2.fromTableName(stack, 'Table', 'leases');
      },
    ],
    ['as the table', (stack) => replicate(stack, source(recovery(stack)))],
  ])('with a replica %s is refused', (_, define) => {
    const stack = makeStack({ region });
    use(stack, define(stack));
    expect(errorsOf(stack, REPLICATED)).toHaveLength(1);
  });

  test('passes beside another table that has a replica, and with a grant to another account', () => {
    const stack = makeStack({ region });
    replicate(recovery(stack), source(stack));
    const table = new TableV2(stack, 'Own', key);
    table.grantReadWriteData(Role.fromRoleArn(stack, 'Role', `arn:aws:iam::${OTHER}:role/service`));
    use(stack, table);
    expect(errorsOf(stack, /./)).toEqual([]);
  });
});
