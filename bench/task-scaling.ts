/** Measures how a pool scales with its workers: the shipping code drains a backlog on a model of DynamoDB, in virtual time. */
import { sleep } from '../lib/base/clock.js';
import { Workforce } from '../lib/tasks/workforce/index.js';
import { LimitedTable } from '../test/support/simulation/limited-table.js';
import { ClusterSimulation } from '../test/support/simulation/tasks/cluster/simulation.js';
import type { Options } from './options.js';
import { describeSetting, load, type Setting } from './setup.js';
import { table, whole } from './table.js';

interface Workload {
  readonly lanes: number;
  /** Whether all tasks are in one unordered group. */
  readonly isGrouped: boolean;
  readonly workers: number;
}

interface Drained extends Workload {
  /** From one poll after the first start, when every worker can have noticed the backlog, to the last result. */
  readonly perSecond: number;
  /** The workers' requests for the pool in that time, including refused and throttled ones. */
  readonly requestsPerTask: number;
  readonly throttledPerTask: number;
  /** The smallest and the largest fraction of the tasks that one worker ran. */
  readonly shares: readonly [number, number];
}

export interface TaskScaling {
  readonly setting: Setting;
  readonly seed: number;
  readonly rows: readonly Drained[];
}

const TASK_MS = [50, 150] as const;
/** Long enough for the workers to join and share out the lanes. */
const SETTLE_MS = 25_000;
const POLL_MS = 1_000;
const LIMIT_MS = 3_600_000;

export async function taskScaling(
  { quick }: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<TaskScaling> {
  const seed = Number(process.env.SIMULATION_SEED ?? 1);
  const setting = await describeSetting(args, 'a model');
  log(`task scaling, with SIMULATION_SEED=${seed}`);
  const rows: Drained[] = [];
  for (const lanes of [64, 4]) {
    for (const isGrouped of [false, true]) {
      for (const workers of [1, 4, 16]) {
        const row = await drain({ lanes, isGrouped, workers }, workers * (quick ? 200 : 400), seed);
        log(
          `${lanes} lanes, ${isGrouped ? 'one group' : 'no group'}, ${workers} workers: ` +
            `${row.perSecond.toFixed(0)} tasks a second, ${row.throttledPerTask.toFixed(2)} throttled requests a task`,
        );
        rows.push(row);
      }
    }
  }
  setting.load.after = load();
  return { setting, seed, rows };
}

/** Idle workers with the default settings get a backlog at once. @throws Error unless each task runs once and is done */
export async function drain(workload: Workload, tasks: number, seed: number): Promise<Drained> {
  const simulation = new ClusterSimulation(seed);
  const { world } = simulation;
  const work = new LimitedTable(world);
  const pass = (ms: number) => world.runUntil(world.now + ms, () => {});
  const options = { name: 'work', tableName: 'tasks', lanes: workload.lanes };
  let done = 0;
  const snapshot = () => ({ atMs: world.now, done, ...work.counts });
  let first: ReturnType<typeof snapshot> | undefined;
  let last: typeof first;
  work.memory.changed = (was, is) => {
    if (is.state?.S !== 'done' || was?.state?.S === 'done') return;
    done += 1;
    if (done === tasks) last = snapshot();
  };

  const runs = Array.from({ length: workload.workers }, () => 0);
  for (const at of runs.keys()) {
    const node = simulation.start(`worker-${at}`);
    while (node.membership === undefined) await pass(world.random.between(50, 250));
    new Workforce({ cluster: node.cluster, ...options }, work.client).work(node.membership, () => {
      if (!runs.some(Boolean)) world.afterInertly(POLL_MS, () => (first = snapshot()));
      runs[at]! += 1;
      return sleep(node.machine.clock, world.random.between(...TASK_MS));
    });
  }
  await pass(SETTLE_MS);

  const submitter = new Workforce({ cluster: simulation.observer().cluster, ...options }, work.unlimitedClient);
  const group = workload.isGrouped ? 'tenant' : undefined;
  // The keys are as long as generated ones.
  const backlog = Array.from({ length: tasks }, (_, n) => ({ key: `${n}`.padStart(36, 'k'), payload: {}, group }));
  const submitted = submitter.scatter(backlog);
  while (last === undefined && world.now < LIMIT_MS) await pass(100);
  const started = runs.reduce((sum, count) => sum + count);
  if (first === undefined || last === undefined || started !== tasks) {
    throw new Error(`Of ${tasks} tasks, ${started} started and ${done} are done: ${JSON.stringify(workload)}.`);
  }
  await submitted;
  const measured = tasks - first.done;
  return {
    ...workload,
    perSecond: (1_000 * measured) / (last.atMs - first.atMs),
    requestsPerTask: (last.requests - first.requests) / measured,
    throttledPerTask: (last.throttled - first.throttled) / measured,
    shares: [Math.min(...runs) / tasks, Math.max(...runs) / tasks],
  };
}

export function taskScalingTable({ rows }: TaskScaling): string[] {
  const head = ['lanes', 'group', 'workers', 'tasks/s', 'ratio', 'requests per task', 'ratio', "a worker's share, %"];
  const body = rows.map(({ lanes, isGrouped, workers, perSecond, requestsPerTask, shares }) => {
    const alone = rows.find((row) => row.lanes === lanes && row.isGrouped === isGrouped && row.workers === 1)!;
    return [
      ...[`${lanes}`, isGrouped ? 'one' : 'none', `${workers}`],
      ...[whole(Math.round(perSecond)), (perSecond / alone.perSecond).toFixed(1)],
      ...[requestsPerTask.toFixed(2), (requestsPerTask / alone.requestsPerTask).toFixed(2)],
      workers === 1 ? '' : shares.map((share) => (100 * share).toFixed(1)).join(' to '),
    ];
  });
  return ['More workers, on a model of DynamoDB', table(head, body), 'Each ratio is to one worker.'];
}
