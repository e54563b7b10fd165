/** Compares a gateway with a real ZooKeeper, one after the other, with the same client on the same machine. */
import { type DynamoDBClient, paginateScan } from '@aws-sdk/client-dynamodb';
import { itemBytes } from '../lib/dynamo/item.js';
import { createTable } from '../lib/dynamo/table.js';
import { engineClient, startEngine } from '../lib/local/engine/engine.js';
import { startZooKeeper } from '../test/robustness/cells/zookeeper/real/server.js';
import { writeUnitsOfBytes } from '../test/support/capacity-units.js';
import { Gateway } from './gateway-process.js';
import type { Options } from './options.js';
import type { Parts, ZooKeeperServer } from './results.js';
import { bundle, FASTEST_ENGINE, megabytesOf, REAL_ZOOKEEPER } from './setup.js';
import { spread } from './statistics.js';
import * as client from './zookeeper-client.js';

/** Rates are the median of `rounds` runs. */
const FULL = { requests: 300, writes: 4_000, rounds: 5, sessions: 5_000 };
const QUICK: Amounts = { requests: 20, writes: 300, rounds: 1, sessions: 100 };
type Amounts = typeof FULL;

const TABLE = 'bench';

interface Server {
  readonly pid: number;
  readonly port: number;
}

export async function zookeeper({ quick, engine: asked }: Options): Promise<Parts['zookeeper']> {
  const amounts = quick ? QUICK : FULL;
  const server = await startZooKeeper(REAL_ZOOKEEPER);
  const real = await measure(server, amounts).finally(server.stop);

  const program = await bundle('gateway-program');
  await bundle('../lib/cells/zookeeper/snapshot-program'); // a gateway looks for it beside its own program
  const engine = await startEngine({ engine: asked, prefer: FASTEST_ENGINE, onProgress: console.log });
  const dynamo = engineClient(engine.endpoint);
  let gateway: Gateway | undefined;
  try {
    await createTable({ client: dynamo, tableName: TABLE, stream: false });
    gateway = await Gateway.start(program, engine.endpoint, { tableName: TABLE });
    const tenure = await measure(gateway, amounts);
    return { real, tenure, units: await unitsOfWrites(dynamo, gateway, amounts) };
  } finally {
    dynamo.destroy();
    await gateway?.kill();
    await engine.stop();
  }
}

async function measure({ pid, port }: Server, amounts: Amounts): Promise<ZooKeeperServer> {
  const startMb = megabytesOf(pid);
  const { set, get } = await client.latencies(port, '/latency', amounts.requests);
  const rates: number[] = [];
  while (rates.length < amounts.rounds)
    rates.push(await client.writesPerSecond(port, `/rate-${rates.length}`, 100, amounts.writes));
  const eventMs = await client.eventsAfter(port, '/event', amounts.requests);
  const began = performance.now();
  const sessions = await client.openSessions(port, amounts.sessions);
  const sessionsPerSecond = amounts.sessions / ((performance.now() - began) / 1000);
  await Promise.all(sessions.map((one) => one.hangUp()));
  return {
    set: spread(set)!,
    get: spread(get)!,
    eventMs: spread(eventMs)!,
    writesPerSecond: spread(rates)!.p50,
    sessionsPerSecond,
    startMb,
  };
}

/** The capacity units of all written slots, per 100-byte write. */
async function unitsOfWrites(
  dynamo: DynamoDBClient,
  { port }: Server,
  { requests, writes }: Amounts,
): Promise<Parts['zookeeper']['units']> {
  const per = async (outstanding: number, count: number) => {
    const before = await unitsWritten(dynamo);
    await client.writesPerSecond(port, `/units-${outstanding}`, outstanding, count);
    return ((await unitsWritten(dynamo)) - before) / count;
  };
  return { alone: await per(1, requests), together: await per(100, writes) };
}

/** Each slot was written once, as long as the ring has not wrapped. */
async function unitsWritten(dynamo: DynamoDBClient): Promise<number> {
  const scan = { TableName: TABLE, FilterExpression: 'attribute_exists(slot)', ConsistentRead: true };
  let units = 0;
  for await (const { Items = [] } of paginateScan({ client: dynamo }, scan)) {
    for (const item of Items) units += writeUnitsOfBytes(itemBytes(item));
  }
  return units;
}
