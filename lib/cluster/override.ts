/** A status that an operator sets for a member, whatever the member says itself. */
import { bad, checkKeys } from '../base/option-checks.js';
import { isPlain, PLAINLY } from '../base/plain-text.js';
import type { MemberStatus } from './member.js';

export const MAX_REASON_BYTES = 200;

/** A status that an operator has set, by `Cluster.override`. */
export interface Override {
  /** The id of the member. No member need have it at present. */
  readonly id: string;
  /** `down` or `draining`. */
  readonly status: MemberStatus;
  /** The operator's reason, if one was given. */
  readonly why?: string | undefined;
  /** When it was set, in epoch ms by the operator's clock. */
  readonly setAt?: number | undefined;
}

/** What `Cluster.override` keeps beside the status. */
export interface OverrideOptions {
  /** For the next operator: at most 200 bytes. `Cluster.overrides`, `tenure members` and the console show it. Default: no reason. */
  readonly why?: string | undefined;
}

/**
 * @returns undefined if the last one is to be taken back
 * @throws TenureError `BadOption`
 */
export function resolveOverride(
  status: unknown,
  options: OverrideOptions,
  now: number,
): Omit<Override, 'id'> | undefined {
  checkKeys('override()', options, ['why']);
  const { why } = options;
  const isReason = typeof why === 'string' && why !== '' && Buffer.byteLength(why) <= MAX_REASON_BYTES && isPlain(why);
  if (why !== undefined && !isReason) throw bad('`why`', `a text of 1 to ${MAX_REASON_BYTES} bytes ${PLAINLY}`, why);
  if (status === 'down' || status === 'draining') return { status, why, setAt: Math.round(now) };
  if (status !== undefined) throw bad('`status`', 'down, draining or undefined', status);
  return undefined;
}
