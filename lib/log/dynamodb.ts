/**
 * The log on DynamoDB, with one item for each position of the ring. Slots are compressed synchronously: a gateway's
 * heartbeat is a slot too, and must not queue behind other work in Node's thread pool.
 */

import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { GetItemCommand, QueryCommand } from '@aws-sdk/client-dynamodb';
import type { CallOptions } from '../base/call-options.js';
import { show, TenureError } from '../base/errors.js';
import { sendUpdate } from '../dynamo/conditional-update.js';
import { absent, is, shapeOf } from '../dynamo/expression.js';
import { withClassifiedErrors } from '../dynamo/failure.js';
import { type Item, keyOf, toItem } from '../dynamo/item.js';
import { type Attributes, integer, malformed, parse, required, text } from '../dynamo/schema.js';
import { type Sender, sendCommand } from '../dynamo/send.js';
import type { LeaseKeys } from '../lease/key.js';
import { positionOf, slotBefore, slotState } from './ring.js';
import {
  type AppendResult,
  type LargeSlots,
  type LogStore,
  type OldSlots,
  SLOT_BYTES,
  type Slot,
  type SlotRange,
  TRIMMED,
} from './store.js';

/** The slot format that this version reads and writes. A slot in a newer format is neither skipped nor overwritten. */
const FORMAT = 1;
/** The limit of a compressed body, safely below DynamoDB's item limit of 400 KB. */
const MAX_BODY_BYTES = 300_000;
/** The limit of a decompressed body. */
const MAX_JSON_BYTES = 16_000_000;
const SLOT_PREFIX = 'slot#';

const SLOT: Attributes = {
  format: required(integer(1, FORMAT)),
  slot: required(integer(1)),
  by: required(text(1, 128)),
  body: required({ type: 'B', min: 1, max: MAX_BODY_BYTES }),
};

/**
 * Parses a slot.
 * @param title the log's owner, for messages
 * @throws TenureError `NewerFormat` or `MalformedRecord`, with the item in `details.item`
 */
export function slotOf(title: string, item: Item): Slot {
  const { slot, by, body } = parseSlot(title, item);
  try {
    const json = inflateRawSync(body, { maxOutputLength: MAX_JSON_BYTES });
    return { slot, by, body: JSON.parse(json.toString()), bytes: body.byteLength };
  } catch {
    throw malformed(describe(title, item), SLOT, item, 'body', 'deflated JSON');
  }
}

const describe = (title: string, item: Item): string => `item ${show(item.sk?.S)} of the log of ${title}`;

const parseSlot = (title: string, item: Item) =>
  parse(describe(title, item), SLOT, item) as { slot: number; by: string; body: Uint8Array };

export class DynamoLogStore implements LogStore {
  readonly slotBytes = SLOT_BYTES;
  readonly oldSlots: OldSlots = {
    findLarge: (from, to, bytes) => this.#findLarge(from, to, bytes),
    trim: (slot) => this.#trim(slot),
  };

  /**
   * @param location the log's title and partition; its sort keys begin with `slot#`
   * @param ring the number of slots, which must never change for an existing log
   */
  constructor(
    private readonly client: Sender,
    private readonly tableName: string,
    private readonly location: Pick<LeaseKeys, 'title' | 'pk'>,
    readonly ring: number,
  ) {}

  async put({ slot, by, body }: Slot, options?: CallOptions): Promise<AppendResult> {
    const before = slotBefore(this.ring, slot);
    const when = before === undefined ? [absent('pk')] : [is('slot', before), ...shapeOf(SLOT)];
    const json = JSON.stringify(body);
    const set = { format: FORMAT, slot, by, body: this.#compress(json) };
    const { applied, item } = await this.#send(() =>
      sendUpdate(
        this.client,
        this.tableName,
        this.#key(slot),
        { when, set, remove: [] },
        { ...options, returns: 'ALL_OLD', isIdempotent: true },
      ),
    );
    if (applied) {
      // Return the body as readers will parse it.
      const found = { slot, by, body: JSON.parse(json), bytes: set.body.byteLength };
      return { applied, found, replacedBytes: item?.body?.B?.byteLength };
    }
    const found = item && slotOf(this.location.title, item);
    return { applied, found: found?.body === TRIMMED ? undefined : found };
  }

  async read(slot: number, { eventual = false, ...options }: CallOptions & { eventual?: boolean } = {}) {
    const command = new GetItemCommand({
      TableName: this.tableName,
      Key: this.#key(slot),
      ConsistentRead: !eventual,
    });
    const { Item } = await this.#send(() => sendCommand(this.client, command, options));
    return Item && slotOf(this.location.title, Item);
  }

  async readOn(
    slot: number,
    max: number,
    { eventual = false, ...options }: CallOptions & { eventual?: boolean } = {},
  ): Promise<SlotRange> {
    const command = new QueryCommand({
      ...this.#query(slot, this.ring),
      ConsistentRead: !eventual,
      Limit: max,
    });
    const { Items = [], LastEvaluatedKey } = await this.#send(() => sendCommand(this.client, command, options));
    const slots: Slot[] = [];
    for (const item of Items) {
      // A slot of another lap may be large, so it is not decompressed.
      const is = slotState(slot + slots.length, parseSlot(this.location.title, item).slot);
      if (is !== 'there') return { slots, lapped: is === 'lapped', isEnd: is === 'not yet' };
      const found = slotOf(this.location.title, item);
      if (found.body === TRIMMED) return { slots, lapped: true, isEnd: false };
      slots.push(found);
    }
    // A query stops at the end of the ring, but the log wraps around.
    const isRingsEnd = positionOf(this.ring, slot + slots.length) === 0;
    return { slots, lapped: false, isEnd: LastEvaluatedKey === undefined && !isRingsEnd };
  }

  /**
   * The first slot above `slot`, also beyond a gap, which other reads take for the end of the log. It searches a
   * megabyte, and as much again if the ring wraps.
   */
  async firstAfter(slot: number): Promise<number | undefined> {
    for (const from of [slot + 1, 1]) {
      const command = new QueryCommand({ ...this.#query(from, this.ring), ConsistentRead: true });
      const { Items = [], LastEvaluatedKey } = await this.#send(() => sendCommand(this.client, command));
      const later = Items.map((item) => Number(item.slot?.N)).find((found) => found > slot);
      if (later !== undefined || LastEvaluatedKey !== undefined) return later;
    }
    return undefined;
  }

  async #findLarge(from: number, to: number, bytes: number): Promise<LargeSlots> {
    const last = Math.min(to, from + this.ring - 1 - positionOf(this.ring, from));
    const query = this.#query(from, last);
    const command = new QueryCommand({
      ...query,
      FilterExpression: 'size(#body) > :bytes',
      ExpressionAttributeNames: { ...query.ExpressionAttributeNames, '#body': 'body' },
      ExpressionAttributeValues: { ...query.ExpressionAttributeValues, ...toItem({ ':bytes': bytes }) },
    });
    const { Items = [], LastEvaluatedKey } = await this.#send(() => sendCommand(this.client, command));
    const large = Items.map((item) => parseSlot(this.location.title, item))
      .filter(({ slot }) => slot >= from && slot <= last)
      .map(({ slot, body }) => ({ slot, bytes: body.byteLength }));
    // A query ends after 1 MB.
    const position = Number(LastEvaluatedKey?.sk?.S?.slice(SLOT_PREFIX.length));
    return { large, last: LastEvaluatedKey === undefined ? last : from + position - positionOf(this.ring, from) };
  }

  async #trim(slot: number): Promise<void> {
    const set = { body: this.#compress(JSON.stringify(TRIMMED)) };
    const write = { when: [is('slot', slot), ...shapeOf(SLOT)], set, remove: [] };
    await this.#send(() => sendUpdate(this.client, this.tableName, this.#key(slot), write, { returns: 'NONE' }));
  }

  /** The input of a query for the positions of these slots and those between them. */
  #query(from: number, to: number) {
    return {
      TableName: this.tableName,
      KeyConditionExpression: '#pk = :pk AND #sk BETWEEN :from AND :to',
      ExpressionAttributeNames: { '#pk': 'pk', '#sk': 'sk' },
      ExpressionAttributeValues: toItem({ ':pk': this.location.pk, ':from': this.#sk(from), ':to': this.#sk(to) }),
    };
  }

  #key(slot: number): Item {
    return keyOf(this.location, this.#sk(slot));
  }

  #sk(slot: number): string {
    return `${SLOT_PREFIX}${String(positionOf(this.ring, slot)).padStart(5, '0')}`;
  }

  #compress(json: string): Buffer {
    const compressed = deflateRawSync(json);
    if (compressed.byteLength <= MAX_BODY_BYTES) return compressed;
    throw new TenureError(
      'RecordTooLarge',
      `A slot of the log of ${this.location.title} would take ${compressed.byteLength} bytes, and at most ${MAX_BODY_BYTES} fit. ` +
        'Write less at a time.',
      { details: { bytes: compressed.byteLength, most: MAX_BODY_BYTES } },
    );
  }

  #send<T>(send: () => Promise<T>): Promise<T> {
    return withClassifiedErrors(
      () => `The request to table ${show(this.tableName)} for the log of ${this.location.title}`,
      send,
    );
  }
}
