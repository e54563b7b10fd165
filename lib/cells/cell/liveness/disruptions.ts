/**
 * The cell's own failures, as far as one gateway knows of them. They only ever postpone an expiry (`restarts.ts`), so no
 * safety depends on them.
 */
import type { Clock } from '../../../base/clock.js';
import type { CellTimings } from '../context.js';
import type { Ages } from '../state/batch.js';
import { Denials } from './denials.js';
import type { FailureAges } from './restarts.js';

/**
 * - `delay`: a gateway's write is late, so a renewal may be waiting in it.
 * - `interruption`: a gateway has refused its clients, so a renewal may be lost. A client may not send the next one for
 *   almost its whole TTL.
 */
export type Disruption = 'delay' | 'interruption';

/** When each kind last occurred. A `crash` is an eviction, whatever has silenced that gateway. */
type Times = Record<Disruption | 'crash', number>;

const REPORT_EVERY_MS = 60_000;
/** After this many leases, a late write has either been accepted or become a known interruption. */
const MAX_DELAY_LEASES = 2;
/** A gateway is steady once it has served for this many leases without an interruption. */
const STEADY_LEASES = 3;
/** For how many leases an answer shows that the table can be reached. Answers are rare while most requests fail. */
const REACH_LEASES = 1.5;
const DISRUPTED_REACH_LEASES = 5;

const never = (): Times => ({
  crash: Number.NEGATIVE_INFINITY,
  delay: Number.NEGATIVE_INFINITY,
  interruption: Number.NEGATIVE_INFINITY,
});

export class Disruptions {
  readonly denials: Denials;
  /** At this gateway, at any, and according to the log. */
  readonly #own = never();
  readonly #any = never();
  readonly #logged = never();
  /** The gateway that caused the last one, for messages. */
  readonly #causes = { crash: '', delay: '', interruption: '' };
  #reportedAt = Number.NEGATIVE_INFINITY;
  #reachesUntil = Number.NEGATIVE_INFINITY;
  #isUntold = false;

  /** @param warn takes a line for the operator */
  constructor(
    private readonly clock: Clock,
    private readonly timings: Pick<CellTimings, 'leaseMs' | 'drift'>,
    private readonly warn: (message: string) => void = () => {},
  ) {
    this.denials = new Denials(clock, timings.leaseMs, (access) =>
      warn(
        `The table keeps denying this gateway's ${access}s, so the other gateways no longer hold back expiries for its clients. It fails ` +
          '/in-service while another one serves. Check the permissions of its role.',
      ),
    );
  }

  /** Records a disruption of this gateway. Call it repeatedly for as long as that lasts. */
  onOwn(kind: Disruption): void {
    this.#own[kind] = this.#now();
    this.#any[kind] = this.#now();
    this.#causes[kind] = 'this gateway';
    if (kind === 'interruption') this.#isUntold = true;
  }

  /**
   * Records a failure of another gateway.
   * @param cause that gateway's name in a message
   */
  onOther(kind: keyof Times, cause = 'another gateway'): void {
    this.#any[kind] = this.#now();
    this.#causes[kind] = cause;
  }

  /** Records that the log shows a failure of any gateway. */
  onLogged(kind: keyof FailureAges): void {
    this.#logged[kind] = this.#now();
  }

  /** Records that the table has answered a request. */
  onAnswer(): void {
    this.#reachFor(this.ownWithin(this.timings.leaseMs) === undefined ? REACH_LEASES : DISRUPTED_REACH_LEASES);
  }

  /** Records a poll that was left out. It is no sign that a failing table still answers some requests. */
  onSkippedPoll(): void {
    this.#reachFor(REACH_LEASES);
  }

  /** Whether some of this gateway's requests get through. If not, it is cut off, or the table is down. */
  get reachesTable(): boolean {
    return this.#now() < this.#reachesUntil;
  }

  /** Whether this gateway fails its clients, and will count as cut off within a lease unless the table answers. */
  get isNearlyCutOff(): boolean {
    const { leaseMs } = this.timings;
    return this.#now() + leaseMs > this.#reachesUntil && this.ownWithin(leaseMs) !== undefined;
  }

  /** Whether this gateway has been serving for some time. */
  get isSteady(): boolean {
    return this.ownWithin(STEADY_LEASES * this.timings.leaseMs) !== 'interruption';
  }

  /** This gateway's worst disruption in the last `ms`. */
  ownWithin(ms: number): Disruption | undefined {
    return (['interruption', 'delay'] as const).find((kind) => this.#now() - this.#own[kind] < ms);
  }

  /** Whether this gateway was interrupted since the last call. Its next batch tells the others. */
  takeInterruption(): boolean {
    const isUntold = this.#isUntold;
    this.#isUntold = false;
    return isUntold;
  }

  /** The time since the last failure of each kind. */
  get ages(): FailureAges {
    return this.#agesOf(this.#any);
  }

  /** The same for the failures in the log, which every gateway knows. */
  get loggedAges(): FailureAges {
    return this.#agesOf(this.#logged);
  }

  /** Takes over what an earlier gateway has written about the failures before this one's start. */
  inherit({ crashMs, interruptionMs }: Ages = {}): void {
    const agesMs = { crash: crashMs, interruption: interruptionMs };
    for (const kind of ['crash', 'interruption'] as const) {
      const at = this.#now() - (agesMs[kind] ?? Number.POSITIVE_INFINITY);
      if (at <= this.#any[kind]) continue;
      this.#any[kind] = at;
      // The ages may be a heartbeat old.
      this.#logged[kind] = at - this.timings.leaseMs / 2;
      this.#causes[kind] = 'a gateway, before this one started,';
    }
  }

  /** Call it for a timer that has run out, and that a failure has restarted. */
  onHeldBack(): void {
    if (this.#now() - this.#reportedAt < REPORT_EVERY_MS) return;
    this.#reportedAt = this.#now();
    const { crash, interruption } = this.ages;
    const kind = crash < interruption ? 'crash' : 'interruption';
    const what = kind === 'crash' ? 'was evicted' : 'could not serve its clients';
    this.warn(
      `Expiries are held back, because ${this.#causes[kind]} ${what} ${Math.round(this.ages[kind] / 1_000)} s ago, and renewals ` +
        "may have been lost. Dead clients keep their locks for longer. If this repeats, check that gateway's log.",
    );
  }

  /** Postpones the end of a timer until a lease after the last delay. */
  afterDelays(endsAt: number, now: number): number {
    const { leaseMs } = this.timings;
    const delayedAt = now - (this.#now() - this.#any.delay);
    return Math.max(endsAt, Math.min(delayedAt + leaseMs, endsAt + MAX_DELAY_LEASES * leaseMs));
  }

  #reachFor(leases: number): void {
    this.#reachesUntil = Math.max(this.#reachesUntil, this.#now() + leases * this.timings.leaseMs);
  }

  #agesOf({ crash, interruption }: Times): FailureAges {
    const now = this.#now();
    return { crash: now - crash, interruption: now - interruption };
  }

  #now(): number {
    return this.clock.now().mono;
  }
}
