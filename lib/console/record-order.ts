/** Tells whether one reading of an election's record can follow another. */
import type { LeaderStatus } from '../candidate/leader-status.js';
import { compareVersions } from '../lease/record.js';

export const WENT_BACK_TEXT =
  'The table was restored, replaced or edited, so terms and their fencing tokens may repeat. A job may list firings as ' +
  'unfinished that have already run.';

/**
 * False if `next` is a late reply, or if the record has gone back. Only a strongly consistent read that was sent after
 * `last` had been seen proves the latter. A replaced record can have reached the same term again, with another start.
 */
export function canFollow(last: LeaderStatus | undefined, next: LeaderStatus): boolean {
  if (last === undefined || next.term > last.term) return true;
  const isRevived = last.holder === undefined && next.holder !== undefined;
  return compareVersions(next, last) >= 0 && next.acquiredAt === last.acquiredAt && !isRevived;
}
