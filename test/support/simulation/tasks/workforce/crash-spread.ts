/** Situations in which a quick takeover could spread a crash. Unlike the scoreboard's, their times are not scaled. */
import { type Setup, SupervisedPools } from './supervised-pools.js';

const MINUTE_MS = 60_000;

export interface Trial extends Setup {
  readonly seed?: number;
  readonly minutes?: number;
}

/** A pool with the default timings, whose first process is the registrar and the assigner, after its first lease. */
async function settled({ seed = 1, leaseMs = 30_000, ...setup }: Trial, prepare = (_: SupervisedPools) => {}) {
  const pollMs = Math.min(1_000, leaseMs / 10);
  const sim = new SupervisedPools(seed, { workers: 4, lanes: 8, restartMs: 10_000, leaseMs, pollMs, ...setup });
  prepare(sim);
  await sim.pass(leaseMs * sim.world.random.between(1.5, 2));
  return sim;
}

export interface Spread {
  readonly crashes: number;
  /** The shortest time in which a crash was followed by two more. */
  readonly threeCrashesS: number;
  /** For how long no process was alive. */
  readonly emptyS: number;
  /** The mean share of the healthy lanes on which work was running. */
  readonly working: number;
}

/** Lanes whose work crashes its process after 50 ms, from some moment on. @param lanes each as `<pool> <lane>` */
export async function poisonLanes(lanes: readonly string[], trial: Trial): Promise<Spread> {
  const sim = await settled({ ...trial, ownsLanes: true });
  for (const lane of lanes) sim.poisonous.set(lane, 50);
  for (const node of sim.living.filter(({ owned }) => lanes.some((lane) => owned.has(lane)))) sim.crash(node);
  return spreadOf(sim, trial, (trial.pools?.length ?? 1) * (trial.lanes ?? 8) - lanes.length);
}

/** Tasks that crash their process after 50 ms. */
export async function poisonTasks(count: number, maxDeaths: number, trial: Trial) {
  const sim = await settled(trial);
  const began = sim.world.now;
  await sim.submitMany(count, { ms: 50, crashes: true }, { maxDeaths });
  const { crashes } = await sim.score(10 * MINUTE_MS);
  return { crashes, fatalStartsS: fatalStartsOf(sim, began) };
}

async function spreadOf(sim: SupervisedPools, { minutes = 5 }: Trial, healthyLanes: number): Promise<Spread> {
  const STEP_MS = 250;
  const steps = (minutes * MINUTE_MS) / STEP_MS;
  let [empty, working] = [0, 0];
  for (let n = 0; n < steps; n += 1) {
    await sim.pass(STEP_MS);
    if (sim.living.length === 0) empty += 1;
    working += sim.living.flatMap(({ owned }) => [...owned]).filter((lane) => !sim.poisonous.has(lane)).length;
  }
  const { crashedAt } = sim;
  return {
    crashes: crashedAt.length,
    threeCrashesS: Math.round(Math.min(...crashedAt.slice(2).map((at, n) => at - crashedAt[n]!)) / 1_000),
    emptyS: Math.round((empty * STEP_MS) / 1_000),
    working: Math.round((100 * working) / steps / healthyLanes) / 100,
  };
}

const fatalStartsOf = (sim: SupervisedPools, began: number): number[] =>
  [...sim.tasks.values()]
    .filter(({ key }) => sim.stateOf(key) === 'dead')
    .map(({ starts }) => Math.round((starts.at(-1)! - began) / 1_000))
    .sort((a, b) => a - b);

/**
 * A deployment in which every task crashes its process, until it is rolled back.
 * @returns after how many seconds each dead task last started, in order. A rollback before then would have saved it
 */
export async function badDeployment(tasks: number, maxDeaths: number, trial: Trial & { afterMs?: number }) {
  const sim = await settled(trial);
  const began = sim.world.now;
  sim.brokenAfterMs = trial.afterMs ?? 50;
  await sim.submitMany(tasks, {}, { maxDeaths });
  await sim.pass((trial.minutes ?? 10) * MINUTE_MS);
  sim.brokenAfterMs = undefined;
  await sim.score();
  return fatalStartsOf(sim, began);
}

/** Kills a process at each of these times. @returns for how many seconds each kill left work idle */
export async function kills(atS: readonly number[], trial: Trial & { maxDeaths?: number; isDeploying?: boolean }) {
  const sim = await settled(trial);
  const count = trial.ownsLanes ? (trial.lanes ?? 8) : 8;
  if (!trial.ownsLanes) await sim.submitMany(count, { ms: 1e9 }, { maxDeaths: trial.maxDeaths });
  const workOf = ({ owned, running }: SupervisedPools['living'][number]) => [
    ...owned,
    ...[...running].map(({ key }) => key),
  ];
  const atWork = () => new Set(sim.living.flatMap(workOf));
  await sim.until('all work runs', () => atWork().size === count);
  const began = sim.world.now;
  const idle: { readonly work: readonly string[]; readonly from: number; until?: number }[] = [];
  for (const seconds of atS) {
    sim.world.after(seconds * 1_000, () => {
      const node = sim.living.findLast((one) => workOf(one).length > 0);
      idle.push({ work: node === undefined ? [] : workOf(node), from: sim.world.now });
      if (node !== undefined) sim.crash(node);
    });
  }
  if (trial.isDeploying) for (let n = 0; n < 4; n += 1) sim.world.after(2_000 + n * 12_000, () => void sim.deploy());
  const haveResumed = () => {
    const running = atWork();
    for (const kill of idle) if (kill.work.every((one) => running.has(one))) kill.until ??= sim.world.now;
    return idle.length === atS.length && idle.every(({ until }) => until !== undefined);
  };
  await sim.until('all work has resumed', haveResumed, began + 30 * MINUTE_MS);
  return idle.map(({ from, until }) => Math.round((until! - from) / 100) / 10);
}
