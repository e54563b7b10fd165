/** `npm start -- --lambda`: the functions of `tenure dev --work`, with the demo's work. */
import { join } from 'node:path';
import { CreateTableCommand, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { realClock, sleep } from '../../lib/base/clock.js';
import { packageRoot } from '../../lib/base/package-root.js';
import { LocalElection } from '../../lib/cli/commands/local/functions/local-election.js';
import { type LogEntry, linesOf, sourceWidth } from '../../lib/cli/commands/local/functions/log.js';
import { sendCommand } from '../../lib/dynamo/send.js';
import { runnable } from '../../lib/local/process/runnable.js';
import type { Stage } from '../stage.js';
import { runTour } from '../tour.js';
import { LAMBDA_TOUR, type LambdaContext } from './tour.js';

/** Each step may take two leases and this much more, which includes a tick. */
const MARGIN_MS = 90_000;

/** @returns true, because every failure is thrown */
export async function showLambda(stage: Stage): Promise<boolean> {
  const { client, endpoint, tableName, name, log, print, signal } = stage;
  const { timings, candidates } = stage.options;
  const counters = await createCounters(stage);
  const handlers = join(packageRoot(), 'lambda');
  const runtime = runnable(join(packageRoot(), 'lib/cli/commands/local/functions/runtime-program.ts'));
  const entries: LogEntry[] = [];
  const election = await LocalElection.bundle(
    { work: join(handlers, 'work.ts'), election: name, mode: 'always', timeoutMs: 900_000, candidates, timings },
    { runtime, handlers },
    (entry) => entries.push(entry),
  );
  let failure: unknown;
  election
    .run({
      client,
      endpoint,
      region: process.env.AWS_REGION ?? 'us-east-1',
      tableName,
      environment: { WORK_TABLE: counters },
    })
    .catch((error) => {
      failure = error;
    });

  let printed = 0;
  const follow: LambdaContext['follow'] = async (what, isDone, isOfNextStep = () => false) => {
    for (const deadline = performance.now() + 2 * timings.leaseMs + MARGIN_MS; performance.now() < deadline; ) {
      const done = await isDone();
      for (; printed < entries.length && !isOfNextStep(entries[printed]!); printed++) {
        for (const line of linesOf(entries[printed]!, sourceWidth(name))) log(line);
      }
      if (failure !== undefined) throw failure;
      if (done) return;
      await sleep(realClock, 20, signal);
      signal.throwIfAborted();
    }
    throw new Error(`The tour waited in vain for ${what}.`);
  };
  const readCounter = async () => {
    const read = new GetItemCommand({ TableName: counters, Key: { id: { S: name } }, ConsistentRead: true });
    const { Item } = await sendCommand(client, read);
    return {
      count: Number(Item?.count?.N ?? 0),
      term: Number(Item?.[`fence:${name}`]?.N ?? 0),
      leader: Item?.leader?.S,
    };
  };
  try {
    await runTour(LAMBDA_TOUR, { election, entries, follow, readCounter, log, print });
    return true;
  } finally {
    await election.stop();
  }
}

/** Creates the table in which the demo's work counts. An engine that is already running may have that of an earlier tour. */
async function createCounters({ client, tableName }: Stage): Promise<string> {
  const TableName = `${tableName}-counters-${Date.now().toString(36)}`;
  const command = new CreateTableCommand({
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
    AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
  });
  await sendCommand(client, command);
  return TableName;
}
