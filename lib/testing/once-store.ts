/** The item of a `Once`, in memory. */
import { TenureError } from '../base/errors.js';
import type { LeaseRecord } from '../lease/record.js';
import type { LeaseStore } from '../lease/store.js';
import type { EndWrite, NewTermWrite, OnceRecord, OnceStore, Outcome } from '../recipes/once-store.js';
import type { Table } from '../simulation/election/table.js';

/** Sends one request over a candidate's connection. */
type Send = <T>(serve: () => T) => Promise<T>;

export class MemoryOnce {
  /** The attributes beside the lease's. */
  #own: Omit<OnceRecord, 'lease'> = { state: 'free' };

  constructor(private readonly table: Table) {}

  storeOver(leases: LeaseStore, read: Send, write: Send): OnceStore {
    const after = (change: () => void): Promise<OnceRecord | undefined> =>
      write(() => {
        change();
        return this.record;
      });
    return {
      leases,
      read: () => read(() => this.record),
      start: (start, input) => after(() => this.#start(start, input)),
      end: (end) => after(() => this.#end(end)),
      replace: (start, outcome) => after(() => this.#start(start, undefined) && this.#end({ ...start, outcome })),
      endInTransaction() {
        const message = 'A table in memory has no transactions. Test `complete()` on a local DynamoDB.';
        throw new TenureError('FenceUnsupported', message);
      },
    };
  }

  get record(): OnceRecord | undefined {
    return this.table.record && { ...this.#own, lease: this.table.record };
  }

  #start({ seen, ...write }: NewTermWrite, input: string | undefined): boolean {
    const { applied } = seen === undefined ? this.table.create(write) : this.table.acquire({ ...write, seen });
    if (applied) this.#own = { state: 'started', input: input ?? this.#own.input };
    return applied;
  }

  #end({ ownership, outcome, at }: EndWrite): void {
    const { applied } = this.table.update((record) => {
      const isOwn = record?.term === ownership.term && record.attempt === ownership.attempt;
      return isOwn && this.#own.state === 'started' ? released(record, ownership.holder, at) : undefined;
    });
    if (applied) this.#own = attributesOf(outcome, this.#own.input);
  }
}

function released({ holder, dead, waiter, ...kept }: LeaseRecord, previous: string, at: number): LeaseRecord {
  return { ...kept, beat: kept.beat + 1, vacatedAt: at, reason: 'resigned', previous };
}

const attributesOf = ({ state, result, unstored }: Outcome, input: string | undefined): Omit<OnceRecord, 'lease'> =>
  state === 'free' ? { state } : { state, input, result, unstored };
