/** A cluster as all that follow it here read it: however many they are, the table is read for one. */

import { isTenureError } from '../../base/errors.js';
import type { Once } from '../../base/latch.js';
import type { ClusterContext } from '../../cluster/context.js';
import { snapshotOf, Watcher } from '../../cluster/watch.js';

/** What was read for one that begins serves all that begin within this time, in ms: they read on from there. */
const BEGINNING_MS = 10_000;

type Reads = Map<unknown, Promise<unknown>>;

export class SharedReads {
  /** The log, slot by slot, as it was read within one poll. */
  readonly #log: Reads = new Map();
  /** What is read to begin with the members that are there. */
  #beginning = { at: Number.NEGATIVE_INFINITY, reads: new Map() as Reads };

  constructor(private readonly context: ClusterContext) {}

  /** Throws if the log cannot be read at all. A failure that may pass is left to the follower, which reads again. */
  async check(): Promise<void> {
    try {
      await this.#toBegin('check', () => this.context.log.read(1));
    } catch (error) {
      if (!isTenureError(error, 'RequestFailed')) throw error;
    }
  }

  /**
   * The changes for one follower.
   * @param after where it goes on; undefined if it begins
   * @param atItsEnd called when it has read all that is there
   */
  watch(after: number | undefined, stop: Once, atItsEnd = () => {}) {
    const { log, clock, pollMs } = this.context;
    const shared: typeof log = {
      ring: log.ring,
      put: (slot, options) => log.put(slot, options),
      read: async (slot, options) => {
        const read = () => log.read(slot, options);
        if (!options?.eventual) return read();
        if (!this.#log.has(slot)) clock.after(pollMs, () => this.#log.delete(slot));
        const found = await once(this.#log, slot, read);
        if (found === undefined || found.slot < slot) atItsEnd();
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

/** Reads what was not read yet. What has failed is read again by the next. */
function once<T>(reads: Reads, what: unknown, read: () => Promise<T>): Promise<T> {
  const present = reads.get(what) as Promise<T> | undefined;
  if (present !== undefined) return present;
  const reading = read();
  reads.set(what, reading);
  reading.catch(() => reads.delete(what));
  return reading;
}
