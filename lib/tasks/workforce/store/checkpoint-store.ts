/**
 * An operator's requests to a lane's fence item on DynamoDB.
 *
 * A change is one write, which replaces both the checkpoint and the owner token, and keeps the fencing token. So the running
 * call can commit nothing more, and the next one raises the fence and finds the new value. Its condition names nothing that
 * an owner changes, except an expected checkpoint, so no owner can overtake a distant operator. It names the previous
 * change, in `changedBy`, so a repeated or delayed write applies at most once.
 */
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import { show } from '../../../base/errors.js';
import { sendUpdate } from '../../../dynamo/conditional-update.js';
import { absent, is, oneOf, present, type Update } from '../../../dynamo/expression.js';
import { withClassifiedErrors } from '../../../dynamo/failure.js';
import { type Item, keyOf } from '../../../dynamo/item.js';
import { retryWhileOccupied } from '../../../dynamo/occupied.js';
import { type Sender, sendCommand } from '../../../dynamo/send.js';
import { parseFence } from '../../../lease/attributes.js';
import type { LeaseKeys } from '../../../lease/key.js';

/** The token of a fence that an operator creates. A plan's first revision assigns no lane, so every owner's is higher. */
const FIRST_TOKEN = 1;

export interface StoredCheckpoint {
  /** JSON, which may be damaged. */
  readonly checkpoint?: string | undefined;
  /** The random id of the last operator's change. */
  readonly changedBy?: string | undefined;
}

interface CheckpointReplacement {
  /** The item as it was read; undefined if there was none. */
  readonly seen: StoredCheckpoint | undefined;
  /** Whether the checkpoint must still be the one that was read. */
  readonly isExpected: boolean;
  /** Undefined removes it. */
  readonly json: string | undefined;
  readonly id: string;
}

function replacement({ seen, isExpected, json, id }: CheckpointReplacement): Update {
  const set = { attempt: id, mark: id, changedBy: id, checkpoint: json };
  if (seen === undefined) return { when: [absent('term')], set: { ...set, term: FIRST_TOKEN }, remove: [] };
  const when = [present('term'), oneOf('changedBy', [seen.changedBy])];
  if (isExpected) when.push(is('checkpoint', seen.checkpoint));
  return { when, set, remove: json === undefined ? ['checkpoint'] : [] };
}

/** Failed requests and malformed items reject with a `TenureError`. */
export class CheckpointStore {
  constructor(
    private readonly client: Sender,
    private readonly tableName: string,
  ) {}

  async read(lane: LeaseKeys): Promise<StoredCheckpoint | undefined> {
    const command = new GetItemCommand({ TableName: this.tableName, Key: fenceKey(lane), ConsistentRead: true });
    const { Item } = await this.#send(lane, () => sendCommand(this.client, command));
    return Item && storedIn(lane, Item);
  }

  /** @returns the item before the write, or the one that has refused it */
  async replace(
    lane: LeaseKeys,
    write: CheckpointReplacement,
  ): Promise<{ readonly applied: boolean; readonly found: StoredCheckpoint | undefined }> {
    const { client, tableName } = this;
    const send = () => sendUpdate(client, tableName, fenceKey(lane), replacement(write), { returns: 'ALL_OLD' });
    const { applied, item } = await this.#send(lane, () =>
      retryWhileOccupied({ clock: client.sendPolicy?.clock }, send),
    );
    return { applied, found: item?.term && storedIn(lane, item) };
  }

  #send<T>(lane: LeaseKeys, send: () => Promise<T>): Promise<T> {
    return withClassifiedErrors(() => `The request to table ${show(this.tableName)} for ${lane.title}`, send);
  }
}

const fenceKey = (lane: LeaseKeys): Item => keyOf(lane, lane.fenceSk!);

const storedIn = (lane: LeaseKeys, item: Item): StoredCheckpoint => ({
  checkpoint: parseFence(lane, item).checkpoint,
  changedBy: item.changedBy?.S,
});
