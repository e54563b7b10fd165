/** Scenarios in which new tasks keep arriving while some workers are busy or slow. The simulation checks L10. */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { laneOf } from '../../../../../lib/tasks/workforce/store/task-record.js';
import { must, scenario } from '../cluster/scenarios.js';
import { LEASE_MS } from '../cluster/table.js';
import { type TaskScript, WorkforceSimulation } from './simulation.js';

const POLL_MS = LEASE_MS / 10;
const HOUR_MS = 3_600_000;
const RATES = { 'request lost': 0.03, 'reply lost': 0.03, duplicate: 0.03, slow: 0.02 };

interface Load {
  readonly lanes: number;
  /** The concurrency of each worker that runs short tasks. */
  readonly free: readonly number[];
  /** The number of workers whose only slot has a long task. */
  readonly busy: number;
  readonly takesMs: number;
  /** The arrivals, as a multiple of what the free workers can run. */
  readonly demand: number;
  readonly polls: number;
  /** For how many of those the pool is paused, so that a backlog of many ages builds up. */
  readonly pausedPolls?: number;
  /** Whether that backlog is all in one lane of a busy worker. */
  readonly isSkewed?: boolean;
  /** Whether some tasks are ordered, fail once or are postponed, and the table has faults at first. */
  readonly isMixed?: boolean;
}

/** Submits tasks at a steady rate, and checks the order in which they start. */
async function underLoad(load: Load, seed = 1): Promise<void> {
  const { lanes, free, busy, takesMs, demand, polls, pausedPolls, isSkewed, isMixed } = load;
  const random = new SeededRandom(seed);
  const sim = new WorkforceSimulation(seed, isMixed ? RATES : {});
  sim.lanes = lanes;
  const client = sim.addWorker('submitter', { does: 'nothing' });
  for (let n = 0; n < busy; n += 1) {
    sim.addWorker(`busy-${n}`, { concurrency: 1 });
    sim.submit(client, `long-${n}`, { takesMs: HOUR_MS }).catch(() => {});
  }
  await sim.until('the long tasks run', () => sim.runs.size === busy);
  for (const [n, concurrency] of free.entries()) sim.addWorker(`free-${n}`, { concurrency });
  await sim.pass(LEASE_MS);
  const scriptOf = (): TaskScript => ({
    takesMs: takesMs * random.between(0.5, 1.5),
    isPlain: true,
    ...(isMixed && random.pick([{}, {}, {}, { fails: 1 }, { postpones: 1 }, { group: random.pick([...'ghijk']) }])),
  });
  const perPoll = (demand * free.reduce((sum, slots) => sum + slots) * POLL_MS) / takesMs;
  const busyLane = sim.workers[1]!.worker?.lanes[0];
  must('a busy worker has a lane', !isSkewed || busyLane !== undefined);
  let submitted = 0;
  if (pausedPolls !== undefined) await sim.answer(client.pool.pause());
  for (let poll = 1; poll <= polls; poll += 1) {
    if (poll === 5) sim.cease();
    if (poll === 10) sim.overtaking.begin(busy + free.length);
    if (poll === pausedPolls) void client.pool.resume();
    const tasks: [string, TaskScript][] = [];
    while (submitted < poll * perPoll) {
      let key = `t${submitted++}`;
      if (isSkewed && poll < pausedPolls!) while (laneOf(key, lanes) !== busyLane) key += '+';
      tasks.push([key, scriptOf()]);
    }
    sim.scatter(client, tasks).catch(() => {});
    await sim.pass(POLL_MS);
  }
  must('the free workers were kept busy', sim.runs.size - busy > submitted / Math.max(1, demand) / 3);
}

function randomLoad(seed: number): Load {
  const random = new SeededRandom(seed);
  const free = Array.from({ length: random.pick([1, 1, 2, 4]) }, () => random.pick([1, 1, 3]));
  const takesMs = random.pick([400, 1_000, 4_000]);
  return {
    ...{ free, takesMs, isMixed: true },
    lanes: random.pick([1, 2, 5, 16]),
    busy: random.pick([0, 1, 1, 3]),
    demand: random.pick([1, 1.5, 3]),
    polls: takesMs > POLL_MS ? 90 : 40,
  };
}

const STEADY = { free: [1], busy: 1, takesMs: 500, demand: 2, polls: 50 };
const LOADS: Record<string, Load> = {
  'the lane of a busy worker': { ...STEADY, lanes: 2 },
  'a lane that a busy worker shares': { ...STEADY, lanes: 1 },
  'more lanes than a worker queries in a poll': {
    ...STEADY,
    lanes: 32,
    busy: 15,
    takesMs: 1_000,
    demand: 3,
    polls: 70,
    pausedPolls: 30,
    isSkewed: true,
  },
  'a backlog that has built up beside a busy worker': {
    ...STEADY,
    lanes: 4,
    demand: 0.5,
    polls: 160,
    pausedPolls: 100,
  },
  'the lanes of a slow worker': { ...STEADY, lanes: 4, free: [1, 8], busy: 0, takesMs: 1_000 },
};

export const OVERTAKING = [
  ...Object.entries(LOADS).map(([where, load]) =>
    scenario(`old tasks get their turn in ${where}`, () => underLoad(load)),
  ),

  scenario('old tasks get their turn in random pools, once faults have stopped', async () => {
    for (let seed = 1; seed <= 6; seed += 1) {
      await underLoad(randomLoad(seed), seed).catch((error: Error) => {
        throw new Error(`seed ${seed}: ${error.message}`);
      });
    }
  }),
];
