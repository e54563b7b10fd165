/**
 * `tenure job pause` keeps the requests that no host has started from starting during the pause. It moves them to the
 * member `parked`, where the hosts of no release look for work, and they return when the operator's pause ends.
 */
import { runsOf } from './run-history.js';
import { pendingRequest, pendingReruns, type RunRecord, rerunKey, rerunRequestedAt } from './run-record.js';

/** The changes that park the pending requests, if the job has any and an operator has paused it. */
export function parking(last: RunRecord): Partial<RunRecord> | undefined {
  const requestedAt = pendingRequest(last);
  const reruns = pendingReruns(last);
  if (!isPausedByOperator(last) || (requestedAt === undefined && reruns.length === 0)) return undefined;
  const parked = {
    ...last.parked,
    ...(requestedAt !== undefined && { requestedAt }),
    ...Object.fromEntries(reruns.map((firing) => [rerunKey(firing), rerunRequestedAt(last, firing)!])),
  };
  const withdrawn = Object.fromEntries(reruns.map((firing) => [rerunKey(firing), undefined]));
  return { ...withdrawn, requestedAt: last.servedAt, parked };
}

/**
 * The record with all of its requests in their own members. In stored data, `parked` can be stale: release 0.14 kept it
 * when it removed the job or reran a firing.
 */
export function withParked(record: RunRecord): RunRecord {
  if (record.parked === undefined) return record;
  const wasRemoved = record.pausedAt === undefined && record.resumedAt === undefined;
  const isServed = (name: string, time: number): boolean =>
    runsOf(record).some(({ periodAt, requestedAt = -1 }) => rerunKey(periodAt) === name && requestedAt >= time);
  const members = record as unknown as Readonly<Record<string, number | undefined>>;
  const latest = Object.entries(record.parked)
    .filter(([name, time]) => !wasRemoved && !isServed(name, time))
    .map(([name, time]) => [name, Math.max(time, members[name] ?? 0)]);
  return { ...record, ...Object.fromEntries(latest), parked: undefined };
}

/** Every reader applies this, because a stored record that release 0.14 has resumed still has its requests parked. */
export const unparkedIfResumed = (record: RunRecord): RunRecord =>
  isPausedByOperator(record) ? record : withParked(record);

/** Applies changes. A request that they make again, or withdraw, is no longer parked. */
export function withChanges(stored: RunRecord, changes: Partial<RunRecord>): RunRecord {
  const record = unparkedIfResumed(stored);
  if (record.parked === undefined) return { ...record, ...changes };
  const all = Object.entries(record.parked);
  const kept = all.filter(([name]) => !(name in changes));
  const left = kept.length < all.length && { parked: kept.length > 0 ? Object.fromEntries(kept) : undefined };
  return unparkedIfResumed({ ...record, ...left, ...changes });
}

const isPausedByOperator = ({ pausedAt, pausedBy }: RunRecord): boolean =>
  pausedAt !== undefined && pausedBy !== 'deployment';
