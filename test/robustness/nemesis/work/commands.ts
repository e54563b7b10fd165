/**
 * The commands of `tenure work` and `tenure run --finish-on-shutdown` while a supervisor stops their service. Nothing
 * may be done that did not finish, a task spends its try if its command dies and not otherwise, and a command that got
 * no signal runs only once. After a kill of `tenure work`, no command may take a step beside its retry.
 */
import { randomBytes } from 'node:crypto';
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { createTable } from '../../../../lib/dynamo/table.js';
import { Election } from '../../../../lib/election/election.js';
import { engineClient, engineEnv } from '../../../../lib/local/engine/engine.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../../lib/tasks/workforce/index.js';
import { bundle } from '../../../support/simulation/build.js';
import { shuffled } from '../schedule.js';
import { killWorker } from './killed-worker.js';
import { REACTIONS, type Reaction, Service } from './service.js';
import { STOPS } from './supervisors.js';
import { judgeStop } from './work-checker.js';
import { type WorkloadOptions, type WorkloadOutcome, waitFor } from './workload.js';

const FAULTS = STOPS.flatMap((stop) => (['task', 'job'] as const).map((kind) => ({ stop, kind })));
const MAX_WORK_MS = 600;
const FINAL_STATES: readonly unknown[] = ['done', 'failed', 'dead'];

interface Context {
  readonly client: DynamoDBClient;
  readonly tableName: string;
  readonly tasksTable: string;
  readonly signal: AbortSignal;
}

/** Tenure's record of a command. */
interface Recorded {
  readonly key: Reaction;
  readonly state: string | undefined;
}

export async function runCommands(options: WorkloadOptions): Promise<WorkloadOutcome> {
  const { endpoint, signal } = options;
  if (process.platform !== 'linux') throw new Error("This needs Linux, to find a service's processes in /proc.");
  const client = engineClient(endpoint);
  const tableName = `nemesis-${randomBytes(4).toString('hex')}`;
  const tasksTable = `${tableName}-work`;
  await Promise.all([createTable({ client, tableName }), createWorkTable({ client, tableName: tasksTable })]);
  const context: Context = { client, tableName, tasksTable, signal };
  const program = await bundle('bin/tenure.ts', options.patches, ['lib/cli/process/deadline-enforcer.ts']);
  const env = { ...process.env, ...engineEnv(endpoint), TENURE_TABLE: tableName, TENURE_WORK_TABLE: tasksTable };
  const shared = { program: program.file, env, leaseMs: options.leaseMs, signal };
  const random = new SeededRandom(options.seed);
  const faults: Record<string, number> = {};
  const counts = { task: 0, job: 0 };
  const violations: string[] = [];
  try {
    for (const [n, { stop, kind }] of shuffled(FAULTS, options.each, random).entries()) {
      const service = new Service({ ...shared, stop, workMs: random.between(0, MAX_WORK_MS) });
      const run = kind === 'task' ? stopWorker : stopJob;
      try {
        for (const { key, state } of await run(`service-${n}`, service, context)) {
          counts[kind] += 1;
          const name = `${kind} ${n}/${key} (${stop.signal} to ${stop.name})`;
          const wasSignalled = stop.reachesCommands;
          const diesOfSignal = key === 'dies';
          violations.push(...judgeStop({ name, kind, wasSignalled, diesOfSignal, state, ...service.recordOf(key) }));
        }
      } finally {
        await service.close();
      }
      faults[stop.name] = (faults[stop.name] ?? 0) + 1;
    }
    for (let n = 0; n < options.each; n += 1) {
      await using cluster = new Cluster({ name: `killed-${n}`, tableName, client });
      await using pool = new Workforce({ cluster, name: 'work', tableName: tasksTable, lanes: 4 });
      const workMs = random.between(0, MAX_WORK_MS);
      const killed = await killWorker(`${cluster.name}/work`, pool, { ...shared, workMs });
      counts.task += killed.tasks;
      violations.push(...killed.violations);
      faults['guarded kill'] = n + 1;
    }
    return { summary: `${counts.task} tasks and ${counts.job} jobs`, faults, violations };
  } finally {
    await program.remove();
    client.destroy();
  }
}

/** Stops a worker, and starts another for the tasks that it has left open. */
async function stopWorker(name: string, service: Service, context: Context): Promise<Recorded[]> {
  const { client, tableName, tasksTable, signal } = context;
  const cluster = new Cluster({ name, tableName, client });
  const pool = new Workforce({ cluster, name: 'work', tableName: tasksTable, lanes: 1 });
  const read = () => Promise.all(REACTIONS.map(async (key) => ({ key, state: (await pool.get(key))?.state })));
  const haveEnded = async () => (await read()).every(({ state }) => FINAL_STATES.includes(state));
  const args = ['work', `${name}/work`, '--concurrency', String(REACTIONS.length)];
  try {
    await pool.scatter(REACTIONS.map((key) => ({ payload: key, key, maxTries: 1 })));
    service.start(args);
    await service.stopDuring(REACTIONS);
    if (!(await haveEnded())) service.start(args);
    await waitFor(`the tasks of ${name} to end`, haveEnded, signal);
    return await read();
  } finally {
    await pool.close();
    await cluster.close();
  }
}

async function stopJob(name: string, service: Service, { client, tableName }: Context): Promise<Recorded[]> {
  const key = 'exits-with-0';
  service.start(['run', name, '--period', '1d', '--once', '--timeout', '10m', '--finish-on-shutdown']);
  await service.stopDuring([key]);
  const election = new Election({ name, tableName, client });
  const status = await election.jobStatus().finally(() => election.close());
  return [{ key, state: status?.runs[0]?.outcome }];
}
