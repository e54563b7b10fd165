/** Where snapshots are kept, as an interface: `dynamodb.ts` is the one that ships, `memory.ts` is for cells in memory. */
import type { CallOptions } from '../../base/call-options.js';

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
