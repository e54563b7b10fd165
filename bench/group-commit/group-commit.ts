/**
 * Measures `fence.write()` with and without `groupCommit`, beside transactions without a fence. Each caller writes one
 * small item, and starts its next call when the last has ended. An unfenced caller repeats a conflict as `write()` does.
 * The client has the SDK's 50 sockets. Write units are two for each item of each request, because DynamoDB bills a
 * cancelled transaction too. Each figure is from the round with the median rate.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import type { TransactWriteItemsInput } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { realClock } from '../../lib/base/clock.js';
import { systemRandom } from '../../lib/base/random.js';
import { retry } from '../../lib/base/retry.js';
import { SeededRandom } from '../../lib/base/seeded-random.js';
import { createTable } from '../../lib/dynamo/table.js';
import { cancellationCodes, hasOnlyConflicts } from '../../lib/dynamo/transaction.js';
import { Election, type TransactItem } from '../../lib/index.js';
import { engineClient, startEngine } from '../../lib/local/engine/engine.js';
import type { Options } from '../options.js';
import { bundle, FASTEST_ENGINE } from '../setup.js';
import { spread } from '../statistics.js';
import { type GroupCommitRow, LOADS, type Load, type Throughput, WAYS, type Way } from './report.js';

const TableName = 'group-commit';
const SEED = 1;

type Write = (item: TransactItem) => Promise<unknown>;

let [seats, units] = [0, 0];

export async function groupCommit(options: Options): Promise<GroupCommitRow[]> {
  const [rounds, roundMs] = options.quick ? [1, 300] : [3, 2_000];
  const engine = await startEngine({ engine: options.engine, prefer: FASTEST_ENGINE, onProgress: console.log });
  const proxy = fork(await bundle('group-commit/table-program'), [engine.endpoint], { execArgv: [] });
  const listening = once(proxy, 'message');
  try {
    const client = engineClient(engine.endpoint);
    await createTable({ client, tableName: TableName, stream: false });
    await using election = new Election({ name: 'seats', tableName: TableName, client, leaseMs: 600_000 });
    await using leadership = await election.campaign();
    const { fence } = leadership;
    const [port] = await listening;
    const documents = meteredClient(`http://127.0.0.1:${port}`);
    const writes: Record<Way, Write> = {
      plain: (item) => fence.write(documents, [item]),
      grouped: (item) => fence.write(documents, [item], { groupCommit: { keys: ['pk', 'sk'] } }),
      unfenced: (item) => repeatConflicts(() => documents.transactWrite({ TransactItems: [item] })),
    };
    console.log(`the failing conditions have the seed ${SEED}`);
    for (const way of WAYS) await measure(writes[way], 'distinct items', 100, roundMs); // warms up
    const rows: GroupCommitRow[] = [];
    for (const load of LOADS) {
      for (const callers of [1, 10, 100]) {
        const found: Record<Way, Throughput[]> = { plain: [], grouped: [], unfenced: [] };
        for (let round = 0; round < rounds; round += 1) {
          for (const way of WAYS) found[way].push(await measure(writes[way], load, callers, roundMs));
        }
        const { plain, grouped, unfenced } = found;
        rows.push({ load, callers, plain: medianOf(plain), grouped: medianOf(grouped), unfenced: medianOf(unfenced) });
      }
    }
    return rows;
  } finally {
    proxy.kill();
    await engine.stop();
  }
}

function meteredClient(endpoint: string): DynamoDBDocument {
  const client = engineClient(endpoint);
  client.middlewareStack.add((next) => (request) => {
    units += 2 * (request.input as TransactWriteItemsInput).TransactItems!.length;
    return next(request);
  });
  return DynamoDBDocument.from(client);
}

function repeatConflicts(send: () => Promise<unknown>): Promise<unknown> {
  const shouldRetry = (error: unknown): boolean => {
    if (hasOnlyConflicts(error)) return true;
    throw error;
  };
  return retry({ clock: realClock, random: systemRandom }, send, { maxDelayMs: 250, shouldRetry });
}

function nextItem(load: Load, random: SeededRandom): TransactItem {
  const pk = load === 'one hot item' ? 'hot' : `seat#${seats++}`;
  const fails = load === '20 % of the conditions fail' && random.withProbability(0.2);
  const ConditionExpression = fails ? 'attribute_exists(taken)' : 'attribute_not_exists(taken)';
  return { Put: { TableName, Item: { pk, sk: 'v1', owner: 'ada' }, ConditionExpression } };
}

async function measure(write: Write, load: Load, callers: number, forMs: number): Promise<Throughput> {
  const random = new SeededRandom(SEED);
  const [began, unitsBefore] = [performance.now(), units];
  const times: number[] = [];
  let commits = 0;
  const keepCalling = async (): Promise<void> => {
    for (let start = began; start - began < forMs; start = performance.now()) {
      try {
        await write(nextItem(load, random));
        commits += 1;
      } catch (error) {
        if (cancellationCodes(error)[0] !== 'ConditionalCheckFailed') throw error;
      }
      times.push(performance.now() - start);
    }
  };
  await Promise.all(Array.from({ length: callers }, keepCalling));
  return {
    commitsPerSecond: (1_000 * commits) / (performance.now() - began),
    p99Ms: spread(times)!.p99,
    unitsPerCall: (units - unitsBefore) / times.length,
  };
}

const medianOf = (rounds: readonly Throughput[]): Throughput =>
  rounds.toSorted((a, b) => a.commitsPerSecond - b.commitsPerSecond)[Math.floor(rounds.length / 2)]!;
