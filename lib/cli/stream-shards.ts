/**
 * The shards of a table's stream. A shard may return any number of empty pages before its next record. It has ended
 * only when a page has no next iterator, and its children then continue it.
 */
import {
  type _Record,
  DescribeStreamCommand,
  GetRecordsCommand,
  GetShardIteratorCommand,
  type Shard,
} from '@aws-sdk/client-dynamodb-streams';
import { type AnyClient, sendCommand } from '../dynamo/send.js';

/** Not every engine can start at a time. */
type Start = 'TRIM_HORIZON' | 'LATEST' | Date;

/** Reads one shard, page by page. */
export class ShardReader {
  readonly id: string;
  readonly parentId: string | undefined;
  hasEnded = false;
  #iterator: string | undefined;
  #lastNumber = -1n;
  #mayRepeat = false;

  constructor(
    private readonly client: AnyClient,
    private readonly arn: string,
    shard: Shard,
    private start: Start,
    /** Whether it had a child when it was listed. An ending number proves nothing, because dynoxide gives its open shard one. */
    readonly isClosed: boolean,
  ) {
    this.id = shard.ShardId ?? '';
    this.parentId = shard.ParentShardId;
  }

  /** The next page. After a trimming, the shard goes on at the oldest record that is left. */
  async read(): Promise<_Record[]> {
    try {
      this.#iterator ??= await this.#open();
      if (this.hasEnded) return [];
      const page = await sendCommand(this.client, new GetRecordsCommand({ ShardIterator: this.#iterator }));
      this.#iterator = page.NextShardIterator;
      this.hasEnded = !page.NextShardIterator;
      const records = (page.Records ?? []).filter((one) => !this.#mayRepeat || numberOf(one) > this.#lastNumber);
      if (records.length > 0) this.#lastNumber = numberOf(records.at(-1)!);
      return records;
    } catch (error) {
      if (!isTrimmed(error)) throw error;
      this.#iterator = undefined;
      this.#mayRepeat = true;
      this.start = 'TRIM_HORIZON';
      return [];
    }
  }

  async #open(): Promise<string | undefined> {
    const { start } = this;
    const from =
      start instanceof Date
        ? { ShardIteratorType: 'AT_TIMESTAMP' as const, Timestamp: start }
        : { ShardIteratorType: start };
    const input = { StreamArn: this.arn, ShardId: this.id, ...from };
    const reply = await sendCommand(this.client, new GetShardIteratorCommand(input)).catch((error: unknown) => {
      if (!isTrimmed(error)) throw error;
    });
    // The whole shard was trimmed after it was listed.
    this.hasEnded = !reply?.ShardIterator;
    return reply?.ShardIterator;
  }
}

const numberOf = ({ dynamodb }: _Record): bigint => BigInt(dynamodb?.SequenceNumber ?? 0);

const isTrimmed = (error: unknown): boolean =>
  ['TrimmedDataAccessException', 'ResourceNotFoundException'].includes((error as Error).name);

/** A stream's shards, each with its position. */
export class Shards {
  /** When the stream was enabled. Known after {@link list}. */
  createdAt: number | undefined;
  readonly #readers = new Map<string, ShardReader>();

  constructor(
    private readonly client: AnyClient,
    private readonly arn: string,
  ) {}

  /** The shards that have not been read to their end, parents before their children. */
  get unfinished(): ShardReader[] {
    return [...this.#readers.values()].filter(({ hasEnded }) => !hasEnded);
  }

  /** Adds the shards that are new. */
  async list(start: Start = 'TRIM_HORIZON'): Promise<void> {
    const listed = new Map<string | undefined, Shard>();
    let last: string | undefined;
    do {
      const command = new DescribeStreamCommand({ StreamArn: this.arn, ExclusiveStartShardId: last });
      const { StreamDescription: stream } = await sendCommand(this.client, command);
      for (const shard of stream?.Shards ?? []) listed.set(shard.ShardId, shard);
      this.createdAt = stream?.CreationRequestDateTime?.getTime();
      last = stream?.LastEvaluatedShardId;
    } while (last !== undefined);
    const parents = new Set(listed.values().map(({ ParentShardId }) => ParentShardId));
    const add = (shard: Shard | undefined): void => {
      if (shard?.ShardId === undefined || this.#readers.has(shard.ShardId)) return;
      add(listed.get(shard.ParentShardId));
      const reader = new ShardReader(this.client, this.arn, shard, start, parents.has(shard.ShardId));
      reader.hasEnded = start === 'LATEST' && reader.isClosed;
      this.#readers.set(reader.id, reader);
    };
    for (const shard of listed.values()) add(shard);
  }

  /** Reads a page of each shard whose parent has ended, so an item's records come in order. */
  async follow(): Promise<_Record[]> {
    const records: _Record[] = [];
    const shards = this.unfinished;
    for (const shard of shards) {
      const parent = this.#readers.get(shard.parentId ?? '');
      if (parent === undefined || parent.hasEnded) records.push(...(await shard.read()));
    }
    if (shards.length === 0 || shards.some(({ hasEnded }) => hasEnded)) await this.list();
    return records;
  }
}
