/** An engine of its own with the default tables, which a role reaches through a proxy that enforces its policy. */
import { CreateTableCommand, type DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { expect } from 'vitest';
import { createTable, Election, type ElectionOptions } from '../../../lib/index.js';
import { engineClient, engineEnv, launchEngine } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { TABLES as DEFINITIONS } from '../../../lib/names/tables.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../lib/tasks/workforce/index.js';
import { built, stallFreeEnv } from '../../support/built.js';
import { type PolicyStatement, tableArn } from '../../support/dynamo-rules/policy.js';
import { type RuledRequest, startRulesProxy } from '../../support/dynamo-rules/proxy.js';
import { untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { type CliResult, tenure } from '../cli/in-process.js';
import { TABLES } from './page.js';

/** The elections table's resource policy, which denies what would delete a record. */
const TABLE_POLICY: PolicyStatement[] = DEFINITIONS.elections.resourcePolicy.map((statement) => ({
  ...statement,
  Resource: tableArn(TABLES.elections),
}));

export class Account implements AsyncDisposable {
  /** The role's requests so far. */
  readonly requests: RuledRequest[] = [];
  /** The administrator's endpoint and client, for which everything is allowed. */
  engine!: string;
  client!: DynamoDBClient;
  /** The role's endpoint. */
  endpoint!: string;
  readonly #cleanUps: (() => unknown)[] = [];
  readonly #programs: Subprocess[] = [];

  static async open(policy: readonly PolicyStatement[]): Promise<Account> {
    const account = new Account();
    const engine = await launchEngine({ prefer: 'dynoxide' });
    const proxy = await startRulesProxy({
      target: engine.endpoint,
      seed: 1,
      policy: [...policy, ...TABLE_POLICY],
      onRequest: (request) => account.requests.push(request),
    });
    const client = engineClient(engine.endpoint);
    Object.assign(account, { engine: engine.endpoint, client, endpoint: proxy.endpoint });
    account.afterwards(() => engine.stop());
    account.afterwards(() => proxy.stop());
    await createTable({ client, tableName: TABLES.elections, onceIndex: true });
    await createTable({ client, tableName: TABLES.cells, stream: false });
    await createWorkTable({ client, tableName: TABLES.tasks });
    await client.send(
      new CreateTableCommand({
        TableName: TABLES.own,
        KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
        AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
        BillingMode: 'PAY_PER_REQUEST',
      }),
    );
    return account;
  }

  afterwards(cleanUp: () => unknown): void {
    this.#cleanUps.unshift(cleanUp);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.end()));
    for (const cleanUp of this.#cleanUps) await cleanUp();
  }

  /**
   * Each denied request, as its actions and keys. It omits those that may be denied by design: the doctor's probes, and
   * the search for a cell in the elections table.
   */
  get denied(): string[] {
    return this.requests
      .filter(({ outcome, accesses }) => outcome === 'denied' && !accesses[0]!.item.sk?.S?.startsWith('doctor#'))
      .map(({ accesses }) =>
        accesses.map(({ action, tableName, item }) => `${action} ${tableName} ${item.pk?.S}`).join(),
      )
      .filter((request) => request !== `dynamodb:GetItem ${TABLES.elections} cell#shop`);
  }

  /** Runs the scenario, and fails at the first denied request, which a program may retry for ever. */
  async expectAllowed(scenario: () => Promise<unknown>): Promise<void> {
    let isOver = false;
    const running = scenario().finally(() => {
      isOver = true;
    });
    running.catch(() => {});
    await until('the end of the scenario', () => isOver || this.denied.length > 0);
    expect(this.denied).toEqual([]);
    await running;
  }

  /** Waits until the engine has carried out a request of the role for this action, on a key that starts like this. */
  async sent(action: string, key = ''): Promise<void> {
    const matches = ({ outcome, accesses }: RuledRequest) =>
      outcome === 'done' &&
      accesses.some((one) => one.action.endsWith(action) && JSON.stringify(one.item).includes(key && `"${key}`));
    await until(`${action} ${key}`, () => this.requests.some(matches));
  }

  /** The environment of the role's programs. */
  get env(): Record<string, string> {
    const tables = { TENURE_TABLE: TABLES.elections, WORK_TABLE: TABLES.own, LEADERS_TABLE: TABLES.own };
    return { ...engineEnv(this.endpoint), ...tables };
  }

  /** Runs a command as the role, in this process, and expects it to succeed. */
  async run(line: string): Promise<CliResult> {
    const result = await tenure(...line.split(' '), '--endpoint', this.endpoint);
    expect(result.code, result.err).toBe(0);
    return result;
  }

  /** Starts a program as the role. @param source its path from the root */
  start(source: string, args: readonly string[] = [], env: Record<string, string> = {}): Subprocess {
    // `run`, `once run` and `work` hand their deadlines to a process that is on the real clock.
    const clock = /^(run|once run|work) /.test(args.join(' ')) ? {} : stallFreeEnv(this.engine);
    const program = new Subprocess(process.execPath, [built(source), ...args], {
      env: { ...process.env, ...this.env, ...clock, ...env },
      ...(args[1] === 'passwd' && { stdin: 'pipe' }),
    });
    this.#programs.push(program);
    return program;
  }

  /** Starts a candidate as the administrator. */
  candidate(id: string, options: Partial<ElectionOptions> = {}): Election {
    const { client } = this;
    const election = new Election({ name: 'billing', tableName: TABLES.elections, client, id, ...options });
    this.afterwards(() => election.close());
    void election.run(untilAborted);
    return election;
  }

  /** Opens a pool and its cluster as the administrator. */
  pool(clusterName = 'shop', name = 'sums'): { cluster: Cluster; pool: Workforce } {
    const cluster = new Cluster({ name: clusterName, tableName: TABLES.elections, client: this.client });
    const pool = new Workforce({ cluster, name, tableName: TABLES.tasks, lanes: 16 });
    this.afterwards(() => pool.close().then(() => cluster.close()));
    return { cluster, pool };
  }
}

/** Ends a program as a deployment does, so that the requests of its shutdown are checked too. */
export async function shutDown(program: Subprocess): Promise<void> {
  const { code, signal } = await program.end('SIGTERM');
  expect(signal ?? code, program.output).toBeOneOf([0, 143, 'SIGTERM']);
}
