/**
 * Reads elections' writes of the last 24 hours from the table's stream. The Streams client is loaded lazily, to
 * keep the start-up of other commands short.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import type { _Record } from '@aws-sdk/client-dynamodb-streams';
import { advised } from '../../../base/advised-command.js';
import { idleLimitedAgents } from '../../../base/idle-connections.js';
import { reloadingClient } from '../../../dynamo/credential-reload.js';
import { type Item, keyOf } from '../../../dynamo/item.js';
import { sendCommand, withPolicy } from '../../../dynamo/send.js';
import { describeTable } from '../../../dynamo/table.js';
import { electionKeys } from '../../../lease/key.js';
import { COMMAND_POLICY, type Connection } from '../../connection.js';
import { Failure } from '../../failure.js';
import { tableFlags } from '../../output/command-lines.js';
import type { ShardReader, Shards } from '../../stream-shards.js';
import { type CurrentItems, Progress } from './stream-progress.js';

/** The allowed skew between the table's clock and this host's. */
const CLOCK_SKEW_MS = 2_000;
const BETWEEN_EMPTY_PAGES_MS = 20;
/** The pages without an earlier record that an open shard gets, unless it is known that a record is still to come. */
const GLANCE_PAGES = 5;
/** How long shards may yield no earlier record before they are given up. */
const PATIENCE_MS = 10_000;

export interface ReadOptions {
  /** Receives the elections' records. Those of a closed shard come only once it has been read. */
  readonly onRecord: (record: _Record) => void;
  /** If given, the newest shards are read first, and the older ones only until it holds. */
  readonly hasEnough?: () => boolean;
  /** Selects the records. Default: all. */
  readonly keep?: (record: _Record) => boolean;
  /** Where the read begins. Default: at the oldest record. */
  readonly since?: Date | undefined;
  /** Ends the read, which then reports what it has reached. */
  readonly signal?: AbortSignal;
}

export interface ReadResult {
  /** Whether the records go up to the items' current state. */
  readonly isCurrent: boolean;
  /** Whether, in addition, no closed shard was given up. */
  readonly isComplete: boolean;
}

/** The stream, and the elections' items. */
export interface StreamTarget {
  readonly arn: string;
  readonly current: CurrentItems;
}

/** @throws Failure that explains how to enable the stream */
export async function streamTarget(connection: Connection, elections: readonly string[]): Promise<StreamTarget> {
  const items = Promise.all(elections.map((election) => currentItem(connection, election)));
  items.catch(() => {}); // a problem of the table is reported first
  return { arn: await streamArn(connection), current: new Map(await items) };
}

/**
 * Reads closed shards to their end, and open ones up to the items' current state, so it ends even while leaders keep
 * writing.
 */
export async function readRecords(
  connection: Connection,
  { arn, current }: StreamTarget,
  options: ReadOptions,
): Promise<ReadResult> {
  const { DynamoDBStreamsClient } = await import('@aws-sdk/client-dynamodb-streams');
  const { Shards } = await import('../../stream-shards.js');
  const create = (settings: object) =>
    new DynamoDBStreamsClient({ requestHandler: idleLimitedAgents(), ...connection.streamsConfig, ...settings });
  const shards = new Shards(withPolicy(connection.track(reloadingClient(create)), COMMAND_POLICY), arn);
  await shards.list(options.since);
  const progress = new Progress(current, shards.createdAt);
  const read = new StreamRead(shards, progress, options);
  const closed = shards.unfinished.filter(({ isClosed }) => isClosed);
  const { hasEnough } = options;
  let hasGap = false;
  if (hasEnough === undefined) {
    for (const shard of closed) {
      if (progress.hasReachedAll) break;
      if (!(await read.toEnd(shard))) hasGap = true;
    }
    await read.open(closed, (emptyPages) => progress.isWaiting || emptyPages < GLANCE_PAGES);
  } else {
    // The current state of an idle election is in a closed shard, so the open ones get only a glance at first.
    await read.open(closed, (emptyPages) => emptyPages < GLANCE_PAGES);
    for (const shard of closed.toReversed()) {
      if (hasGap || hasEnough()) break;
      hasGap = !(await read.toEnd(shard));
    }
    await read.open(closed, () => progress.isWaiting);
  }
  return { isCurrent: !progress.isWaiting, isComplete: !progress.isWaiting && !hasGap };
}

class StreamRead {
  readonly #startedAt = Date.now();
  #advancedAt = performance.now();

  constructor(
    private readonly shards: Shards,
    private readonly progress: Progress,
    private readonly options: ReadOptions,
  ) {}

  /** @returns false if the shard was given up */
  async toEnd(shard: ShardReader): Promise<boolean> {
    const records: _Record[] = [];
    this.#advancedAt = performance.now();
    let isRead = false;
    while (!isRead && this.#hasTime) {
      const page = await this.#page(shard);
      records.push(...page);
      isRead = shard.hasEnded || page.some((record) => this.progress.isLast(record));
    }
    // The start of a shard without its end would leave a gap among the latest changes.
    if (isRead || this.options.hasEnough === undefined) this.#deliver(records);
    return isRead;
  }

  /**
   * Reads the shards that are not `closed` in rounds of one page each, because any of them may have the items.
   * @param goesOn gets the number of rounds since the last earlier record
   */
  async open(closed: readonly ShardReader[], goesOn: (emptyPages: number) => boolean): Promise<void> {
    const { progress } = this;
    this.#advancedAt = performance.now();
    for (let emptyPages = 0; !progress.hasReachedAll && goesOn(emptyPages) && this.#hasTime;) {
      if (emptyPages > 0) await sleep(BETWEEN_EMPTY_PAGES_MS);
      const shards = this.shards.unfinished.filter((shard) => !closed.includes(shard));
      if (shards.length === 0) return;
      const before = this.#advancedAt;
      for (const shard of shards) {
        // A shard that has closed meanwhile has the records before its child's.
        if (shards.some(({ id, hasEnded }) => id === shard.parentId && !hasEnded)) continue;
        this.#deliver(await this.#page(shard));
        if (progress.hasReachedAll) return;
      }
      if (shards.some(({ hasEnded }) => hasEnded)) await this.shards.list();
      emptyPages = this.#advancedAt === before ? emptyPages + 1 : 0;
    }
  }

  get #hasTime(): boolean {
    return !this.options.signal?.aborted && performance.now() - this.#advancedAt < PATIENCE_MS;
  }

  /** The records of the next page that matter. */
  async #page(shard: ShardReader): Promise<_Record[]> {
    const { progress, options } = this;
    const page = await shard.read();
    // Only earlier records count as an advance, because other leaders' heartbeats never stop.
    const isEarlier = ({ dynamodb }: _Record) =>
      Number(dynamodb?.ApproximateCreationDateTime) < this.#startedAt + CLOCK_SKEW_MS;
    if (page.some(isEarlier)) this.#advancedAt = performance.now();
    return page.filter(
      (record) => progress.isAbout(record) && (progress.isCurrent(record) || (options.keep?.(record) ?? true)),
    );
  }

  #deliver(records: readonly _Record[]): void {
    const { keep, onRecord } = this.options;
    for (const record of records) {
      this.progress.take(record);
      if (keep?.(record) ?? true) onRecord(record);
    }
  }
}

/** An election's key and item, under its partition key. */
async function currentItem(
  { client, tableName }: Connection,
  election: string,
): Promise<[pk: string, { key: Item; item: Item | undefined }]> {
  const place = electionKeys(election);
  const key = keyOf(place, place.sk);
  const { Item: item } = await sendCommand(
    client,
    new GetItemCommand({ TableName: tableName, Key: key, ConsistentRead: true }),
  );
  return [place.pk, { key, item }];
}

/** @throws Failure that explains how to enable the stream */
async function streamArn({ client, tableName, place, flags }: Connection): Promise<string> {
  const Table = await describeTable(client, tableName);
  const { StreamSpecification: stream, LatestStreamArn, Replicas = [] } = Table ?? {};
  if (Replicas.length > 0) {
    throw new Failure(
      `Table ${tableName} ${place} is a global table. Its stream allows one reader, the function that publishes ` +
        'leadership events, and a second would slow it down. That function logs each change ' +
        `(docs/elections/alarms.md#find-the-leader), and ${advised('watch')} shows future changes.`,
    );
  }
  if (stream?.StreamEnabled && stream.StreamViewType === 'NEW_AND_OLD_IMAGES' && LatestStreamArn)
    return LatestStreamArn;
  const found = stream?.StreamEnabled ? `a stream of ${stream.StreamViewType} only` : 'no stream';
  const command = `tenure table create --stream${tableFlags({ ...flags, table: tableName })}`;
  const remedy = stream?.StreamEnabled
    ? `If nothing reads that stream, disable it, then run: ${command}`
    : `Enable it: ${command}`;
  throw new Failure(
    `Table ${tableName} ${place} has ${found}, but the history needs a stream of NEW_AND_OLD_IMAGES. ` +
      `The stream keeps later writes for 24 hours. ${advised('status')} shows the last change without it. ${remedy}`,
  );
}
