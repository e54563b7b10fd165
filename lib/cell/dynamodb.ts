/** The DynamoDB items of a cell other than its log (see `lib/log`): the head item and the snapshots. */

import { Readable } from 'node:stream';
import { createDeflateRaw, createInflateRaw } from 'node:zlib';
import { DeleteItemCommand, GetItemCommand, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { realClock } from '../base/clock.js';
import { show, TenureError } from '../base/errors.js';
import { splitLines } from '../base/lines.js';
import { systemRandom } from '../base/random.js';
import { sendUpdate } from '../dynamo/conditional-update.js';
import { absent, below, either } from '../dynamo/expression.js';
import { withClassifiedErrors } from '../dynamo/failure.js';
import { type Item, itemBytes, keyOf, toItem } from '../dynamo/item.js';
import { itemsWithPrefix } from '../dynamo/paging.js';
import { type Attributes, integer, optional, parse, required, text } from '../dynamo/schema.js';
import { type Sender, sendCommand } from '../dynamo/send.js';
import { DynamoLogStore } from '../log/dynamodb.js';
import { UNIT_BYTES } from '../log/store.js';
import type { CellEffects } from './context.js';
import { type Pace, UNPACED } from './pace.js';
import type { SnapshotPointer, SnapshotPosition, SnapshotStore } from './snapshot/store.js';

/** The item format that this version reads and writes. */
const FORMAT = 1;
/** The size of the chunks of earlier releases, whose pointers lack `storedBytes`. */
const OLD_CHUNK_BYTES = 350_000;
/** The chunks that are read at the same time. */
const READ_AHEAD = 4;

const HEAD: Attributes = {
  format: required(integer(1, FORMAT)),
  machine: required(text(1, 64)),
  incarnation: required(text(1, 64)),
  ring: required(integer(16, 99_999)),
};
const POINTER: Attributes = {
  format: required(integer(1, FORMAT)),
  slot: required(integer(1)),
  id: required(text(1, 64)),
  chunks: required(integer(1)),
  logBytes: required(integer(0)),
  bytes: required(integer(0)),
  storedBytes: optional(integer(0)),
};
const ATTEMPT: Attributes = { slot: required(integer(1)), id: required(text(1, 64)) };

/** The location of a cell. */
export interface CellPlace {
  readonly client: Sender;
  readonly tableName: string;
  readonly name: string;
}

/** The immutable head item of a cell. */
export interface Head {
  /** The name of its state machine. */
  readonly machine: string;
  /** Part of the log's key, so that a cell recreated under the same name gets a new log. A restore keeps it. */
  readonly incarnation: string;
  readonly ring: number;
}

const partition = (name: string): string => `cell#${name}`;
export const titleOf = (name: string): string => `cell ${show(name)}`;

/** Returns the head item, and creates it from `first` if the cell is new. */
export async function headOf({ client, tableName, name }: CellPlace, first: Head): Promise<Head> {
  const key = keyOf({ pk: partition(name) }, 'head');
  const write = { when: [absent('pk')], set: { format: FORMAT, ...first }, remove: [] };
  const { item } = await sent({ tableName, name }, () => sendUpdate(client, tableName, key, write));
  return headIn(name, item!);
}

/** Returns the head item, or undefined if the cell does not exist. */
export async function findHead({ client, tableName, name }: CellPlace): Promise<Head | undefined> {
  const Key = keyOf({ pk: partition(name) }, 'head');
  const command = new GetItemCommand({ TableName: tableName, Key, ConsistentRead: true });
  const { Item } = await sent({ tableName, name }, () => sendCommand(client, command));
  return Item && headIn(name, Item);
}

function headIn(name: string, item: Item): Head {
  return parse(`head of ${titleOf(name)}`, HEAD, item) as unknown as Head;
}

/**
 * Creates the DynamoDB stores of a cell.
 * @throws TenureError `BadOption` if the cell runs a different state machine
 */
export function effectsOf(place: CellPlace, head: Head, machine: { readonly name: string }): CellEffects {
  const { tableName, name } = place;
  if (head.machine !== machine.name) {
    throw new TenureError(
      'BadOption',
      `Cell ${show(name)} of table ${show(tableName)} runs ${head.machine}, but this gateway runs ${machine.name}. ` +
        'A cell keeps the protocol that it was created with: use that one, or another cell or file.',
    );
  }
  return {
    log: logOf(place, head),
    snapshots: new DynamoSnapshots(place, head.ring, () => systemRandom.id()),
    clock: realClock,
    chance: systemRandom,
  };
}

export const logOf = ({ client, tableName, name }: CellPlace, { incarnation, ring }: Head): DynamoLogStore =>
  new DynamoLogStore(client, tableName, { title: titleOf(name), pk: `log#${name}#${incarnation}` }, ring);

/** A snapshot as it is stored: its parts as lines of JSON, compressed. */
export interface Packed {
  readonly pieces: AsyncIterable<Uint8Array>;
  /** The size of the parts. It is complete when the last piece has come. */
  readonly bytes: number;
}

export function pack(parts: AsyncIterable<unknown>): Packed {
  async function* lines() {
    for await (const part of parts) {
      const line = `${JSON.stringify(part)}\n`;
      packed.bytes += line.length;
      yield line;
    }
  }
  // A generator, so that the stream starts only when its errors have a reader.
  async function* pieces(): AsyncGenerator<Uint8Array> {
    yield* Readable.from(lines(), { objectMode: false }).compose(createDeflateRaw({ chunkSize: 65_536 })) as Readable;
  }
  const packed = { pieces: pieces(), bytes: 0 };
  return packed;
}

type StoredPointer = SnapshotPointer & { readonly chunks: number };

const unitsOf = (item: Item): number => Math.ceil(itemBytes(item) / UNIT_BYTES);

export class DynamoSnapshots implements SnapshotStore {
  /** @param newId returns a unique id */
  constructor(
    private readonly place: CellPlace,
    private readonly ring: number,
    private readonly newId: () => string,
  ) {}

  async pointer(): Promise<StoredPointer | undefined> {
    const item = await this.#read(this.#key('snapshot'));
    if (item === undefined) return undefined;
    const pointer = parse(`snapshot of ${titleOf(this.place.name)}`, POINTER, item) as unknown as StoredPointer;
    return { storedBytes: Math.min(pointer.bytes, pointer.chunks * OLD_CHUNK_BYTES), ...pointer };
  }

  async *load(pointer: SnapshotPointer, pace: Pace = UNPACED): AsyncGenerator<unknown> {
    const { id, chunks } = pointer as StoredPointer;
    const read = async (i: number) =>
      (await pace.run(() => this.#read(this.#chunkKey(id, i))))?.body?.B ?? gone(this.place.name);
    const packed = Readable.from(Array(chunks).keys()).map(read, { concurrency: READ_AHEAD });
    for await (const line of splitLines(packed.compose(createInflateRaw()) as Readable)) yield JSON.parse(line);
  }

  save(at: SnapshotPosition, parts: AsyncIterable<unknown>, pace: Pace = UNPACED): Promise<void> {
    return this.store(at, pack(parts), pace);
  }

  /** Saves parts that are packed already. */
  async store(at: SnapshotPosition, packed: Packed, pace: Pace): Promise<void> {
    const { client, tableName } = this.place;
    const id = this.newId();
    // Written first, so that a sweep finds the chunks of a gateway that died.
    await this.#put(this.#key(`attempt#${id}`), { slot: at.slot, id }, pace);
    const sizes = await this.#saveChunks(id, packed.pieces, pace).catch(async (error: unknown) => {
      await this.#remove(id, pace).catch(() => {}); // or else a later sweep does
      throw error;
    });
    const write = {
      when: [either(absent('pk'), below('slot', at.slot))],
      set: { format: FORMAT, ...at, id, bytes: packed.bytes, ...sizes },
      remove: [],
    };
    const point = () => this.#sent(() => sendUpdate(client, tableName, this.#key('snapshot'), write));
    const { item } = await pace.run(point, 1);
    if (item?.id?.S !== id) await this.#remove(id, pace); // a newer snapshot won
  }

  async sweep(pace: Pace = UNPACED): Promise<void> {
    const { client, tableName, name } = this.place;
    const current = await pace.run(() => this.pointer());
    const prefix = { pk: partition(name), prefix: 'attempt#' };
    for (const item of await pace.run(() => this.#sent(() => itemsWithPrefix(client, tableName, prefix)))) {
      const { slot, id } = parse(`attempt at a snapshot of ${titleOf(name)}`, ATTEMPT, item) as {
        slot: number;
        id: string;
      };
      if (slot < (current?.slot ?? 0) - this.ring) await this.#remove(id, pace);
    }
  }

  /** Each chunk fills the units of one step of `pace`. */
  async #saveChunks(
    id: string,
    pieces: Packed['pieces'],
    pace: Pace,
  ): Promise<{ chunks: number; storedBytes: number }> {
    const sizes = { chunks: 0, storedBytes: 0 };
    let rest = Buffer.alloc(0);
    const room = () => pace.stepUnits * UNIT_BYTES - itemBytes(this.#chunkKey(id, sizes.chunks)) - 'body'.length;
    const saveNext = async () => {
      const body = rest.subarray(0, room());
      rest = rest.subarray(body.length);
      await this.#put(this.#chunkKey(id, sizes.chunks), { body }, pace);
      sizes.chunks += 1;
      sizes.storedBytes += body.length;
    };
    for await (const piece of pieces) {
      rest = Buffer.concat([rest, piece]);
      while (rest.length > room()) await saveNext();
    }
    while (rest.length > 0) await saveNext();
    return sizes;
  }

  /**
   * Deletes the chunks in reverse order, so that the next sweep finds the rest if this one is interrupted. A delete is
   * billed by the size of its item.
   */
  async #remove(id: string, pace: Pace): Promise<void> {
    const units: number[] = [];
    const readNext = () => pace.run(() => this.#read(this.#chunkKey(id, units.length)));
    for (let chunk = await readNext(); chunk !== undefined; chunk = await readNext()) units.push(unitsOf(chunk));
    for (let i = units.length - 1; i >= 0; i -= 1) await pace.run(() => this.#delete(this.#chunkKey(id, i)), units[i]);
    await pace.run(() => this.#delete(this.#key(`attempt#${id}`)), 1);
  }

  async #read(key: Item): Promise<Item | undefined> {
    const command = new GetItemCommand({ TableName: this.place.tableName, Key: key, ConsistentRead: true });
    return (await this.#sent(() => sendCommand(this.place.client, command))).Item;
  }

  async #put(key: Item, values: Record<string, unknown>, pace: Pace): Promise<void> {
    const Item = { ...key, ...toItem(values) };
    const put = () => sendCommand(this.place.client, new PutItemCommand({ TableName: this.place.tableName, Item }));
    await pace.run(() => this.#sent(put), unitsOf(Item));
  }

  async #delete(key: Item): Promise<void> {
    const command = new DeleteItemCommand({ TableName: this.place.tableName, Key: key });
    await this.#sent(() => sendCommand(this.place.client, command));
  }

  #key(sk: string): Item {
    return keyOf({ pk: partition(this.place.name) }, sk);
  }

  /** Each chunk has its own partition key, so that loading a snapshot is not limited by one partition. */
  #chunkKey(id: string, i: number): Item {
    return keyOf({ pk: `snap#${this.place.name}#${id}#${i}` }, 'chunk');
  }

  #sent<T>(send: () => Promise<T>): Promise<T> {
    return sent(this.place, send);
  }
}

/** Sends a request for a cell, and classifies its error. */
export function sent<T>(
  { tableName, name }: Pick<CellPlace, 'tableName' | 'name'>,
  send: () => Promise<T>,
): Promise<T> {
  return withClassifiedErrors(() => `The request to table ${show(tableName)} for ${titleOf(name)}`, send);
}

function gone(name: string): never {
  throw new TenureError(
    'SnapshotGone',
    `A chunk of the snapshot of ${titleOf(name)} is missing: a newer snapshot replaced it during the read. Retrying.`,
  );
}
