/** Where snapshots are kept, as an interface: `dynamodb.ts` is the one that ships, `memory.ts` is for cells in memory. */

import type { CallOptions } from '../../base/call-options.js';
import { TenureError } from '../../base/errors.js';

/** Which snapshot is the present one. */
export interface Pointer {
  /** The last slot that is in it. */
  readonly slot: number;
  readonly id: string;
  /** How much text the log had held until then, and how much the snapshot is. */
  readonly logBytes: number;
  readonly bytes: number;
}

/** Where snapshots are kept. One that was replaced stays as long as the log goes back to it: a slow reader may still load it. */
export interface SnapshotStore {
  /** Strongly consistent. Undefined if there is none yet. */
  pointer(options?: CallOptions): Promise<Pointer | undefined>;
  /** The parts of one, as they were saved. Throws `SnapshotGone` where one is missing: read the pointer again. */
  load(pointer: Pointer, options?: CallOptions): AsyncIterable<unknown>;
  /** Keeps the parts under an id of their own, and makes them the present snapshot once they are complete, unless that is newer by now. */
  save(at: Pick<Pointer, 'slot' | 'logBytes'>, parts: AsyncIterable<unknown>, options?: CallOptions): Promise<void>;
}

/** Snapshots in memory, for in-memory cells and tests. */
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
