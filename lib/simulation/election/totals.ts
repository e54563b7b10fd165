/** Aggregates the results of many seeds, independently of the order in which threads report. */

import { noSums } from '../sums.js';
import { CAUSES, type Cause } from './failovers.js';
import type { Progress, Violated } from './seeds.js';
import { added, type IdleTraffic } from './traffic.js';

/** The time without a leader over all failovers of one cause, in leases and in ms. */
export interface Spread {
  readonly cause: Cause;
  readonly times: number;
  readonly leases: Quantiles;
  readonly ms: Quantiles;
}

interface Quantiles {
  readonly p50: number;
  readonly p90: number;
  readonly max: number;
}

/** The bounded-traffic limit of reads per heartbeat and standby, for the default timings. */
export const MAX_IDLE_READS = 1.2;
const MIN_SAMPLE = 5_000;

export class Totals {
  readonly sums = noSums();
  rest: IdleTraffic = { heartbeats: 0, reads: 0, seen: 0 };
  readonly #injected = new Map<string, number>();
  readonly #violated: Violated[] = [];
  readonly #failovers = new Map<Cause, { leases: number[]; ms: number[] }>();

  add(progress: Progress): void {
    for (const key of Object.keys(this.sums) as (keyof typeof this.sums)[]) this.sums[key] += progress[key];
    for (const [kind, count] of Object.entries(progress.injected)) {
      this.#injected.set(kind, (this.#injected.get(kind) ?? 0) + count);
    }
    for (const { cause, leases, withoutLeaderMs } of progress.failovers) {
      const known = this.#failovers.get(cause) ?? { leases: [], ms: [] };
      this.#failovers.set(cause, known);
      known.leases.push(leases);
      known.ms.push(withoutLeaderMs);
    }
    this.#violated.push(...progress.violated);
    this.rest = added(this.rest, progress.rest);
  }

  /** The most frequent first. */
  get injected(): readonly (readonly [string, number])[] {
    return [...this.#injected].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1));
  }

  get violated(): readonly Violated[] {
    return [...this.#violated].sort((a, b) => Number(a.seed) - Number(b.seed));
  }

  get spreads(): readonly Spread[] {
    return CAUSES.flatMap((cause) => {
      const known = this.#failovers.get(cause);
      return known === undefined
        ? []
        : [{ cause, times: known.ms.length, leases: quantilesOf(known.leases), ms: quantilesOf(known.ms) }];
    });
  }

  /** Whether idle standbys read too often, in a sample large enough to rule out noise. */
  get readsTooOften(): boolean {
    return this.rest.seen >= MIN_SAMPLE && this.readsAtRest! > MAX_IDLE_READS;
  }

  /** Idle reads per heartbeat and standby. Undefined without a sample. */
  get readsAtRest(): number | undefined {
    return this.rest.seen === 0 ? undefined : this.rest.reads / this.rest.seen;
  }
}

/** Percentiles by nearest rank. */
function quantilesOf(values: readonly number[]): Quantiles {
  const sorted = Float64Array.from(values).sort();
  const rank = (part: number) => sorted[Math.max(0, Math.ceil(part * sorted.length) - 1)]!;
  return { p50: rank(0.5), p90: rank(0.9), max: rank(1) };
}
