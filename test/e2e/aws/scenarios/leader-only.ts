/**
 * `leaderOnly()` without options loses nothing from a queue, a stream or an asynchronous event. Each function's first
 * invocation runs out of time after one item.
 */
import { join } from 'node:path';
import { TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb';
import { InvokeCommand } from '@aws-sdk/client-lambda';
import { ReceiveMessageCommand, SendMessageBatchCommand } from '@aws-sdk/client-sqs';
import { packageRoot } from '../../../../lib/base/package-root.js';
import { Election } from '../../../../lib/index.js';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { ENVIRONMENT } from '../../../../lib/names/environment.js';
import { handledIn } from '../../../support/lambda-runtime/consumer-function.js';
import { until } from '../../../support/until.js';
import type { Environment } from '../environment.js';
import { type DeployedApp, deployApp } from './deployed-app.js';
import { logWith } from './job.js';

export async function leaderOnly(world: Environment): Promise<void> {
  const app = await deployApp(world, 'Tenure-leader-only', 'leader-only');
  await Promise.all([behindQueue(world, app), withEvents(world, app)]);
  await behindStream(world, app); // the emulator polls no queue while a stream's function runs
  await app.destroy();
}

async function behindQueue(world: Environment, app: DeployedApp): Promise<void> {
  const { logged, handled, operate } = consumerOf(world, app, 'queue');
  const send = (...items: string[]) => {
    const Entries = items.map((item) => ({ Id: item, MessageBody: item }));
    return world.cloud.sqs.send(new SendMessageBatchCommand({ QueueUrl: app.outputs.QueueUrl, Entries }));
  };
  await send('a', 'b');
  await firstTermOf(world, app, 'queue');
  await send('c');
  await logged(/Skipped: .* leads term 1/);
  world.report.equal('queue: an overlap and a timeout repeat and lose nothing', await handled('b', 'c'), [
    'a',
    'b',
    'c',
  ]);

  await operate('pause');
  await send('d');
  await logged(/Skipped: .*paused/);
  await operate('resume');
  world.report.equal('queue: a message outlasts a pause', await handled('d'), ['a', 'b', 'c', 'd']);
}

async function behindStream(world: Environment, app: DeployedApp): Promise<void> {
  const { logged, handled, operate } = consumerOf(world, app, 'stream');
  const TableName = app.outputs.RecordsTable;
  const write = (...items: string[]) => {
    const TransactItems = items.map((item) => ({ Put: { TableName, Item: { id: { S: item } } } }));
    return world.cloud.dynamodb.send(new TransactWriteItemsCommand({ TransactItems }));
  };
  await write('a', 'b');
  world.report.equal('stream: a batch that runs out of time comes again', await handled('b'), ['a', 'a', 'b']);

  await operate('pause');
  await write('c');
  await logged(/Skipped: .*paused/);
  await operate('resume');
  world.report.equal('stream: a record outlasts a pause', await handled('c'), ['a', 'a', 'b', 'c']);
}

async function withEvents(world: Environment, app: DeployedApp): Promise<void> {
  const { cloud, report } = world;
  const { name: FunctionName, handled } = consumerOf(world, app, 'event');
  const send = (...items: string[]) =>
    cloud.lambda.send(new InvokeCommand({ FunctionName, InvocationType: 'Event', Payload: JSON.stringify({ items }) }));
  await send('a', 'b');
  await firstTermOf(world, app, 'event');
  await send('c'); // the emulator spends its retries within seconds
  const receive = new ReceiveMessageCommand({ QueueUrl: app.outputs.FailuresUrl });
  const { Body = '' } = await until('a failed event', async () => (await cloud.sqs.send(receive)).Messages?.[0], {
    everyMs: 1_000,
  });
  report.equal('event: one that overlaps reaches the failure destination', JSON.parse(Body).requestPayload, {
    items: ['c'],
  });
  report.equal('event: one that runs out of time is retried', await handled('b'), ['a', 'a', 'b']);
}

/** The emulator stores an invocation's log only at its end, so this reads the election's record. */
async function firstTermOf({ cloud }: Environment, { stack }: DeployedApp, name: string): Promise<void> {
  await using observer = new Election({ name, tableName: stack.table, client: cloud.dynamodb });
  await until(`the first term of ${name}`, async () => (await observer.leader()).holder, { everyMs: 250 });
}

function consumerOf(world: Environment, { stack }: DeployedApp, election: string) {
  const consumer = stack.functions.find(({ environment }) => environment[ENVIRONMENT.election] === election)!;
  return {
    name: consumer.name,
    logged: (line: RegExp) => logWith(world, consumer, `${line}`, (log) => line.test(log)),
    /** Waits for these items, and returns all that have been handled. */
    async handled(...items: string[]): Promise<string[]> {
      const hasAll = (log: string) => items.every((item) => handledIn(log).includes(item));
      return handledIn(await logWith(world, consumer, `the items ${items}`, hasAll));
    },
    async operate(verb: 'pause' | 'resume'): Promise<void> {
      const args = ['--import', 'tsx', join('bin', 'tenure.ts'), verb, election, '--table', stack.table];
      const command = new Subprocess(process.execPath, args, { cwd: packageRoot(), env: world.cloud.env() });
      world.report.check(`${election}: tenure ${verb}`, (await command.closed).code === 0, command.output);
    },
  };
}
