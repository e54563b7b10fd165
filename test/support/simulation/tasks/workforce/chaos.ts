/** A simulated workforce under random faults, generated from a seed. */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { DATAGRAM_RATES } from '../cluster/datagrams.js';
import { faultsOf } from '../cluster/faults.js';
import { protectBySeed } from '../cluster/guardians.js';
import { LEASE_MS } from '../cluster/table.js';
import { untilTasksEnd } from './deadline.js';
import { type TaskScript, type WorkerProcess, WorkforceSimulation } from './simulation.js';
import { troubles } from './troubles.js';

const RATES = {
  'request lost': 0.03,
  'reply lost': 0.03,
  'late landing': 0.02,
  duplicate: 0.03,
  'error 500': 0.02,
  slow: 0.02,
  ...DATAGRAM_RATES,
};

const INCIDENTS = [
  'kill',
  'freeze',
  'cut off',
  'restart',
  'leave',
  'close',
  'close soon',
  'pause',
  'reschedule',
  'replace',
  'outage',
  'clock step',
  'override',
  'cancel',
  'retry',
  'retry all',
  'hire',
  'nothing',
] as const;

/** Injects one random incident. */
function incident(sim: WorkforceSimulation, random: SeededRandom, node: WorkerProcess, number: number): void {
  const rate = random.between(0.991, 1.009);
  const faults = faultsOf(sim, random);
  switch (random.pick(INCIDENTS)) {
    case 'kill':
      if (sim.workers.filter(({ machine }) => machine.alive).length > 2) sim.kill(node);
      break;
    case 'freeze':
      faults.freeze(node);
      node.guardians.checkParent();
      break;
    case 'cut off':
      faults.cutOff(node);
      break;
    case 'restart':
      sim.kill(node);
      sim.addWorker(`again-${number}`, { rate, ...optionsOf(random) });
      break;
    case 'leave':
      void node.membership?.leave();
      break;
    case 'close':
      if (node.worker === undefined) break;
      void node.worker.close().then(() => sim.noteClosed(node));
      if (random.withProbability(0.5)) sim.startWorker(node);
      break;
    case 'close soon':
      void node.worker?.close({ graceMs: random.between(0, 2_000) | 0 }).then(() => sim.noteClosed(node));
      if (node.worker !== undefined) sim.startWorker(node, optionsOf(random));
      break;
    case 'pause':
      node.pool.pause().catch(() => {});
      sim.world.after(random.between(0.2, 2) * LEASE_MS, () => void node.pool.resume().catch(() => {}));
      break;
    case 'reschedule':
      for (const key of sim.submitted) node.pool.reschedule(key, { delayMs: 2_000, priority: 1 }).catch(() => {});
      break;
    case 'replace':
      for (const key of [...sim.submitted].slice(-6))
        sim.submit(node, key, randomTask(sim, random), true).catch(() => {});
      break;
    case 'outage':
      faults.outage();
      break;
    case 'clock step':
      faults.setClock(node);
      break;
    case 'override':
      node.cluster
        .override(random.pick(sim.workers).id, random.pick(['down', 'draining', undefined] as const))
        .catch(() => {});
      break;
    case 'cancel':
      node.pool.cancel(random.pick([...sim.submitted])).catch(() => {});
      break;
    case 'retry':
      // Twice, as two operators might.
      for (const key of [...sim.submitted].filter((key) => ['failed', 'dead'].includes(sim.task(key).state!)))
        for (const caller of [node, random.pick(sim.workers)]) sim.retry(caller, key).catch(() => {});
      break;
    case 'retry all':
      sim.retryAll(node).catch(() => {});
      break;
    case 'hire':
      sim.addWorker(`late-${number}`, { rate, ...optionsOf(random) });
      break;
  }
}

const optionsOf = (random: SeededRandom) => ({ timeoutMs: random.pick([undefined, undefined, 5_000]) });

const randomTask = (sim: WorkforceSimulation, random: SeededRandom): TaskScript => ({
  takesMs: random.pick([5, 300, 3_000, 15_000]),
  fails: random.pick([0, 0, 0, 1, 2]),
  maxTries: random.pick([1, 2, 5]),
  pays: random.withProbability(0.4),
  isStubborn: random.withProbability(0.2),
  isUnaware: random.withProbability(0.3),
  blocksMs: random.withProbability(0.04) ? random.pick([0.3, 0.9, 1.5]) * LEASE_MS : 0,
  hangs: sim.timeoutMs !== undefined && random.withProbability(0.04), // only a timeout ends it
  returnsEarly: random.withProbability(0.3),
  sharesItem: random.withProbability(0.4),
  readsToken: random.withProbability(0.5),
  postpones: random.pick([0, 0, 0, 0, 1]),
  ...(random.withProbability(0.3) && { group: random.pick(['g', 'h', 'i']) }),
});

type Keyed = readonly [key: string, payload: TaskScript];

/** A list that is stored in one transaction. */
const asOrderedList = (tasks: readonly Keyed[], group: string): Keyed[] =>
  tasks.map(([key, payload], n) => [key, { ...payload, group, follows: tasks[n - 1]?.[0] }]);

/**
 * Injects twenty incidents while tasks arrive, then stops all faults and checks that every task ends after a bounded
 * number of starts, and that every lane has an owner. Every fourth seed has only the faults for which no healthy task may die.
 * Another fourth submits only ordered lists. The seed also decides which processes have a guardian and `wake`.
 */
export async function chaos(seed: number): Promise<WorkforceSimulation> {
  if (seed % 4 === 0) return troubles(seed);
  const random = new SeededRandom(seed);
  const sim = new WorkforceSimulation(seed, RATES);
  protectBySeed(sim, seed);
  sim.maxDeaths = seed % 4 === 1 ? 2 : 5;
  sim.drainMs = random.pick([undefined, 3 * LEASE_MS]);
  sim.timeoutMs = random.pick([undefined, 2 * LEASE_MS]);
  for (let n = 0; n < 4; n += 1) sim.addWorker(`w${n}`, { rate: random.between(0.991, 1.009), ...optionsOf(random) });
  for (let n = 0; n < 20; n += 1) {
    await sim.pass(random.between(0.1, 1.5) * LEASE_MS);
    const living = sim.workers.filter(({ machine }) => machine.alive);
    const tasks = [0, 1, 2, 3].map((more) => [`t${n}-${more}`, randomTask(sim, random)] as const);
    if (seed % 4 === 3) sim.scatter(random.pick(living), asOrderedList(tasks, `g${n % 3}`)).catch(() => {});
    else if (random.withProbability(0.5)) sim.scatter(random.pick(living), tasks).catch(() => {});
    else for (const [key, payload] of tasks) sim.submit(random.pick(living), key, payload).catch(() => {});
    incident(sim, random, random.pick(living), n);
  }
  sim.cease();
  sim.handlerChecker.boundStarts();
  const last = sim.addWorker('last');
  // A submitter may have crashed or got no response, so submit every task again.
  await Promise.all([sim.pass(LEASE_MS), ...[...sim.submitted].map((key) => sim.submit(last, key))]);
  await sim.pass(4 * LEASE_MS); // a pause may still land
  await sim.answer(last.pool.resume());
  await untilTasksEnd(sim);
  await sim.until('L7: all lanes are owned', () => sim.isOwned(), 20 * LEASE_MS);
  return sim;
}
