/** Decides what a call does about the record that it has read, for the library and for the HTTP API. */
import { isFree } from '../../candidate/watch/takeover-plan.js';
import type { OnceRecord } from '../once-store.js';

interface Asker {
  /** The hash of its input. */
  readonly input: string | undefined;
  readonly isRepeatable: boolean;
}

/**
 * - `answer`: the record decides the call, with a result or an error.
 * - `expire`: end a dead runner's lease. That keeps its term, so that a stalled runner can still store its result.
 */
type Step = 'answer' | 'wait' | 'expire' | 'start';

/** A waiter's shortest pause between two reads. */
const MIN_POLL_MS = 50;

/** @param hasExpired whether this version has stayed unchanged for its whole lease */
export function nextStep(record: OnceRecord | undefined, asker: Asker, hasExpired: boolean): Step {
  if (record === undefined) return 'start';
  const { state, lease } = record;
  if (state === 'done' || (state === 'started' && inputDiffers(record, asker))) return 'answer';
  if (!isFree(lease) && !hasExpired) return 'wait';
  if (state === 'free' || asker.isRepeatable) return 'start';
  return lease.holder === undefined ? 'answer' : 'expire';
}

export const inputDiffers = ({ input }: OnceRecord, asker: Asker): boolean =>
  input !== undefined && asker.input !== undefined && input !== asker.input;

/** A waiter pauses for a quarter of its wait so far. */
export const pollPauseMs = (waitedMs: number): number => Math.max(MIN_POLL_MS, waitedMs / 4);
