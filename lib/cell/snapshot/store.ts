/**
 * The snapshot store interface and its in-memory implementation. The DynamoDB implementation is in `../dynamodb.ts`.
 */

import type { CallOptions } from '../../base/call-options.js';
import { TenureError } from '../../base/errors.js';

/** Identifies the current snapshot. */
export interface Pointer {
  /** The last slot that it covers. */
  readonly slot: number;
  readonly id: string;
  /** The total size of the log up to that slot. `bytes` is the size of the snapshot. */
  readonly logBytes: number;
  readonly bytes: number;
}

/** A replaced snapshot is kept while the log still reaches back to it, because a slow reader may be loading it. */
export interface SnapshotStore {
  /** A strongly consistent read. Undefined if there is no snapshot yet. */
  pointer(options?: CallOptions): Promise<Pointer | undefined>;
  /** Yields the saved parts. Throws `SnapshotGone` if one is missing; read the pointer again then. */
  load(pointer: Pointer, options?: CallOptions): AsyncIterable<unknown>;
  /** Stores the parts under a new id, then points to them, unless the current snapshot is newer. */
  save(at: Pick<Pointer, 'slot' | 'logBytes'>, parts: AsyncIterable<unknown>, options?: CallOptions): Promise<void>;
}

/** Snapshots in memory, for in-memory cells and tests. */
export class MemorySnapshots implements SnapshotStore {
  /** @param onSaved called with the last slot that a new snapshot covers */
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
