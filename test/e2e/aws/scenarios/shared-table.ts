/**
 * Several elections on an existing table. Each has its own leader and gets only its own events. An update
 * adds an election and removes a candidate without disturbing the leaders, and an alarm reaches its topic.
 */
import { join } from 'node:path';
import { DeleteTableCommand, DescribeTableCommand } from '@aws-sdk/client-dynamodb';
import { GetFunctionConfigurationCommand } from '@aws-sdk/client-lambda';
import { DeleteMessageCommand, ReceiveMessageCommand } from '@aws-sdk/client-sqs';
import { packageRoot } from '../../../../lib/base/package-root.js';
import { createTable } from '../../../../lib/index.js';
import type { LeaseRecord } from '../../../../lib/lease/record.js';
import { until } from '../../../support/until.js';
import type { Cloud, Context } from '../cloud.js';
import { orderLeader } from '../elections/order.js';
import type { Environment } from '../environment.js';
import { linesOf } from '../logs.js';
import { query } from '../signed.js';
import { type DeployedFunction, Stack } from '../stack.js';
import { type Sighting, Watch } from '../watch.js';

const STACK = 'Tenure-shared';
const TABLE = 'was-there-before';
const APP = `${process.execPath} --import tsx ${join(packageRoot(), 'test', 'e2e', 'aws', 'elections', 'app.ts')}`;
const BEFORE = 'north=north-1,north-2,north-3 south=south-1';
/** The updated settings: without one of three candidates, and with a third election. */
const without = (candidate: string) => `${BEFORE.replace(`${candidate},`, '')} west=west-1`;

/** The deployed elections, and a function that destroys them. */
export interface SharedTable {
  readonly stack: Stack;
  readonly context: Context;
  readonly watches: Map<string, Watch>;
  destroy(): Promise<void>;
}

export async function deploySharedTable(world: Environment): Promise<SharedTable> {
  const { cloud, report } = world;
  await createTable({ client: cloud.dynamodb, tableName: TABLE });
  const { Table } = await cloud.dynamodb.send(new DescribeTableCommand({ TableName: TABLE }));
  const context = { stackName: STACK, table: TABLE, stream: Table?.LatestStreamArn ?? '' };
  report.log(`cdk deploy ${STACK} ...`);
  const stack = await deploy(world, 'two elections', { ...context, elections: BEFORE });
  const watches = new Map<string, Watch>();
  return {
    stack,
    context,
    watches,
    destroy: async () => {
      await stopAll(watches); // left by a failed scenario
      await cloud.destroy(STACK);
      const left = await cloud.dynamodb.send(new DescribeTableCommand({ TableName: TABLE }));
      report.equal('the table that was there before is still there', left.Table?.TableStatus, 'ACTIVE');
      await cloud.dynamodb.send(new DeleteTableCommand({ TableName: TABLE }));
    },
  };
}

async function deploy({ cloud, report }: Environment, what: string, context: Context): Promise<Stack> {
  const startedAt = performance.now();
  await cloud.cdk('deploy', ['--require-approval', 'never', '--app', APP], context);
  report.time(`cdk deploy ${STACK}, ${what}`, performance.now() - startedAt);
  return Stack.of(cloud, STACK);
}

export async function sharedTable(world: Environment, shared: SharedTable): Promise<void> {
  const { report, cloud } = world;
  const { stack, watches } = shared;
  report.equal('they are on the table that was handed over', stack.table, TABLE);
  await leads(world, shared, stack, 'north-2');
  await leads(world, shared, stack, 'south-1');

  const north = watches.get('north')!;
  const [since, led] = [north.sightings.length, (await north.leader()).record];
  const before = await revisions(cloud, stack);
  // A tick may have elected the first candidate before the call did.
  const removed = led.holder === 'north-1' ? 'north-2' : 'north-1';
  const elections = without(removed);
  const after = await deploy(world, 'a third election, one candidate less', { ...shared.context, elections });
  await leads(world, shared, after, 'west-1');
  report.equal('the candidate that was removed is gone', after.candidates.has(removed), false);
  const now = await revisions(cloud, after);
  const touched = [...before].filter(([name, revision]) => now.has(name) && now.get(name) !== revision);
  report.equal(
    `no other function is replaced or changed, of ${before.size - 1}`,
    [touched, before.size - now.size],
    [[], 0],
  );
  report.equal('the leader has gone on', north.interruptions(led, since), []);

  await wakesItsOwn(world, shared, after);
  await stopAll(watches);
  await alarmIsPublished(world, after);
}

const stopAll = (watches: SharedTable['watches']) => Promise.all([...watches.values()].map((watch) => watch.stop()));

/** Invokes a candidate right after the deployment, and waits until it leads. */
async function leads(
  { cloud, report }: Environment,
  { watches }: SharedTable,
  stack: Stack,
  id: string,
): Promise<void> {
  const [election = ''] = id.split('-');
  await cloud.wake(stack.candidates.get(id)!.name);
  const watch = new Watch(cloud.dynamodb, stack.table, election);
  watches.set(election, watch);
  const { record } = await watch.leader();
  report.check(
    `${election} has a leader of its own: ${record.holder}`,
    record.holder.startsWith(`${election}-`),
    record,
  );
}

/** A fingerprint of each function that changes with every update. */
async function revisions({ lambda }: Cloud, { functions }: Stack): Promise<ReadonlyMap<string, string>> {
  const read = async ({ name }: DeployedFunction) => {
    const { CodeSha256, LastModified } = await lambda.send(new GetFunctionConfigurationCommand({ FunctionName: name }));
    return [name, `${CodeSha256} ${LastModified}`] as const;
  };
  return new Map(await Promise.all(functions.map(read)));
}

/**
 * The leader's process dies during its invocation, and another candidate leads after the lease.
 * @returns the successor's record
 */
export async function leaderDies(
  world: Environment,
  watch: Watch,
  stack: Stack,
  election: string,
): Promise<LeaseRecord> {
  const { cloud, report } = world;
  const { record } = await watch.leader();
  await orderLeader(cloud.dynamodb, stack.table, election, record.term, 'die');
  const next = await watch.until('the next leader', (one) => one.term > record.term && one.holder !== undefined);
  const ofDead = (one: Sighting) => one.record.term === record.term && one.record.holder !== undefined;
  const last = watch.sightings.findLast(ofDead);
  report.equal(`${election}: its leader kills its own process, and its lease runs out`, next.record.reason, 'expired');
  const ms = next.at - (last?.at ?? 0);
  report.time(`${election}: until another leads, from the last heartbeat seen`, ms);
  return next.record;
}

/** A leader's death wakes only the candidates of its own election. */
async function wakesItsOwn(world: Environment, { watches }: SharedTable, stack: Stack): Promise<void> {
  const { cloud, report } = world;
  const from = Date.now();
  await leaderDies(world, watches.get('north')!, stack, 'north');
  const wokenByEvents = async (election: string) => {
    const candidates = [...stack.candidates].filter(([id]) => id.startsWith(`${election}-`));
    const lines = await Promise.all(candidates.map(([, { logGroup }]) => linesOf(cloud.account, logGroup)));
    return lines.flat().filter(({ message, timestamp }) => timestamp >= from && isWakeByEvent(message)).length;
  };
  await until('a candidate of north that was woken to say so', async () => (await wokenByEvents('north')) > 0);
  report.equal('the event wakes no candidate of south', await wokenByEvents('south'), 0);
}

/** An invocation that does not lead logs whether it saw a leader, and whether the tick woke it. */
export function isWakeByEvent(line: string): boolean {
  return line.includes('"LeaderSeen"') && !line.includes('"Ticks"') && !line.includes('"HeartbeatLatency"');
}

/** An alarm's notifications, on firing and on recovery, reach the topic's subscriber. */
async function alarmIsPublished({ cloud, report }: Environment, stack: Stack): Promise<void> {
  const QueueUrl = (await cloud.outputsOf(stack.name)).PagedUrl;
  const term = (value: number) => ({
    Action: 'PutMetricData',
    Namespace: 'Tenure',
    'MetricData.member.1.MetricName': 'TermFell',
    'MetricData.member.1.Dimensions.member.1.Name': 'Election',
    'MetricData.member.1.Dimensions.member.1.Value': 'north',
    'MetricData.member.1.Value': String(value),
    // Both series, as the functions emit them.
    'MetricData.member.2.MetricName': 'TermFell',
    'MetricData.member.2.Dimensions.member.1.Name': 'Election',
    'MetricData.member.2.Dimensions.member.1.Value': 'north',
    'MetricData.member.2.Dimensions.member.2.Name': 'Table',
    'MetricData.member.2.Dimensions.member.2.Value': TABLE,
    'MetricData.member.2.Value': String(value),
  });
  await query(cloud.account, 'monitoring', '2010-08-01', term(1));
  const message = await until('termFell of north at the topic', async () => {
    const { Messages = [] } = await cloud.sqs.send(new ReceiveMessageCommand({ QueueUrl, MaxNumberOfMessages: 10 }));
    for (const { ReceiptHandle } of Messages) {
      await cloud.sqs.send(new DeleteMessageCommand({ QueueUrl, ReceiptHandle }));
    }
    const found = Messages.map(({ Body = '{}' }) => JSON.parse(Body) as Record<string, string>);
    return found.find(({ AlarmName = '' }) => AlarmName.includes('northMonitoringTermFell'));
  });
  report.equal('the alarm termFell is published', message.NewStateValue, 'ALARM');
  report.check(
    'it says what to do first, with the names of this stack',
    message.AlarmDescription?.includes(
      `FIRST read the record: aws dynamodb get-item --consistent-read --table-name ${TABLE}`,
    ) === true,
    message,
  );
}
