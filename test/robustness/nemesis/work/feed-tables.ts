/** Direct access to the tables of the saves' workload, bypassing the fault proxies. */
import { randomBytes } from 'node:crypto';
import { DeleteTableCommand, DescribeTableCommand, type DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, GetCommand, type GetCommandOutput, paginateQuery } from '@aws-sdk/lib-dynamodb';
import { createTable } from '../../../../lib/dynamo/table.js';
import { parseFence, parseRecord } from '../../../../lib/lease/attributes.js';
import { electionKeys, partitionKey } from '../../../../lib/lease/key.js';
import { isPaused } from '../../../../lib/lease/reasons.js';
import { engineClient } from '../../../../lib/local/engine/engine.js';
import { until } from '../../../support/until.js';
import { type Change as ItemChange, Stream } from '../stream.js';
import type { FeedHistory } from './feed-checker.js';
import type { Cursor } from './feed-messages.js';

export class FeedTables {
  readonly #documents: DynamoDBDocumentClient;
  readonly #changes: ItemChange[] = [];

  private constructor(
    private readonly client: DynamoDBClient,
    private readonly stream: Stream,
    readonly tableName: string,
    readonly effectsTable: string,
  ) {
    this.#documents = DynamoDBDocumentClient.from(client);
  }

  static async create(endpoint: string): Promise<FeedTables> {
    const client = engineClient(endpoint);
    const tableName = `nemesis-${randomBytes(4).toString('hex')}`;
    const effectsTable = `${tableName}-effects`;
    await createTable({ client, tableName });
    await createTable({ client, tableName: effectsTable, stream: false });
    const { Table } = await client.send(new DescribeTableCommand({ TableName: tableName }));
    return new FeedTables(client, new Stream(endpoint, Table!.LatestStreamArn!), tableName, effectsTable);
  }

  async cursor(feed: string): Promise<Cursor | undefined> {
    return parseCursor((await this.#read(feed, 'fence'))?.checkpoint);
  }

  /** The term of the feed's pause, if it is paused now. */
  async pausedTerm(feed: string): Promise<number | undefined> {
    const record = await this.#read(feed, 'leader');
    return isPaused(record) ? record!.term : undefined;
  }

  async countEffects(feed: string): Promise<number> {
    return [...(await this.#readEffects(feed)).values()].reduce((sum, count) => sum + count, 0);
  }

  /** Every state of a feed's record and fence, and the effects as of the last one. */
  history(feed: string): Promise<Pick<FeedHistory, 'records' | 'fences' | 'effects'>> {
    return until(`the stream to reach the fence of ${feed}`, async () => {
      for (const change of await this.stream.read()) this.#changes.push(change);
      const fences = this.#itemsOf(feed, 'fence').map((item) => parseFence(electionKeys(feed), item));
      const effects = await this.#readEffects(feed);
      if ((await this.#read(feed, 'fence'))?.mark !== fences.at(-1)?.mark) return undefined;
      const records = this.#itemsOf(feed, 'leader').map((item) => parseRecord(electionKeys(feed), item));
      const held = records.filter(({ holder }) => holder !== undefined);
      const holders = new Map(held.map(({ term, holder }) => [term, holder]));
      return {
        records: records.map((record) => ({ term: record.term, isPaused: isPaused(record) })),
        fences: fences.map(({ term, checkpoint }) => ({
          term,
          holder: holders.get(term),
          cursor: parseCursor(checkpoint),
        })),
        effects,
      };
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stream.close();
    // The stream would slow the engine down for the next run.
    for (const TableName of [this.tableName, this.effectsTable]) {
      await this.client.send(new DeleteTableCommand({ TableName }));
    }
    this.client.destroy();
  }

  #itemsOf(feed: string, sk: string) {
    const pk = partitionKey(feed);
    return this.#changes.filter((change) => change.pk === pk && change.sk === sk).map(({ item }) => item!);
  }

  async #read(feed: string, sk: 'leader' | 'fence'): Promise<GetCommandOutput['Item']> {
    const Key = { pk: partitionKey(feed), sk };
    return (await this.#documents.send(new GetCommand({ TableName: this.tableName, Key, ConsistentRead: true }))).Item;
  }

  async #readEffects(feed: string): Promise<Map<number, number>> {
    const query = {
      TableName: this.effectsTable,
      KeyConditionExpression: 'pk = :feed',
      ExpressionAttributeValues: { ':feed': feed },
      ConsistentRead: true,
    };
    const counts = new Map<number, number>();
    for await (const { Items = [] } of paginateQuery({ client: this.#documents }, query)) {
      for (const { sk, effects } of Items) counts.set(Number(sk), effects);
    }
    return counts;
  }
}

const parseCursor = (json: string | undefined): Cursor | undefined => (json === undefined ? json : JSON.parse(json));
