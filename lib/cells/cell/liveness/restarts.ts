/**
 * How much later a timer ends because of the cell's failures. A failure restarts it, because a renewal may have been
 * lost.
 *
 * The other gateways learn of a late write, or of a gateway that runs without a lease, from a datagram or from its next
 * batch. They learn of a crash from the eviction. A failure gives a lease or a disconnected session one more TTL,
 * because its client may have gone to any gateway. Lock delays and other timers that no client renews are not
 * postponed.
 *
 * Heartbeats carry the field `ages`: the time since the last failures, and the age of orphaned sessions (`ages.ts`). A
 * gateway that starts continues from there. The field is not part of the state, so it needs no version.
 */

/** The time since the cell's last failure of each kind, or infinity. See `disruptions.ts`. */
export interface FailureAges {
  readonly crash: number;
  readonly interruption: number;
}

/**
 * How a client keeps its timer alive, which decides what repeated failures can do to it.
 * - `retried`: after a lost renewal it finds a gateway that serves. A crash leaves it one.
 * - `early`: the same, and it renews within half of the TTL.
 * - `single`: it has one try in each TTL, which any crash may take.
 */
export type Renewal = 'retried' | 'early' | 'single';

/** Failures add at most this to a timer, or twice its TTL, so that a dead client goes although they never end. */
const MAX_EXTENSION_MS = 120_000;

export const maxExtensionMs = (ttlMs: number): number => Math.max(MAX_EXTENSION_MS, 2 * ttlMs);

/** The time that makes up for one lost renewal. A crash is known only after up to two leases. */
export const oneRestartMs = (ttlMs: number, leaseMs: number): number =>
  Math.min(ttlMs + 2 * leaseMs, maxExtensionMs(ttlMs));

export interface RunningTimer {
  readonly ttlMs: number;
  /** The time that it has left without any failure. Negative once that has passed. */
  readonly leftMs: number;
  readonly renewal: Renewal;
}

/** The time to add to a timer. Any failure gives its client one more TTL, and further ones only what it may need. */
export function extensionMs(
  { ttlMs, leftMs, renewal }: RunningTimer,
  { crash, interruption }: FailureAges,
  { leaseMs, drift }: { readonly leaseMs: number; readonly drift: number },
): number {
  const restart = (ageMs: number, share: number) => share * ttlMs * (1 + drift) - ageMs - leftMs;
  const failure = Math.min(crash, interruption);
  const first = Math.min(restart(failure, 1), oneRestartMs(ttlMs, leaseMs));
  const further = restart(renewal === 'single' ? failure : interruption, renewal === 'early' ? 0.5 : 1);
  return Math.max(0, first, Math.min(further, maxExtensionMs(ttlMs)));
}
