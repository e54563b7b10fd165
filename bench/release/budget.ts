/** The latency of writes under a budget. It needs 75 minutes of load, so each build runs its own measurement in virtual time. */
import { Subprocess } from '../../lib/local/process/subprocess.js';
import { type Build, TSX } from '../../test/compat/builds.js';

export async function budgetP99Ms({ root }: Build, isQuick: boolean): Promise<number> {
  const args = [...TSX, 'test/robustness/measurements/write-budget.ts', '20', isQuick ? '1' : '75'];
  const run = new Subprocess(process.execPath, args, { cwd: root });
  await run.closed;
  const [, p99] = /(\d+) of \1 writes answered\n.*99th percentile (\d+) ms/.exec(run.out)?.slice(1) ?? [];
  if (p99 === undefined) throw new Error(`Not every write under the budget was answered in ${root}. ${run.output}`);
  return Number(p99);
}
