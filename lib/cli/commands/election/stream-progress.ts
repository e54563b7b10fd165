/** Which elections' current items a read of the stream has reached. Nothing else tells that an open shard has no more. */
import { isDeepStrictEqual } from 'node:util';
import type { _Record } from '@aws-sdk/client-dynamodb-streams';
import type { Item } from '../../../dynamo/item.js';

const RETENTION_MS = 24 * 3_600_000;

/** The elections' keys and items, by their partition keys. */
export type CurrentItems = ReadonlyMap<string, { key: Item; item: Item | undefined }>;

export class Progress {
  readonly #reached = new Set<string>();
  /** The items whose current state must be in the stream, and has not come yet. */
  readonly #awaited = new Set<string>();

  /** @param createdAt when the stream was enabled */
  constructor(
    private readonly current: CurrentItems,
    createdAt = 0,
  ) {
    const oldestAt = Math.max(createdAt, Date.now() - RETENTION_MS);
    for (const [pk, { item }] of current) {
      if (item !== undefined && !(changedAt(item) < oldestAt)) this.#awaited.add(pk);
    }
  }

  get hasReachedAll(): boolean {
    return this.#reached.size === this.current.size;
  }

  get isWaiting(): boolean {
    return this.#awaited.size > 0;
  }

  /** Whether the record is about one of the items. */
  isAbout(record: _Record): boolean {
    const wanted = this.current.get(partitionOf(record));
    return wanted !== undefined && isDeepStrictEqual(record.dynamodb?.Keys, wanted.key);
  }

  /** Whether the record of an item has its current state, which may be that it is deleted. */
  isCurrent(record: _Record): boolean {
    return isDeepStrictEqual(record.dynamodb?.NewImage, this.current.get(partitionOf(record))?.item);
  }

  /** Whether no later record can matter. */
  isLast(record: _Record): boolean {
    return this.current.size === 1 && record.dynamodb?.NewImage !== undefined && this.isCurrent(record);
  }

  /** Notes a record of an item. */
  take(record: _Record): void {
    const pk = partitionOf(record);
    if (this.isCurrent(record)) {
      this.#awaited.delete(pk);
      // An item may have been deleted more than once.
      if (record.dynamodb?.NewImage !== undefined) this.#reached.add(pk);
    } else if (!this.#reached.has(pk)) this.#awaited.add(pk);
  }
}

const partitionOf = ({ dynamodb }: _Record): string => dynamodb?.Keys?.pk?.S ?? '';

/** The latest time in the record, or NaN if it has none. */
function changedAt(item: Item): number {
  const times = [item.acquiredAt, item.renewedAt, item.vacatedAt].flatMap((time) => (time?.N ? [Number(time.N)] : []));
  return times.length === 0 ? Number.NaN : Math.max(...times);
}
