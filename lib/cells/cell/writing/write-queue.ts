/**
 * The entries of one gateway that wait for the log. Each flow, usually a session, keeps its order. Flows are served round-robin, so
 * a client that writes much delays only itself.
 */
import { type Batch, bytesOf, type Entry } from '../state/batch.js';
import type { OutcomeCallback, WriteOptions } from '../types.js';

export type EntryCallback = OutcomeCallback<never>;

/**
 * The entries that a batch may hold. `urgent`: session and membership entries. `light`: also the writes of flows with little
 * queued. `heavy`: everything.
 */
export const PRIORITY = { urgent: 0, light: 1, heavy: 2 } as const;
export type Priority = (typeof PRIORITY)[keyof typeof PRIORITY];

export interface Room {
  readonly priority: Priority;
  readonly bytes: number;
  /** Whether entries may share a batch with a fragment. Otherwise they wait for the last fragment. */
  readonly mayInterleave: boolean;
}

/** The content of a batch, and a callback for each entry that it completes. */
export interface Taken<Command> extends Pick<Batch<Command>, 'bytes' | 'entries' | 'piece'> {
  readonly callbacks: readonly EntryCallback[];
}

interface Queued<Command> {
  readonly entry: Entry<Command>;
  readonly bytes: number;
  readonly callback: EntryCallback;
  readonly isUrgent: boolean;
  /** Its place in the order of submission. */
  readonly ticket: number;
}

interface Flow<Command> {
  readonly queue: Queued<Command>[];
  bytes: number;
}

/** An entry that is larger than a batch, and is being written in fragments. */
interface Split {
  readonly flow: unknown;
  /** The JSON that is still to be sent. */
  rest: Buffer;
  callback: EntryCallback;
}

/** The size of a fragment relative to a batch. Base64 adds a third. */
const FRAGMENT_RATIO = 0.72;
/** An entry is split if it takes more than this share of a batch, where other flows might never leave it room. */
const SPLIT_RATIO = 0.75;
/** The most that a flow may have queued and still count as light. */
const LIGHT_BYTES = 2_048;
const IGNORE: EntryCallback = () => {};

export class WriteQueue<Command> {
  /** The number of queued entries. */
  length = 0;
  #bytes = 0;
  #tickets = 0;
  /** In the order in which they are served. */
  readonly #flows = new Map<unknown, Flow<Command>>();
  #split: Split | undefined;
  readonly #lightBytes: number;
  /** Urgent entries may exceed a batch's room, up to this size. */
  readonly #urgentBytes: number;

  constructor(slotBytes: number) {
    this.#lightBytes = Math.min(LIGHT_BYTES, slotBytes / 16);
    this.#urgentBytes = slotBytes / 2;
  }

  /** The size of everything that has not been sent yet. */
  get bytes(): number {
    return this.#bytes + (this.#split?.rest.length ?? 0);
  }

  /** One flow's part of {@link bytes}. */
  bytesOf(flow: unknown): number {
    const split = this.#split;
    return (this.#flows.get(flow)?.bytes ?? 0) + (split !== undefined && split.flow === flow ? split.rest.length : 0);
  }

  /** @throws TenureError `BadOption` for an entry that readers would reject */
  add(entry: Entry<Command>, callback: EntryCallback, options: WriteOptions = {}): void {
    const { flow: key = 'session' in entry ? entry.session : entry, isUrgent = entry.do !== 'run' } = options;
    const bytes = bytesOf(entry);
    const flow = this.#flows.get(key) ?? { queue: [], bytes: 0 };
    this.#flows.set(key, flow);
    this.#tickets += 1;
    flow.queue.push({ entry, bytes, callback, isUrgent, ticket: this.#tickets });
    flow.bytes += bytes;
    this.#bytes += bytes;
    this.length += 1;
  }

  /** Drops all entries. One that is partly in the log is still completed, because readers expect its last fragment. */
  clear(): void {
    this.#flows.clear();
    this.#bytes = 0;
    this.length = 0;
    if (this.#split !== undefined) this.#split.callback = IGNORE;
  }

  /** The most urgent priority at which {@link take} would find something, or undefined if nothing waits. */
  priority(mayInterleave: boolean): Priority | undefined {
    const split = this.#split;
    if (split?.rest.length === 0) return PRIORITY.urgent;
    let best: Priority | undefined = split && PRIORITY.heavy;
    if (split !== undefined && !mayInterleave) return best;
    for (const [key, flow] of this.#flows) {
      if (split !== undefined && key === split.flow) continue;
      const priority = this.#priorityOf(flow);
      if (priority === PRIORITY.urgent) return priority;
      if (best === undefined || priority < best) best = priority;
    }
    return best;
  }

  /** Removes the content of the next batch, which is empty for a heartbeat. */
  take({ priority, bytes: room, mayInterleave }: Room): Taken<Command> {
    const isCompleting = this.#split?.rest.length === 0;
    const taken: Queued<Command>[] = [];
    let bytes = 0;
    if (this.#split === undefined && priority === PRIORITY.heavy && !mayInterleave) this.#startSplit(room, 'first');
    if (this.#split === undefined || mayInterleave) {
      // The fragments keep half of the room, so that they cannot be starved.
      const limit = this.#split === undefined || isCompleting ? room : room / 2;
      // Light flows go first only with the room that the largest unsplit entry leaves, and then alternate with the others.
      const lightLimit = priority === PRIORITY.heavy ? limit * (1 - SPLIT_RATIO) : limit;
      const limits = [this.#urgentBytes, Math.max(lightLimit, this.#lightBytes), limit];
      for (let level = 0; level <= priority; level += 1)
        bytes += this.#takeRoundRobin(level, limits[level]! - bytes, taken);
    }
    taken.sort((a, b) => a.ticket - b.ticket);
    const entries = taken.map(({ entry }) => entry);
    const callbacks = taken.map(({ callback }) => callback);
    if (isCompleting) {
      callbacks.unshift(this.#split!.callback);
      this.#split = undefined;
      return { bytes, entries, callbacks };
    }
    if (this.#split === undefined && priority === PRIORITY.heavy && mayInterleave) this.#startSplit(room, 'any');
    if (this.#split === undefined) return { bytes, entries, callbacks };
    // A batch without a fragment would complete the entry, so one that may not carry data has an empty fragment.
    const size = priority === PRIORITY.heavy ? Math.floor(Math.max(0, room - bytes) * FRAGMENT_RATIO) : 0;
    const piece = this.#split.rest.subarray(0, size).toString('base64');
    this.#split.rest = this.#split.rest.subarray(size);
    return { bytes: bytes + piece.length, entries, callbacks, piece };
  }

  #priorityOf({ queue, bytes }: Flow<Command>): Priority {
    if (queue[0]!.isUrgent && queue[0]!.bytes <= this.#urgentBytes) return PRIORITY.urgent;
    return bytes <= this.#lightBytes ? PRIORITY.light : PRIORITY.heavy;
  }

  /** Takes one entry from each flow in turn, until none fits. Returns their size. */
  #takeRoundRobin(level: number, room: number, taken: Queued<Command>[]): number {
    let bytes = 0;
    // A flow that has been served moves to the end, where the iterator finds it again.
    for (const [key, flow] of this.#flows) {
      const isBlocked = this.#split !== undefined && key === this.#split.flow;
      if (isBlocked || this.#priorityOf(flow) > level || bytes + flow.queue[0]!.bytes > room) continue;
      const queued = this.#shift(key, flow);
      taken.push(queued);
      bytes += queued.bytes;
    }
    return bytes;
  }

  /** Starts to split a large entry: that of the next flow, or of any flow. */
  #startSplit(room: number, of: 'first' | 'any'): void {
    for (const [key, flow] of this.#flows) {
      if (flow.queue[0]!.bytes > room * SPLIT_RATIO) {
        const { entry, callback } = this.#shift(key, flow);
        this.#split = { flow: key, rest: Buffer.from(JSON.stringify([entry])), callback };
        return;
      }
      if (of === 'first') return;
    }
  }

  #shift(key: unknown, flow: Flow<Command>): Queued<Command> {
    const queued = flow.queue.shift()!;
    flow.bytes -= queued.bytes;
    this.#bytes -= queued.bytes;
    this.length -= 1;
    this.#flows.delete(key);
    if (flow.queue.length > 0) this.#flows.set(key, flow);
    return queued;
  }
}
