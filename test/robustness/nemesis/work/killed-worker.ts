/**
 * Kills `tenure work` and its deadline enforcer, while a child of each command appends its steps to a file. Only the
 * guardian is left to stop those children, and to end the membership.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import type { Workforce } from '../../../../lib/tasks/workforce/index.js';
import { killWithEnforcer } from '../../../support/guardians.js';
import { sleep } from '../../../support/until.js';
import type { ServiceOptions } from './service.js';
import { judgeSteps } from './work-checker.js';
import { waitFor } from './workload.js';

const KEYS = ['a', 'b', 'c'];
/** A child that nobody has killed ends when the folder is removed. */
const COMMAND = 'while echo "$TENURE_TASK_TOKEN" >> "$TENURE_TASK_KEY"; do sleep 0.01; done & wait';
/** Far longer than any wait of the nemesis, so the tasks move only through the guardian. */
const LEASE = '15m';
/** The steps of the successor, beside which a survivor would show. */
const SUCCESSOR_STEPS = 20;

/** @returns the number of tasks, and the violations */
export async function killWorker(
  title: string,
  pool: Workforce,
  { program, env, workMs, signal }: Omit<ServiceOptions, 'stop'>,
): Promise<{ tasks: number; violations: string[] }> {
  const cwd = mkdtempSync(join(tmpdir(), 'tenure-nemesis-'));
  const stepsOf = (key: string) =>
    existsSync(join(cwd, key)) ? readFileSync(join(cwd, key), 'utf8').split('\n').filter(Boolean).map(Number) : [];
  const hasMoved = (key: string) =>
    stepsOf(key).filter((token, _, [first]) => token !== first).length >= SUCCESSOR_STEPS;
  const workers: Subprocess[] = [];
  const start = () => {
    const args = ['work', title, '--wake', '--lease', LEASE, '--concurrency', `${KEYS.length}`];
    workers.push(new Subprocess(process.execPath, [program, ...args, '--', 'sh', '-c', COMMAND], { cwd, env }));
    return workers.at(-1)!;
  };
  try {
    await pool.scatter(KEYS.map((key) => ({ key, payload: null })));
    const victim = start();
    await victim.waitFor('working as');
    await waitFor('the commands to start', () => KEYS.every((key) => stepsOf(key).length > 0), signal);
    await start().waitFor('working as');
    await sleep(workMs);
    killWithEnforcer(victim.pid);
    await waitFor(`the tasks of ${title} to continue elsewhere`, () => KEYS.every(hasMoved), signal);
    const violations = KEYS.flatMap((key) => judgeSteps(stepsOf(key)).map((one) => `${one}, in ${title} ${key}`));
    return { tasks: KEYS.length, violations };
  } finally {
    await Promise.all(workers.map((worker) => worker.end()));
    rmSync(cwd, { recursive: true, force: true, maxRetries: 10 });
  }
}
