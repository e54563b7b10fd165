/** A worker thread that runs seeds, a directed scenario, or the comparison with a real engine. */

import { parentPort, workerData } from 'node:worker_threads';
import {
  describeException,
  freshProgress,
  type Progress,
  prepareThread,
  runSeeds,
  type SeedRange,
} from '../../../lib/simulation/election/seeds.js';
import { CELL_SCENARIOS } from '../../support/simulation/cells/cell/scenarios.js';
import { ETCD_SCENARIOS } from '../../support/simulation/cells/etcd/scenarios.js';
import { REGISTRY_SCENARIOS } from '../../support/simulation/cells/registry/scenarios.js';
import { CHAOS } from '../../support/simulation/chaos.js';
import { CONTAINER_SCENARIOS } from '../../support/simulation/container/scenarios.js';
import { differences } from '../../support/simulation/election/engine.js';
import { SCENARIOS } from '../../support/simulation/election/scenarios.js';
import { RECIPE_SCENARIOS } from '../../support/simulation/recipes/scenarios.js';
import { PEERS_SCENARIOS } from '../../support/simulation/tasks/cluster/peers/scenarios.js';
import { CLUSTER_SCENARIOS } from '../../support/simulation/tasks/cluster/scenarios.js';
import { SHARD_SCENARIOS } from '../../support/simulation/tasks/shards/scenarios.js';
import { WORKFORCE_SCENARIOS } from '../../support/simulation/tasks/workforce/scenarios.js';
import type { SimulationKind } from './kinds.js';

export interface KillTask extends SeedRange {
  /** Runs this directed scenario instead of seeds. */
  readonly scenario?: string;
  /** Compares with the engine at this endpoint instead. */
  readonly endpoint?: string;
  /** Simulates this part instead of elections. */
  readonly worlds?: SimulationKind;
}

const ALL_SCENARIOS = {
  ...SCENARIOS,
  ...CLUSTER_SCENARIOS,
  ...PEERS_SCENARIOS,
  ...WORKFORCE_SCENARIOS,
  ...SHARD_SCENARIOS,
  ...RECIPE_SCENARIOS,
  ...CONTAINER_SCENARIOS,
  ...CELL_SCENARIOS,
  ...ETCD_SCENARIOS,
  ...REGISTRY_SCENARIOS,
};

/** An exception in a scenario counts as a violation. */
async function play(scenario: string, endpoint: string | undefined): Promise<readonly string[]> {
  try {
    return endpoint === undefined
      ? await ALL_SCENARIOS[scenario]!.play()
      : await differences({ operations: 1_000, seed: 1, endpoint });
  } catch (error) {
    return [describeException(error)];
  }
}

async function runKind(
  worlds: SimulationKind,
  { from, end, step }: SeedRange,
  report: (progress: Progress) => void,
): Promise<void> {
  for (let seed = from; seed < end; seed += step) {
    const progress = { ...freshProgress(), seeds: 1 };
    try {
      const { world } = await CHAOS[worlds](seed);
      report({ ...progress, events: world.events, simulatedMs: Math.round(world.now) });
    } catch (error) {
      report({ ...progress, violated: [{ seed, violations: [describeException(error)] }] });
    }
  }
  report({ ...freshProgress(), done: true });
}

async function work(task: KillTask): Promise<void> {
  const report = (progress: Progress) => parentPort!.postMessage(progress);
  if (task.worlds !== undefined) return runKind(task.worlds, task, report);
  if (task.scenario === undefined) return runSeeds(task, report);
  const violations = await play(task.scenario, task.endpoint);
  const violated = violations.length > 0 ? [{ seed: task.scenario, violations }] : [];
  report({ ...freshProgress(), seeds: 1, violated, done: true });
}

prepareThread();
void work(workerData as KillTask);
