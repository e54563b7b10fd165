/**
 * The roster: one small item for each candidate. It only orders takeovers; safety never depends on it. It has its own
 * partition, so that a role that may delete stale entries cannot delete the lease record.
 */

import { DeleteItemCommand, QueryCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import type { CallOptions } from '../../base/call-options.js';
import { isTenureError, show, type TenureError } from '../../base/errors.js';
import { renderUpdate } from '../../dynamo/expression.js';
import { withClassifiedErrors } from '../../dynamo/failure.js';
import { type Item, toItem } from '../../dynamo/item.js';
import { pages } from '../../dynamo/paging.js';
import { type Attributes, integer, malformed, optional, parse, required, text, time } from '../../dynamo/schema.js';
import { type Sender, sendCommand } from '../../dynamo/send.js';
import { any } from '../../lease/attributes.js';
import { FORMAT, MAX_ID_BYTES } from '../../lease/record.js';
import { ORDERS, type Order } from '../../names/succession.js';

/** A candidate's roster entry. */
export interface Member {
  /** The candidate's id. */
  readonly id: string;
  /** The seniority number, assigned when the candidate joins and again after each of its terms. */
  readonly seq: number;
  /** Increases with every roster heartbeat. */
  readonly beat: number;
  /** The candidate's priority, highest first. */
  readonly priority: number;
  /** The candidate's `succession` option; undefined if it is listed only for `wake`. */
  readonly order?: Order | undefined;
  /** The host and port for wake-up datagrams. */
  readonly wakeAt?: string | undefined;
  /** The interval of its roster heartbeats, in ms. */
  readonly everyMs: number;
  /** When it joined, in epoch ms by its own clock. For display only. */
  readonly joinedAt: number;
  /** Its last roster heartbeat, in epoch ms by its own clock. For display, and for a first guess whether it is gone. */
  readonly aliveAt: number;
  /** The value that it would proclaim as leader. */
  readonly value?: unknown;
}

/** The storage of one election's roster. Like `LeaseStore`, it rejects with a `TenureError` on failure. */
export interface RosterStore {
  /** Returns the next seniority number. Numbers are never reused. */
  draw(options?: CallOptions): Promise<number>;
  /** Writes a roster heartbeat. */
  keep(member: Member, options?: CallOptions): Promise<void>;
  /** All members, and an error for each malformed item. */
  list(options?: CallOptions): Promise<{ members: readonly Member[]; malformed: readonly TenureError[] }>;
  /** Removes an entry unless it has had another heartbeat. With `left`, removes it unless it has a new `seq`. */
  remove(member: Member, options?: CallOptions & { readonly left?: boolean }): Promise<void>;
}

/** The partition key of an election's roster. */
export const rosterKey = (election: string): string => `roster#${election}`;

const CANDIDATE = 'candidate#';

export class DynamoRosterStore implements RosterStore {
  constructor(
    private readonly client: Sender,
    private readonly tableName: string,
    private readonly election: string,
  ) {}

  async draw(options?: CallOptions): Promise<number> {
    const command = new UpdateItemCommand({
      TableName: this.tableName,
      Key: this.#key('sequence'),
      UpdateExpression: 'ADD #last :one',
      ExpressionAttributeNames: { '#last': 'last' },
      ExpressionAttributeValues: { ':one': { N: '1' } },
      ReturnValues: 'UPDATED_NEW',
    });
    const { Attributes = {} } = await this.#send(() => sendCommand(this.client, command, options));
    const what = `seniority counter of election ${show(this.election)}`;
    return parse(what, { last: required(integer(1)) }, Attributes).last as number;
  }

  async keep({ id, ...rest }: Member, options?: CallOptions): Promise<void> {
    const remove = (['value', 'order', 'wakeAt'] as const).filter((name) => rest[name] === undefined);
    const { update, names, values } = renderUpdate({ when: [], set: { format: FORMAT, ...rest }, remove });
    const command = new UpdateItemCommand({
      TableName: this.tableName,
      Key: this.#key(CANDIDATE + id),
      UpdateExpression: update,
      ExpressionAttributeNames: names,
      ExpressionAttributeValues: toItem(values),
    });
    await this.#send(() => sendCommand(this.client, command, options));
  }

  async list(options?: CallOptions) {
    const members: Member[] = [];
    const malformed: TenureError[] = [];
    const roster = pages((from) => {
      const command = new QueryCommand({
        TableName: this.tableName,
        KeyConditionExpression: '#pk = :pk AND begins_with(#sk, :candidate)',
        ExpressionAttributeNames: { '#pk': 'pk', '#sk': 'sk' },
        ExpressionAttributeValues: { ':pk': { S: rosterKey(this.election) }, ':candidate': { S: CANDIDATE } },
        ConsistentRead: true,
        ExclusiveStartKey: from,
      });
      return this.#send(() => sendCommand(this.client, command, options));
    });
    for await (const page of roster) {
      for (const item of page.Items ?? []) {
        try {
          members.push(parseMember(this.election, item));
        } catch (error) {
          if (!isTenureError(error)) throw error;
          malformed.push(error);
        }
      }
    }
    return { members, malformed };
  }

  async remove({ id, seq, beat }: Member, { left = false, ...options }: CallOptions & { left?: boolean } = {}) {
    const command = new DeleteItemCommand({
      TableName: this.tableName,
      Key: this.#key(CANDIDATE + id),
      ConditionExpression: left ? '#seq = :seq' : '#seq = :seq AND #beat = :beat',
      ExpressionAttributeNames: { '#seq': 'seq', ...(!left && { '#beat': 'beat' }) },
      ExpressionAttributeValues: { ':seq': { N: `${seq}` }, ...(!left && { ':beat': { N: `${beat}` } }) },
    });
    await this.#send(() =>
      sendCommand(this.client, command, options).catch((error) => {
        if (!(error instanceof Error && error.name === 'ConditionalCheckFailedException')) throw error;
      }),
    );
  }

  #key(sk: string): Item {
    return { pk: { S: rosterKey(this.election) }, sk: { S: sk } };
  }

  #send<T>(send: () => Promise<T>): Promise<T> {
    const what = () => `The request to the roster of election ${show(this.election)} in table ${show(this.tableName)}`;
    return withClassifiedErrors(what, send);
  }
}

const MEMBER: Attributes = {
  sk: required(text(1, CANDIDATE.length + MAX_ID_BYTES)),
  order: optional(text(1, 32)),
  wakeAt: optional(text(1, 256)),
  seq: required(integer(0)),
  beat: required(integer(0)),
  priority: required(integer(Number.MIN_SAFE_INTEGER)),
  everyMs: required(integer(1)),
  joinedAt: required(time),
  aliveAt: required(time),
  value: optional(any),
};

/** @throws TenureError `MalformedRecord`, with the item in `details.item` */
function parseMember(election: string, item: Item): Member {
  const what = `roster of election ${show(election)}`;
  if (item.order !== undefined && !ORDERS.some((order) => order === item.order?.S)) {
    throw malformed(what, MEMBER, item, 'order', `one of ${ORDERS.map((order) => show(order)).join(', ')}`);
  }
  const { sk, ...member } = parse(what, MEMBER, item) as unknown as Omit<Member, 'id'> & { sk: string };
  return { id: sk.slice(CANDIDATE.length), ...member };
}
