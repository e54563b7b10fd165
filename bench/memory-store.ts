/**
 * An in-memory store, for measuring the library's own overhead. Like a socket, it answers in a later turn of the event
 * loop.
 */
import type { CallOptions } from '../lib/base/call-options.js';
import type { FenceRecord, LeaseRecord } from '../lib/lease/record.js';
import type { LeaseStore, Reply, TermOwnership, WriteNonces } from '../lib/lease/store.js';

type Write<T extends keyof LeaseStore> = Parameters<LeaseStore[T]>[0];

export class MemoryStore implements LeaseStore {
  #record: LeaseRecord | undefined;
  #fence: FenceRecord | undefined;

  async read(_options?: CallOptions): Promise<LeaseRecord | undefined> {
    await turn();
    return this.#record;
  }

  create({ office, mark, declare, at }: Write<'create'>): Promise<Reply> {
    return this.#write((was) =>
      was === undefined
        ? { ...office, mark, beat: 0, ...declare, acquiredAt: at, renewedAt: at, transition: 'elected' }
        : undefined,
    );
  }

  acquire({ seen, office, mark, declare, at }: Write<'acquire'>): Promise<Reply> {
    return this.#write((was) => {
      if (was?.term !== seen.term || was.beat !== seen.beat) return undefined;
      return {
        ...office,
        mark,
        beat: 0,
        ...declare,
        acquiredAt: at,
        renewedAt: at,
        transition: 'elected',
      };
    });
  }

  renew({ office, marks, beat, at, declare, proclaim }: Write<'renew'>): Promise<Reply> {
    return this.#write((was) => {
      if (!isMine(was, office, marks) || was.beat >= beat) return undefined;
      return { ...was, ...declare, ...proclaim, beat, mark: marks.next, renewedAt: at, transition: undefined };
    });
  }

  resign({ office, marks, beat, at }: Write<'resign'>): Promise<Reply> {
    return this.#write((was) => {
      if (!isMine(was, office, marks) || was.beat >= beat) return undefined;
      const { holder, value, ...kept } = was;
      return { ...kept, beat, vacatedAt: at, reason: 'resigned', previous: holder, transition: 'resigned' };
    });
  }

  handOver = unused;
  expire = unused;
  revoke = unused;
  bury = unused;
  challenge = unused;
  withdraw = unused;

  async readFence(): Promise<FenceRecord | undefined> {
    await turn();
    return this.#fence;
  }

  async raise(fence: FenceRecord): Promise<Reply<FenceRecord>> {
    await turn();
    const applied = this.#fence === undefined || this.#fence.term < fence.term;
    if (applied) this.#fence = fence;
    return { applied, record: this.#fence };
  }

  async #write(write: (was: LeaseRecord | undefined) => LeaseRecord | undefined): Promise<Reply> {
    await turn();
    const next = write(this.#record);
    if (next !== undefined) this.#record = next;
    return { applied: next !== undefined, record: this.#record };
  }
}

/** Each election has a single candidate, so the other writes are never sent. */
function unused(): Promise<Reply> {
  throw new Error("The benchmark's in-memory store does not support this write.");
}

function isMine(record: LeaseRecord | undefined, office: TermOwnership, marks: WriteNonces): record is LeaseRecord {
  const isTheirs = record?.term === office.term && record.attempt === office.attempt && record.holder === office.holder;
  return isTheirs && marks.known.includes(record.mark);
}

const turn = () => new Promise<void>((resolve) => setImmediate(resolve));
