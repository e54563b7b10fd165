/** Compares gateways with a real ZooKeeper, one after the other, with the same client on the same machine. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type DynamoDBClient, paginateScan } from '@aws-sdk/client-dynamodb';
import { itemBytes } from '../lib/dynamo/item.js';
import { createTable } from '../lib/dynamo/table.js';
import { type Engine, engineClient, startEngine } from '../lib/local/engine/engine.js';
import { DynamoLogStore } from '../lib/log/dynamodb.js';
import { missingHere, startZooKeeper } from '../test/robustness/cells/zookeeper/real/server.js';
import { writeUnitsOfBytes } from '../test/support/capacity-units.js';
import { Gateway } from './gateway-process.js';
import { type HerdSize, herd } from './herd.js';
import type { Options } from './options.js';
import type { Results } from './results.js';
import { bundle, describeSetting, FASTEST_ENGINE, load, megabytesOf } from './setup.js';
import { spread } from './statistics.js';
import * as client from './zookeeper-client.js';

type Found = NonNullable<Results['zookeeper']>;
type Server = Found['servers'][number];

interface Amounts {
  readonly requests: number;
  readonly writes: number;
  /** Rates are the median of this many runs. */
  readonly rounds: number;
  readonly sessions: number;
  readonly deaths: number;
  readonly herd: HerdSize;
}
const FULL: Amounts = {
  requests: 300,
  writes: 4_000,
  rounds: 5,
  sessions: 10_000,
  deaths: 3,
  herd: { children: 20_000, watchers: 200, bystanders: 10 },
};
const QUICK: Amounts = {
  requests: 20,
  writes: 300,
  rounds: 1,
  sessions: 100,
  deaths: 1,
  herd: { children: 500, watchers: 10, bystanders: 2 },
};

const TABLE = 'bench';
/** The shortest session timeout that ZooKeeper grants by default. */
const TIMEOUT_MS = 4_000;

export async function zookeeper(
  { quick, engine: asked }: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<Found> {
  const program = await bundle('gateway-program');
  await bundle('../lib/cells/zookeeper/snapshot-program'); // a gateway looks for it beside its own program
  const engine = await startEngine({ engine: asked, prefer: FASTEST_ENGINE, onProgress: log });
  const setting = await describeSetting(args, engine.line);
  const amounts = quick ? QUICK : FULL;
  const servers: Server[] = [];
  const measured = async (title: string, one: Ports, putMs?: readonly number[]) => {
    log(`${title} ...`);
    servers.push({ ...(await measure(title, one, amounts)), putMs });
  };
  try {
    const missing = await missingHere();
    if (missing === undefined) {
      // ZooKeeper runs with its own JVM settings, and writes to disk.
      const real = await startZooKeeper({ java: [], properties: { forceSync: 'yes' } });
      await measured('ZooKeeper 3.9, one server', { pid: real.pid, port: real.port });
      await real.stop();
    } else log(`there is no ZooKeeper to compare with: ${missing}`);

    const alone = await Gateway.start(program, engine.endpoint, {});
    await measured('`tenure serve`, in memory', alone);
    await alone.end();

    if (engine.name === 'dynoxide') {
      const folder = await mkdtemp(join(tmpdir(), 'tenure-bench-'));
      const onDisk = await startEngine({ engine: 'dynoxide', file: join(folder, 'cells.db') });
      const putMs = await putsAlone(onDisk, amounts.requests);
      const gateway = await Gateway.start(program, onDisk.endpoint, { tableName: TABLE });
      await measured('one gateway on a file', gateway, putMs);
      await gateway.end();
      await onDisk.stop();
      await rm(folder, { recursive: true });
    }

    const putMs = await putsAlone(engine, amounts.requests);
    const start = () => Gateway.start(program, engine.endpoint, { tableName: TABLE });
    const first = await start();
    await measured('one gateway on a table', first, putMs);
    const dynamo = engineClient(engine.endpoint);
    const costs = await costsOfWrites(dynamo, first, amounts);
    const second = await start();
    log('two gateways on a table ...');
    const pair = await measurePair(first, second, start, amounts);
    dynamo.destroy();
    setting.load.after = load();
    return { setting, timeoutMs: TIMEOUT_MS, sessions: amounts.sessions, servers, ...costs, pair };
  } finally {
    await Gateway.endAll();
    await engine.stop();
  }
}

/** Creates the table, and measures the engine's latency for one uncontended slot write. */
async function putsAlone(engine: Engine, count: number): Promise<number[]> {
  const dynamo = engineClient(engine.endpoint);
  await createTable({ client: dynamo, tableName: TABLE, stream: false });
  const log = new DynamoLogStore(dynamo, TABLE, { title: 'the bench', pk: 'bench' }, 65_536);
  const body = { data: 'x'.repeat(300) };
  // The first half is warm-up, as for the servers.
  const found = await client.times(2 * count, (n) => log.put({ slot: n + 1, by: 'bench', body }));
  dynamo.destroy();
  return found.slice(count);
}

/** The median of several runs. */
async function medianRate(rounds: number, rate: (round: number) => Promise<number>): Promise<number> {
  const found: number[] = [];
  while (found.length < rounds) found.push(await rate(found.length));
  return spread(found)!.p50;
}

interface Ports {
  readonly pid: number;
  readonly port: number;
}

async function measure(title: string, { pid, port }: Ports, amounts: Amounts): Promise<Server> {
  const startMb = megabytesOf(pid);
  const { create, set, get } = await client.latencies(port, '/latency', amounts.requests);
  const writesPerSecond = await medianRate(amounts.rounds, (round) =>
    client.writesPerSecond(port, `/rate-${round}`, 100, amounts.writes),
  );
  const eventMs = await client.eventsAfter(port, port, '/event', amounts.requests);
  const deaths = Array.from({ length: amounts.deaths }, (_, n) => client.deathOfClient(port, `/dies-${n}`, TIMEOUT_MS));
  const clientDiedMs = await Promise.all(deaths);
  const beforeMb = await megabytesAtRest(pid, amounts);
  const began = performance.now();
  const sessions = await client.openSessions(port, amounts.sessions);
  const sessionsPerSecond = amounts.sessions / ((performance.now() - began) / 1000);
  const sessionsMb = (await megabytesAtRest(pid, amounts)) - beforeMb;
  await Promise.all(sessions.map((one) => one.hangUp()));
  const herded = await herd(pid, port, amounts.herd); // last, because its garbage would distort the memory figures
  return {
    title,
    create,
    set,
    get,
    writesPerSecond,
    eventMs,
    clientDiedMs,
    startMb,
    sessionsMb,
    sessionsPerSecond,
    herd: herded,
  };
}

/** The minimum of several samples, because a snapshot's thread takes memory briefly. */
async function megabytesAtRest(pid: number, { rounds }: Amounts): Promise<number> {
  const looks: number[] = [];
  while (looks.length < rounds) looks.push(await sleep(500, megabytesOf(pid)));
  return Math.min(...looks);
}

/** The capacity units and bytes of all written slots, per 100-byte write. */
async function costsOfWrites(
  dynamo: DynamoDBClient,
  { port }: Ports,
  { requests, writes }: Amounts,
): Promise<Pick<Found, 'units' | 'bytes'>> {
  const per = async (outstanding: number, count: number) => {
    const before = await writtenIn(dynamo);
    await client.writesPerSecond(port, `/units-${outstanding}`, outstanding, count);
    const after = await writtenIn(dynamo);
    return { units: (after.units - before.units) / count, bytes: (after.bytes - before.bytes) / count };
  };
  const alone = await per(1, requests);
  const together = await per(100, writes);
  return {
    units: { alone: alone.units, together: together.units },
    bytes: { alone: alone.bytes, together: together.bytes },
  };
}

/** Each slot was written once, as long as the ring has not wrapped. */
async function writtenIn(dynamo: DynamoDBClient): Promise<{ units: number; bytes: number }> {
  const written = { units: 0, bytes: 0 };
  const FilterExpression = 'attribute_exists(slot)';
  for await (const { Items } of paginateScan(
    { client: dynamo },
    { TableName: TABLE, FilterExpression, ConsistentRead: true },
  )) {
    for (const bytes of (Items ?? []).map(itemBytes)) {
      written.units += writeUnitsOfBytes(bytes);
      written.bytes += bytes;
    }
  }
  return written;
}

async function measurePair(
  first: Gateway,
  second: Gateway,
  start: () => Promise<Gateway>,
  { requests, writes, rounds, deaths }: Amounts,
): Promise<Found['pair']> {
  const eventMs = await client.eventsAfter(first.port, second.port, '/event-elsewhere', requests);
  const alone = await medianRate(rounds, (round) => client.writesPerSecond(first.port, `/alone-${round}`, 100, writes));
  const pairs: number[][] = [];
  while (pairs.length < rounds) {
    const root = `/together-${pairs.length}`;
    const together = [first, second].map(({ port }, n) => client.writesPerSecond(port, `${root}-${n}`, 100, writes));
    pairs.push(await Promise.all(together));
  }
  const both = [0, 1].map((n) => spread(pairs.map((pair) => pair[n]!))!.p50);
  const gatewayDiedMs: number[] = [];
  let dying = first;
  for (let n = 0; n < deaths; n += 1) {
    const victim = dying;
    gatewayDiedMs.push(await client.deathOfGateway(() => victim.kill(), victim.port, second.port, `/moves-${n}`));
    dying = await start();
  }
  return { eventMs, alone, both, gatewayDiedMs };
}
