/**
 * The periodic check behind `OnceAlarms`. A runner's clock can be wrong, so it tells a crash from running work by
 * watching each lease from one check to the next. Only its first check has to compare two clocks.
 */
import type { TenureError } from '../../base/errors.js';
import { MAX_LEASE_MS } from '../../lease/timing.js';
import { MAX_COUNTED_KEYS } from '../../names/once-metrics.js';
import { type IndexedTable, type OnceKey, type UnfinishedKey, unfinishedKeys } from './unknown-keys.js';

/** The keys that need an operator, up to {@link MAX_COUNTED_KEYS} in all. */
export interface BlockedKeys {
  readonly unknown: OnceKey[];
  readonly malformed: TenureError[];
}

/** One version of a lease. */
interface Sighting {
  readonly version: string;
  /** When the runner counts as dead if the version is still the same, by this process's clock. */
  readonly deadAt: number;
}

export class OutcomeCheck {
  /** By key. Undefined until a check has succeeded. */
  #sightings: Map<string, Sighting> | undefined;

  constructor(private readonly table: Required<IndexedTable>) {}

  async run(): Promise<BlockedKeys> {
    const { unknown, malformed }: BlockedKeys = { unknown: [], malformed: [] };
    const sightings = new Map<string, Sighting>();
    for await (const one of unfinishedKeys(this.table, (error) => malformed.push(error))) {
      const now = this.table.tableTime();
      const sighting = this.#sightingOf(one, now);
      sightings.set(one.found.key, sighting);
      if (one.lease.holder === undefined || now >= sighting.deadAt) unknown.push({ ...one.found, state: 'unknown' });
      if (unknown.length + malformed.length >= MAX_COUNTED_KEYS) break;
    }
    this.#sightings = sightings;
    return { unknown, malformed };
  }

  #sightingOf({ found, lease }: UnfinishedKey, now: number): Sighting {
    const version = `${lease.term} ${lease.beat}`;
    const earlier = this.#sightings?.get(found.key);
    if (earlier?.version === version) return earlier;
    // Without this, the alarm would clear whenever Lambda replaces the process.
    if (this.#sightings === undefined && found.state === 'unknown') return { version, deadAt: now };
    return { version, deadAt: now + Math.min(lease.leaseMs, MAX_LEASE_MS) };
  }
}
