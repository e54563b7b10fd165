/** A worker's CPU time for a trivial task, which takes two writes, against that of one bare SDK call. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { engineEnv } from '../../lib/local/engine/engine.js';
import { endWithParent } from '../../lib/local/process/end-with-parent.js';
import type { Build } from '../../test/compat/builds.js';
import { bundle } from '../setup.js';

/** @returns the CPU time of a task, in bare SDK calls */
export async function measure(build: Build, endpoint: string, isQuick: boolean): Promise<number> {
  const program = await bundle('release/task-cpu-program');
  const task = JSON.stringify({ build, input: { count: isQuick ? 100 : 1_500 } });
  const env = { ...process.env, ...engineEnv(endpoint) };
  const running = promisify(execFile)(process.execPath, [program, task], { env });
  endWithParent(running.child);
  return Number((await running).stdout);
}
