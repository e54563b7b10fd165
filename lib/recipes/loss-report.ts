/** Reports a lost lock once: at once after `acquire()`, and under `run()` when the work has ended. */

import type { TenureError } from '../base/errors.js';
import { onceSet } from '../base/latch.js';
import { emitWarning } from '../base/warnings.js';
import { isMeasured } from '../candidate/term/loss.js';
import type { RecipeContext } from './context.js';
import { type Grant, lossOf } from './grant.js';

const deferred = new WeakSet<Grant>();
/** The reasons of the signals. The readers of one process share theirs. */
const reported = new WeakSet<TenureError>();

/** Reports the loss of this grant when it happens, unless {@link deferReport} is called before. */
export function watchForLoss(context: RecipeContext, grant: Grant): void {
  onceSet(grant.signal, () => deferred.has(grant) || reportLoss(context, grant));
}

/** Leaves the report to the caller, whose rejection may take its place. */
export function deferReport(grant: Grant): void {
  deferred.add(grant);
}

/** Does nothing unless the grant is lost. @param error default: the reason of its signal */
export function reportLoss({ onError, outageSubject }: RecipeContext, grant: Grant, error?: TenureError): void {
  const reason: TenureError = grant.signal.reason;
  if (lossOf(grant) === undefined || reported.has(reason)) return;
  reported.add(reason);
  if (outageSubject?.() !== undefined) emitWarning(error ?? reason);
  // `onError` has already been told of a deleted item, or of a hold that was too long.
  else if (isMeasured(reason)) onError(error ?? reason);
}
