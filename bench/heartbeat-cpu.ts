/**
 * Measures the CPU time of a heartbeat against a bare SDK call with the same input.
 *
 * A heartbeat's CPU time is that of the whole process. Samples of 100 heartbeats and of 100 bare calls alternate in it,
 * and the ratio is the median of those pairs. The election uses Tenure's default client, which skips the SDK's retry
 * and log middleware. The bare call runs both.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { createTable } from '../lib/dynamo/table.js';
import { engineClient, engineEnv, startEngine } from '../lib/local/engine/engine.js';
import { endWithParent } from '../lib/local/process/end-with-parent.js';
import type { Options } from './options.js';
import type { HeartbeatCpu } from './results.js';
import { bundle, FASTEST_ENGINE } from './setup.js';

export async function heartbeatCpu(options: Options): Promise<HeartbeatCpu> {
  const program = await bundle('heartbeat-cpu-process');
  const engine = await startEngine({ engine: options.engine, prefer: FASTEST_ENGINE, onProgress: console.log });
  try {
    await createTable({ client: engineClient(engine.endpoint), tableName: 'cpu', stream: false });
    const env = { ...process.env, ...engineEnv(engine.endpoint) };
    const running = promisify(execFile)(process.execPath, [program, 'cpu', options.quick ? '3' : '61'], { env });
    endWithParent(running.child);
    return JSON.parse((await running).stdout) as HeartbeatCpu;
  } finally {
    await engine.stop();
  }
}
