/**
 * Paces the takeovers from workers that a guardian has released. Without a limit, a lane or a task that crashes its worker
 * would crash all workers within a second.
 *
 * - A pool takes over from one crash at once. It then pauses for 30 s, or a lease if that is shorter.
 * - If another worker crashes meanwhile, the next pause is a whole lease, which is the pace without guardians. With the
 *   default lease of 30 s, the two pauses are equally long.
 * - Once the short pause has passed without a crash, the next takeover is immediate again.
 * - If a guardian has released the assigner while a crashed worker waits, its successor does nothing for one lease of
 *   the assigner, at most 10 s, which is the time that the guardian has saved. Otherwise restarted workers would get work, and crash, that much sooner. A long pause begins then.
 *
 * The plan counts the takeovers, because the assigner may be the next to crash. Each assigner times the pause anew on its
 * own clock, as it would a lease, so no clocks are compared. The pause also ends when the registrar deletes the member's
 * item, a lease after its release.
 */
import type { Timings } from '../../../lease/timing.js';
import { isInPlan, type LanePlan, type Takeover } from '../store/plan.js';

const SHORT_PAUSE_MS = 30_000;

/** The upper bound of the assigner's lease. No lane moves while there is no assigner. */
const ASSIGNER_LEASE_MS = 10_000;

/** A large pool loses many workers at once, but not as many assigners. */
const MAX_SAVED_WAITS = 3;

/** While crashes go on, takeovers follow each other within this many leases. */
const CRASHING_LEASES = 4;

type Lease = Pick<Timings, 'leaseMs'>;

export const assignerLeaseMs = ({ leaseMs }: Lease): number => Math.min(ASSIGNER_LEASE_MS, leaseMs);

const shortPauseMs = ({ leaseMs }: Lease): number => Math.min(SHORT_PAUSE_MS, leaseMs);

/** The length of the pause after the plan's last takeover. */
function pauseMsAfter({ retakes = 0 }: Takeover, timings: Lease): number {
  if (retakes === 0) return 0;
  return retakes === 1 ? shortPauseMs(timings) : timings.leaseMs;
}

/**
 * For how much longer the work of a crashed worker stays where it is, as an observer estimates it. A change of assigner
 * makes it longer.
 * @param now in epoch ms
 */
export function pauseLeftMs(plan: Takeover, now: number, timings: Lease): number {
  const { retakenAt = now } = plan;
  return Math.max(0, pauseMsAfter(plan, timings) - Math.max(0, now - retakenAt));
}

/**
 * Whether the pool's workers keep crashing. An assigner that is short-lived, or of release 0.15, never resets the count, so
 * an old one is ignored.
 * @param now in epoch ms
 */
export const isCrashing = ({ retakes, retakenAt = 0 }: Takeover, now: number, { leaseMs }: Lease): boolean =>
  Boolean(retakes) && Math.abs(now - retakenAt) < CRASHING_LEASES * leaseMs;

/** A worker whose membership has ended, and which has not confirmed that its work has stopped. */
export interface LostWorker {
  readonly name: string;
  /** The time that its lease had left, as far as the assigner has observed it. Undefined unless a guardian released it. */
  readonly leaseLeftMs: number | undefined;
}

/** An assigner's view of the pause, in one round. */
interface Pause {
  /** The workers whose lanes and claims must stay where they are. */
  readonly paused: ReadonlySet<string>;
  /** Whether the assigner is too new to write the plan. */
  readonly isTooEarly: boolean;
  /** Whether no worker has crashed since the last takeover, for long enough that the count starts anew. */
  readonly isOver: boolean;
  /** The monotonic time at which any of these changes by itself; Infinity if none will. */
  readonly changesAt: number;
}

/** Times the pauses in one term of an assigner. All times are monotonic. */
export class PauseTimer {
  /** When this term could have begun without a guardian. */
  readonly #unguardedStartAt: number;
  /** The plan's last takeover, and since when its pause is timed. */
  #last: { readonly key: string; readonly since: number } | undefined;

  constructor(
    private readonly timings: Lease,
    startedAt: number,
    followsCrash: boolean,
  ) {
    this.#unguardedStartAt = startedAt + (followsCrash ? assignerLeaseMs(timings) : 0);
  }

  pauseOf(plan: LanePlan, lost: readonly LostWorker[], now: number): Pause {
    const { retakenAt, retakes = 0 } = plan;
    const key = `${retakenAt} ${retakes}`;
    if (this.#last?.key !== key) this.#last = { key, since: retakes > 1 ? Math.max(now, this.#unguardedStartAt) : now };
    // A worker that the plan no longer names has been taken over already, and must not be listed again.
    const waiting = lost.filter(({ name, leaseLeftMs }) => leaseLeftMs !== undefined && isInPlan(plan, name));
    const isQuiet = waiting.length === 0 && retakes > 0;
    const endsAt = this.#last.since + (isQuiet ? shortPauseMs(this.timings) : pauseMsAfter(plan, this.timings));
    if (now >= endsAt)
      return { paused: new Set(), isTooEarly: false, isOver: isQuiet, changesAt: Number.POSITIVE_INFINITY };
    const isTooEarly = !isQuiet && now < this.#unguardedStartAt;
    const changesAt = isTooEarly ? Math.min(endsAt, this.#unguardedStartAt) : endsAt;
    return { paused: new Set(waiting.map(({ name }) => name)), isTooEarly, isOver: false, changesAt };
  }
}

/**
 * The takeover to record in the next plan.
 * @param now in epoch ms
 */
export function takeoverOf(
  plan: LanePlan,
  next: LanePlan,
  lost: readonly LostWorker[],
  now: number,
  timings: Lease,
): Takeover {
  const { retakenAt, retakes, savedMs } = next;
  const dropped = lost.filter(({ name }) => isInPlan(plan, name) && !isInPlan(next, name));
  if (dropped.length === 0) return { retakenAt, retakes, savedMs };
  const leasesLeft = dropped.flatMap(({ leaseLeftMs }) => leaseLeftMs ?? []);
  const counted = { retakenAt: Math.round(now), retakes: (plan.retakes ?? 0) + 1 };
  // An expiry starts no pause, but it continues one: the registrar may have deleted the item of a worker that was waiting.
  if (leasesLeft.length === 0) return { retakenAt, retakes, ...(plan.retakes && counted), savedMs: savedMs && 0 };
  // Without a guardian, each worker may have been the assigner in turn. Its successor would have waited for that lease, and
  // then have begun to observe the members anew.
  const waitMs = Math.ceil(Math.max(0, ...leasesLeft) + assignerLeaseMs(timings));
  return { ...counted, savedMs: Math.min(leasesLeft.length, MAX_SAVED_WAITS) * waitMs };
}
