/**
 * The reasons for which a term ends: their meaning for a takeover, and their wording in messages, the CLI and the
 * console.
 */

import type { LeaseRecord } from './record.js';

export interface ReasonText {
  /** A short noun phrase, for a list or a label. */
  readonly phrase: string;
  /** A clause that follows text such as "the term is over:", and refers to the term as `it`. */
  readonly sentence: string;
}

export const LOST_REASONS = {
  superseded: { phrase: 'a later leader', sentence: 'another candidate leads, or the record was replaced' },
  expired: { phrase: 'an expired lease', sentence: 'its lease expired before a heartbeat succeeded' },
  revoked: { phrase: 'a revocation', sentence: 'it was revoked by an operator, or after a crash' },
  resigned: { phrase: 'a resignation', sentence: 'its leader resigned' },
  yielded: { phrase: 'a challenge', sentence: 'its leader handed it over to a challenger' },
  closed: { phrase: 'a graceful shutdown', sentence: 'the election was closed' },
  cloned: {
    phrase: 'a copy of the process',
    sentence: "another process runs with a copy of this one's memory, and renewed first",
  },
} as const satisfies Record<string, ReasonText>;

/** Describes a reason. An unknown one, which another version may have written, is returned unchanged. */
export function lostSentence(reason: string): string {
  return Object.hasOwn(LOST_REASONS, reason) ? LOST_REASONS[reason as keyof typeof LOST_REASONS].sentence : reason;
}

/** The meaning of a record's `reason`. */
interface Ending {
  /** The previous holder is known to have stopped, so a standby need not wait out its lease. */
  readonly isFree: boolean;
  /** The leader failed or was removed, instead of releasing the lease. */
  readonly isLoss: boolean;
}

const ENDINGS: Readonly<Record<string, Ending>> = {
  resigned: { isFree: true, isLoss: false },
  yielded: { isFree: false, isLoss: false },
  expired: { isFree: true, isLoss: true },
  crashed: { isFree: true, isLoss: true },
  revoked: { isFree: false, isLoss: true },
};

/** The reasons after which the lease can be acquired immediately. */
export const FREE_REASONS: readonly string[] = Object.keys(ENDINGS).filter((reason) => ENDINGS[reason]!.isFree);

/**
 * Interprets how the last term ended. An unknown reason proves nothing. A revoked lease is free only if its holder is
 * dead.
 */
export function endingOf({ reason, dead }: { readonly reason?: string; readonly dead?: boolean }): Ending {
  const known =
    reason !== undefined && Object.hasOwn(ENDINGS, reason) ? ENDINGS[reason]! : { isFree: false, isLoss: false };
  return reason === 'revoked' && dead === true ? { ...known, isFree: true } : known;
}

/** Whether the last term that has ended was lost, or was released after a failure. */
export function followsFailure(record: LeaseRecord): boolean {
  const endedTerm = record.holder === undefined ? record.term : record.term - 1;
  return endingOf(record).isLoss || record.failedTerm === endedTerm;
}

/**
 * Whether nobody saw the leader stop. Its outage then counts from its last heartbeat, which is at most one heartbeat
 * period too early. The release would be up to a whole lease too late.
 */
export const isUnobservedEnd = (reason: string | undefined): boolean => reason === 'expired' || reason === 'revoked';

/** The reason with which an operator releases a lease that no candidate may take. */
export const PAUSED = 'paused';
/** The `why` of that operator's challenge. */
export const WHY_PAUSE = 'an operator pauses the election';
/** The `build` of that operator, which marks the owner token of its short term. */
export const PAUSE_BUILD = 'pause';

export const isPaused = (record: { readonly holder?: string; readonly reason?: string } | undefined): boolean =>
  record?.reason === PAUSED && record.holder === undefined;

/** Explains a paused record. The operator's id has the user, the host and the reason that they gave. */
export const whyPaused = ({ previous }: { readonly previous?: string }): string =>
  `${previous} has paused the election`;
