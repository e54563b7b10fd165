/**
 * The failure detector for this gateway's sessions, for orphaned sessions and for other gateways. It counts only time
 * in which this gateway was running and held its lease, so a table outage or a local pause expires nobody. Other
 * failures of the cell postpone an expiry: see `restarts.ts`.
 */
import type { Clock, Instant } from '../../../base/clock.js';
import { AgeTracker } from '../../../lease/observed-age.js';
import { waitMs } from '../../../lease/timing.js';
import type { CellTimings } from '../context.js';
import type { Ages, Entry } from '../state/batch.js';
import type { ReplicatedState } from '../state/replicated-state.js';
import type { Disruptions } from './disruptions.js';
import { extensionMs } from './restarts.js';

interface Activity {
  readonly epoch: number;
  at: number;
  /** Its expiry has been proposed. The client gets no response until the log has decided. */
  isExpiring: boolean;
  /** The cell has disconnected its client, which may be trying any gateway. */
  isDisconnected: boolean;
}

type Membership = Pick<ReplicatedState, 'sessions' | 'gateways' | 'orphanAgesMs'>;

/** A conditional entry: the log ignores it if the session has moved or the gateway has written since. */
type Proposal = Extract<Entry, { do: 'expire' | 'leave' }>;

export class FailureDetector {
  /** The time counted up to the last check. */
  #counted = 0;
  #checkedAt: Instant;
  readonly #activity = new Map<number, Activity>();
  #gateways: AgeTracker;

  constructor(
    private readonly clock: Clock,
    private readonly timings: CellTimings,
    /** How often {@link check} is called. */
    private readonly intervalMs: number,
    private readonly disruptions: Disruptions,
  ) {
    this.#checkedAt = clock.now();
    this.#gateways = new AgeTracker(timings.drift);
  }

  /** Records activity of a session. Returns false if the session is expiring and must not be answered. */
  recordActivity(id: number): boolean {
    const activity = this.#activity.get(id);
    if (activity === undefined || activity.isExpiring) return false;
    activity.at = Math.max(activity.at, this.#now());
    return true;
  }

  /**
   * Starts the timeout of a session.
   * @param hasMoved whether it came from another gateway. That one may answer the client for one more lease, so the
   * timeout starts after that
   */
  startTimeout(id: number, epoch: number, hasMoved = false): void {
    const { leaseMs, drift } = this.timings;
    this.#start(id, epoch, this.#now() + (hasMoved ? waitMs(leaseMs, drift) : 0));
  }

  #start(id: number, epoch: number, at: number): void {
    this.#activity.set(id, { epoch, at, isExpiring: false, isDisconnected: false });
  }

  /** The time that has been counted against each orphaned session. */
  orphanAges(sessions: Membership['sessions']): NonNullable<Ages['orphans']> {
    return [...this.#activity].flatMap(([id, { epoch, at }]) => {
      const session = sessions.get(id);
      const isOrphaned = session?.gateway === 0 && session.epoch === epoch;
      return isOrphaned ? [[id, epoch, Math.max(0, Math.floor(this.#counted - at))] as const] : [];
    });
  }

  /**
   * Returns the expiries and evictions that are due.
   * @param me this gateway's id
   * @param hasLease whether its lease has been valid since the last check
   */
  check(membership: Membership, me: number, hasLease: boolean): Proposal[] {
    const now = this.clock.now();
    if (hasLease) this.#counted = this.#now();
    this.#checkedAt = now;
    if (!hasLease) {
      this.#gateways = new AgeTracker(this.timings.drift);
      for (const activity of this.#activity.values()) activity.isDisconnected = true;
      return [];
    }
    return [...this.#evictions(membership.gateways, me, now), ...this.#expiries(membership, me)];
  }

  *#evictions(gateways: Membership['gateways'], me: number, now: Instant): Generator<Proposal> {
    const isUnresponsive = this.#gateways.beginRead(now);
    for (const [gateway, { accepted, leaseMs }] of gateways) {
      // A heartbeat is due after a third of the lease, and this gateway sees it at its next poll or write.
      const overdueMs = leaseMs / 2 + Math.min(this.timings.pollMs, leaseMs / 2);
      if (gateway !== me && isUnresponsive(`${gateway}.${accepted}`, overdueMs)) this.disruptions.onOther('delay');
      if (gateway !== me && isUnresponsive(`${gateway}.${accepted}`, leaseMs)) yield { do: 'leave', gateway, accepted };
    }
  }

  *#expiries({ sessions, gateways, orphanAgesMs }: Membership, me: number): Generator<Proposal> {
    const { leaseMs } = this.timings;
    // Every gateway sees an orphaned session. The one with the lowest id expires it; the others wait one more lease.
    const staggerMs = me === Math.min(...gateways.keys()) ? 0 : leaseMs;
    for (const [session, found] of sessions) {
      const { gateway, epoch, ttlMs } = found;
      if (gateway !== me && gateway !== 0) continue;
      const activity = this.#activity.get(session);
      if (activity?.epoch !== epoch) {
        this.#start(session, epoch, this.#now() - (orphanAgesMs.get(found) ?? 0));
      } else if (this.#counted >= this.#dueAt(activity, ttlMs, gateway === 0) + (gateway === 0 ? staggerMs : 0)) {
        activity.isExpiring = true;
        activity.at = this.#counted; // proposed again after another timeout if this entry is lost
        yield { do: 'expire', session, epoch };
      }
    }
    for (const session of this.#activity.keys()) if (!sessions.has(session)) this.#activity.delete(session);
  }

  #dueAt({ at, isDisconnected }: Activity, ttlMs: number, isOrphaned: boolean): number {
    const { disruptions } = this;
    const { drift } = this.timings;
    const endsAt = at + ttlMs * (1 + drift);
    // Another gateway's failure does not concern a client that is connected to this one.
    if (!isDisconnected && !isOrphaned) return disruptions.afterDelays(endsAt, this.#counted);
    // Any other client may be waiting for the gateway that has failed, whichever that is.
    const leftMs = endsAt - this.#counted;
    const addedMs = extensionMs({ ttlMs, leftMs, renewal: 'retried' }, disruptions.ages, this.timings);
    if (leftMs < 0 && leftMs + addedMs > this.timings.leaseMs) disruptions.onHeldBack();
    return disruptions.afterDelays(endsAt + addedMs, this.#counted);
  }

  /** The counted time. A pause adds at most two check intervals. */
  #now(): number {
    return this.#counted + Math.min(this.clock.now().mono - this.#checkedAt.mono, 2 * this.intervalMs);
  }
}
