/** A `Once` beside the idempotency of Powertools for AWS Lambda, on one engine. */
import { type ChildProcess, fork } from 'node:child_process';
import { once as nextEvent } from 'node:events';
import { CreateTableCommand, type DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { createTable } from '../../lib/dynamo/table.js';
import { engineClient, engineEnv, startEngine } from '../../lib/local/engine/engine.js';
import { endWithParent } from '../../lib/local/process/end-with-parent.js';
import type { Options } from '../options.js';
import { bundle, FASTEST_ENGINE, installPeers } from '../setup.js';
import { spread } from '../statistics.js';
import { type Command, type Ended, type OnceRow, type Requests, type System, TABLES } from './report.js';

const PROCESSES = 5;
const CALLS_EACH = 4;
const WORK_MS = 200;

export async function once(options: Options): Promise<Record<System, OnceRow>> {
  const [program, peers] = await Promise.all([bundle('once/caller-program'), installPeers(console.log)]);
  const engine = await startEngine({ engine: options.engine, prefer: FASTEST_ENGINE, onProgress: console.log });
  const client = engineClient(engine.endpoint);
  const start = (system: System): ChildProcess => {
    const env = { ...process.env, ...engineEnv(engine.endpoint) };
    const child = fork(program, [system, peers], { env, execArgv: ['--expose-gc'] });
    endWithParent(child);
    return child;
  };
  try {
    await createTables(client);
    const rowOf = (system: System): Promise<OnceRow> =>
      measure(
        Array.from({ length: PROCESSES }, () => start(system)),
        options,
      );
    return { tenure: await rowOf('tenure'), powertools: await rowOf('powertools') };
  } finally {
    await engine.stop();
  }
}

export async function createTables(client: DynamoDBClient): Promise<void> {
  await createTable({ client, tableName: TABLES.tenure, stream: false });
  await client.send(
    new CreateTableCommand({
      TableName: TABLES.powertools,
      KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
      BillingMode: 'PAY_PER_REQUEST',
    }),
  );
}

async function ask<T>(child: ChildProcess, command: Command): Promise<T> {
  child.send(command);
  const [reply] = await Promise.race([nextEvent(child, 'message'), nextEvent(child, 'exit')]);
  if (child.exitCode !== null) throw new Error(`A caller has exited with ${child.exitCode}.`);
  return reply as T;
}

async function measure(children: readonly ChildProcess[], { quick }: Options): Promise<OnceRow> {
  const [lone] = children as [ChildProcess];
  const [rounds, keys] = quick ? [3, 500] : [20, 10_000];
  try {
    await Promise.all(children.map((child, n) => ask(child, { do: 'fill', prefix: `warm-${n}`, keys: 200 })));
    const first = await ask<Requests>(lone, { do: 'count', key: 'counted' });
    const later = await ask<Requests>(lone, { do: 'count', key: 'counted' });
    const [delays, failures] = [[] as number[], [] as number[]];
    for (let round = 0; round < rounds; round += 1) {
      const command = { do: 'race', key: `race-${round}`, calls: CALLS_EACH, workMs: WORK_MS } as const;
      const ends = (await Promise.all(children.map((child) => ask<Ended[]>(child, command)))).flat();
      const workEnds = ends.flatMap(({ workEndedAt }) => workEndedAt ?? []);
      if (workEnds.length !== 1) throw new Error(`The work ran ${workEnds.length} times.`);
      const answered = ends.filter(({ hasResult }) => hasResult);
      delays.push(Math.max(...answered.map(({ at }) => at)) - workEnds[0]!);
      failures.push(ends.length - answered.length);
    }
    const heapAfter = (prefix: string): Promise<number> => ask(lone, { do: 'fill', prefix, keys });
    const [before, after] = [await heapAfter('some'), await heapAfter('more')];
    const bytesPerKey = (after - before) / keys;
    return { first, later, lastResultMs: spread(delays)!, failures: spread(failures)!.p50, keys, bytesPerKey };
  } finally {
    for (const child of children) child.kill('SIGKILL');
  }
}
