/**
 * The behaviour that AWS documents for streams, and the local engines lack: empty pages before records, shards that close and
 * have children, a listing in pages, and records that are trimmed under an iterator.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { errorReply, type Reply } from '../faults.js';
import type { EngineLink } from './engine.js';

/** A test may change these while the proxy runs. */
export interface StreamRules {
  /** A shard closes with this many records, and its child takes the next. */
  recordsPerShard: number;
  /** The empty pages before each record, and before a shard's end. */
  emptyPages: number;
  /** The next `GetRecords` finds that this many of the stream's oldest records have been trimmed. */
  trimmed?: number;
  /** A shard's oldest records are hours old, so a reader that starts there gets none of the engine's in time. */
  isOld?: boolean;
}

/** A shard of another partition, which stays open and empty. */
const IDLE = -1;
const SHARDS_PER_PAGE = 2;

/** The content of an iterator. `position` counts the records of the whole stream. */
interface Place {
  readonly arn: string;
  readonly shard: number;
  readonly position: number;
  readonly emptyPages: number;
}

interface Input {
  readonly StreamArn: string;
  readonly ExclusiveStartShardId?: string;
  readonly ShardId: string;
  readonly ShardIteratorType: string;
  readonly ShardIterator: string;
}

const idOf = (shard: number): string => `shardId-00000000000000000000-${String(shard + 1).padStart(8, '0')}`;
const shardOf = (id: string): number => Number(id.slice(-8)) - 1;
const numberOf = (position: number): string => String(position).padStart(21, '0');

export const isStreamOperation = (op: string): boolean => /^(DescribeStream|GetShardIterator|GetRecords)$/.test(op);

export class Streams {
  #horizon = 0;
  /** The records of each stream, as last read. */
  readonly #known = new Map<string, readonly object[]>();

  constructor(
    private readonly engine: EngineLink,
    private readonly rules: StreamRules,
  ) {}

  async answer(headers: IncomingHttpHeaders, op: string, input: Input): Promise<Reply> {
    if (op === 'GetRecords') return this.#page(headers, JSON.parse(input.ShardIterator));
    const { stream, records } = await this.#stored(headers, input.StreamArn);
    if (op === 'GetShardIterator') return this.#iterator(input, records.length);
    return reply({ StreamDescription: { ...stream, ...this.#listing(input, records.length) } });
  }

  #listing({ ExclusiveStartShardId: last }: Input, count: number): object {
    const size = this.rules.recordsPerShard;
    const open = Math.floor(count / size);
    const lineage = Array.from({ length: open + 1 }, (_, shard) => ({
      ShardId: idOf(shard),
      ParentShardId: shard === 0 ? undefined : idOf(shard - 1),
      SequenceNumberRange: {
        StartingSequenceNumber: numberOf(shard * size),
        EndingSequenceNumber: shard === open ? undefined : numberOf((shard + 1) * size - 1),
      },
    }));
    const idle = { ShardId: idOf(IDLE), SequenceNumberRange: { StartingSequenceNumber: numberOf(0) } };
    const rest = [idle, ...lineage].filter(({ ShardId }) => last === undefined || ShardId > last);
    const Shards = rest.slice(0, SHARDS_PER_PAGE);
    return { Shards, LastEvaluatedShardId: rest.length > Shards.length ? Shards.at(-1)!.ShardId : undefined };
  }

  #iterator({ StreamArn: arn, ShardId, ShardIteratorType }: Input, count: number): Reply {
    const shard = this.rules.isOld && ShardIteratorType === 'TRIM_HORIZON' ? IDLE : shardOf(ShardId);
    const oldest = Math.max(this.#horizon, shard * this.rules.recordsPerShard);
    const place: Place = { arn, shard, position: ShardIteratorType === 'LATEST' ? count : oldest, emptyPages: 0 };
    return reply({ ShardIterator: JSON.stringify(place) });
  }

  async #page(headers: IncomingHttpHeaders, place: Place): Promise<Reply> {
    const { arn, shard, position, emptyPages } = place;
    const page = (Records: object[], next: Partial<Place>) =>
      reply({ Records, NextShardIterator: JSON.stringify({ ...place, ...next }) });
    if (shard === IDLE) return page([], {});
    this.#horizon = this.rules.trimmed ?? 0;
    if (position < this.#horizon) return errorReply(400, 'TrimmedDataAccessException', 'The record was trimmed.');
    if (emptyPages < this.rules.emptyPages) return page([], { emptyPages: emptyPages + 1 });
    if (position >= (shard + 1) * this.rules.recordsPerShard) return reply({ Records: [] });
    const record = this.#known.get(arn)?.[position] ?? (await this.#stored(headers, arn)).records[position];
    return record === undefined ? page([], {}) : page([record], { position: position + 1, emptyPages: 0 });
  }

  /** The engine's description and all its records. Its own pages have no gaps. */
  async #stored(headers: IncomingHttpHeaders, StreamArn: string): Promise<{ stream: object; records: object[] }> {
    const ask = async (op: string, input: object) =>
      JSON.parse((await this.engine.send(headers, op, input, 'DynamoDBStreams')).body.toString());
    const { StreamDescription: stream } = await ask('DescribeStream', { StreamArn });
    const records: object[] = [];
    for (const { ShardId } of stream.Shards) {
      let { ShardIterator } = await ask('GetShardIterator', { StreamArn, ShardId, ShardIteratorType: 'TRIM_HORIZON' });
      while (ShardIterator) {
        const { Records, NextShardIterator } = await ask('GetRecords', { ShardIterator });
        records.push(...Records);
        ShardIterator = Records.length > 0 && NextShardIterator;
      }
    }
    this.#known.set(StreamArn, records);
    return { stream, records };
  }
}

function reply(output: object): Reply {
  const body = Buffer.from(JSON.stringify(output));
  const headers = { 'content-type': 'application/x-amz-json-1.0', 'content-length': `${body.length}` };
  return { status: 200, headers, body };
}
