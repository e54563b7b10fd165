/** Which members are silent, and which of them may be expired now: by the reader's own clock, and within the brake. */
import { type Instant, sleep } from '../base/clock.js';
import type { Once } from '../base/latch.js';
import { waitMs } from '../lease/timing.js';
import { brake, isMissing } from './brake.js';
import type { ClusterContext } from './context.js';
import type { Entry } from './member.js';
import { Sightings } from './sightings.js';

const isHeld = ({ record }: Entry): boolean => record.holder !== undefined;
const isExpired = (entry: Entry): boolean => !isHeld(entry) && entry.record.reason === 'expired';

/** Members are judged by the leases that they declare. */
const longestWaitMs = (entries: readonly Entry[], { timings }: ClusterContext): number =>
  waitMs(Math.max(0, ...entries.map(({ record }) => record.leaseMs)), timings.drift);

/** What one registrar has seen of the members' heartbeats. */
export class Expiry {
  readonly #sightings: Sightings;
  /** Since when too many are silent: monotonic ms. */
  #braked: number | undefined;

  constructor(private readonly context: ClusterContext) {
    this.#sightings = new Sightings(context.timings.drift);
  }

  /** @param now a moment after the read had returned */
  look(entries: readonly Entry[], now: Instant): void {
    this.#sightings.look(entries, now);
  }

  /** Nothing was seen to change for a whole lease. */
  isStill(entry: Entry, now: Instant): boolean {
    return this.#sightings.isStill(entry, now);
  }

  /**
   * The silent members to expire now: as many as the brake allows. What was expired is counted by the members' items, so it counts
   * whichever registrar has done it, and whatever was answered. A member whose expiry is still on its way is due again: the order of
   * the items stays, so no other one takes its place.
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

  /** Until the next look, in ms. */
  pauseMs(): number {
    return this.#sightings.pauseMs(this.context.clock.now(), this.context.pollMs);
  }

  /** The registrar's term is over, and so is its brake. */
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
 * Watches the members for a whole lease, and expires all that were silent for as long: what the registrar does, without the brake.
 * @returns those that were expired: none if `stop` was set first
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
