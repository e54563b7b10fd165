/** Follows the stream of a local table. */
import { type _Record, DynamoDBStreamsClient } from '@aws-sdk/client-dynamodb-streams';
import { Shards } from '../../../stream-shards.js';

export class Stream {
  readonly #client: DynamoDBStreamsClient;
  #shards: Shards | undefined;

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
      if (this.#shards === undefined) {
        this.#shards = new Shards(this.#client, this.arn ?? '');
        await this.#shards.list('LATEST');
      }
      return await this.#shards.follow();
    } catch (error) {
      this.#shards = undefined; // iterators expire, as when a laptop sleeps
      throw error;
    }
  }

  close(): void {
    this.#client.destroy();
  }
}
