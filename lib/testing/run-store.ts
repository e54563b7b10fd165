/** The run record of a periodic job, in memory. */
import { changesOf, type RunRecord, type RunStore } from '../jobs/run-record.js';

/** Carries one request over a candidate's simulated network. */
type Send = <T>(serve: () => T) => Promise<T>;

export class MemoryRuns {
  #record: RunRecord | undefined;

  /** One candidate's view of the record. */
  storeOver(sendRead: Send, sendWrite: Send): RunStore {
    return {
      read: () => sendRead(() => this.#record),
      replace: (seen, next) =>
        sendWrite(() => {
          const applied = this.#record?.mark === seen?.mark;
          if (applied) this.#record = { ...(this.#record ?? next), ...changesOf(seen, next) };
          return { applied, record: this.#record };
        }),
    };
  }
}
