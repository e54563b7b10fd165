/** The table's own stream, read in order: every change of every record and fence. */

import { DynamoDBStreamsClient } from '@aws-sdk/client-dynamodb-streams';
import { Shards } from '../../../lib/cli/stream-shards.js';
import type { Item } from '../../../lib/dynamo/item.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';

/** One item's change. Without `item` it was removed. */
export interface Change {
  readonly pk: string;
  readonly sk: string;
  readonly item: Item | undefined;
}

export class Stream {
  readonly #client: DynamoDBStreamsClient;
  readonly #shards: Shards;

  constructor(endpoint: string, arn: string) {
    const { AWS_REGION, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY } = engineEnv(endpoint);
    const credentials = { accessKeyId: AWS_ACCESS_KEY_ID!, secretAccessKey: AWS_SECRET_ACCESS_KEY! };
    this.#client = new DynamoDBStreamsClient({ endpoint, region: AWS_REGION!, credentials });
    this.#shards = new Shards(this.#client, arn);
  }

  /** The changes since the previous call, up to an empty page. A local engine has no more after that. */
  async read(): Promise<Change[]> {
    await this.#shards.list();
    const changes: Change[] = [];
    for (;;) {
      const records = await this.#shards.follow();
      if (records.length === 0) return changes;
      for (const { dynamodb } of records) {
        const { pk, sk } = dynamodb?.Keys ?? {};
        changes.push({ pk: pk?.S ?? '', sk: sk?.S ?? '', item: dynamodb?.NewImage as Item | undefined });
      }
    }
  }

  close(): void {
    this.#client.destroy();
  }
}
