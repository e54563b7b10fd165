/** Setup and wait helpers for workforce scenarios. */
import { LEASE_MS } from '../cluster/table.js';
import { type Hand, type HireOptions, WorkWorld } from './simulation.js';

export const owned = (world: WorkWorld) => world.until('every lane has an owner', () => world.isOwned(), 10 * LEASE_MS);
/** Waits until all tasks have ended and delayed requests have landed. */
export async function done(world: WorkWorld): Promise<void> {
  await world.until('all tasks have ended', () => world.isDone(), 30 * LEASE_MS);
  await world.pass(4 * LEASE_MS);
}

/** Workers `a`, `b` and so on with balanced lanes, and `a` as the assigner. */
export async function crew(workers: number, options?: HireOptions): Promise<[WorkWorld, ...Hand[]]> {
  const world = new WorkWorld(1);
  world.ownsLanes = options?.does === 'lanes';
  for (let n = 0; n < workers; n += 1) {
    world.hire(String.fromCharCode(97 + n), options);
    await owned(world);
  }
  await world.until('all have lanes', () => world.hands.every(({ worker }) => worker?.lanes.length));
  await owned(world);
  const isAtWork = () => world.hands.reduce((sum, hand) => sum + hand.owned.size, 0) === world.lanes;
  if (world.ownsLanes) await world.until('work is running on every lane', isAtWork);
  return [world, ...world.hands];
}

export const OWNS = { does: 'lanes' } as const;
