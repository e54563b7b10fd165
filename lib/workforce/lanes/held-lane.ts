/** A worker's ownership of one lane under one token, and the rules for how long it lasts. */
import type { Clock, Instant } from '../../base/clock.js';
import { Latch } from '../../base/latch.js';
import { remainingLeaseMs, type Timings } from '../../lease/timing.js';
import type { Lane } from './plan.js';

/**
 * Interprets one lane of the plan for a worker.
 *
 * - `mine`: it owns the lane for another lease, counted from before the read was sent.
 * - `revoked`: it must finish within its current lease. This read does not extend that, because the assigner's timer
 *   starts at the revocation.
 */
export function laneStatus(me: string, { owner, drain }: Lane): 'mine' | 'revoked' | 'not mine' {
  if (owner !== me) return 'not mine';
  return drain === undefined ? 'mine' : 'revoked';
}

/**
 * For how many ms a worker still owns a lane; zero or less once it does not.
 *
 * @param readAt a time before the last read that returned `mine` was sent
 * @param memberMs the remainder of its membership lease
 */
export const laneRemainingMs = (
  readAt: Instant,
  now: Instant,
  timings: Pick<Timings, 'leaseMs' | 'drift'>,
  memberMs: number,
): number => Math.min(memberMs, remainingLeaseMs(readAt, now, timings));

/** The dependencies that all lanes of a worker share. */
export interface HolderContext {
  readonly clock: Clock;
  /** For how many ms a lane last read at this time is still owned. */
  leftMs(readAt: Instant): number;
  /** How long before the lease's end running work is aborted. */
  readonly stepDownMs: number;
  /** Called when the last work on a revoked lane has ended. */
  stopped(): void;
}

export class HeldLane {
  /** Set when the lane is revoked. No new work starts after that. */
  readonly revoked = new Latch();
  /** Set when ownership has ended or is about to. Running work must stop. */
  readonly over = new Latch();
  #running = 0;
  #readAt: Instant;
  #cancel = () => {};

  /** @param readAt a time before the read that showed the lane was sent */
  constructor(
    readonly number: number,
    readonly token: number,
    readAt: Instant,
    private readonly holding: HolderContext,
  ) {
    this.#readAt = readAt;
    this.#watch();
  }

  /** For how many ms this worker still owns the lane. */
  remainingMs(): number {
    return this.over.isSet ? 0 : Math.max(0, this.holding.leftMs(this.#readAt));
  }

  get isBusy(): boolean {
    return this.#running > 0;
  }

  /** Extends the lease after another read of the plan. A lapsed lease is not revived; the holder starts a new one. */
  extend(readAt: Instant): void {
    if (!this.#hasLapsed()) this.#readAt = readAt;
  }

  end(): void {
    this.#cancel();
    this.revoked.set();
    this.over.set();
  }

  /** Runs work on this lane unless it is revoked. The lane's release is acknowledged only after the work has ended. */
  async work<T>(run: () => Promise<T>): Promise<T | undefined> {
    if (this.revoked.isSet || this.#hasLapsed()) return;
    this.#running += 1;
    try {
      return await run();
    } finally {
      this.#running -= 1;
      if (this.#running === 0 && this.revoked.isSet) this.holding.stopped();
    }
  }

  #hasLapsed(): boolean {
    if (this.#leftToWork() <= 0) this.end();
    return this.over.isSet;
  }

  #leftToWork(): number {
    return this.holding.leftMs(this.#readAt) - this.holding.stepDownMs;
  }

  #watch(): void {
    if (!this.#hasLapsed())
      this.#cancel = this.holding.clock.after(Math.max(1, this.#leftToWork()), () => this.#watch());
  }
}
