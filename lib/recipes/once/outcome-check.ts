/**
 * The periodic check behind `OnceAlarms`. A runner's clock can be wrong, so it tells a crash from running work by
 * watching each lease from one check to the next. Only its first check has to compare two clocks. A try counts only
 * if the previous check has seen it too, or a busy name's ordinary retries would keep the alarm on.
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
  readonly term: number;
  readonly beat: number;
  /** When the runner counts as dead if the version is still the same, by this process's clock. */
  readonly deadAt: number;
}

export class OutcomeCheck {
  /** By key. Undefined until a check has succeeded. */
  #sightings: Map<string, Sighting> | undefined;

  /** Whether the last check found a try that had outlasted the one before. */
  #wasBlocked = false;

  constructor(private readonly table: Required<IndexedTable>) {}

  async run(): Promise<BlockedKeys> {
    const { unknown, malformed }: BlockedKeys = { unknown: [], malformed: [] };
    const sightings = new Map<string, Sighting>();
    let isBlocked = false;
    for await (const one of unfinishedKeys(this.table, (error) => malformed.push(error))) {
      const now = this.table.tableTime();
      const sighting = this.#sightingOf(one, now);
      sightings.set(one.found.key, sighting);
      isBlocked ||= now >= sighting.deadAt;
      // An alarm that is on must not clear between the settling of one key and the second sight of another.
      const bridges = this.#wasBlocked && one.lease.holder === undefined;
      if (now >= sighting.deadAt || bridges) unknown.push({ ...one.found, state: 'unknown' });
      if (unknown.length + malformed.length >= MAX_COUNTED_KEYS) break;
    }
    this.#sightings = sightings;
    this.#wasBlocked = isBlocked;
    return { unknown, malformed };
  }

  #sightingOf({ found, lease }: UnfinishedKey, now: number): Sighting {
    const { term, beat, holder, leaseMs } = lease;
    const earlier = this.#sightings?.get(found.key);
    // The first check trusts the clocks, or the alarm would clear whenever Lambda replaces the process.
    const isKnown =
      this.#sightings === undefined ? found.state === 'unknown' : earlier?.term === term && holder === undefined;
    if (isKnown) return { term, beat, deadAt: now };
    if (earlier?.term === term && earlier.beat === beat) return earlier;
    return { term, beat, deadAt: now + Math.min(leaseMs, MAX_LEASE_MS) };
  }
}
