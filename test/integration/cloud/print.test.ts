/** `tenure table print`: both formats are read back with real parsers, and must equal what the constructs create. */
import { parse as parseHcl } from '@cdktf/hcl2json';
import { type IGrantable, Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { beforeAll, describe, expect, test } from 'vitest';
import { parse as parseYaml } from 'yaml';
import { Cell, LeaseTable, OnceAlarms, TenureCluster } from '../../../lib/cloud/index.js';
import { CELL_ROLES, CLUSTER_ROLES, ELECTION_ROLES, LOCK_ROLES, POOL_ROLES } from '../../../lib/names/access.js';
import { tenure } from '../cli/in-process.js';
import { makeStack, type Statement, Synthesised } from './template.js';

interface Parts {
  readonly leases: LeaseTable;
  readonly cluster: TenureCluster;
  readonly cell: Cell;
}

type Kind = keyof typeof KINDS;

/** Each kind of table: its flags, and its names in the constructs and in the printed template. */
const KINDS = {
  elections: { flags: ['--table', 'leases'], path: 'Leases/Table', id: 'ElectionsTable' },
  tasks: { flags: ['--tasks', '--table', 'work', '--elections-table', 'leases'], path: 'Shop/Work', id: 'TasksTable' },
  cells: { flags: ['--cells', '--table', 'cells'], path: 'Cell/Table', id: 'CellsTable' },
};

/** Each `--grant`, and the constructs' grant that it must equal. */
const GRANTS: [string, Kind, (parts: Parts, to: IGrantable) => unknown][] = [
  ['candidate', 'elections', ({ leases }, to) => leases.grantCandidate(to)],
  ['candidate=billing', 'elections', ({ leases }, to) => leases.grantCandidate(to, 'billing')],
  ['observer=billing', 'elections', ({ leases }, to) => leases.grantObserve(to, 'billing')],
  ['observer', 'elections', ({ leases }, to) => leases.grantObserve(to)],
  ['operator', 'elections', ({ leases }, to) => leases.grantRevoke(to)],
  ['operator=billing', 'elections', ({ leases }, to) => leases.grantRevoke(to, 'billing')],
  ['roster=billing', 'elections', ({ leases }, to) => leases.grantRoster(to, 'billing')],
  ['roster-reader=billing', 'elections', ({ leases }, to) => leases.grantReadRoster(to, 'billing')],
  ['lock=orders', 'elections', ({ leases }, to) => leases.grantLock(to, 'orders')],
  [
    'once-lister',
    'elections',
    ({ leases }, to) => {
      const table = LeaseTable.fromTable(leases, 'Indexed', leases.table);
      return new OnceAlarms(leases, 'Alarms', { name: 'orders', table }).grantList(to);
    },
  ],
  ['member=shop', 'elections', ({ cluster }, to) => cluster.grantMember(to)],
  ['cluster-observer=shop', 'elections', ({ cluster }, to) => cluster.grantObserve(to)],
  ['worker=shop/sums', 'tasks', ({ cluster }, to) => cluster.pools[0]!.grantWork(to)],
  ['submitter=shop/sums', 'tasks', ({ cluster }, to) => cluster.pools[0]!.grantSubmit(to)],
  ['pool-observer=shop/sums', 'tasks', ({ cluster }, to) => cluster.pools[0]!.grantObserve(to)],
  ['pool-operator=shop/sums', 'tasks', ({ cluster }, to) => cluster.pools[0]!.grantOperate(to)],
  ['gateway=main', 'cells', ({ cell }, to) => cell.grantGateway(to)],
];

let constructs: Synthesised;

beforeAll(() => {
  const stack = makeStack();
  const leases = new LeaseTable(stack, 'Leases', { expireLocks: true });
  new LeaseTable(stack, 'Locks', { stream: false, expireLocks: true });
  const cluster = new TenureCluster(stack, 'Shop', { cluster: 'shop', table: leases, monitoring: false });
  cluster.addPool('sums');
  const cell = new Cell(stack, 'Cell', { cell: 'main', monitoring: false });
  for (const [at, [, , grant]] of GRANTS.entries()) {
    const assumedBy = new ServicePrincipal('ecs-tasks.amazonaws.com');
    grant({ leases, cluster, cell }, new Role(stack, `Role${at}`, { assumedBy }));
  }
  constructs = new Synthesised(stack);
});

async function print(...args: string[]): Promise<string> {
  const { code, out, err } = await tenure('table', 'print', ...args);
  expect({ code, err }).toEqual({ code: 0, err: '' });
  return out;
}

/** CloudFormation reads YAML 1.1. */
const cloudFormation = async (...args: string[]) => parseYaml(await print(...args), { version: '1.1' });
const terraform = async (...args: string[]) =>
  (await parseHcl('tenure.tf', await print('--format', 'terraform', ...args))).resource;

/** The argument of `jsonencode()`, which the parser returns as source text. */
async function encoded(expression: string): Promise<{ Statement: Statement[] }> {
  const [, source] = /^\$\{jsonencode\((.*)\)\}$/s.exec(expression)!;
  return (await parseHcl('policy.tf', `policy = ${source}`)).policy;
}

/** Each way to write the ARN of a table. */
const ARNS: Record<Kind, RegExp> = {
  elections:
    /^(Leases\/Table\.Arn|ElectionsTable\.Arn|\$\{ElectionsTable\.Arn\}|\$\{aws_dynamodb_table\.tenure_elections\.arn\}|arn:\$\{AWS::Partition\}:dynamodb:\$\{AWS::Region\}:\$\{AWS::AccountId\}:table\/leases|\$\{split\("\/", aws_dynamodb_table\.tenure_tasks\.arn\)\[0\]\}\/leases)/,
  tasks: /^(Shop\/Work\.Arn|TasksTable\.Arn|\$\{TasksTable\.Arn\}|\$\{aws_dynamodb_table\.tenure_tasks\.arn\})/,
  cells: /^(Cell\/Table\.Arn|CellsTable\.Arn|\$\{aws_dynamodb_table\.tenure_cells\.arn\})/,
};

/** A policy with its actions as lists, and with the kind of a table in place of its ARN. */
function normalised(policy: unknown): object {
  const { Statement, ...rest } = policy as { Statement: Statement[] };
  const statements = Statement.map(({ Action, Resource, ...others }) => {
    const arn = (Resource as Record<string, string>)['Fn::Sub'] ?? constructs.text(Resource);
    const table = Object.entries(ARNS).reduce((text, [kind, form]) => text.replace(form, kind), arn);
    return { ...others, Action: [Action].flat(), Resource: table };
  });
  return { ...rest, Statement: statements };
}

/** The parts of a table in a template that are compared by name. */
interface Table {
  readonly Properties: {
    readonly BillingMode: string;
    readonly AttributeDefinitions: { AttributeName: string; AttributeType: string }[];
    readonly KeySchema: { AttributeName: string }[];
    readonly GlobalSecondaryIndexes?: {
      IndexName: string;
      KeySchema: { AttributeName: string }[];
      Projection: { ProjectionType: string };
    }[];
    readonly StreamSpecification?: { StreamViewType: string };
    readonly TimeToLiveSpecification?: { AttributeName: string; Enabled: boolean };
    readonly Replicas: {
      DeletionProtectionEnabled: boolean;
      PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: boolean };
      ResourcePolicy?: { PolicyDocument: object };
    }[];
  };
}

/** A table without its name and metadata, and with its policy normalised. */
function comparable(resource: object): Table {
  const { Metadata, Properties, ...rest } = structuredClone(resource) as Table & { Metadata?: object };
  const { TableName, ...properties } = Properties as Table['Properties'] & { TableName?: string };
  const policy = properties.Replicas[0]!.ResourcePolicy;
  if (policy) policy.PolicyDocument = normalised(policy.PolicyDocument);
  return { ...rest, Properties: properties };
}

const LOCKS = { flags: ['--table', 'locks', '--no-stream'], path: 'Locks/Table', id: 'ElectionsTable' };

describe.each([
  ...Object.entries(KINDS).map(([kind, table]) => [kind, kind as Kind, table] as const),
  ['locks', 'elections', LOCKS] as const,
])('the %s table', (_, kind, { flags, path, id }) => {
  const name = flags[flags.indexOf('--table') + 1];

  test("in CloudFormation equals the construct's, as YAML and as JSON", async () => {
    const template = await cloudFormation(...flags);
    expect(template.Resources[id].Properties.TableName).toBe(name);
    expect(comparable(template.Resources[id])).toEqual(comparable(constructs.resources[path]!));
    expect(JSON.parse(await print('--json', ...flags))).toEqual(template);
  });

  test("in Terraform equals the construct's", async () => {
    const { Properties: made } = comparable(constructs.resources[path]!);
    const { DeletionProtectionEnabled, PointInTimeRecoverySpecification, ResourcePolicy } = made.Replicas[0]!;
    const key = ([hash, range]: { AttributeName: string }[]) => ({
      hash_key: hash!.AttributeName,
      range_key: range!.AttributeName,
    });
    const { StreamSpecification: stream, TimeToLiveSpecification: ttl } = made;
    const resources = await terraform(...flags);
    expect(resources.aws_dynamodb_table[`tenure_${kind}`]).toEqual([
      {
        ...{ name, billing_mode: made.BillingMode, ...key(made.KeySchema) },
        attribute: made.AttributeDefinitions.map((one) => ({ name: one.AttributeName, type: one.AttributeType })),
        global_secondary_index: made.GlobalSecondaryIndexes?.map(({ IndexName, KeySchema, Projection }) => ({
          ...{ name: IndexName, projection_type: Projection.ProjectionType, ...key(KeySchema) },
        })),
        ...(stream && { stream_enabled: true, stream_view_type: stream.StreamViewType }),
        ttl: ttl && [{ attribute_name: ttl.AttributeName, enabled: ttl.Enabled }],
        deletion_protection_enabled: DeletionProtectionEnabled,
        point_in_time_recovery: [{ enabled: PointInTimeRecoverySpecification.PointInTimeRecoveryEnabled }],
        lifecycle: [{ prevent_destroy: true }],
      },
    ]);
    const [protection] = resources.aws_dynamodb_resource_policy?.[`tenure_${kind}`] ?? [];
    expect(protection && normalised(await encoded(protection.policy))).toEqual(ResourcePolicy?.PolicyDocument);
    if (protection) expect(protection.resource_arn).toMatch(ARNS[kind]);
  });
});

test.each(GRANTS.map(([grant, kind], at) => [grant, kind, at] as const))(
  "the policy of --grant %s equals the constructs' grant, in both formats",
  async (grant, kind, at) => {
    const expected = normalised(constructs.resources[`Role${at}/DefaultPolicy`]!.Properties.PolicyDocument);
    const args = [...KINDS[kind].flags, '--grant', grant];
    const { [KINDS[kind].id]: _, ...managed } = (await cloudFormation(...args)).Resources;
    const documents = Object.values<{ Properties: { PolicyDocument: object } }>(managed);
    expect(documents.map(({ Properties }) => normalised(Properties.PolicyDocument))).toEqual([expected]);
    const policies = Object.values<{ policy: string }[]>((await terraform(...args)).aws_iam_policy).flat();
    expect(await Promise.all(policies.map(async ({ policy }) => normalised(await encoded(policy))))).toEqual([
      expected,
    ]);
  },
);

test('every role is compared', () => {
  const roles = Object.keys({ ...ELECTION_ROLES, ...LOCK_ROLES, ...CLUSTER_ROLES, ...POOL_ROLES, ...CELL_ROLES });
  expect([...new Set(GRANTS.map(([grant]) => grant.split('=')[0]))]).toEqual(roles);
});

test.each(['123', 'off', 'null', 'True', '1e3', '0x1f', '2030-01-01', '---', '.inf', '1_000'])(
  'a table named %s keeps its name',
  async (name) => {
    expect((await cloudFormation(`--table=${name}`)).Resources.ElectionsTable.Properties.TableName).toBe(name);
    expect((await terraform(`--table=${name}`)).aws_dynamodb_table.tenure_elections[0].name).toBe(name);
  },
);

test.each([
  [[], 'roster', ['a-b', 'a.b', 'a_b', 'aB', 'A-b', 'ab', 'a--b', 'a1', 'a-1', '1', '.', '-', 'reader']],
  [['--tasks'], 'worker', ['a/b-c', 'a-b/c', 'a.b/c', 'a/b', 'A/b']],
])('similar names get valid and distinct identifiers: %j', async (flags, role, names) => {
  const args = [...flags, ...[...names, names[0]].flatMap((name) => ['--grant', `${role}=${name}`])];
  const { Resources, Outputs } = await cloudFormation(...args);
  for (const section of [Resources, Outputs]) {
    expect(Object.keys(section).filter((id) => /^[A-Za-z0-9]+$/.test(id))).toHaveLength(names.length + 1);
  }
  const ids = Object.keys((await terraform(...args)).aws_iam_policy);
  expect(ids.filter((id) => /^[a-z][a-z0-9_]*$/.test(id))).toHaveLength(names.length);
});

test('an elections table in another account is named by its ARN', async () => {
  const arn = 'arn:aws:dynamodb:eu-west-1:111122223333:table/shared';
  const args = ['--tasks', '--elections-table', arn, '--grant', 'submitter=shop/sums'];
  const { PolicyDocument } = (await cloudFormation(...args)).Resources.SubmitterPolicyForShopSums.Properties;
  expect(PolicyDocument.Statement[0].Resource).toBe(arn);
  const [{ policy }] = (await terraform(...args)).aws_iam_policy.tenure_submitter_policy_for_shop_sums;
  expect((await encoded(policy)).Statement[0]!.Resource).toBe(arn);
});

test.each([
  [['--grant', 'leader'], 'The roles: candidate, observer'],
  [['--grant', 'toString'], 'The roles: candidate, observer'],
  [['--grant', 'candidate='], 'must be 1 to 64 letters'],
  [['--grant', 'candidate=bill*'], 'must be 1 to 64 letters'],
  [['--grant', `candidate=\${AWS::Region}`], 'must be 1 to 64 letters'],
  [['--grant', 'lock=orders*'], 'must be 1 to 48 letters'],
  [['--tasks', '--grant', 'worker=shop'], 'a cluster and a pool, as in shop/sums'],
  [['--grant', 'gateway'], 'Print it separately, with --cells'],
  [['--tasks', '--grant', 'candidate'], 'Print it separately, without --tasks'],
  [['--tasks', '--cells'], 'cannot be combined'],
  [['--tasks', '--table', 'one', '--elections-table', 'one'], 'cannot share the table one'],
  [['--tasks', '--elections-table', 'a"b'], '--elections-table must be the name of a table'],
  [['--format', 'pulumi'], 'cloudformation, terraform'],
])('%j is refused, and nothing is printed', async (args, message) => {
  expect(await tenure('table', 'print', ...args)).toEqual({ code: 2, out: '', err: expect.stringContaining(message) });
});
