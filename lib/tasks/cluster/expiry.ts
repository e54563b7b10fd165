/** Decides which members to expire, by the reader's own clock and subject to the brake. */

import { brake, isMissing } from '../../base/brake.js';
import { type Instant, sleep } from '../../base/clock.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { waitMs } from '../../lease/timing.js';
import type { ClusterContext } from './context.js';
import { crashLooping } from './crash-loop.js';
import { HeartbeatTracker } from './heartbeat-tracker.js';
import type { MemberEntry } from './member.js';
import type { Observations } from './store.js';

/**
 * Every listing reads the stored observations, so they are kept to about 5 KB. A departed member's item is deleted only after
 * it was watched for a whole lease, so members that live for seconds on a lease of minutes can leave items behind.
 */
const MAX_OBSERVATIONS = 100;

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
  /** For how long the previous registrar's brake had been engaged, until the first decision. */
  #inheritedBrakeMs: number | undefined;
  #hasObserved = false;

  constructor(private readonly context: ClusterContext) {
    this.#heartbeats = new HeartbeatTracker(context.timings.drift);
  }

  /** @param now a time after the read returned */
  observe(entries: readonly MemberEntry[], now: Instant, inherited?: Observations): void {
    this.#heartbeats.observe(entries, now, inherited?.unchangedMs);
    // The brake's time carries over only for the same failure: a member that it held back is still there.
    const isSameFailure = () => entries.some((entry) => isHeld(entry) && this.isUnchangedForLease(entry, now));
    if (!this.#hasObserved && isSameFailure()) this.#inheritedBrakeMs = inherited?.brakedMs;
    this.#hasObserved = true;
  }

  /** The state with which the next registrar continues the waits; undefined before the first read. */
  observations(): Observations | undefined {
    if (!this.#hasObserved) return undefined;
    const now = this.context.clock.now();
    return {
      unchangedMs: new Map(this.#heartbeats.unchangedDurations(now).slice(0, MAX_OBSERVATIONS)),
      brakedMs: Math.floor(now.mono - (this.#brakedSince ?? now.mono)),
    };
  }

  /** See {@link HeartbeatTracker.isOverdue}. */
  isOverdue(entry: MemberEntry, now: Instant): boolean {
    return this.#heartbeats.isOverdue(entry, now);
  }

  /** Whether the item has been observed unchanged for a whole lease. */
  isUnchangedForLease(entry: MemberEntry, now: Instant): boolean {
    return this.#heartbeats.isUnchangedForLease(entry, now);
  }

  /**
   * The members to expire now, as many as the brake allows. Past expiries are counted from the items, so they count
   * even if another registrar made them or the response was lost. A member whose expiry is still in flight is returned
   * again, and since the longest silent come first, no other takes its place.
   */
  due(entries: readonly MemberEntry[], now: Instant): readonly MemberEntry[] {
    const held = entries.filter(isHeld);
    const silentMs = (entry: MemberEntry) => this.#heartbeats.unchangedMs(entry, now);
    const unresponsive = held.filter((entry) => this.isUnchangedForLease(entry, now));
    const missing = held.filter((entry) => isMissing(silentMs(entry), entry.record.leaseMs));
    const expired = entries.filter((entry) => isExpired(entry) && !this.isUnchangedForLease(entry, now));
    const looping = crashLooping(entries, [...missing, ...entries.filter(isExpired)]);
    const braked = (some: readonly MemberEntry[]) => some.filter((entry) => !looping.has(entry));
    const waiting = braked(unresponsive).sort((a, b) => silentMs(b) - silentMs(a));
    const counts = {
      silent: waiting.length,
      missing: braked(missing).length,
      held: braked(held).length,
      spent: braked(expired).length,
      now: now.mono,
      waitMs: longestWaitMs(waiting, this.context),
    };
    const { allowed, since } = brake(counts, this.#brakedSince ?? now.mono - (this.#inheritedBrakeMs ?? 0));
    this.#inheritedBrakeMs = undefined;
    this.#reportBrake(since, counts.missing, counts.held);
    return [...waiting.slice(0, allowed), ...unresponsive.filter((entry) => looping.has(entry))];
  }

  /** The delay until the next poll. */
  pollDelayMs(): number {
    return this.#heartbeats.pollDelayMs(this.context.clock.now(), this.context.pollMs);
  }

  /** Reports the brake as off at the end of the registrar's term. */
  end(): void {
    if (this.#brakedSince !== undefined) this.context.emitter.emit('brake', { on: false, silent: 0, members: 0 });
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
