/** Follows the stream of a local table. */
import {
  type _Record,
  DescribeStreamCommand,
  DynamoDBStreamsClient,
  GetRecordsCommand,
  GetShardIteratorCommand,
} from '@aws-sdk/client-dynamodb-streams';
import { sendCommand } from '../../../../dynamo/send.js';

export class Stream {
  readonly #client: DynamoDBStreamsClient;
  /** By shard. Undefined once the shard has been read to its end. */
  readonly #iterators = new Map<string, string | undefined>();

  constructor(
    endpoint: string,
    region: string,
    private readonly arn: string | undefined,
  ) {
    const credentials = { accessKeyId: 'local', secretAccessKey: 'local' };
    // As in `engineClient()`, these override the user's configuration.
    const fixed = { defaultsMode: 'legacy', useFipsEndpoint: false, useDualstackEndpoint: false } as const;
    this.#client = new DynamoDBStreamsClient({ endpoint, region, credentials, ...fixed });
  }

  /** Returns the records since the last call. The first call, and the one after a failure, start at the stream's end. */
  async read(): Promise<_Record[]> {
    try {
      if (![...this.#iterators.values()].some(Boolean)) await this.#openNewShards();
      const records: _Record[] = [];
      for (const [shard, ShardIterator] of this.#iterators) {
        if (!ShardIterator) continue;
        const page = await sendCommand(this.#client, new GetRecordsCommand({ ShardIterator }));
        this.#iterators.set(shard, page.NextShardIterator);
        records.push(...(page.Records ?? []));
      }
      return records;
    } catch (error) {
      this.#iterators.clear(); // they expire, as when a laptop sleeps
      throw error;
    }
  }

  close(): void {
    this.#client.destroy();
  }

  async #openNewShards(): Promise<void> {
    const ShardIteratorType = this.#iterators.size === 0 ? 'LATEST' : 'TRIM_HORIZON';
    const { StreamDescription } = await sendCommand(this.#client, new DescribeStreamCommand({ StreamArn: this.arn }));
    for (const { ShardId = '' } of StreamDescription?.Shards ?? []) {
      if (this.#iterators.has(ShardId)) continue;
      const command = new GetShardIteratorCommand({ StreamArn: this.arn, ShardId, ShardIteratorType });
      this.#iterators.set(ShardId, (await sendCommand(this.#client, command)).ShardIterator);
    }
  }
}
