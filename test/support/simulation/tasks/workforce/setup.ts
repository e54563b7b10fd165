/** Setup and wait helpers for workforce scenarios. */
import { laneOf } from '../../../../../lib/tasks/workforce/store/task-record.js';
import { LEASE_MS } from '../cluster/table.js';
import { LANES, type WorkerOptions, type WorkerProcess, WorkforceSimulation } from './simulation.js';

export const owned = (sim: WorkforceSimulation) =>
  sim.until('every lane has an owner', () => sim.isOwned(), 10 * LEASE_MS);
/** Waits until all tasks have ended and delayed requests have landed. */
export async function done(sim: WorkforceSimulation): Promise<void> {
  await sim.until('all tasks have ended', () => sim.isDone(), 30 * LEASE_MS);
  await sim.pass(4 * LEASE_MS);
}

/** Workers `a`, `b` and so on with balanced lanes, and `a` as the assigner. */
export async function workforceOf(
  workers: number,
  options?: WorkerOptions,
): Promise<[WorkforceSimulation, ...WorkerProcess[]]> {
  const sim = new WorkforceSimulation(1);
  sim.ownsLanes = options?.does === 'lanes';
  if (sim.ownsLanes) sim.drainMs = options?.leaseMs ?? LEASE_MS; // the scenarios count in leases
  for (let n = 0; n < workers; n += 1) {
    sim.addWorker(String.fromCharCode(97 + n), options);
    await owned(sim);
  }
  await sim.until('all have lanes', () => sim.workers.every(({ worker }) => worker?.lanes.length));
  await owned(sim);
  const isAtWork = () => sim.workers.reduce((sum, node) => sum + node.owned.size, 0) === sim.lanes;
  if (sim.ownsLanes) await sim.until('work is running on every lane', isAtWork);
  return [sim, ...sim.workers];
}

/** Keys that all hash to the first lane. */
export function keysOfOneLane(prefix: string, count: number): string[] {
  const keys: string[] = [];
  for (let n = 0; keys.length < count; n += 1) if (laneOf(`${prefix}${n}`, LANES) === 0) keys.push(`${prefix}${n}`);
  return keys;
}

export const OWNS = { does: 'lanes' } as const;
