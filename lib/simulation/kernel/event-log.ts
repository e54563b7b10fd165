/** The human-readable timeline of a run. */
import type { Scheduler } from './scheduler.js';

/** `relief` is the end of a fault, and `record` a change of the record. */
export type LogKind = 'fault' | 'relief' | 'record' | 'elected' | 'lost' | 'failover' | 'violation';

export interface LogEntry {
  /** Since the start of the run. */
  readonly atMs: number;
  readonly kind: LogKind;
  readonly what: string;
}

/** The message is built only if the log is kept. */
export type Log = (kind: LogKind, what: () => string) => void;

/** Returns a log that appends to `entries`, or does nothing without them. */
export function logTo(entries: LogEntry[] | undefined, world: Scheduler): Log {
  if (entries === undefined) return () => {};
  return (kind, what) => {
    entries.push({ atMs: Math.round(world.now * 1_000) / 1_000, kind, what: what() });
  };
}

export const lineOf = ({ atMs, what }: LogEntry): string => `${atMs.toFixed(1).padStart(10)}  ${what}`;
