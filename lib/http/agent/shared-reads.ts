/** Shares the reads of a cluster among all of its watchers. */

import { isTenureError } from '../../base/errors.js';
import type { Once } from '../../base/latch.js';
import type { ClusterContext } from '../../cluster/context.js';
import { snapshotOf, Watcher } from '../../cluster/watch.js';

/** How long new watchers share one initial snapshot. Each catches up from the log. */
const BEGINNING_MS = 10_000;

type Reads = Map<unknown, Promise<unknown>>;

export class SharedReads {
  /** The log reads of the current poll interval, by slot. */
  readonly #log: Reads = new Map();
  /** The initial reads that new watchers share. */
  #beginning = { at: Number.NEGATIVE_INFINITY, reads: new Map() as Reads };

  constructor(private readonly context: ClusterContext) {}

  /** Throws on a permanent error in reading the log. Transient errors are left to the watcher's retries. */
  async check(): Promise<void> {
    try {
      await this.#toBegin('check', () => this.context.log.read(1));
    } catch (error) {
      if (!isTenureError(error, 'RequestFailed')) throw error;
    }
  }

  /**
   * The changes for one watcher.
   * @param after the cursor to resume from, or undefined to start with the current members
   * @param onCaughtUp called when the watcher reaches the end of the log
   */
  watch(after: number | undefined, stop: Once, onCaughtUp = () => {}) {
    const { log, clock, pollMs } = this.context;
    const shared: typeof log = {
      ring: log.ring,
      put: (slot, options) => log.put(slot, options),
      read: async (slot, options) => {
        const read = () => log.read(slot, options);
        if (!options?.eventual) return read();
        if (!this.#log.has(slot)) clock.after(pollMs, () => this.#log.delete(slot));
        const found = await once(this.#log, slot, read);
        if (found === undefined || found.slot < slot) onCaughtUp();
        return found;
      },
    };
    const own = () => snapshotOf(this.context);
    const snapshot = after === undefined ? () => this.#toBegin('members', own) : own;
    return new Watcher({ ...this.context, log: shared }, stop, snapshot).watch(after);
  }

  #toBegin<T>(what: string, read: () => Promise<T>): Promise<T> {
    const now = this.context.clock.now().mono;
    if (now - this.#beginning.at >= BEGINNING_MS) this.#beginning = { at: now, reads: new Map() };
    return once(this.#beginning.reads, what, read);
  }
}

/** Memoises a read. Failures are not cached. */
function once<T>(reads: Reads, what: unknown, read: () => Promise<T>): Promise<T> {
  const present = reads.get(what) as Promise<T> | undefined;
  if (present !== undefined) return present;
  const reading = read();
  reads.set(what, reading);
  reading.catch(() => reads.delete(what));
  return reading;
}
