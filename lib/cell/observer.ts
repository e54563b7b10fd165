/** A cell as it is seen by programs that only show it: they take no part, and write nothing. */
import { isTenureError } from '../base/errors.js';
import type { CellContext } from './context.js';
import { OutOfStep, Replica } from './replica.js';
import type { Fold, Ran } from './replicated-state.js';
import { lastSnapshot } from './snapshot/snapshotter.js';

export class CellObserver<State, Command, Result, Event> {
  #replica: Replica<State, Command, Result, Event> | undefined;

  /** @param ran called for each entry of the log that is read: what the first snapshot covers is not */
  constructor(
    private readonly context: CellContext<State, Command, Result, Event>,
    private readonly ran: (ran: Ran<Command, Event>) => void = () => {},
  ) {}

  /**
   * All that the log says, with every write that had been answered before this call. Change nothing in it. Wait for one call to end before
   * the next.
   * @throws TenureError if the table cannot be read, or the log not be understood
   */
  async look(): Promise<Fold<State, Command, Result, Event>> {
    for (;;) {
      this.#replica ??= new Replica(this.context, await lastSnapshot(this.context), this.ran);
      try {
        await this.#replica.catchUp();
        return this.#replica.fold;
      } catch (error) {
        if (isTenureError(error, 'RequestFailed')) throw error; // what is known goes on from here
        this.#replica = undefined;
        if (!(error instanceof OutOfStep)) throw error;
      }
    }
  }
}
