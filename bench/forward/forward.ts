/** Measures `tenure/forward`: its CPU time, and the requests that fail while the leader changes. */
import { createTable } from '../../lib/dynamo/table.js';
import { engineClient, startEngine } from '../../lib/local/engine/engine.js';
import type { Options } from '../options.js';
import { FASTEST_ENGINE } from '../setup.js';
import { cpuRounds } from './cpu.js';
import { failures } from './failures.js';
import type { ForwardResults } from './results.js';

export async function forward(options: Options): Promise<ForwardResults> {
  const engine = await startEngine({ engine: options.engine, prefer: FASTEST_ENGINE, onProgress: console.log });
  try {
    const table = { client: engineClient(engine.endpoint), tableName: 'forward', endpoint: engine.endpoint };
    await createTable({ client: table.client, tableName: table.tableName, stream: false });
    return { cpu: await cpuRounds(table, options.quick), failures: await failures(table) };
  } finally {
    await engine.stop();
  }
}
