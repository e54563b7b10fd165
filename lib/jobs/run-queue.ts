/** Serializes the `runOnce` calls of one `Election`, because a scheduler fires again while a slow job is still running. */
import { anySet, firstOf, Latch, type ReadonlyLatch } from '../base/latch.js';

interface Entry {
  readonly periodAt: number;
  readonly left: Latch;
  readonly superseded: Latch;
}

export class RunQueue {
  readonly #entries: Entry[] = [];

  /**
   * Runs `call` after the earlier calls. A waiting call gives way to one for a later period, so no backlog builds up.
   * @param stops end the wait
   * @param call is told when a call for a later period is waiting
   */
  async enqueue<T>(
    periodAt: number,
    stops: readonly (ReadonlyLatch | AbortSignal | undefined)[],
    call: (superseded: ReadonlyLatch) => Promise<T>,
  ): Promise<T | 'superseded' | 'stopped'> {
    const entries = this.#entries;
    const entry = { periodAt, left: new Latch(), superseded: new Latch() };
    for (const earlier of entries) if (earlier.periodAt < periodAt) earlier.superseded.set();
    entries.push(entry);
    const dropped = firstOf(entry.superseded, ...stops);
    try {
      while (entries[0] !== entry) {
        await anySet(entries[0]!.left, dropped);
        if (dropped.isSet) return entry.superseded.isSet ? 'superseded' : 'stopped';
      }
      return await call(entry.superseded);
    } finally {
      dropped.release();
      entries.splice(entries.indexOf(entry), 1);
      entry.left.set();
    }
  }
}
