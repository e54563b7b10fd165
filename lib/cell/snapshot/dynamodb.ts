/** Snapshots on DynamoDB: their chunks, an attempt item that describes each, and the pointer to the current one. */

import { createHash } from 'node:crypto';
import { pipeline, Readable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { createDeflateRaw, createInflateRaw } from 'node:zlib';
import { type Clock, realClock } from '../../base/clock.js';
import { isTenureError, show, TenureError } from '../../base/errors.js';
import { splitLines } from '../../base/lines.js';
import { systemRandom } from '../../base/random.js';
import { sendUpdate } from '../../dynamo/conditional-update.js';
import { absent, below, either } from '../../dynamo/expression.js';
import { type Item, itemBytes, keyOf, toItem } from '../../dynamo/item.js';
import { itemsWithPrefix } from '../../dynamo/paging.js';
import { type Attributes, integer, optional, parse, required, text } from '../../dynamo/schema.js';
import { UNIT_BYTES } from '../../log/store.js';
import { type Pace, UNPACED } from '../pace.js';
import { type CellPlace, deleteItem, FORMAT, getItem, keyIn, partitionOf, putItem, sent, titleOf } from '../place.js';
import { expiredSnapshots } from './schedule.js';
import type { RetainedSnapshot, SnapshotPointer, SnapshotPosition, SnapshotStore } from './store.js';

/** The size of the chunks of earlier releases, whose pointers lack `storedBytes`. */
const OLD_CHUNK_BYTES = 350_000;
/** The chunks that are read at the same time. */
const READ_AHEAD = 4;

const POINTER: Attributes = {
  format: required(integer(1, FORMAT)),
  slot: required(integer(1)),
  id: required(text(1, 64)),
  chunks: required(integer(1)),
  logBytes: required(integer(0)),
  bytes: required(integer(0)),
  storedBytes: optional(integer(0)),
  at: optional(integer(0)),
  checksum: optional(text(1, 200)),
};
/** A finished attempt also has its `chunks`, unless release 0.2 or 0.3 made it. */
const ATTEMPT: Attributes = {
  slot: required(integer(1)),
  id: required(text(1, 64)),
  at: optional(integer(0)),
  chunks: optional(integer(1)),
  checksum: optional(text(1, 200)),
};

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

/** The checksum starts with the id, because releases 0.2 and 0.3 leave it and `at` when they replace the pointer. */
type StoredSnapshot = RetainedSnapshot & { readonly chunks?: number; readonly checksum?: string };
type StoredPointer = SnapshotPointer & StoredSnapshot & { readonly chunks: number };

const unitsOf = (item: Item): number => Math.ceil(itemBytes(item) / UNIT_BYTES);

export class DynamoSnapshots implements SnapshotStore {
  /** @param newId returns a unique id */
  constructor(
    private readonly place: CellPlace,
    private readonly ring: number,
    private readonly newId: () => string,
    private readonly clock: Clock = realClock,
  ) {}

  async pointer(): Promise<StoredPointer | undefined> {
    const item = await getItem(this.place, keyIn(this.place, 'snapshot'));
    return item && pointerIn(this.place.name, item);
  }

  async retained(): Promise<StoredSnapshot[]> {
    const { client, tableName, name } = this.place;
    const items = await sent(this.place, () =>
      itemsWithPrefix(client, tableName, { pk: partitionOf(name), prefix: 'attempt#' }),
    );
    const attempts = items.flatMap((item) => {
      try {
        return parse('attempt', ATTEMPT, item) as unknown as StoredSnapshot;
      } catch (error) {
        if (!isTenureError(error)) throw error;
        return { slot: 0, id: item.sk!.S!.slice('attempt#'.length) }; // it does not load, and the next sweep deletes it
      }
    });
    return attempts.sort((a, b) => b.slot - a.slot);
  }

  async *load(snapshot: RetainedSnapshot, pace: Pace = UNPACED): AsyncGenerator<unknown> {
    const { id, checksum, chunks = (await this.#chunkUnits(id, pace)).length || 1 } = snapshot as StoredSnapshot;
    const read = async (i: number) => {
      const key = this.#chunkKey(id, i);
      const body = (await pace.run(() => getItem(this.place, key)))?.body?.B;
      if (body !== undefined) return body;
      const message = `Chunk ${show(key.pk!.S)} of the snapshot of ${titleOf(this.place.name)} is missing.`;
      throw new TenureError('SnapshotGone', message);
    };
    const hash = createHash('sha256');
    const packed = Readable.from(Array(chunks).keys())
      .map(read, { concurrency: READ_AHEAD })
      .map((body: Uint8Array) => hash.update(body) && body);
    // `compose()` leaves the error of a truncated stream uncaught. Here the reader gets it.
    for await (const line of splitLines(pipeline(packed, createInflateRaw(), () => {}))) yield JSON.parse(line);
    if (checksum?.startsWith(`${id} `) && checksum !== `${id} ${hash.digest('base64url')}`)
      throw new Error('its checksum is wrong');
  }

  save(at: SnapshotPosition, parts: AsyncIterable<unknown>, pace: Pace = UNPACED, isRepair = false): Promise<void> {
    return this.store(at, pack(parts), pace, isRepair);
  }

  /** Saves parts that are packed already. */
  async store({ at, ...position }: SnapshotPosition, packed: Packed, pace: Pace, isRepair = false): Promise<void> {
    const { place } = this;
    const id = this.newId();
    const [attempt, pointer] = [keyIn(place, `attempt#${id}`), keyIn(place, 'snapshot')];
    const before = isRepair ? await pace.run(() => getItem(place, pointer)) : undefined;
    // Written first, so that a sweep finds the chunks of a gateway that died.
    await this.#put(attempt, { slot: position.slot, id }, pace);
    const { storedBytes, ...content } = await this.#saveChunks(id, packed.pieces, pace).catch(
      async (error: unknown) => {
        await this.remove({ id }, pace).catch(() => {}); // or else a later sweep does
        throw error;
      },
    );
    await this.#put(attempt, { slot: position.slot, id, ...(at !== undefined && { at }), ...content }, pace);
    const savedAt = at ?? Math.floor(this.clock.now().wall);
    const set = { format: FORMAT, ...position, at: savedAt, id, bytes: packed.bytes, storedBytes, ...content };
    const write = { when: [either(absent('pk'), below('slot', position.slot))], set, remove: [] };
    const point = () => sent(place, () => sendUpdate(place.client, place.tableName, pointer, write));
    const { item } = await pace.run(point, 1);
    if (item?.id?.S !== id) {
      if (!isRepair || !isDeepStrictEqual(item, before)) return this.remove({ id }, pace); // a newer snapshot won
      await this.#put(pointer, set, pace);
    }
    if (isRepair) await pace.run(() => deleteItem(place, keyIn(place, 'repair')), 1);
  }

  /** Saves parts that the pointer does not name. The item is written before the chunks, and again with their number. */
  async saveAside(key: Item, values: { id: string }, parts: AsyncIterable<unknown>, pace: Pace): Promise<void> {
    await this.#put(key, values, pace);
    const content = await this.#saveChunks(values.id, pack(parts).pieces, pace);
    await this.#put(key, { ...values, ...content }, pace);
  }

  async sweep(pace: Pace = UNPACED): Promise<void> {
    const current = await pace.run(() => this.pointer());
    const others = (await pace.run(() => this.retained())).filter(
      ({ id, slot }) => id !== current?.id || slot === current.slot,
    );
    for (const snapshot of expiredSnapshots(others, (current?.slot ?? 0) - this.ring))
      await this.remove(snapshot, pace);
  }

  async requestRepair(): Promise<void> {
    await putItem(this.place, keyIn(this.place, 'repair'));
  }

  /** Deletes the chunks in reverse order, so that the next sweep finds the rest if this one is interrupted. */
  async remove({ id, chunks }: Pick<StoredSnapshot, 'id' | 'chunks'>, pace: Pace): Promise<void> {
    const units = await this.#chunkUnits(id, pace, chunks);
    for (let i = units.length - 1; i >= 0; i -= 1)
      await pace.run(() => deleteItem(this.place, this.#chunkKey(id, i)), units[i]);
    await pace.run(() => deleteItem(this.place, keyIn(this.place, `attempt#${id}`)), 1);
  }

  /** Each chunk fills the units of one step of `pace`. */
  async #saveChunks(
    id: string,
    pieces: Packed['pieces'],
    pace: Pace,
  ): Promise<{ chunks: number; storedBytes: number; checksum: string }> {
    const hash = createHash('sha256');
    const sizes = { chunks: 0, storedBytes: 0 };
    let rest = Buffer.alloc(0);
    const room = () => pace.stepUnits * UNIT_BYTES - itemBytes(this.#chunkKey(id, sizes.chunks)) - 'body'.length;
    const saveNext = async () => {
      const body = rest.subarray(0, room());
      rest = rest.subarray(body.length);
      await this.#put(this.#chunkKey(id, sizes.chunks), { body }, pace);
      hash.update(body);
      sizes.chunks += 1;
      sizes.storedBytes += body.length;
    };
    for await (const piece of pieces) {
      rest = Buffer.concat([rest, piece]);
      while (rest.length > room()) await saveNext();
    }
    while (rest.length > 0) await saveNext();
    return { ...sizes, checksum: `${id} ${hash.digest('base64url')}` };
  }

  /** The write units of each chunk, by which a delete is billed too. @param atLeast the number of chunks, if it is known */
  async #chunkUnits(id: string, pace: Pace, atLeast = 0): Promise<number[]> {
    for (const units: number[] = []; ; ) {
      const chunk = await pace.run(() => getItem(this.place, this.#chunkKey(id, units.length)));
      if (chunk === undefined && units.length >= atLeast) return units;
      units.push(chunk === undefined ? 1 : unitsOf(chunk));
    }
  }

  async #put(key: Item, values: Record<string, unknown>, pace: Pace): Promise<void> {
    const item = { ...key, ...toItem(values) };
    await pace.run(() => putItem(this.place, item), unitsOf(item));
  }

  /** Each chunk has its own partition key, so that loading a snapshot is not limited by one partition. */
  #chunkKey(id: string, i: number): Item {
    return keyOf({ pk: `snap#${this.place.name}#${id}#${i}` }, 'chunk');
  }
}

export const snapshotsOf = (place: CellPlace, ring: number, clock?: Clock): DynamoSnapshots =>
  new DynamoSnapshots(place, ring, () => systemRandom.id(), clock);

/** @throws TenureError `MalformedRecord` or `NewerFormat` */
export function pointerIn(name: string, item: Item): StoredPointer {
  const pointer = parse(`snapshot of ${titleOf(name)}`, POINTER, item) as unknown as StoredPointer;
  const at = pointer.checksum?.startsWith(`${pointer.id} `) ? pointer.at : undefined;
  return { storedBytes: Math.min(pointer.bytes, pointer.chunks * OLD_CHUNK_BYTES), ...pointer, at };
}
