/** Checks bounded traffic: no request storm after any fault, and few requests while idle. */
import type { RequestKind } from '../kernel/network.js';
import type { Scheduler } from '../kernel/scheduler.js';
import type { Settings } from './settings.js';

/** Request counts while idle. One seed is too short to judge the read rate, so they are summed over many. */
export interface IdleTraffic {
  readonly heartbeats: number;
  /** The standbys' reads. */
  readonly reads: number;
  /** Heartbeats multiplied by the number of standbys. */
  readonly seen: number;
}

export const added = (a: IdleTraffic, b: IdleTraffic): IdleTraffic => ({
  heartbeats: a.heartbeats + b.heartbeats,
  reads: a.reads + b.reads,
  seen: a.seen + b.seen,
});

/** The burst that one candidate may send: an acquisition, a fence, a release, and reads for each. */
const MAX_BURST = 30;
/** The sustained rate, as the interval between requests. A challenger polls every 100 ms, and retries failed reads. */
const MIN_INTERVAL_MS = 50;
/** During an outage, a heartbeat is retried every quarter of its timeout until the next one is due. */
const TRIES_PER_HEARTBEAT = 9;
/** The minimum delay between those retries. */
const MIN_RETRY_DELAY_MS = 25;
/**
 * The heartbeats per lease that {@link MAX_BURST} allows for. A shorter period adds a write and a read for each extra
 * one.
 */
const USUAL_HEARTBEATS = 4;
/** After this many leases, a standby's polls have settled. */
const SETTLED_LEASES = 6;

export class TrafficChecker {
  #heartbeats = 0;
  #reads = 0;
  /** Each candidate's total, and the times of its requests in the last lease. */
  readonly #requests = new Map<object, { total: number; readonly recent: number[] }>();

  readonly #leaseMs: number;
  readonly #renewMs: number | undefined;

  /** @param standbys the number of standbys in a run without faults; otherwise undefined */
  constructor(
    private readonly world: Scheduler,
    { leaseMs, renewMs }: Pick<Settings, 'leaseMs' | 'renewMs'>,
    private readonly standbys: number | undefined,
    private readonly wrong: (what: string) => void,
  ) {
    this.#leaseMs = leaseMs;
    this.#renewMs = renewMs;
  }

  /** Counts one request of a candidate's election. */
  requested(candidate: { readonly id: string; readonly leaseMs: number }, kind: RequestKind): void {
    const { now } = this.world;
    const requested = this.#requests.get(candidate) ?? { total: 0, recent: [] };
    if (requested.total === 0) this.#requests.set(candidate, requested);
    requested.total += 1;
    const { recent } = requested;
    while (recent[0] !== undefined && recent[0] < now - this.#leaseMs) recent.shift();
    recent.push(now);
    if (recent.length > this.#limit(candidate.leaseMs)) {
      this.wrong(`S12: ${candidate.id} sent ${recent.length} requests within one lease of ${this.#leaseMs} ms`);
      recent.length = 0;
    }
    if (this.standbys === undefined || now < SETTLED_LEASES * this.#leaseMs) return;
    if (kind === 'renew') this.#heartbeats += 1;
    if (kind === 'read') this.#reads += 1;
  }

  /** With mixed leases, a candidate with a shorter lease sends more heartbeats in the run's lease. */
  #limit(ownLeaseMs: number): number {
    const heartbeats = this.#leaseMs / (this.#renewMs ?? ownLeaseMs / USUAL_HEARTBEATS);
    const tries = Math.min(this.#leaseMs / MIN_RETRY_DELAY_MS, heartbeats * TRIES_PER_HEARTBEAT);
    const inARow = Math.max(this.#leaseMs / MIN_INTERVAL_MS, tries);
    return MAX_BURST + inARow + 2 * Math.max(0, heartbeats - USUAL_HEARTBEATS);
  }

  /** The number of requests that a candidate has sent. */
  total(candidate: object): number {
    return this.#requests.get(candidate)?.total ?? 0;
  }

  get rest(): IdleTraffic {
    return { heartbeats: this.#heartbeats, reads: this.#reads, seen: this.#heartbeats * (this.standbys ?? 0) };
  }
}
