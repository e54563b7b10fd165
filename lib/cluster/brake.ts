/**
 * The brake on mass expiry. When many members fall silent at once, as a rule it is the network, the table or the registrar that
 * has failed, and not the members: so none is expired at first, and then only a few at a time. Pure.
 */

/** Of all members, so many may be expired within a lease: but always one. */
const SHARE = 0.2;
/** For so many leases none is expired, if more than that are silent. */
const PATIENCE_LEASES = 2;

/**
 * Whether a member counts towards the brake. Members that fall silent together sent their last heartbeats at different moments, so
 * their leases end one by one. When the first one ends, the others have been still for half a lease. No healthy member ever is.
 */
export const isMissing = (stillMs: number, leaseMs: number): boolean => stillMs >= leaseMs / 2;

/** What the registrar sees. Times are its own monotonic clock, in ms. */
export interface Silence {
  /** The members that have shown no heartbeat for a whole lease. */
  readonly silent: number;
  /** Those of which {@link isMissing} holds, the silent ones among them. */
  readonly missing: number;
  /** Those that hold their lease, the silent ones among them. */
  readonly held: number;
  /** Those that were expired within the last lease, by any registrar. */
  readonly spent: number;
  readonly now: number;
  /** The longest time that a silent member was waited for: `leaseMs * (1 + drift)`. */
  readonly waitMs: number;
}

/** What may be done. */
export interface Braked {
  /** How many of the silent members may be expired now. */
  readonly allowed: number;
  /** Since when too many have been silent; undefined while that is not so. Given back at the next look. */
  readonly since: number | undefined;
}

/** @param since what the last look returned */
export function brake({ silent, missing, held, spent, now, waitMs }: Silence, since: number | undefined): Braked {
  const share = Math.max(1, Math.floor((held + spent) * SHARE));
  const began = silent > 0 && missing > share ? (since ?? now) : undefined;
  const isPatient = began !== undefined && now - began < PATIENCE_LEASES * waitMs;
  return { allowed: isPatient ? 0 : Math.min(silent, Math.max(0, share - spent)), since: began };
}
