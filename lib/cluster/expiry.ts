/** Decides which members to expire, by the reader's own clock and subject to the brake. */
import { type Instant, sleep } from '../base/clock.js';
import type { Once } from '../base/latch.js';
import { waitMs } from '../lease/timing.js';
import { brake, isMissing } from './brake.js';
import type { ClusterContext } from './context.js';
import { Sightings } from './heartbeat-tracker.js';
import type { Entry } from './member.js';

const isHeld = ({ record }: Entry): boolean => record.holder !== undefined;
const isExpired = (entry: Entry): boolean => !isHeld(entry) && entry.record.reason === 'expired';

/** Each member is judged by the lease that it declares. */
const longestWaitMs = (entries: readonly Entry[], { timings }: ClusterContext): number =>
  waitMs(Math.max(0, ...entries.map(({ record }) => record.leaseMs)), timings.drift);

/** The expiry state of one registrar term. */
export class Expiry {
  readonly #sightings: Sightings;
  /** The monotonic time at which the brake engaged. */
  #braked: number | undefined;

  constructor(private readonly context: ClusterContext) {
    this.#sightings = new Sightings(context.timings.drift);
  }

  /** @param now a time after the read returned */
  look(entries: readonly Entry[], now: Instant): void {
    this.#sightings.look(entries, now);
  }

  /** Whether the item has been observed unchanged for a whole lease. */
  isStill(entry: Entry, now: Instant): boolean {
    return this.#sightings.isStill(entry, now);
  }

  /**
   * The members to expire now, as many as the brake allows. Past expiries are counted from the items, so they count
   * even if another registrar made them or the response was lost. A member whose expiry is still in flight is returned
   * again, and since the order of items is stable, no other takes its place.
   */
  due(entries: readonly Entry[], now: Instant): readonly Entry[] {
    const held = entries.filter(isHeld);
    const silent = held.filter((entry) => this.isStill(entry, now));
    const missing = held.filter((entry) => isMissing(this.#sightings.stillMs(entry, now), entry.record.leaseMs));
    const expired = entries.filter((entry) => isExpired(entry) && !this.isStill(entry, now));
    const counts = {
      ...{ silent: silent.length, missing: missing.length, held: held.length, spent: expired.length },
      ...{ now: now.mono, waitMs: longestWaitMs(silent, this.context) },
    };
    const { allowed, since } = brake(counts, this.#braked);
    this.#tell(since, missing.length, held.length);
    return silent.slice(0, allowed);
  }

  /** The delay until the next poll. */
  pauseMs(): number {
    return this.#sightings.pauseMs(this.context.clock.now(), this.context.pollMs);
  }

  /** Disengages the brake at the end of the registrar's term. */
  end(): void {
    this.#tell(undefined, 0, 0);
  }

  #tell(since: number | undefined, silent: number, members: number): void {
    const isNews = (this.#braked === undefined) !== (since === undefined);
    this.#braked = since;
    if (isNews) this.context.emitter.emit('brake', { on: since !== undefined, silent, members });
  }
}

/**
 * Observes the members for a whole lease, then expires all that sent no heartbeat, ignoring the brake.
 * @returns the expired members; none if `stop` was set first
 */
export async function expireSilent(context: ClusterContext, stop: Once): Promise<readonly Entry[]> {
  const { store, clock, timings, leaseAt } = context;
  const sightings = new Sightings(timings.drift);
  const look = async () => {
    const { entries } = await store.list();
    const now = clock.now();
    sightings.look(entries, now);
    return { now, held: entries.filter(isHeld) };
  };
  const first = await look();
  await sleep(clock, longestWaitMs(first.held, context), stop);
  if (stop.isSet) return [];
  const { now, held } = await look();
  const silent = held.filter((entry) => sightings.isStill(entry, now));
  const at = Math.round(now.wall);
  const replies = await Promise.all(silent.map(({ place, record }) => leaseAt(place).expire({ seen: record, at })));
  return silent.filter((_, n) => replies[n]!.applied);
}
