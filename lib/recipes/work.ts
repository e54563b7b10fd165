/** Runs work under a lease, and then releases it. */

import { TenureError } from '../base/errors.js';
import { emitWarning } from '../base/warnings.js';
import type { LockContext } from './context.js';
import { hasExceededHold, lossOf } from './grant.js';
import { grantOf, type Lease } from './lease.js';

/** @throws the work's error, and with `throwIfLost` TenureError `LeadershipLost` */
export async function workUnder<T>(
  context: LockContext,
  title: string,
  lease: Lease,
  work: () => T | Promise<T>,
  throwIfLost: boolean,
): Promise<T> {
  let result: T;
  let lost: string | undefined;
  try {
    result = await work();
    if (throwIfLost) lost = lossOf(lease);
  } finally {
    if (lost === undefined) reportOverrun(context, title, lease);
    await lease.release();
  }
  if (!throwIfLost) return result;
  const outcome = await grantOf(lease)?.resign(); // joins the release, whose public result is void
  if (lost !== undefined || outcome?.wasRefused) throw lostError(title, lost);
  return result;
}

/** Reports work that has outlasted its lease. Work that stopped on the signal in time has not. */
function reportOverrun({ onError, outageSubject }: LockContext, title: string, lease: Lease): void {
  const grant = grantOf(lease);
  if (grant === undefined || grant.remainingMs() > 0) return;
  const lost = lossOf(grant);
  if (lost === undefined) return;
  const hasListener = outageSubject?.() === undefined;
  if (!hasListener) emitWarning(lostError(title, lost));
  else if (!hasExceededHold(grant)) onError(lostError(title, lost));
}

/** @param reason undefined if only the release has shown the loss */
function lostError(title: string, reason: string | undefined): TenureError {
  const what =
    reason === undefined
      ? 'had already ended at its release. Unless the response to an earlier try was lost, it was revoked or deleted during the work'
      : `was lost during the work (${reason})`;
  return new TenureError(
    'LeadershipLost',
    `The lease of ${title} ${what}. Another holder may have run beside it, so check the work's result.`,
    { details: { reason: reason ?? 'superseded' } },
  );
}
