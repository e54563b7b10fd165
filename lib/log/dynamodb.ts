/**
 * The log on DynamoDB, with one item for each position of the ring. Slots are compressed synchronously: a gateway's
 * heartbeat is a slot too, and must not queue behind other work in Node's thread pool.
 */

import { hash } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { GetItemCommand, PutItemCommand, QueryCommand } from '@aws-sdk/client-dynamodb';
import type { CallOptions } from '../base/call-options.js';
import { isTenureError, show, TenureError } from '../base/errors.js';
import { sendUpdate } from '../dynamo/conditional-update.js';
import { absent, is, shapeOf } from '../dynamo/expression.js';
import { isConditionFailure, withClassifiedErrors } from '../dynamo/failure.js';
import { type Item, keyOf, toItem } from '../dynamo/item.js';
import { pages } from '../dynamo/paging.js';
import { type Attributes, integer, malformed, parse, required, text } from '../dynamo/schema.js';
import { type Sender, sendCommand } from '../dynamo/send.js';
import type { LeaseKeys } from '../lease/key.js';
import { positionOf, slotBefore, slotState } from './ring.js';
import {
  type AppendResult,
  type LargeSlots,
  type LogDamage,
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
/** A body ends with this much of its hash, which readers of earlier releases ignore and their writers omit. */
const CHECKSUM_BYTES = 4;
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
    const inflated = inflateRawSync(body, { maxOutputLength: MAX_JSON_BYTES, info: true }) as unknown;
    const { buffer, engine } = inflated as { buffer: Buffer; engine: { bytesWritten: number } };
    const rest = body.subarray(engine.bytesWritten);
    if (rest.length === 0 || checksumOf(body.subarray(0, engine.bytesWritten)).equals(rest))
      return { slot, by, body: JSON.parse(buffer.toString()), bytes: body.byteLength };
  } catch {
    // It is reported like a wrong checksum.
  }
  throw malformed(describe(title, item), SLOT, item, 'body', 'deflated JSON');
}

const checksumOf = (deflated: Uint8Array): Buffer => hash('sha256', deflated, 'buffer').subarray(0, CHECKSUM_BYTES);

const describe = (title: string, item: Item): string => `item ${show(item.sk?.S)} of the log of ${title}`;

const parseSlot = (title: string, item: Item) =>
  parse(describe(title, item), SLOT, item) as { slot: number; by: string; body: Uint8Array };

function unlessMalformed<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (isTenureError(error, 'MalformedRecord')) return undefined;
    throw error;
  }
}

export class DynamoLogStore implements LogStore {
  readonly slotBytes = SLOT_BYTES;
  readonly oldSlots: OldSlots = {
    findLarge: (from, to, bytes) => this.#findLarge(from, to, bytes),
    trim: (slot) => this.#trim(slot),
  };
  readonly damage: LogDamage = {
    firstAfter: (slot) => this.firstAfter(slot),
    isBlocked: async (slot) => this.#blocks(await this.#item(slot), slot),
    unblock: (slot) => this.#unblock(slot),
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
    if (item !== undefined) this.#numberOf(item);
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
    try {
      for (const item of Items) {
        // A slot of another lap may be large, so it is not decompressed.
        const is = slotState(slot + slots.length, this.#numberOf(item));
        if (is !== 'there') return { slots, lapped: is === 'lapped', isEnd: is === 'not yet' };
        const found = slotOf(this.location.title, item);
        if (found.body === TRIMMED) return { slots, lapped: true, isEnd: false };
        slots.push(found);
      }
    } catch (error) {
      if (slots.length === 0) throw error;
      return { slots, lapped: false, isEnd: false }; // the next read reports it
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
      const later = Items.map((item) => this.#claimedNumber(item)).find((found) => found > slot);
      if (later !== undefined || LastEvaluatedKey !== undefined) return later;
    }
    return undefined;
  }

  /** Every item of the ring. `slot` is undefined unless the item is whole, and `number` is 0 unless that fits its position. */
  async *items(): AsyncGenerator<{ number: number; slot: Slot | undefined }> {
    const query = { ...this.#query(1, this.ring), ConsistentRead: true };
    const read = (from: Item | undefined) =>
      this.#send(() => sendCommand(this.client, new QueryCommand({ ...query, ExclusiveStartKey: from })));
    for await (const { Items = [] } of pages(read))
      for (const item of Items)
        yield { number: this.#claimedNumber(item), slot: unlessMalformed(() => slotOf(this.location.title, item)) };
  }

  /** Writes a slot as trimmed, whatever its position holds. No gateway may be running. */
  async fill(slot: number): Promise<void> {
    await this.#putTrimmed(slot, {});
  }

  async #unblock(slot: number): Promise<boolean> {
    const before = slotBefore(this.ring, slot);
    const item = await this.#item(slot);
    if (before === undefined || !this.#blocks(item, slot)) return false;
    const condition = {
      ConditionExpression: item?.slot === undefined ? 'attribute_not_exists(#slot)' : '#slot = :slot',
      ExpressionAttributeNames: { '#slot': 'slot' },
      ExpressionAttributeValues: item?.slot && { ':slot': item.slot },
    };
    await this.#putTrimmed(before, condition);
    return true;
  }

  async #putTrimmed(slot: number, condition: object): Promise<void> {
    const values = { format: FORMAT, slot, by: 'repair', body: this.#compress(JSON.stringify(TRIMMED)) };
    const command = new PutItemCommand({
      TableName: this.tableName,
      Item: { ...this.#key(slot), ...toItem(values) },
      ...condition,
    });
    await this.#send(() =>
      sendCommand(this.client, command).catch((error) => isConditionFailure(error) || Promise.reject(error)),
    );
  }

  #blocks(item: Item | undefined, slot: number): boolean {
    const before = slotBefore(this.ring, slot);
    if (item === undefined) return before !== undefined;
    return (unlessMalformed(() => this.#numberOf(item)) ?? 0) < (before ?? 1);
  }

  async #item(slot: number): Promise<Item | undefined> {
    const command = new GetItemCommand({ TableName: this.tableName, Key: this.#key(slot), ConsistentRead: true });
    return (await this.#send(() => sendCommand(this.client, command))).Item;
  }

  /** @throws TenureError `MalformedRecord`, also if the number belongs to another position */
  #numberOf(item: Item): number {
    const { title } = this.location;
    if (parseSlot(title, item).slot === this.#claimedNumber(item)) return this.#claimedNumber(item);
    throw malformed(describe(title, item), SLOT, item, 'slot', 'a number that belongs to this position of the ring');
  }

  /** An item's slot number, whatever its other attributes are; 0 unless it fits the item's position. */
  #claimedNumber({ slot, sk }: Item): number {
    const number = Number(slot?.N);
    return this.#sk(number) === sk?.S ? number : 0;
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
    const large = Items.flatMap((item) => unlessMalformed(() => parseSlot(this.location.title, item)) ?? [])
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
    const deflated = deflateRawSync(json);
    const compressed = Buffer.concat([deflated, checksumOf(deflated)]);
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
