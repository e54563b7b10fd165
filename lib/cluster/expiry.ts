/** Decides which members to expire, by the reader's own clock and subject to the brake. */
import { type Instant, sleep } from '../base/clock.js';
import type { ReadonlyLatch } from '../base/latch.js';
import { waitMs } from '../lease/timing.js';
import { brake, isMissing } from './brake.js';
import type { ClusterContext } from './context.js';
import { HeartbeatTracker } from './heartbeat-tracker.js';
import type { MemberEntry } from './member.js';

const isHeld = ({ record }: MemberEntry): boolean => record.holder !== undefined;
const isExpired = (entry: MemberEntry): boolean => !isHeld(entry) && entry.record.reason === 'expired';

/** Each member is judged by the lease that it declares. */
const longestWaitMs = (entries: readonly MemberEntry[], { timings }: ClusterContext): number =>
  waitMs(Math.max(0, ...entries.map(({ record }) => record.leaseMs)), timings.drift);

/** The expiry state of one registrar term. */
export class Expiry {
  readonly #heartbeats: HeartbeatTracker;
  /** The monotonic time at which the brake engaged. */
  #brakedSince: number | undefined;

  constructor(private readonly context: ClusterContext) {
    this.#heartbeats = new HeartbeatTracker(context.timings.drift);
  }

  /** @param now a time after the read returned */
  observe(entries: readonly MemberEntry[], now: Instant): void {
    this.#heartbeats.observe(entries, now);
  }

  /** Whether the item has been observed unchanged for a whole lease. */
  isUnchangedForLease(entry: MemberEntry, now: Instant): boolean {
    return this.#heartbeats.isUnchangedForLease(entry, now);
  }

  /**
   * The members to expire now, as many as the brake allows. Past expiries are counted from the items, so they count
   * even if another registrar made them or the response was lost. A member whose expiry is still in flight is returned
   * again, and since the order of items is stable, no other takes its place.
   */
  due(entries: readonly MemberEntry[], now: Instant): readonly MemberEntry[] {
    const held = entries.filter(isHeld);
    const unresponsive = held.filter((entry) => this.isUnchangedForLease(entry, now));
    const missing = held.filter((entry) => isMissing(this.#heartbeats.unchangedMs(entry, now), entry.record.leaseMs));
    const expired = entries.filter((entry) => isExpired(entry) && !this.isUnchangedForLease(entry, now));
    const counts = {
      ...{ silent: unresponsive.length, missing: missing.length, held: held.length, spent: expired.length },
      ...{ now: now.mono, waitMs: longestWaitMs(unresponsive, this.context) },
    };
    const { allowed, since } = brake(counts, this.#brakedSince);
    this.#reportBrake(since, missing.length, held.length);
    return unresponsive.slice(0, allowed);
  }

  /** The delay until the next poll. */
  pollDelayMs(): number {
    return this.#heartbeats.pollDelayMs(this.context.clock.now(), this.context.pollMs);
  }

  /** Disengages the brake at the end of the registrar's term. */
  end(): void {
    this.#reportBrake(undefined, 0, 0);
  }

  #reportBrake(since: number | undefined, unresponsive: number, members: number): void {
    const hasChanged = (this.#brakedSince === undefined) !== (since === undefined);
    this.#brakedSince = since;
    if (hasChanged) this.context.emitter.emit('brake', { on: since !== undefined, silent: unresponsive, members });
  }
}

/**
 * Observes the members for a whole lease, then expires all that sent no heartbeat, ignoring the brake.
 * @returns the expired members; none if `stop` was set first
 */
export async function expireUnresponsive(
  context: ClusterContext,
  stop: ReadonlyLatch,
): Promise<readonly MemberEntry[]> {
  const { store, clock, timings, leaseAt } = context;
  const heartbeats = new HeartbeatTracker(timings.drift);
  const poll = async () => {
    const { entries } = await store.list();
    const now = clock.now();
    heartbeats.observe(entries, now);
    return { now, held: entries.filter(isHeld) };
  };
  const first = await poll();
  await sleep(clock, longestWaitMs(first.held, context), stop);
  if (stop.isSet) return [];
  const { now, held } = await poll();
  const unresponsive = held.filter((entry) => heartbeats.isUnchangedForLease(entry, now));
  const at = Math.round(now.wall);
  const replies = await Promise.all(
    unresponsive.map(({ place, record }) => leaseAt(place).expire({ seen: record, at })),
  );
  return unresponsive.filter((_, n) => replies[n]!.applied);
}
