/** Measures the CPU time of a heartbeat against a bare SDK call with the same input. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { createTable } from '../lib/dynamo/table.js';
import { engineClient, engineEnv, startEngine } from '../lib/local/engine/engine.js';
import { endWithParent } from '../lib/local/process/end-with-parent.js';
import type { Options } from './options.js';
import type { HeartbeatCpu, Results } from './results.js';
import { bundle, describeSetting, FASTEST_ENGINE, load } from './setup.js';

export async function heartbeatCpu(
  options: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<NonNullable<Results['heartbeatCpu']>> {
  const program = await bundle('heartbeat-cpu-process');
  const engine = await startEngine({ engine: options.engine, prefer: FASTEST_ENGINE, onProgress: log });
  try {
    const setting = await describeSetting(args, engine.line);
    await createTable({ client: engineClient(engine.endpoint), tableName: 'cpu', stream: false });
    const env = { ...process.env, ...engineEnv(engine.endpoint) };
    const running = promisify(execFile)(process.execPath, [program, 'cpu', options.quick ? '7' : '31'], { env });
    endWithParent(running.child);
    const found = JSON.parse((await running).stdout) as HeartbeatCpu;
    setting.load.after = load();
    log('CPU time of a heartbeat: measured');
    return { setting, ...found };
  } finally {
    await engine.stop();
  }
}
