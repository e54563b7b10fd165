/** A cell's items beside its log (see `lib/log`): what it is, and its snapshots. This is the only file that names their conditions. */

import { Readable } from 'node:stream';
import { createDeflateRaw, createInflateRaw } from 'node:zlib';
import { DeleteItemCommand, GetItemCommand, PutItemCommand } from '#dynamodb';
import { realClock } from '../base/clock.js';
import { show, TenureError } from '../base/errors.js';
import { splitLines } from '../base/lines.js';
import { realChance } from '../base/random.js';
import type { Sender } from '../dynamo/client.js';
import { sendUpdate } from '../dynamo/conditional-update.js';
import { absent, below, either } from '../dynamo/expression.js';
import { explained } from '../dynamo/failure.js';
import { type Item, keyOf, toItem } from '../dynamo/item.js';
import { itemsWithPrefix } from '../dynamo/paging.js';
import { type Attributes, must, parse, text, whole } from '../dynamo/schema.js';
import { DynamoLogStore } from '../log/dynamodb.js';
import type { CellEffects } from './context.js';
import type { Pointer, SnapshotStore } from './snapshot/store.js';

/** The format of all items that this version reads and writes. */
const FORMAT = 1;
/** An item holds 400 KB. */
const CHUNK_BYTES = 350_000;

const HEAD: Attributes = {
  format: must(whole(1, FORMAT)),
  machine: must(text(1, 64)),
  incarnation: must(text(1, 64)),
  ring: must(whole(16, 99_999)),
};
const POINTER: Attributes = {
  format: must(whole(1, FORMAT)),
  slot: must(whole(1)),
  id: must(text(1, 64)),
  chunks: must(whole(1)),
  logBytes: must(whole(0)),
  bytes: must(whole(0)),
};
const ATTEMPT: Attributes = { slot: must(whole(1)), id: must(text(1, 64)) };

/** One cell of a table. */
export interface CellPlace {
  readonly client: Sender;
  readonly tableName: string;
  readonly name: string;
}

/** What a cell is. It never changes. */
export interface Head {
  /** Which machine it runs. */
  readonly machine: string;
  /** Part of its log's key: a cell that is made again under the same name has another log. A restore keeps it. */
  readonly incarnation: string;
  readonly ring: number;
}

const partition = (name: string): string => `cell#${name}`;
export const titleOf = (name: string): string => `cell ${show(name)}`;

/** Reads the head of a cell, and writes it if the cell is new. @param first the head of a new cell */
export async function headOf({ client, tableName, name }: CellPlace, first: Head): Promise<Head> {
  const key = keyOf({ pk: partition(name) }, 'head');
  const write = { when: [absent('pk')], set: { format: FORMAT, ...first }, remove: [] };
  const { item } = await sent({ tableName, name }, () => sendUpdate(client, tableName, key, write));
  return headIn(name, item!);
}

/** Reads the head of a cell. Undefined if there is no cell of that name. */
export async function findHead({ client, tableName, name }: CellPlace): Promise<Head | undefined> {
  const Key = keyOf({ pk: partition(name) }, 'head');
  const command = new GetItemCommand({ TableName: tableName, Key, ConsistentRead: true });
  const { Item } = await sent({ tableName, name }, () => client.send(command));
  return Item && headIn(name, Item);
}

function headIn(name: string, item: Item): Head {
  return parse(`head of ${titleOf(name)}`, HEAD, item) as unknown as Head;
}

/** The stores of a cell on a table. @throws TenureError `BadOption` if the cell runs another machine */
export function effectsOf(place: CellPlace, head: Head, machine: { readonly name: string }): CellEffects {
  const { client, tableName, name } = place;
  if (head.machine !== machine.name) {
    throw new TenureError(
      'BadOption',
      `Cell ${show(name)} of table ${show(tableName)} is one of ${head.machine}, and this gateway runs ${machine.name}. ` +
        'Choose another name.',
    );
  }
  const log = { title: titleOf(name), pk: `log#${name}#${head.incarnation}` };
  return {
    log: new DynamoLogStore(client, tableName, log, head.ring),
    snapshots: new DynamoSnapshots(place, head.ring, () => realChance.attempt()),
    clock: realClock,
    chance: realChance,
  };
}

export class DynamoSnapshots implements SnapshotStore {
  /** @param fresh gives an id that was never given before */
  constructor(
    private readonly place: CellPlace,
    private readonly ring: number,
    private readonly fresh: () => string,
  ) {}

  async pointer(): Promise<(Pointer & { readonly chunks: number }) | undefined> {
    const item = await this.#read(this.#key('snapshot'));
    return item && (parse(`snapshot of ${titleOf(this.place.name)}`, POINTER, item) as never);
  }

  async *load(pointer: Pointer): AsyncGenerator<unknown> {
    const { chunks } = pointer as Pointer & { readonly chunks: number };
    const read = async function* (this: DynamoSnapshots) {
      for (let i = 0; i < chunks; i += 1)
        yield (await this.#read(this.#chunkKey(pointer.id, i)))?.body?.B ?? gone(this.place.name);
    };
    const unpacked = Readable.from(read.call(this)).compose(createInflateRaw());
    for await (const line of splitLines(unpacked as Readable)) yield JSON.parse(line);
  }

  async save(at: Pick<Pointer, 'slot' | 'logBytes'>, parts: AsyncIterable<unknown>): Promise<void> {
    const { client, tableName } = this.place;
    const id = this.fresh();
    // First, so that what is left of a snapshot that was never finished can be found.
    await this.#put(this.#key(`attempt#${id}`), { slot: at.slot, id });
    let bytes = 0;
    const lines = async function* () {
      for await (const part of parts) {
        const line = `${JSON.stringify(part)}\n`;
        bytes += line.length;
        yield line;
      }
    };
    const chunks = await this.#saveChunks(id, Readable.from(lines()).compose(createDeflateRaw()) as Readable);
    const write = {
      when: [either(absent('pk'), below('slot', at.slot))],
      set: { format: FORMAT, ...at, id, chunks, bytes },
      remove: [],
    };
    const { item } = await this.#sent(() => sendUpdate(client, tableName, this.#key('snapshot'), write));
    if (item?.id?.S !== id) await this.#remove(id); // a newer one is there already
    await this.#sweep();
  }

  async #saveChunks(id: string, packed: AsyncIterable<Buffer>): Promise<number> {
    let chunks = 0;
    let rest = Buffer.alloc(0);
    const save = async (body: Buffer) => {
      await this.#put(this.#chunkKey(id, chunks), { body });
      chunks += 1;
    };
    for await (const piece of packed) {
      rest = Buffer.concat([rest, piece]);
      for (; rest.length > CHUNK_BYTES; rest = rest.subarray(CHUNK_BYTES)) await save(rest.subarray(0, CHUNK_BYTES));
    }
    await save(rest);
    return chunks;
  }

  /** Deletes the snapshots that nobody can use: the log does not go back to them any more. */
  async #sweep(): Promise<void> {
    const { client, tableName, name } = this.place;
    const present = await this.pointer();
    const prefix = { pk: partition(name), prefix: 'attempt#' };
    for (const item of await this.#sent(() => itemsWithPrefix(client, tableName, prefix))) {
      const { slot, id } = parse(`attempt at a snapshot of ${titleOf(name)}`, ATTEMPT, item) as {
        slot: number;
        id: string;
      };
      if (slot < present!.slot - this.ring) await this.#remove(id);
    }
  }

  /** From the last chunk to the first: where this breaks off, the next sweep finds what is left. */
  async #remove(id: string): Promise<void> {
    let chunks = 0;
    while ((await this.#read(this.#chunkKey(id, chunks))) !== undefined) chunks += 1;
    for (let i = chunks - 1; i >= 0; i -= 1) await this.#delete(this.#chunkKey(id, i));
    await this.#delete(this.#key(`attempt#${id}`));
  }

  async #read(key: Item): Promise<Item | undefined> {
    const command = new GetItemCommand({ TableName: this.place.tableName, Key: key, ConsistentRead: true });
    return (await this.#sent(() => this.place.client.send(command))).Item;
  }

  async #put(key: Item, values: Record<string, unknown>): Promise<void> {
    const command = new PutItemCommand({ TableName: this.place.tableName, Item: { ...key, ...toItem(values) } });
    await this.#sent(() => this.place.client.send(command));
  }

  async #delete(key: Item): Promise<void> {
    const command = new DeleteItemCommand({ TableName: this.place.tableName, Key: key });
    await this.#sent(() => this.place.client.send(command));
  }

  #key(sk: string): Item {
    return keyOf({ pk: partition(this.place.name) }, sk);
  }

  /** Each in a partition of its own: a large snapshot takes no write capacity from the log. */
  #chunkKey(id: string, i: number): Item {
    return keyOf({ pk: `snap#${this.place.name}#${id}#${i}` }, 'chunk');
  }

  #sent<T>(send: () => Promise<T>): Promise<T> {
    return sent(this.place, send);
  }
}

function sent<T>({ tableName, name }: Pick<CellPlace, 'tableName' | 'name'>, send: () => Promise<T>): Promise<T> {
  return explained(() => `The request to table ${show(tableName)} for ${titleOf(name)}`, send);
}

function gone(name: string): never {
  throw new TenureError(
    'SnapshotGone',
    `A part of the snapshot of ${titleOf(name)} is missing: a newer one has replaced it while it was read. It is read again.`,
  );
}
