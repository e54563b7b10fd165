/**
 * The snapshot store interface and its in-memory implementation. The DynamoDB implementation is in `dynamodb.ts`.
 */

import { TenureError } from '../../../base/errors.js';
import type { Pace } from '../writing/pace.js';

/** The end of the log that a snapshot covers. */
export interface SnapshotPosition {
  readonly slot: number;
  /** The total size of the log up to that slot. */
  readonly logBytes: number;
  /** When that slot was written, in epoch ms. */
  readonly at?: number | undefined;
}

/** How far a snapshot is from the last that was checked against the table, or built from it. Such a one has neither field. */
export interface Checks {
  /** The number of snapshots since, this one included. */
  readonly unchecked?: number | undefined;
  readonly checkedSlot?: number | undefined;
}

/** The rows and other parts that a snapshot stores itself. */
interface Content {
  readonly id: string;
  /** The size of its parts. */
  readonly bytes: number;
  /** The size in the table, if storing it is billed. */
  readonly storedBytes?: number | undefined;
  readonly chunks?: number | undefined;
  /** Releases 0.2 and 0.3 write none. */
  readonly checksum?: string | undefined;
}

/** An earlier snapshot, of whose own rows a delta uses some. */
export interface SnapshotSource extends Omit<SnapshotPosition, 'at'>, Content {}

interface MaybeDelta {
  /** Only a delta has them. The first is its base. */
  readonly sources?: readonly SnapshotSource[] | undefined;
}

/** A stored snapshot. One without `at` is unfinished, or was made by release 0.2 or 0.3. */
export interface RetainedSnapshot extends Omit<SnapshotPosition, 'logBytes'>, MaybeDelta {
  readonly id: string;
}

/** Identifies the current snapshot. */
export interface SnapshotPointer extends SnapshotPosition, Content, Checks, MaybeDelta {
  /** A snapshot that shares no item with this one, also through their sources. Releases before 0.6 name none. */
  readonly fallback?: SnapshotSource | undefined;
}

export interface NewSnapshot extends SnapshotPosition, Checks, MaybeDelta {
  /** The id of the current snapshot. If another replaces it first, this one is dropped, because a sweep may then delete what it needs. */
  readonly replaces?: string | undefined;
  /** A snapshot without a fallback is stored twice, and the copy becomes its fallback. */
  readonly fallback?: SnapshotSource | undefined;
}

/** A replaced snapshot is kept while the log still reaches back to it, and one an hour is kept for a day. */
export interface SnapshotStore {
  /** If more than this has changed since the last snapshot, as stored, the fallback may fall behind. Absent if storing is free. */
  readonly mostCopiedBytes?: number | undefined;
  /** A strongly consistent read. Undefined if there is no snapshot yet. */
  pointer(): Promise<SnapshotPointer | undefined>;
  /** Yields the parts as they were saved. Throws `SnapshotGone` if one is missing; read the pointer again then. */
  load(snapshot: RetainedSnapshot, pace?: Pace): AsyncIterable<unknown>;
  /**
   * Stores the parts under a new id, then points to them, unless the current snapshot is newer. Resolves with the id.
   * @param isRepair replaces the current pointer whatever it says, unless it changes meanwhile
   */
  save(at: NewSnapshot, parts: AsyncIterable<unknown>, pace?: Pace, isRepair?: boolean): Promise<string>;
  /**
   * Reads a snapshot's own content. Absent if the store keeps no deltas.
   * @throws TenureError `SnapshotGone` if it is missing or damaged
   */
  verify?(source: SnapshotSource, pace?: Pace): Promise<void>;
  /** All stored snapshots whose sources are stored too, newest first. Absent if the store keeps only the current one. */
  retained?(): Promise<RetainedSnapshot[]>;
  /** Asks the running gateways for a snapshot of the state that they hold. */
  requestRepair?(): Promise<void>;
  /** Deletes the snapshots that are no longer kept, finished or not. Absent if `save` does that. */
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

  async *load({ id }: RetainedSnapshot): AsyncGenerator<unknown> {
    const parts = this.#current?.pointer.id === id ? this.#current.parts : undefined;
    if (parts === undefined)
      throw new TenureError('SnapshotGone', 'This snapshot was replaced. Read the pointer again.');
    for (const part of parts) yield JSON.parse(part);
  }

  async save(at: NewSnapshot, parts: AsyncIterable<unknown>): Promise<string> {
    const id = String(at.slot);
    const texts: string[] = [];
    for await (const part of parts) texts.push(JSON.stringify(part));
    if (at.slot <= (this.#current?.pointer.slot ?? 0)) return id;
    const bytes = texts.reduce((sum, text) => sum + text.length, 0);
    this.#current = { pointer: { ...at, bytes, id }, parts: texts };
    this.onSaved(at.slot);
    return id;
  }
}
