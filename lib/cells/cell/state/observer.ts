/** A read-only replica of a cell, for the console. It does not join the cell. */
import { isTransient } from '../../../base/errors.js';
import { TRIMMED } from '../../../log/store.js';
import type { CellContext } from '../context.js';
import type { MachineTypes } from '../machine.js';
import { incomplete, isDamage, recover } from '../recovery/recovery.js';
import { bodyOf } from './batch.js';
import { OutOfSync, Replica } from './replica.js';
import type { AppliedEntry, ReplicatedState } from './replicated-state.js';

export class CellObserver<M extends MachineTypes> {
  #replica: Replica<M> | undefined;

  /** @param onApplied called for each entry that is read from the log, but not for those in the initial snapshot */
  constructor(
    private readonly context: CellContext<M>,
    private readonly onApplied: (entry: AppliedEntry<M['command'], M['event']>) => void = () => {},
  ) {}

  /** When a slot was written, by its writer's clock. Undefined if the log no longer has it. */
  async writtenAt(slot: number): Promise<number | undefined> {
    const found = slot > 0 ? await this.context.log.read(slot) : undefined;
    return found?.slot === slot && found.body !== TRIMMED ? bodyOf(this.context.title, found).at : undefined;
  }

  /**
   * Returns the state, including every write that was acknowledged before this call. Do not modify it, and do not call
   * this concurrently.
   * @throws TenureError if the table cannot be read or the log is damaged
   */
  async read(): Promise<ReplicatedState<M>> {
    for (;;) {
      this.#replica ??= await this.#load();
      const { replicated } = this.#replica;
      try {
        await this.#replica.catchUp();
        return replicated;
      } catch (error) {
        if (isTransient(error)) throw error; // transient: keep the replica for the next call
        this.#replica = undefined;
        if (!(error instanceof OutOfSync || isDamage(error))) throw error;
      }
    }
  }

  async #load(): Promise<Replica<M>> {
    const { context, onApplied } = this;
    const recovered = await recover(context, { onApplied });
    if (!recovered.isComplete) throw incomplete(recovered);
    return new Replica(context, recovered.replicated, onApplied);
  }
}
