/** Runs the AWS examples: invokes the handlers, and synthesises the stacks. */

import { DynamoDBDocumentClient, GetCommand, PutCommand } from '@aws-sdk/lib-dynamodb';
import { App, Stack } from 'aws-cdk-lib';
import type { Template } from 'aws-cdk-lib/assertions';
import { AttributeType, StreamViewType, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import { ContainerImage, FargateTaskDefinition } from 'aws-cdk-lib/aws-ecs';
import { EventBus } from 'aws-cdk-lib/aws-events';
import { ManagedPolicy } from 'aws-cdk-lib/aws-iam';
import { Key } from 'aws-cdk-lib/aws-kms';
import { afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import {
  BillingStack,
  join,
  ownFunction,
  ownParts,
  reminders,
  several,
  tableOnly,
  threeRegions,
  withRules,
} from '../../../examples/cdk-app.js';
import { ServerlessElection } from '../../../lib/cloud/index.js';
import { Election } from '../../../lib/index.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { LEADERSHIP_EVENTS } from '../../../lib/names/leadership-events.js';
import { heartbeater } from '../../../lib/serverless/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable, type TestTable, workTableOf } from '../../support/table.js';
import { until } from '../../support/until.js';
import { checkedTemplate } from '../cloud/template.js';

ignoreStalls();

let table: TestTable;
let documents: DynamoDBDocumentClient;
let workTable: string;

beforeAll(async () => {
  table = await freshTable();
  documents = DynamoDBDocumentClient.from(table.client);
  workTable = await workTableOf(table);
});
afterEach(() => {
  vi.unstubAllEnvs();
});

/** The environment that `connect()` and the example's stack would set. */
function environment(election: string, more: Record<string, string> = {}): Record<string, string> {
  return {
    ...engineEnv(table.endpoint),
    TENURE_ELECTION: election,
    TENURE_TABLE: table.tableName,
    WORK_TABLE: workTable,
    LEADERS_TABLE: workTable,
    ...more,
  };
}

function within(env: Record<string, string>): void {
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
}

const item = async (id: string) =>
  (await documents.send(new GetCommand({ TableName: workTable, Key: { id }, ConsistentRead: true }))).Item;

function invocation(timeoutMs: number) {
  const end = performance.now() + timeoutMs;
  const getRemainingTimeInMillis = () => Math.max(0, Math.round(end - performance.now()));
  return { awsRequestId: crypto.randomUUID(), getRemainingTimeInMillis };
}

const TICK = { source: 'aws.events', 'detail-type': 'Scheduled Event', detail: {} };

describe('functions', () => {
  test('lambda.ts: one of two functions runs the handler, and the lease stays reserved for it', async () => {
    within(environment('reminders', { TENURE_CANDIDATE: 'remind-us-east-1' }));
    const { handler } = await import('../../../examples/lambda.js');
    const event = { customers: ['c1', 'c2'] };
    expect(await handler(event, invocation(20_000))).toEqual({ reminded: 2 });
    vi.stubEnv('TENURE_CANDIDATE', 'remind-eu-west-1');
    vi.resetModules();
    const other = await import('../../../examples/lambda.js');
    await expect(other.handler(event, invocation(20_000))).rejects.toThrow(/reserved for remind-us-east-1/);
    expect(await handler(event, invocation(20_000))).toEqual({ reminded: 2 });
    expect(await item('c1')).toMatchObject({ id: 'c1', reminders: 2, 'fence:reminders': 2 });
  });

  test('lambda.ts: an event that is retried after a later one reminds nobody twice, and a refusal is no repeat', async () => {
    within(environment('retries'));
    vi.resetModules();
    const { handler } = await import('../../../examples/lambda.js');
    const send = (awsRequestId: string, ...customers: string[]) =>
      handler({ customers }, { ...invocation(20_000), awsRequestId });
    await send('first', 'r1'); // as if it had failed before its second customer
    await send('second', 'r1');
    expect(await send('first', 'r1', 'r2')).toEqual({ reminded: 1 });
    expect([await item('r1'), await item('r2')]).toMatchObject([{ reminders: 2 }, { reminders: 1 }]);
    await documents.send(new PutCommand({ TableName: workTable, Item: { id: 'r3', 'fence:retries': 99 } }));
    await expect(send('third', 'r3')).rejects.toThrow();
  });

  test('heartbeater-work.ts: resumes its feed in each term, and counts each payment once', async () => {
    within(environment('billing'));
    const { lead } = await import('../../../examples/heartbeater-work.js');
    const election = new Election({
      name: 'billing',
      tableName: table.tableName,
      client: table.client,
      id: 'billing-a',
    });
    const handler = heartbeater(lead, { election, mode: 'always' });
    expect(await handler(TICK, invocation(5_000))).toEqual({ led: true, term: 1, reason: 'closed' });
    const cursor = async () => Number((await table.item('billing', 'fence'))?.checkpoint?.S);
    const first = await cursor();
    const other = new Election({ name: 'billing', tableName: table.tableName, client: table.client, id: 'billing-b' });
    const next = heartbeater(lead, { election: other, mode: 'always' }); // it waits a lease after a short term
    expect(await next(TICK, invocation(20_000))).toEqual({ led: true, term: 2, reason: 'closed' });
    expect(await cursor()).toBeGreaterThan(first);
    expect(await item('invoices')).toMatchObject({ leader: 'billing-b', charged: 100 * (await cursor()) });
    expect(await election.leader()).toMatchObject({ holder: undefined, reason: 'resigned' });
  });

  test('own-function.ts: a newer build takes over from the leader', async () => {
    const env = { TENURE_CANDIDATE: 'exports-own', TENURE_MODE: 'always', TENURE_LEASE_MS: '4000', BUILD: 'a1' };
    within(environment('exports', env));
    const older = await import('../../../examples/own-function.js');
    vi.stubEnv('BUILD', 'b2');
    vi.resetModules();
    const newer = await import('../../../examples/own-function.js');
    const first = older.handler(TICK, invocation(60_000));
    await until('the first leads', async () => (await item('invoices'))?.leader === 'exports-own');
    const second = newer.handler(TICK, invocation(6_000));
    expect(await first).toEqual({ led: true, term: 1, reason: 'yielded' });
    expect(await second).toEqual({ led: true, term: 2, reason: 'closed' });
  });

  test('event-consumer.ts: keeps the latest event despite reordering and duplicates', async () => {
    within(environment('any'));
    const { handler } = await import('../../../examples/event-consumer.js');
    const event = (type: string, term: number, beat: number, holder?: string) => ({
      'detail-type': type,
      detail: { election: 'consumed', term, beat, ...(holder && { holder }) },
    });
    const elected = event(LEADERSHIP_EVENTS.elected, 2, 0, 'b');
    expect(await handler(elected)).toBe('kept');
    expect(await handler(elected)).toBe('older');
    expect(await handler(event(LEADERSHIP_EVENTS.expired, 1, 7))).toBe('older');
    expect(await item('consumed')).toMatchObject({ term: 2, beat: 0, holder: 'b' });
    expect(await handler(event(LEADERSHIP_EVENTS.resigned, 2, 3))).toBe('kept');
    expect(await item('consumed')).toMatchObject({ term: 2, beat: 3, holder: null, change: 'Leader Resigned' });
  });
});

describe('stacks', () => {
  const app = () => new App({ context: { 'aws:cdk:bundling-stacks': [] } });
  const env = { account: '123456789012', region: 'us-east-1' };
  const stack = () => new Stack(app(), 'Mine', { env });
  const electionsOf = (template: Template) =>
    Object.values(template.findResources('AWS::Lambda::Function')).map(
      ({ Properties }) => Properties.Environment?.Variables,
    );

  test('cdk-app.ts: Lambda candidates, an ECS candidate and an event consumer', () => {
    const template = checkedTemplate(new BillingStack(app(), 'Billing', { env }));
    const candidates = electionsOf(template).map((variables) => variables?.TENURE_CANDIDATE);
    expect(candidates.filter(Boolean).sort()).toEqual(['billing-a', 'billing-b']);
    const [task] = Object.values(template.findResources('AWS::ECS::TaskDefinition'));
    const names = task!.Properties.ContainerDefinitions[0].Environment.map(({ Name }: { Name: string }) => Name);
    expect(names).toEqual(expect.arrayContaining(['TENURE_ELECTION', 'TENURE_TABLE', 'TENURE_NOTICE_QUEUE_URL']));
    expect(names).not.toContain('TENURE_CANDIDATE');
    const patterns = Object.values(template.findResources('AWS::Events::Rule')).map((r) => r.Properties.EventPattern);
    expect(patterns).toContainEqual({ source: ['tenure'], detail: { election: ['billing'] } });
    expect(patterns.filter((pattern) => pattern?.source?.[0] === 'aws.ecs')).toHaveLength(1); // crash release
  });

  test('cdk-app.ts: a function with its own trigger gets no tick', () => {
    const scope = stack();
    const work = new TableV2(scope, 'Work', { partitionKey: { name: 'id', type: AttributeType.STRING } });
    reminders(scope, work);
    const template = checkedTemplate(scope);
    expect(electionsOf(template)).toContainEqual(
      expect.objectContaining({ TENURE_ELECTION: 'reminders', TENURE_CANDIDATE: 'remind-us-east-1' }),
    );
    const schedules = Object.values(template.findResources('AWS::Scheduler::Schedule'));
    expect(schedules.map(({ Properties }) => Properties.ScheduleExpression)).toEqual(['rate(1 hour)']);
  });

  test('cdk-app.ts: a function of your own is a candidate', () => {
    const scope = stack();
    ownFunction(scope);
    const own = electionsOf(checkedTemplate(scope)).find((variables) => variables?.BUILD !== undefined);
    expect(own).toMatchObject({ TENURE_CANDIDATE: 'exports-own', TENURE_MODE: 'always', TENURE_ELECTION: 'exports' });
  });

  test('cdk-app.ts: a task from another app joins, and the app passes TenureRules', () => {
    const both = app();
    withRules(both);
    const [platform, team] = ['Platform', 'Team'].map((id) => new Stack(both, id, { env }));
    const billing = new ServerlessElection(platform!, 'Billing', { election: 'billing', crashRelease: true });
    const task = new FargateTaskDefinition(team!, 'Task');
    task.addContainer('billing', { image: ContainerImage.fromRegistry('billing') });
    join(team!, billing, task);
    const variables = JSON.stringify(both.synth().getStackByName('Team').template);
    expect(variables).toContain('TENURE_NOTICE_QUEUE_URL');
  });

  test('cdk-app.ts: servers get a table, its name and a grant, and no function', () => {
    const scope = stack();
    const task = new FargateTaskDefinition(scope, 'Task');
    task.addContainer('billing', { image: ContainerImage.fromRegistry('billing') });
    tableOnly(scope, task);
    const template = checkedTemplate(scope);
    template.resourceCountIs('AWS::DynamoDB::GlobalTable', 1);
    template.resourceCountIs('AWS::Lambda::Function', 0);
    expect(JSON.stringify(template.findResources('AWS::IAM::Policy'))).toContain('election#billing');
    expect(JSON.stringify(template.findResources('AWS::ECS::TaskDefinition'))).toContain('TENURE_TABLE');
  });

  test('cdk-app.ts: existing resources, several elections, three Regions', () => {
    const owned = stack();
    ownParts(owned, {
      bus: EventBus.fromEventBusName(owned, 'Bus', 'mine'),
      key: new Key(owned, 'Key'),
      vpc: new Vpc(owned, 'Vpc', { restrictDefaultSecurityGroup: false }),
      boundary: ManagedPolicy.fromManagedPolicyName(owned, 'Boundary', 'mine'),
    });
    checkedTemplate(owned).resourceCountIs('AWS::Events::EventBus', 0);

    const shared = stack();
    const existing = new TableV2(shared, 'Old', {
      partitionKey: { name: 'pk', type: AttributeType.STRING },
      sortKey: { name: 'sk', type: AttributeType.STRING },
      dynamoStream: StreamViewType.NEW_AND_OLD_IMAGES,
    });
    several(shared, existing);
    checkedTemplate(shared).resourceCountIs('AWS::DynamoDB::GlobalTable', 2);

    const wide = stack();
    threeRegions(wide);
    checkedTemplate(wide).hasResourceProperties('AWS::DynamoDB::GlobalTable', {
      MultiRegionConsistency: 'STRONG',
      GlobalTableWitnesses: [{ Region: 'us-west-2' }],
    });
  });
});
