/** Serializes the `runOnce` calls of one `Election`, because a scheduler fires again while a slow job is still running. */
import { anySet, firstOf, Latch, type ReadonlyLatch } from '../../base/latch.js';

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
   */
  async inTurn<T>(
    periodAt: number,
    stops: readonly (ReadonlyLatch | AbortSignal | undefined)[],
    call: () => Promise<T>,
  ): Promise<T | 'superseded' | 'stopped'> {
    const entries = this.#entries;
    const entry = { periodAt, left: new Latch(), superseded: new Latch() };
    for (const waiting of entries.slice(1)) if (waiting.periodAt < periodAt) waiting.superseded.set();
    entries.push(entry);
    const dropped = firstOf(entry.superseded, ...stops);
    try {
      while (entries[0] !== entry) {
        await anySet(entries[0]!.left, dropped);
        if (dropped.isSet) return entry.superseded.isSet ? 'superseded' : 'stopped';
      }
      return await call();
    } finally {
      dropped.release();
      entries.splice(entries.indexOf(entry), 1);
      entry.left.set();
    }
  }
}
