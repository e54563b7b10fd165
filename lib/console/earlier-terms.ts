/** Turns the earlier versions of an election's record into the events that the console would have emitted for them. */
import type { LeaderStatus } from '../candidate/leader-status.js';
import { compareVersions } from '../lease/record.js';
import type { ConsoleEvent } from './console-events.js';
import { ElectionTracker } from './election-tracker.js';

/**
 * Reads the versions of each election's record just before and after each change of leadership.
 * @returns the versions by election, with a warning if some may be missing, or a sentence that says why the table has no history
 */
export type ReadHistory = (
  elections: readonly string[],
  signal: AbortSignal,
) => Promise<{ versions: ReadonlyMap<string, readonly LeaderStatus[]>; warning?: string | undefined } | string>;

const MAX_TERMS = 50;

/**
 * @param first the first version that the console observed itself. Its own events cover the time from then on
 * @param now caps the timestamps, which come from the writers' clocks
 */
export function earlierEvents(versions: readonly LeaderStatus[], first: LeaderStatus, now: number): ConsoleEvent[] {
  const events: ConsoleEvent[] = [];
  const tracker = new ElectionTracker(first.election, (event) => events.push(event));
  const earlier = versions.filter((one) => one.term > first.term - MAX_TERMS && compareVersions(one, first) <= 0);
  for (const status of earlier.sort(compareVersions)) {
    const { term, beat, holder, leaseMs = 0, acquiredAt = 0, renewedAt = 0, vacatedAt = renewedAt } = status;
    if (holder === undefined) {
      tracker.vacated({ ...status, at: Math.min(now, vacatedAt) });
      continue;
    }
    tracker.termStarted({ ...status, holder, leaseMs, at: Math.min(now, acquiredAt) });
    tracker.heartbeat({ term, beat, at: Math.min(now, renewedAt) });
  }
  // The change that led to `first` is needed to end the term before it, but has been logged already.
  const logged = first.holder === undefined ? 'vacancy' : 'term';
  return events.map((event) =>
    event.is === logged && event.term === first.term ? { ...event, text: undefined } : event,
  );
}
