/** Tells from the lease record alone whether an election has a live leader, whatever code its candidates run. */
import { type Clock, sleep } from '../base/clock.js';
import type { LeaderStatus } from '../candidate/leader-status.js';
import { waitMs } from '../lease/timing.js';
import { MAX_LEADER_WATCH_MS } from '../names/limits.js';

const POLL_MS = 1_000;
/** A tick and a half, so that a run of the previous tick is recent. */
const RECENT_MS = 90_000;

/** The result of one check. */
export interface LeaderFinding {
  /** `alive`: the holder renews its lease. `ran`: a term began and was released since the last check. */
  readonly state: 'alive' | 'ran' | 'none';
  readonly status: LeaderStatus;
}

interface Sighting {
  readonly status: LeaderStatus;
  /** By the local wall clock, because the monotonic one may pause while Lambda freezes the process. */
  readonly writtenAt: number;
}

const isSameVersion = (one: LeaderStatus, other: LeaderStatus): boolean =>
  one.term === other.term && one.beat === other.beat;

/**
 * A leader is alive if its record changes, so its clock may be wrong. Its timestamps count only after a cold start, for a
 * released lease, and for one that is too long to wait for.
 */
export class LeaderChecker {
  #last: Sighting | undefined;

  constructor(
    private readonly read: () => Promise<LeaderStatus>,
    private readonly clock: Clock,
    private readonly drift: number,
  ) {}

  /** @throws the error of a read. Nothing is known then */
  async check(): Promise<LeaderFinding> {
    const before = this.#last?.status;
    const first = await this.#look();
    const { status, writtenAt } = first.status.holder === undefined ? first : await this.#watch(first.status);
    const now = this.clock.now().wall;
    if (status.holder !== undefined)
      return { state: now - writtenAt < this.#expiryMs(status) ? 'alive' : 'none', status };
    const isNewTerm = before ? status.term !== before.term : Math.abs(now - (status.acquiredAt ?? 0)) < RECENT_MS;
    return { state: isNewTerm && status.reason === 'resigned' ? 'ran' : 'none', status };
  }

  /** Waits for the holder's next write, or until it is overdue. */
  async #watch(held: LeaderStatus): Promise<Sighting> {
    const until = this.clock.now().mono + Math.min(this.#expiryMs(held), MAX_LEADER_WATCH_MS);
    let seen: Sighting;
    do {
      await sleep(this.clock, POLL_MS);
      seen = await this.#look();
    } while (isSameVersion(seen.status, held) && this.clock.now().mono < until);
    return seen;
  }

  async #look(): Promise<Sighting> {
    const status = await this.read();
    const now = this.clock.now().wall;
    if (this.#last === undefined) this.#last = { status, writtenAt: Math.min(now, status.renewedAt ?? now) };
    else this.#last = { status, writtenAt: isSameVersion(status, this.#last.status) ? this.#last.writtenAt : now };
    return this.#last;
  }

  #expiryMs({ leaseMs = 0 }: LeaderStatus): number {
    return waitMs(leaseMs, this.drift);
  }
}

/** The fields of a finding's log line. They are named as in a leadership event, so that one query reads both. */
export function fieldsOf({ state, status }: LeaderFinding): object {
  const { election, term, beat, holder, previous, reason, acquiredAt, renewedAt, vacatedAt } = status;
  const common = { election, term, beat };
  if (state === 'alive') {
    const isRelay = reason === 'yielded' && previous === holder;
    return { ...common, at: acquiredAt, holder, previous, ...(isRelay && { relay: true }) };
  }
  if (holder === undefined) return { ...common, at: vacatedAt, previous, reason };
  return { ...common, at: renewedAt, previous: holder, reason: 'expired' };
}
