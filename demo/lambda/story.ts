/**
 * Follows the log of a local election, and tells its entries in plain words. Each process has its own pipe, so an
 * effect can be logged before its cause. The tour therefore picks the entries of a failover in their causal order.
 */
import { type Clock, sleep } from '../../lib/base/clock.js';
import type { LogEntry } from '../../lib/cli/commands/local/functions/log.js';

const POLL_MS = 20;

export type Matcher = (entry: LogEntry) => boolean;

export const isLeader: Matcher = ({ step }) => step === 'leader';
/** Whether it is a line of `work.ts`. */
export const isWork: Matcher = ({ step, message }) => step === undefined && /^counted to \d+$/.test(message);
/** The term in an entry of a leader or of the stream. */
export const termOf = ({ message }: LogEntry): number => Number(/term (\d+)/.exec(message)?.[1]);

export interface StoryOptions {
  /** The log so far. It grows while the election runs. */
  readonly entries: readonly LogEntry[];
  readonly clock: Clock;
  /** The limit of each wait. */
  readonly timeoutMs: number;
  /** Ends a wait with its reason. */
  readonly signal: AbortSignal;
  /** Prints an event with the time of its entry. */
  readonly logAt: (at: number, line: string) => void;
}

export class Story {
  /** The number of entries that have been told or passed over. */
  #position = 0;

  constructor(private readonly options: StoryOptions) {}

  /** The entries from `first` onwards, or all of them. */
  since(first?: LogEntry): readonly LogEntry[] {
    const { entries } = this.options;
    return first === undefined ? entries : entries.slice(entries.indexOf(first));
  }

  /** Waits for the first entry from `first` onwards that matches. */
  next(what: string, matches: Matcher, first?: LogEntry): Promise<LogEntry> {
    return this.until(what, () => this.since(first).find(matches));
  }

  /** @throws Error if `find` has no result within the timeout */
  async until<T>(what: string, find: () => T | false | undefined): Promise<T> {
    const { clock, timeoutMs, signal } = this.options;
    for (let waitedMs = 0; waitedMs < timeoutMs; waitedMs += POLL_MS) {
      signal.throwIfAborted();
      const found = find();
      if (found) return found;
      await sleep(clock, POLL_MS, signal);
    }
    throw new Error(`The tour waited in vain for ${what}.`);
  }

  /** Tells an entry in the tour's words, after the ticks, elections and work that came before it. */
  tell(entry: LogEntry, line: string): void {
    this.#tellBefore(this.options.entries.indexOf(entry));
    this.options.logAt(entry.at, line);
  }

  /** Tells the ticks, elections and work up to and including this entry, each only once. */
  tellThrough(entry: LogEntry): void {
    this.#tellBefore(this.options.entries.indexOf(entry) + 1);
  }

  /** A candidate's name. It says so if the entry is from the process that has replaced a crashed one. */
  nameOf(entry: LogEntry): string {
    const { entries } = this.options;
    const hasCrashed = entries
      .slice(0, entries.indexOf(entry))
      .some(({ step, source }) => step === 'end' && source === entry.source);
    return hasCrashed ? `${entry.source} (in a new process)` : entry.source;
  }

  #tellBefore(end: number): void {
    const { entries, logAt } = this.options;
    for (; this.#position < end; this.#position++) {
      const entry = entries[this.#position]!;
      const line = this.#describe(entry);
      if (line !== undefined) logAt(entry.at, line);
    }
  }

  /** These can also happen unplanned: a long lease outlasts the next tick, and a very short one is lost. */
  #describe(entry: LogEntry): string | undefined {
    if (entry.step === 'tick') return 'the tick invokes the candidates';
    if (isLeader(entry)) return `${this.nameOf(entry)} acquires the lease, and is the leader of term ${termOf(entry)}`;
    if (isWork(entry)) return `the work in ${entry.source} prints "${entry.message}"`;
    return undefined;
  }
}
