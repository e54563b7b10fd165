/**
 * The snapshot store interface and its in-memory implementation. The DynamoDB implementation is in `../dynamodb.ts`.
 */

import { TenureError } from '../../base/errors.js';
import type { Pace } from '../pace.js';

/** The end of the log that a snapshot covers. */
export interface SnapshotPosition {
  readonly slot: number;
  /** The total size of the log up to that slot. */
  readonly logBytes: number;
}

/** Identifies the current snapshot. */
export interface SnapshotPointer extends SnapshotPosition {
  readonly id: string;
  /** The size of its parts. */
  readonly bytes: number;
  /** The size in the table, if storing it is billed. */
  readonly storedBytes?: number | undefined;
}

/** A replaced snapshot is kept while the log still reaches back to it, because a slow reader may be loading it. */
export interface SnapshotStore {
  /** A strongly consistent read. Undefined if there is no snapshot yet. */
  pointer(): Promise<SnapshotPointer | undefined>;
  /** Yields the saved parts. Throws `SnapshotGone` if one is missing; read the pointer again then. */
  load(pointer: SnapshotPointer, pace?: Pace): AsyncIterable<unknown>;
  /** Stores the parts under a new id, then points to them, unless the current snapshot is newer. */
  save(at: SnapshotPosition, parts: AsyncIterable<unknown>, pace?: Pace): Promise<void>;
  /** Deletes the snapshots that are older than the log, finished or not. Absent if `save` does that. */
  sweep?(pace?: Pace): Promise<void>;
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

  async save(at: SnapshotPosition, parts: AsyncIterable<unknown>): Promise<void> {
    const texts: string[] = [];
    for await (const part of parts) texts.push(JSON.stringify(part));
    if (at.slot <= (this.#current?.pointer.slot ?? 0)) return;
    const bytes = texts.reduce((sum, text) => sum + text.length, 0);
    this.#current = { pointer: { ...at, bytes, id: String(at.slot) }, parts: texts };
    this.onSaved(at.slot);
  }
}
