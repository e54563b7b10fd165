/**
 * Leaders in containers with the ECS example's entry script. A leader's child may take no step once the successor's
 * child has begun. No leader is paused, because nothing would stop its child: that needs `tenure run`.
 */
import { randomBytes } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../../../lib/base/package-root.js';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { createTable } from '../../../../lib/dynamo/table.js';
import { engineClient, engineEnv } from '../../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { BELOW_INIT, canRunContainers, NO_CONTAINERS, signalInside } from '../../../support/container.js';
import { bundle, type Patch, patched } from '../../../support/simulation/build.js';
import { sleep } from '../../../support/until.js';
import { shuffled } from '../schedule.js';
import type { LeaderTask } from './leader-program.js';
import { judgeSteps } from './work-checker.js';
import { type WorkloadOptions, type WorkloadOutcome, waitFor } from './workload.js';

const PROGRAM = 'test/robustness/nemesis/work/leader-program.ts';
const ENTRY_SCRIPT = join(packageRoot(), 'examples/ecs-service/start.sh');
/** Short, so that a standby takes over while the entry script still keeps the crashed leader's container alive. */
const RENEW_MS = 500;

const FAULTS = [
  { name: 'exception', target: 'program', by: 'SIGUSR2' },
  { name: 'kill', target: 'program', by: 'SIGKILL' },
  { name: 'container stopped', target: 'init', by: 'SIGTERM' },
  { name: 'container killed', target: 'init', by: 'SIGKILL' },
] as const;

export async function runContainers(options: WorkloadOptions): Promise<WorkloadOutcome> {
  const { endpoint, patches, leaseMs, signal } = options;
  if (!canRunContainers()) throw new Error(NO_CONTAINERS);
  const client = engineClient(endpoint);
  const tableName = `nemesis-${randomBytes(4).toString('hex')}`;
  await createTable({ client, tableName, stream: false }).finally(() => client.destroy());
  const program = await bundle(PROGRAM, patches);
  const folder = await mkdtemp(join(tmpdir(), 'tenure-nemesis-'));
  const stepsFile = join(folder, 'steps');
  const task: LeaderTask = { tableName, leaseMs, renewMs: RENEW_MS, stepsFile };
  const containers: Subprocess[] = [];

  const start = async (): Promise<void> => {
    const command = ['sh', 'start.sh', process.execPath, program.file, JSON.stringify(task)];
    const env = { ...process.env, ...engineEnv(endpoint) };
    const container = new Subprocess('unshare', [...BELOW_INIT, ...command], { cwd: folder, env });
    containers.push(container);
    await container.waitFor('campaigning');
  };
  const readSteps = async (): Promise<number[]> => (await readFile(stepsFile, 'utf8')).trim().split('\n').map(Number);
  const awaitLeader = async (): Promise<Subprocess> => {
    let leader: Subprocess | undefined;
    const findLeader = async () => {
      const term = (await readSteps()).at(-1);
      leader = containers.find(({ isAlive, out }) => isAlive && out.includes(`leading term ${term}.`));
      return leader;
    };
    await waitFor("a step of a leader's child", findLeader, signal);
    return leader!;
  };

  try {
    await writeFile(join(folder, 'start.sh'), await entryScript(patches));
    const random = new SeededRandom(options.seed);
    const faults: Record<string, number> = {};
    await start();
    for (const { name, target, by } of shuffled(FAULTS, options.each, random)) {
      await start();
      await awaitLeader();
      await sleep(random.between(0, 4 * RENEW_MS));
      const leader = await awaitLeader();
      signalInside(leader.pid, target, by);
      faults[name] = (faults[name] ?? 0) + 1;
      await waitFor(`the container to end (${name})`, () => !leader.isAlive, signal);
    }
    await (await awaitLeader()).end();
    const steps = await readSteps();
    return { summary: `${steps.length} steps in ${new Set(steps).size} terms`, faults, violations: judgeSteps(steps) };
  } finally {
    await Promise.all(containers.map((container) => container.end()));
    await program.remove();
    await rm(folder, { recursive: true, force: true, maxRetries: 3 });
  }
}

async function entryScript(patches: readonly Patch[]): Promise<string> {
  return (await patched(patches)).get(ENTRY_SCRIPT) ?? readFile(ENTRY_SCRIPT, 'utf8');
}
