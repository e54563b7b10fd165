/** A backlog that has built up during a pause. Consecutive seeds go through every shape with every size of pool. */
import type { SubmitOptions } from 'tenure/workforce';
import { cost, duration, type Workload } from '../harness/family.js';
import { type Inputs, listOf, MINUTE_MS, SECOND_MS } from '../harness/inputs.js';
import { Pool, type PoolSettings, type TaskPlan, textOfPool } from './pool.js';

const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
/** The workers start this long before the pause ends, so that the lanes have settled. */
const SETTLE_MS = 8 * SECOND_MS;
const DRAIN_LIMIT_MS = 10 * MINUTE_MS;
/**
 * Requests are counted for this long after the last task has started. Workers that run out of tasks search the other
 * lanes, and a count that ended at once would include that search only by chance.
 */
const AFTERMATH_MS = SECOND_MS;

interface Shape {
  readonly text: string;
  /** The time over which the tasks arrive. Default: an hour. */
  readonly spanMs?: number;
  /** Whether their ages are spread over all orders of magnitude. Default: they arrive at a steady rate. */
  readonly hasMixedAges?: boolean;
  /** Default 100. */
  readonly workMs?: number;
  readonly optionsOf?: (index: number, size: number) => SubmitOptions;
  readonly slownessOf?: (worker: number) => number;
  /** Whether a worker stops for good as the pause ends. */
  readonly losesWorker?: boolean;
}

const SHAPES: readonly Shape[] = [
  { text: 'fresh', spanMs: SECOND_MS },
  { text: 'minutes old', spanMs: 5 * MINUTE_MS },
  { text: 'an hour old' },
  { text: 'days old', spanMs: 3 * DAY_MS },
  { text: 'of mixed ages', spanMs: DAY_MS, hasMixedAges: true },
  { text: 'of slow tasks', workMs: 2_000 },
  { text: 'with priorities', optionsOf: (index) => ({ priority: ([1, 2, 3] as const)[index % 3] }) },
  { text: 'in ordered groups', optionsOf: (index, size) => ({ group: `g${index % (size / 4)}`, ordered: true }) },
  { text: 'for unequal workers', slownessOf: (worker) => 1 + (worker % 4) },
  { text: 'beside a busy worker', slownessOf: (worker) => (worker === 1 ? DAY_MS : 1) },
  { text: 'beside a dead worker', losesWorker: true },
];
const POOLS = [
  { workers: 4, size: 1_200 },
  { workers: 8, size: 1_200 },
  { workers: 40, size: 2_400 },
];
export const PAUSES = SHAPES.length * POOLS.length;

export function pausedPool(inputs: Inputs, seed: number): Workload {
  const shape = SHAPES[(seed - 1) % SHAPES.length]!;
  const { workers, size } = POOLS[Math.floor((seed - 1) / SHAPES.length) % POOLS.length]!;
  const { spanMs = HOUR_MS, workMs = 100, slownessOf = () => 1 } = shape;
  const slowness = listOf(workers, slownessOf);
  const settings: PoolSettings = { workers, concurrency: 10, lanes: 64, leaseMs: 30_000, maxDeaths: 5, slowness };
  const resumeMs = SETTLE_MS + spanMs + 2 * SECOND_MS;
  const ageOf = (index: number) => (shape.hasMixedAges ? spanMs ** (1 - index / size) : spanMs * (1 - index / size));
  const plans = listOf<TaskPlan>(size, (index) => ({
    submitMs: Math.round(resumeMs - SECOND_MS - ageOf(index)),
    workMs: inputs.integer(workMs / 2, 1.5 * workMs),
    manner: 'ignores its signal',
    options: shape.optionsOf?.(index, size) ?? {},
  }));

  return {
    text: `${textOfPool(settings)}; a backlog of ${size}, ${shape.text}`,
    runs: 1,
    async run(world) {
      const pool = new Pool(world, settings, plans);
      const { tables, records, hosts } = pool;
      pool.pauseBetween(0, resumeMs);
      await world.runUntil(resumeMs - SETTLE_MS);
      for (const host of hosts) host.start();
      await world.runUntil(resumeMs);
      if (shape.losesWorker) hosts[1]!.block(DAY_MS);
      const requestsBefore = tables.requests;
      const waiting = () => records.filter(({ starts }) => starts === 0).length;
      await world.runUntil(resumeMs + DRAIN_LIMIT_MS, () => waiting() === 0);
      const drain = {
        'tasks not started': { amount: waiting() },
        'time to drain in s': duration(world.nowMs - resumeMs, 3 * SECOND_MS),
      };
      await world.runUntil(world.nowMs + AFTERMATH_MS);
      return { ...drain, 'requests a task': cost((tables.requests - requestsBefore) / size) };
    },
  };
}
