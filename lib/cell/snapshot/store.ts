/**
 * The snapshot store interface and its in-memory implementation. The DynamoDB implementation is in `../dynamodb.ts`.
 */

import type { CallOptions } from '../../base/call-options.js';
import { TenureError } from '../../base/errors.js';

/** Identifies the current snapshot. */
export interface SnapshotPointer {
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
  pointer(options?: CallOptions): Promise<SnapshotPointer | undefined>;
  /** Yields the saved parts. Throws `SnapshotGone` if one is missing; read the pointer again then. */
  load(pointer: SnapshotPointer, options?: CallOptions): AsyncIterable<unknown>;
  /** Stores the parts under a new id, then points to them, unless the current snapshot is newer. */
  save(
    at: Pick<SnapshotPointer, 'slot' | 'logBytes'>,
    parts: AsyncIterable<unknown>,
    options?: CallOptions,
  ): Promise<void>;
}

/** Snapshots in memory, for in-memory cells and tests. */
export class MemorySnapshots implements SnapshotStore {
  /** @param onSaved called with the last slot that a new snapshot covers */
  constructor(private readonly onSaved: (slot: number) => void = () => {}) {}

  #current: { readonly pointer: SnapshotPointer; readonly parts: readonly string[] } | undefined;

  async pointer(): Promise<SnapshotPointer | undefined> {
    return this.#current?.pointer;
  }

  async *load({ id }: SnapshotPointer): AsyncGenerator<unknown> {
    const parts = this.#current?.pointer.id === id ? this.#current.parts : undefined;
    if (parts === undefined)
      throw new TenureError('SnapshotGone', 'This snapshot was replaced. Read the pointer again.');
    for (const part of parts) yield JSON.parse(part);
  }

  async save(at: Pick<SnapshotPointer, 'slot' | 'logBytes'>, parts: AsyncIterable<unknown>): Promise<void> {
    const texts: string[] = [];
    for await (const part of parts) texts.push(JSON.stringify(part));
    if (at.slot <= (this.#current?.pointer.slot ?? 0)) return;
    const bytes = texts.reduce((sum, text) => sum + text.length, 0);
    this.#current = { pointer: { ...at, bytes, id: String(at.slot) }, parts: texts };
    this.onSaved(at.slot);
  }
}
