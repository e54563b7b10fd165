/** The scheduled function under duplicate, overlapping, killed and frozen invocations. */

import { DynamoDBDocumentClient, GetCommand, PutCommand, ScanCommand } from '@aws-sdk/lib-dynamodb';
import { App } from 'aws-cdk-lib';
import { expect, type TestContext, test } from 'vitest';
import { StatementsStack } from '../../../examples/scheduled/stack.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built } from '../../support/built.js';
import { type SeenRequest, startProxy } from '../../support/fault-proxy.js';
import { latch } from '../../support/scene.js';
import { freshTable, type TestTable, workTableOf } from '../../support/table.js';
import { until } from '../../support/until.js';
import { checkedTemplate } from '../cloud/template.js';
import type { Answer } from './environment.js';

const TODAY = { time: '2026-11-21T06:00:00Z' };
const TOMORROW = { time: '2026-11-22T06:00:00Z' };
/** Both outlast a stall. The long one is for tests that wait for no expiry. */
const [LEASE_MS, LONG_LEASE_MS] = [15_000, 60_000];

class Environment {
  readonly child: Subprocess<Answer, { time: string }>;
  readonly #answers: Answer[] = [];

  constructor(endpoint: string, tableName: string, workTable: string, leaseMs: number) {
    this.child = new Subprocess(process.execPath, [built('test/integration/examples/environment.ts')], {
      output: 'show errors',
      onMessage: (answer) => this.#answers.push(answer),
      env: {
        ...process.env,
        ...engineEnv(endpoint),
        TENURE_ELECTION: 'statements',
        TENURE_TABLE: tableName,
        TENURE_CANDIDATE: 'statements',
        TENURE_LEASE_MS: `${leaseMs}`,
        WORK_TABLE: workTable,
      },
    });
  }

  async invoke(event: { time: string }): Promise<Answer> {
    const answered = this.#answers.length;
    this.child.send(event);
    // A paused process responds only after it is resumed.
    return until('an answer', () => this.#answers[answered]);
  }
}

/** The tables of one test, and its execution environments. */
class Stage {
  readonly #environments: Environment[] = [];

  private constructor(
    readonly table: TestTable,
    private readonly workTable: string,
    private readonly documents: DynamoDBDocumentClient,
  ) {}

  static async open({ onTestFinished }: TestContext): Promise<Stage> {
    const table = await freshTable();
    const stage = new Stage(table, await workTableOf(table), DynamoDBDocumentClient.from(table.client));
    onTestFinished(() => {
      for (const { child } of stage.#environments) child.kill('SIGKILL');
    });
    return stage;
  }

  start(leaseMs: number, endpoint = this.table.endpoint): Environment {
    const environment = new Environment(endpoint, this.table.tableName, this.workTable, leaseMs);
    this.#environments.push(environment);
    return environment;
  }

  async customers(count: number): Promise<string[]> {
    const ids = Array.from({ length: count }, (_, n) => `c${n}`);
    await this.documents.send(new PutCommand({ TableName: this.workTable, Item: { id: 'customers', ids } }));
    return ids;
  }

  async item(id: string) {
    const command = new GetCommand({ TableName: this.workTable, Key: { id }, ConsistentRead: true });
    return (await this.documents.send(command)).Item;
  }

  /** The number of statements for each customer. */
  async statements(): Promise<number[]> {
    const command = new ScanCommand({ TableName: this.workTable, ConsistentRead: true });
    const { Items = [] } = await this.documents.send(command);
    return Items.filter(({ id }) => id.startsWith('customer#')).map(({ statements }) => statements as number);
  }
}

test.concurrent('concurrent and repeated invocations produce one statement for each customer and day', async (context) => {
  const stage = await Stage.open(context);
  await stage.customers(20);
  const all = [1, 2, 3].map(() => stage.start(LONG_LEASE_MS));
  const answers = await Promise.all(all.map((environment) => environment.invoke(TODAY)));
  for (const { error } of answers.filter(({ result }) => result === undefined)) expect(error).toMatch(/does not lead/);
  expect(answers.filter(({ result }) => result?.ran)).toHaveLength(1);
  expect(answers.find(({ result }) => result?.ran)?.result).toMatchObject({ day: '2026-11-21', sent: 20 });

  const again = await all[0]!.invoke(TODAY);
  expect(again.result).toMatchObject({ ran: false, why: expect.stringContaining('it was done in term') });
  expect(await stage.statements()).toEqual(Array(20).fill(1));

  expect((await all[1]!.invoke(TOMORROW)).result).toMatchObject({ day: '2026-11-22', ran: true, sent: 20 });
  expect(await stage.statements()).toEqual(Array(20).fill(2));

  const yesterday = { time: '2026-11-20T06:00:00Z' };
  expect((await all[1]!.invoke(yesterday)).result, 'a late retry of an earlier day').toMatchObject({ sent: 20 });
});

test.concurrent.for(['SIGKILL', 'SIGSTOP'] as const)(
  '%s in the middle: another invocation finishes the day',
  async (signal, context) => {
    const stage = await Stage.open(context);
    const ids = await stage.customers(20);
    const proxy = await startProxy({ target: stage.table.endpoint });
    context.onTestFinished(() => proxy.stop());
    // Holds the first invocation in the middle of its work.
    const late = latch();
    const isSeventh = ({ body }: SeenRequest) => JSON.stringify(body).includes(`customer#${ids[6]}`);
    const held = proxy.next(isSeventh, { kind: 'hold', release: late.release });
    const [first, second] = [stage.start(LEASE_MS, proxy.endpoint), stage.start(LEASE_MS)];
    const answered = first.invoke(TODAY);
    answered.catch(() => {}); // a killed process never responds
    await held.happened;
    expect(await stage.item(`day#2026-11-21`)).toBeUndefined(); // the work is not finished
    first.child.kill(signal);

    let answer = await second.invoke(TODAY);
    expect(answer.error).toMatch(/statements leads term 1/); // its lease has not expired
    await until('the retry leads', async () => {
      answer = await second.invoke(TODAY);
      return answer.result?.ran;
    });
    expect(answer.result?.sent).toBe(ids.length - 6);
    expect(await stage.item('day#2026-11-21')).toMatchObject({ term: 2, sent: answer.result?.sent });

    if (signal === 'SIGSTOP') {
      late.open();
      first.child.kill('SIGCONT');
      expect((await answered).error).toBeDefined(); // the frozen invocation does not report success
    }
    expect(await stage.statements()).toEqual(Array(ids.length).fill(1));
  },
);

test('stack.ts lets only the schedule invoke the function, and retries failures', () => {
  const app = new App({ context: { 'aws:cdk:bundling-stacks': [] } });
  const env = { account: '123456789012', region: 'us-east-1' };
  const template = checkedTemplate(new StatementsStack(app, 'Statements', { env }));
  const schedules = Object.values(template.findResources('AWS::Scheduler::Schedule'));
  expect(schedules.map(({ Properties }) => Properties.ScheduleExpression)).toEqual(['cron(0 6 * * ? *)']);
  expect(JSON.parse(schedules[0]!.Properties.Target.Input)).toEqual({ time: '<aws.scheduler.scheduled-time>' });
  template.hasResourceProperties('AWS::Lambda::EventInvokeConfig', { MaximumRetryAttempts: 2 });
  template.hasResourceProperties('AWS::Lambda::Function', {
    Environment: { Variables: { TENURE_ELECTION: 'statements', TENURE_CANDIDATE: 'statements' } },
  });
});
