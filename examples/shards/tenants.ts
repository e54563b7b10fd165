/** A lane's work that serves every tenant whose name hashes to that lane. */
import { createHash } from 'node:crypto';
import { type Wait, wait } from 'tenure';
import type { OwnedLane } from 'tenure/workforce';

export interface Tenants {
  list(signal: AbortSignal): Promise<string[]>;
  sync(tenant: string, lane: OwnedLane): Promise<void>;
}

// #region shards-tenants
export const LANES = 64; // the pool's `lanes`
export const laneOf = (name: string): number => createHash('sha256').update(name).digest().readUInt32BE() % LANES;

export async function syncTenants(lane: OwnedLane, tenants: Tenants, sleep: Wait = wait): Promise<void> {
  const { number, signal } = lane;
  while (!signal.aborted) {
    const all = await tenants.list(signal); // in each round, so that it finds new tenants
    for (const tenant of all.filter((name) => laneOf(name) === number)) {
      signal.throwIfAborted();
      await tenants.sync(tenant, lane).catch((error) => console.error(`${tenant} has failed: ${error}`));
    }
    await sleep(60_000, undefined, { signal });
  }
}
// #endregion
