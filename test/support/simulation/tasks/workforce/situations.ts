/** The kinds of situation in which the rule for dead tasks is scored. */

import { NO_FAULT } from '../../../required-faults.js';
import { PROTECTED } from '../cluster/guardians.js';
import { HOUR, MINUTE, type Score, type Script, SECOND, type Setup, SupervisedPools } from './supervised-pools.js';

export { HOUR, MINUTE, PROTECTED, SECOND, SupervisedPools };

/** @param common applies to all situations of a run */
export type Situation = (seed: number, common?: Setup) => Promise<Score>;

interface Options extends Setup {
  readonly maxDeaths?: number;
}

interface Neighbourhood extends Options {
  /** The number of healthy tasks, which each take `ms`. */
  readonly long?: number;
  readonly ms?: number;
  readonly culprits?: number;
  readonly apartMs?: number;
  /** The culprits' pool. */
  readonly pool?: 'a' | 'b';
  /** Whether short, urgent tasks keep arriving in pool `b`. */
  readonly isBusy?: boolean;
}

const DEFAULT_POLL_MS = Math.round(SECOND);

export const crasher = (seconds: number): Script => ({ ms: seconds * SECOND, crashes: true });

/** Healthy tasks, of which only two fit in memory. */
export function large(count: number, ms: number, options: Options = {}): Situation {
  return async (seed, common) => {
    const sim = new SupervisedPools(seed, { ...common, ...options });
    await sim.submitMany(count, { ms, isLarge: true }, { maxDeaths: options.maxDeaths });
    return sim.score();
  };
}

/** Long tasks beside others that crash after so many seconds. */
export function beside(seconds: number, options: Neighbourhood = {}): Situation {
  const { long = 5, ms = 15 * MINUTE, culprits = 1, apartMs = 0, pool, isBusy, maxDeaths } = options;
  return async (seed, common) => {
    const sim = new SupervisedPools(seed, {
      ...common,
      ...options,
      pools: isBusy || pool === 'b' ? ['a', 'b'] : ['a'],
    });
    await sim.submitMany(long, { ms }, { maxDeaths });
    if (isBusy) keepBusy(sim);
    await sim.pass(20 * SECOND);
    for (let n = 0; n < culprits; n += 1) {
      await sim.answer(sim.submit(`bad-${n}`, crasher(seconds), { maxDeaths, pool }));
      await sim.pass(apartMs);
    }
    return sim.score();
  };
}

/** One crashing task, whose workers lose a share of their requests for tasks, or all of their first requests. */
export function lone({ throttled = 0, connectsAfterMs = 0 } = {}): Situation {
  return async (seed, common) => {
    const sim = new SupervisedPools(seed, { ...common, pollMs: DEFAULT_POLL_MS });
    if (throttled > 0 || connectsAfterMs > 0) {
      sim.fails = ({ isOfTasks, uptimeMs }) =>
        uptimeMs < connectsAfterMs || (isOfTasks && sim.world.random.withProbability(throttled));
    }
    await sim.submitMany(1, crasher(5));
    return sim.score(30 * MINUTE);
  };
}

export function outages(times: number, count: number, setup?: Setup): Situation {
  return async (seed, common) => {
    const sim = new SupervisedPools(seed, { ...common, ...setup });
    await sim.submitMany(count, { ms: 20 * MINUTE });
    for (let n = 0; n < times; n += 1) {
      await sim.pass(4 * MINUTE);
      await outage(sim, MINUTE);
    }
    return sim.score();
  };
}

/** A deployment at the start of an outage, during which ten tasks finish. */
export function closing(outageMs: number): Situation {
  return async (seed, common) => {
    const sim = new SupervisedPools(seed, { ...common, pollMs: DEFAULT_POLL_MS });
    await sim.submitMany(10, { ms: 25 * SECOND, ignoresSignal: true });
    await sim.until('all run', () => sim.running.length === 10);
    const deployed = sim.deploy();
    await outage(sim, outageMs);
    await sim.answer(deployed);
    return sim.score();
  };
}

/** Healthy tasks whose process is killed from outside. */
export function killed(times: number, count: number, ms: number, maxDeaths?: number): Situation {
  return async (seed, common) => {
    const sim = new SupervisedPools(seed, { ...common, concurrency: Math.max(10, count) });
    await sim.submitMany(count, { ms }, { maxDeaths });
    for (let n = 0; n < times; n += 1) {
      await letStart(sim, count);
      sim.crash();
    }
    return sim.score();
  };
}

/** A parent that awaits its child. */
export function family(child: Script, kills: number, pool = 'a'): Situation {
  return async (seed, common) => {
    const sim = new SupervisedPools(seed, { ...common, pools: ['a', 'b'] });
    await sim.answer(Promise.all([sim.submit('parent', { awaits: 'child' }), sim.submit('child', child, { pool })]));
    for (let n = 0; n < kills; n += 1) {
      await letStart(sim, 2);
      await sim.pass(5 * SECOND);
      sim.crash();
    }
    return sim.score(HOUR);
  };
}

function keepBusy(sim: SupervisedPools): void {
  sim.world.after(20 * SECOND, () => {
    void sim.submit(`new-${sim.tasks.size}`, { ms: 30 * SECOND, isTraffic: true }, { pool: 'b', priority: 1 });
    keepBusy(sim);
  });
}

async function outage(sim: SupervisedPools, ms: number): Promise<void> {
  sim.fails = () => true;
  await sim.pass(ms);
  sim.fails = NO_FAULT;
}

/** Tasks that are isolated from each other never all run, so the wait is limited. */
function letStart(sim: SupervisedPools, count: number): Promise<void> {
  const end = sim.world.now + 3 * MINUTE;
  return sim.until('they have had time to start', () => sim.running.length === count || sim.world.now >= end);
}
