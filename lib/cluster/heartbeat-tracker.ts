/**
 * Tracks for how long each member's item has been unchanged, on the reader's own clock. This detects missed heartbeats
 * without comparing the clocks of two machines.
 */
import type { Instant } from '../base/clock.js';
import { versionKey } from '../lease/record.js';
import { checkExpiry, waitMs } from '../lease/timing.js';
import type { MemberEntry } from './member.js';

interface HeartbeatObservation {
  readonly version: string;
  readonly since: Instant;
  readonly entry: MemberEntry;
}

export class HeartbeatTracker {
  #seen = new Map<string, HeartbeatObservation>();

  constructor(private readonly drift: number) {}

  /** @param at a time after the read returned */
  observe(entries: readonly MemberEntry[], at: Instant): void {
    this.#seen = new Map(
      entries.map((entry) => {
        const version = versionKey(entry.record);
        const last = this.#seen.get(entry.incarnation);
        const isSame = last?.version === version && this.#evaluate(last, at) !== 'restart';
        return [entry.incarnation, { version, since: isSame ? last.since : at, entry }];
      }),
    );
  }

  /** Whether the item has been observed unchanged for the member's whole lease. */
  isUnchangedForLease({ incarnation }: MemberEntry, now: Instant): boolean {
    const observation = this.#seen.get(incarnation);
    return observation !== undefined && this.#evaluate(observation, now) === 'expired';
  }

  /** For how many ms the item has been observed unchanged. */
  unchangedMs({ incarnation }: MemberEntry, now: Instant): number {
    const observation = this.#seen.get(incarnation);
    return observation === undefined ? 0 : now.mono - observation.since.mono;
  }

  /** Whether the member's lease is held, and expires within `beforeMs` or did so within the last `afterMs`. */
  isExpiring(incarnation: string, now: Instant, beforeMs: number, afterMs = beforeMs): boolean {
    const observation = this.#seen.get(incarnation);
    if (observation?.entry.record.holder === undefined) return false;
    const leftMs = waitMs(observation.entry.record.leaseMs, this.drift) - (now.mono - observation.since.mono);
    return leftMs < beforeMs && leftMs > -afterMs;
  }

  /**
   * The delay until the next poll. Around a member's expiry it drops to a tenth of `pollMs`, because tasks wait for the
   * expiry. Polling a large cluster costs more, so the delay grows with its size, up to `pollMs` at 1,000 members.
   */
  pollDelayMs(now: Instant, pollMs: number): number {
    const isUrgent = [...this.#seen.keys()].some((member) => this.isExpiring(member, now, pollMs, 2 * pollMs));
    const share = Math.min(1, Math.max(1 / 10, this.#seen.size / 1_000));
    return isUrgent ? share * pollMs : pollMs;
  }

  #evaluate({ since, entry }: HeartbeatObservation, now: Instant) {
    return checkExpiry(since, now, entry.record.leaseMs, this.drift);
  }
}
