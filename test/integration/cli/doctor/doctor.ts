/** Runs `tenure doctor` through the proxy with DynamoDB's rules, on tables of the test's own. */
import { randomBytes, randomInt } from 'node:crypto';
import { CreateTableCommand, paginateScan } from '@aws-sdk/client-dynamodb';
import { test as base, inject } from 'vitest';
import type { Report } from '../../../../lib/cli/commands/doctor/report.js';
import { policyOf, statementsOf } from '../../../../lib/cli/commands/operations/print/template.js';
import { createTable } from '../../../../lib/dynamo/table.js';
import { engineClient } from '../../../../lib/local/engine/engine.js';
import { TABLES, type TableKind, tableSchema } from '../../../../lib/names/tables.js';
import { createWorkTable } from '../../../../lib/tasks/workforce/store/work-table.js';
import { answers, type Defect, describedAs, startDefectiveEndpoint } from '../../../support/dynamo-rules/defects.js';
import { type PolicyStatement, tableArn } from '../../../support/dynamo-rules/policy.js';
import { type RuledRequest, type RulesOptions, startRulesProxy } from '../../../support/dynamo-rules/proxy.js';
import { optional } from '../../../support/required-faults.js';
import { tenure } from '../in-process.js';

const seed = Number(process.env.TENURE_SEED ?? randomInt(2 ** 31));
console.log(`The seed of the latencies is ${seed}.`);

/** The settings that local engines lack. */
const AS_ON_AWS = [
  describedAs(() => ({ DeletionProtectionEnabled: true })),
  answers('DescribeContinuousBackups', {
    ContinuousBackupsDescription: { PointInTimeRecoveryDescription: { PointInTimeRecoveryStatus: 'ENABLED' } },
  }),
];

/** An administrator, on a table with the resource policy that Tenure prints. */
const ADMINISTRATOR = [{ Effect: 'Allow', Action: '*', Resource: '*' }, ...TABLES.elections.resourcePolicy];

export interface Conditions extends Pick<RulesOptions, 'policy' | 'provisioned'> {
  readonly defects?: readonly Defect[];
}

export class Account {
  readonly client: ReturnType<typeof engineClient>;
  readonly table = `doctor-${randomBytes(6).toString('hex')}`;
  readonly tasksTable = `${this.table}-work`;
  readonly requests: RuledRequest[] = [];
  readonly cleanups: (() => unknown)[] = [];

  constructor(readonly engine = inject('engines').main.endpoint) {
    this.client = engineClient(engine);
  }

  /** The stream is only described, because a real one slows DynamoDB Local for all later tests. */
  async createTables({ tasks = false } = {}): Promise<void> {
    await createTable({ client: this.client, tableName: this.table, stream: false });
    if (tasks) await createWorkTable({ client: this.client, tableName: this.tasksTable });
  }

  async createOther(TableName: string, kind: TableKind, settings: object = {}): Promise<void> {
    await this.client.send(new CreateTableCommand({ TableName, ...tableSchema(TABLES[kind]), ...settings }));
  }

  /** Exactly the policy that `tenure table print --grant` prints. */
  printedPolicy(kind: TableKind, ...grants: string[]): PolicyStatement[] {
    const arnOf = (table: TableKind, suffix: string) =>
      tableArn(table === 'tasks' ? this.tasksTable : this.table) + suffix;
    return grants.flatMap((grant) => statementsOf(policyOf(grant, kind), arnOf));
  }

  async endpoint({ defects = [], policy = ADMINISTRATOR, provisioned }: Conditions = {}): Promise<string> {
    const stream = { StreamEnabled: true, StreamViewType: 'NEW_AND_OLD_IMAGES' };
    const streamed = describedAs(() => ({ StreamSpecification: stream }));
    const settings = [streamed, ...AS_ON_AWS].map(optional);
    const defective = await startDefectiveEndpoint(this.engine, [...defects, ...settings]);
    const onRequest = (request: RuledRequest) => void this.requests.push(request);
    const proxy = await startRulesProxy({ target: defective.endpoint, seed, policy, provisioned, onRequest });
    this.cleanups.push(proxy.stop, defective.stop);
    return proxy.endpoint;
  }

  /** The lease is so long that no stall of the machine makes the latency a finding. */
  async run(args: readonly string[], conditions?: Conditions) {
    const endpoint = await this.endpoint(conditions);
    return tenure('doctor', '--table', this.table, '--endpoint', endpoint, '--lease', '15m', ...args);
  }

  async doctor(args: readonly string[], conditions?: Conditions) {
    const { code, out, err } = await this.run(['--json', ...args], conditions);
    if (err !== '') throw new Error(err);
    return { code, ...summaryOf(JSON.parse(out)) };
  }

  async items(TableName = this.table) {
    const items = [];
    for await (const page of paginateScan({ client: this.client }, { TableName, ConsistentRead: true }))
      items.push(...page.Items!);
    return items;
  }
}

export const summaryOf = (report: Report) => ({
  report,
  /** The status of each check that did not pass. */
  findings: Object.fromEntries(report.checks.filter(({ status }) => status !== 'passed').map((c) => [c.id, c.status])),
  found: (id: string) => report.checks.findLast((check) => check.id === id)?.found,
});

export const test = base.extend<{ account: Account }>({
  // biome-ignore lint/correctness/noEmptyPattern: Vitest reads a fixture's dependencies from this pattern
  account: async ({}, use) => {
    const account = new Account();
    await use(account);
    for (const cleanup of account.cleanups.reverse()) await cleanup();
    account.client.destroy();
  },
});
