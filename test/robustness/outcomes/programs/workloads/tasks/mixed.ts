/** Short and long tasks, some beside tasks that harm their worker, in a pool that meets faults. */
import { cost, count, duration, type Measures, mean, sum, violations, type Workload } from '../harness/family.js';
import { drawFaults, scheduleFaults, spanOf, textOf } from '../harness/faults.js';
import { type Inputs, listOf, MINUTE_MS, SECOND_MS, seconds } from '../harness/inputs.js';
import { LEASE_TABLE, WORK_TABLE } from '../harness/tables.js';
import { MANNERS } from '../harness/work.js';
import type { World } from '../harness/world.js';
import { Pool, type PoolSettings, type TaskPlan, type TaskRecord, type Trouble, textOfPool } from './pool.js';

const WARM_UP_MS = 10 * SECOND_MS;
/** The time for the backoffs of a task that is lost until it is dead. */
const BACKOFFS_MS = 30 * MINUTE_MS;

/** Blocking is the commonest, because any large input causes it. */
const TROUBLES: readonly Trouble[] = [
  'blocks once',
  'blocks once',
  'throws once',
  'always blocks',
  'crashes once',
  'always crashes',
];

interface Batch {
  readonly text: string;
  readonly plans: readonly TaskPlan[];
}

/** The handlers treat their signal in each of the ways in turn. */
function healthyTasks(size: number, workMs: number, everyMs: number): Batch {
  const mannerOf = (index: number) => MANNERS[index % MANNERS.length]!;
  return {
    text: `${size} healthy tasks of ${seconds(workMs)}, one every ${seconds(everyMs)}`,
    plans: listOf(size, (index) => ({ submitMs: WARM_UP_MS + index * everyMs, workMs, manner: mannerOf(index) })),
  };
}

function troublesomeTasks(inputs: Inputs, leaseMs: number): Batch {
  const trouble = inputs.pick(TROUBLES);
  const manner = inputs.pick(MANNERS);
  const size = trouble.startsWith('always') ? inputs.integer(1, 2) : inputs.integer(2, 8);
  const blockMs = inputs.magnitude(0.9 * leaseMs, 2 * leaseMs);
  const everyMs = inputs.magnitude(2 * leaseMs, 5 * leaseMs);
  const what = trouble.includes('blocks') ? `${trouble} for ${seconds(blockMs)}` : trouble;
  const plan = { workMs: 50, manner, trouble, blockMs };
  return {
    text: `${size} tasks, one every ${seconds(everyMs)}, whose handler ${what} and ${manner}`,
    plans: listOf(size, (index) => ({ ...plan, submitMs: 2 * WARM_UP_MS + index * everyMs })),
  };
}

/** @param cause what disturbs the healthy tasks */
export function mixedTasks(inputs: Inputs, cause: 'faults' | 'neighbours'): Workload {
  const leaseMs = inputs.pick([10, 10, 30]) * SECOND_MS;
  const settings: PoolSettings = {
    workers: inputs.magnitude(1, 3),
    concurrency: inputs.pick([6, 10]),
    lanes: inputs.pick([1, 2]),
    leaseMs,
    // Polls are most of the cost of simulating a pool.
    pollMs: leaseMs / 5,
    maxDeaths: inputs.pick([2, 3, 5]),
  };
  const faultCount = cause === 'faults' ? inputs.pick([1, 1, 2]) : inputs.pick([0, 0, 0, 1]);
  const faults = drawFaults(inputs, faultCount, { leaseMs, tables: [LEASE_TABLE, WORK_TABLE] });
  const neighbours = cause === 'neighbours' ? [troublesomeTasks(inputs, leaseMs)] : [];
  const lastNeighbourMs = neighbours[0]?.plans.at(-1)?.submitMs ?? 0;
  const troubleMs = Math.max(2 * WARM_UP_MS + spanOf(faults), lastNeighbourMs + 2 * leaseMs);
  const longMs = inputs.magnitude(3 * leaseMs, 12 * leaseMs);
  const long = healthyTasks(inputs.integer(3, (settings.workers * settings.concurrency) / 2), longMs, 100);
  const streamSize = inputs.integer(8, 20);
  const stream = healthyTasks(streamSize, inputs.magnitude(100, leaseMs / 2), Math.round(troubleMs / streamSize));
  const batches = [long, stream, ...neighbours];
  const endMs = troubleMs + 2 * longMs + 4 * leaseMs;

  return {
    text: [textOfPool(settings), ...batches.map(({ text }) => text), textOf(faults)].join('; '),
    // Chance decides which healthy tasks run beside a crash, and the guarantees allow those to become dead.
    runs: neighbours[0]?.plans[0]?.trouble === 'crashes once' ? 3 : 2,
    async run(world) {
      const plans = batches.flatMap((batch) => batch.plans);
      const pool = new Pool(world, settings, plans);
      for (const host of pool.hosts) host.start();
      scheduleFaults(world, pool.hosts, faults, 2 * WARM_UP_MS);
      await world.runUntil(troubleMs);
      const requestRate = pool.tables.requests / (troubleMs / MINUTE_MS);
      await world.runUntil(endMs, () => pool.records.every(isSettled));
      // Suspects run one at a time.
      await finish(world, pool, endMs + 2 * sum(plans.map(({ workMs }) => workMs)) + BACKOFFS_MS, leaseMs);
      await world.runUntil(world.nowMs + 2 * leaseMs);
      return { ...(await measure(pool, endMs, leaseMs)), 'requests a minute': cost(requestRate) };
    },
  };
}

/** A task that always makes trouble is watched to the end, to see whether it repeats without limit. */
const isSettled = ({ plan, finishesMs }: TaskRecord) => finishesMs.length > 0 && !plan.trouble?.startsWith('always');

/** @throws Error unless every task ends by `limitMs`. No tolerance applies, and neither does the old build's result */
async function finish(world: World, pool: Pool, limitMs: number, stepMs: number): Promise<void> {
  for (;;) {
    const open = (await pool.states()).filter((state) => ![undefined, 'done', 'dead', 'failed'].includes(state));
    if (open.length === 0) return;
    if (world.nowMs > limitMs) throw new Error(`After ${seconds(limitMs)}, tasks are still ${open.join(', ')}.`);
    await world.runUntil(world.nowMs + stepMs);
  }
}

async function measure(pool: Pool, endMs: number, leaseMs: number): Promise<Measures> {
  const states = await pool.states();
  const tasks = pool.records.map((record, index) => ({ ...record, state: states[index] }));
  const healthy = tasks.filter(({ plan }) => plan.trouble === undefined);
  const troublesome = tasks.filter(({ plan }) => plan.trouble !== undefined);
  const givenUp = healthy.filter(({ state }) => state === 'dead' || state === 'failed');
  const lost = tasks.filter(({ state, finishesMs }) => state === undefined || (state === 'done' && !finishesMs.length));
  const delaysMs = healthy.map(({ plan, finishesMs }) => (finishesMs[0] ?? endMs) - plan.submitMs - plan.workMs);
  return {
    'healthy tasks given up': { amount: givenUp.length, factor: 1.5 },
    'healthy tasks not done': count(healthy.filter(({ state }) => state !== 'done').length),
    'tasks lost': violations(lost.length),
    'repeats of finished healthy tasks': count(sum(healthy.map(({ finishesMs }) => finishesMs.slice(1).length))),
    'starts of troublesome tasks': count(sum(troublesome.map(({ starts }) => starts))),
    'mean delay of a healthy task in s': duration(mean(delaysMs), leaseMs / 2),
  };
}
