/** A read-only replica of a cell, for the console. It does not join the cell. */
import { isTenureError, TenureError } from '../base/errors.js';
import type { CellContext } from './context.js';
import { OutOfSync, Replica } from './replica.js';
import type { AppliedEntry, ReplicatedState } from './replicated-state.js';
import { loadSnapshot } from './snapshot/load.js';

export class CellObserver<State, Command, Result, Event> {
  #replica: Replica<State, Command, Result, Event> | undefined;

  /** @param onApplied called for each entry that is read from the log, but not for those in the initial snapshot */
  constructor(
    private readonly context: CellContext<State, Command, Result, Event>,
    private readonly onApplied: (entry: AppliedEntry<Command, Event>) => void = () => {},
  ) {}

  /**
   * Returns the state, including every write that was acknowledged before this call. Do not modify it, and do not call
   * this concurrently.
   * @throws TenureError if the table cannot be read or the log is damaged
   */
  async read(): Promise<ReplicatedState<State, Command, Result, Event>> {
    let blockedAt: number | undefined;
    for (;;) {
      this.#replica ??= new Replica(this.context, await loadSnapshot(this.context), this.onApplied);
      const { replicated } = this.#replica;
      try {
        await this.#replica.catchUp();
        return replicated;
      } catch (error) {
        if (isTenureError(error, 'RequestFailed')) throw error; // transient: keep the replica for the next call
        this.#replica = undefined;
        if (!(error instanceof OutOfSync)) throw error;
        // A slot is overwritten only after a snapshot covers it, so reloading must get past it.
        if (blockedAt === replicated.slot + 1) throw missingSlot(this.context.title, blockedAt);
        blockedAt = replicated.slot + 1;
      }
    }
  }
}

const missingSlot = (title: string, slot: number): TenureError =>
  new TenureError(
    'MalformedRecord',
    `Slot ${slot} of the log of ${title} is missing, and no snapshot covers it. Restore the table from a backup.`,
    { details: { slot } },
  );
