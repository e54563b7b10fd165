/** Snapshots in memory: for a cell that lives as long as its process, for tests, and for simulations. */
import { TenureError } from '../base/errors.js';
import type { Pointer, SnapshotStore } from './snapshot/store.js';

export class MemorySnapshots implements SnapshotStore {
  /** @param covered called with the last slot that is in the present snapshot */
  constructor(private readonly covered: (slot: number) => void = () => {}) {}

  #present: { readonly pointer: Pointer; readonly parts: readonly string[] } | undefined;

  async pointer(): Promise<Pointer | undefined> {
    return this.#present?.pointer;
  }

  async *load({ id }: Pointer): AsyncGenerator<unknown> {
    const parts = this.#present?.pointer.id === id ? this.#present.parts : undefined;
    if (parts === undefined)
      throw new TenureError('SnapshotGone', 'This snapshot was replaced. Read the pointer again.');
    for (const part of parts) yield JSON.parse(part);
  }

  async save(at: Pick<Pointer, 'slot' | 'logBytes'>, parts: AsyncIterable<unknown>): Promise<void> {
    const texts: string[] = [];
    for await (const part of parts) texts.push(JSON.stringify(part));
    if (at.slot <= (this.#present?.pointer.slot ?? 0)) return;
    const bytes = texts.reduce((sum, text) => sum + text.length, 0);
    this.#present = { pointer: { ...at, bytes, id: String(at.slot) }, parts: texts };
    this.covered(at.slot);
  }
}
