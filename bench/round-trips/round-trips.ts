/**
 * Counts the sequential round trips and the requests of each call, on tables of its own.
 *
 * The tables are new, so the locks and the lease over HTTP have had no earlier holder.
 *
 * - Library calls run in virtual time, with the table 15 ms away. The count is the call's duration divided by that, so
 *   it includes waits such as a candidate's stagger delay. The requests include those that the caller sends in the
 *   background meanwhile.
 * - The commands, the HTTP API and Python run behind a proxy. It holds all replies until every thread of those
 *   processes is asleep, and releases them together. Each such wave is one round trip. These processes have real
 *   timers, so a slow machine can add requests that a timer causes, such as those to a pool's doorbell.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { createTable } from '../../lib/dynamo/table.js';
import { engineClient, startEngine } from '../../lib/local/engine/engine.js';
import { createWorkTable } from '../../lib/tasks/workforce/index.js';
import type { Options } from '../options.js';
import { bundle, FASTEST_ENGINE } from '../setup.js';
import { type Call, LIBRARY_CALLS, PROGRAM_CALLS } from './calls.js';
import type { Count, RoundTripRow } from './report.js';
import { Library, Programs } from './scene.js';
import { VirtualTime } from './virtual-time.js';
import { WaveProxy } from './wave-proxy.js';

export async function roundTrips(options: Options): Promise<RoundTripRow[]> {
  const command = await bundle('../bin/tenure', { splitting: true });
  const engine = await startEngine({ engine: options.engine, prefer: FASTEST_ENGINE, onProgress: console.log });
  const client = engineClient(engine.endpoint);

  async function inVirtualTime(call: Call<Library>, size: number): Promise<Count> {
    const tableName = await createTables(client, false);
    using time = new VirtualTime(client);
    await using other = new Library({ client: time.client({ isCounted: false }), tableName });
    await using caller = new Library({ client: time.client({ isCounted: true }), tableName });
    return await time.count(await call.prepare(caller, other, size));
  }

  async function behindProxy(call: Call<Programs>, size: number): Promise<Count> {
    const tableName = await createTables(client, true);
    await using proxy = new WaveProxy(new URL(engine.endpoint));
    await using other = new Library({ client, tableName });
    await using programs = new Programs({ command, endpoint: await proxy.listen(), tableName, pids: proxy.pids });
    return await proxy.count(await call.prepare(programs, other, size));
  }

  try {
    return [
      ...(await rowsOf(LIBRARY_CALLS, inVirtualTime, options)),
      ...(await rowsOf(PROGRAM_CALLS, behindProxy, options)),
    ];
  } finally {
    await engine.stop();
  }
}

async function rowsOf<Caller>(
  calls: readonly Call<Caller>[],
  count: (call: Call<Caller>, size: number) => Promise<Count>,
  { quick }: Options,
): Promise<RoundTripRow[]> {
  const rows: RoundTripRow[] = [];
  for (const call of calls) {
    const { title, size } = call;
    const sizes = size === undefined || quick ? [size ?? 1] : [size, 10 * size];
    const counts: RoundTripRow['counts'][number][] = [];
    for (const one of sizes) counts.push({ ...(await count(call, one)), floor: call.floor(one) });
    rows.push({ title, size, counts });
  }
  return rows;
}

/** @returns the name of the main table */
async function createTables(client: DynamoDBClient, stream: boolean): Promise<string> {
  const tableName = `trips-${crypto.randomUUID()}`;
  await Promise.all([
    createTable({ client, tableName, stream }),
    createWorkTable({ client, tableName: `${tableName}-work` }),
  ]);
  return tableName;
}
