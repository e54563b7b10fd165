/** The table of a simulated cell: its log, and snapshots that are written one part at a time. */

import { isDeepStrictEqual } from 'node:util';
import { TenureError } from '../../../../../lib/base/errors.js';
import type { Audit, CellEffects } from '../../../../../lib/cells/cell/context.js';
import { ownRowsOf } from '../../../../../lib/cells/cell/snapshot/delta.js';
import { expiredSnapshots, withSourcesStored } from '../../../../../lib/cells/cell/snapshot/schedule.js';
import type {
  NewSnapshot,
  RetainedSnapshot,
  SnapshotPointer,
  SnapshotSource,
} from '../../../../../lib/cells/cell/snapshot/store.js';
import { UNPACED } from '../../../../../lib/cells/cell/writing/pace.js';
import { MemoryLogStore } from '../../../../../lib/log/memory.js';
import { slotBefore } from '../../../../../lib/log/ring.js';
import { type AppendResult, type LogStore, type Slot, type SlotRange, TRIMMED } from '../../../../../lib/log/store.js';

/** How long an eventually consistent read may miss a write. */
const STALE_MS = 200;
/** Small slots make oversized writes cheap to simulate. */
export const SLOT_BYTES = 2_500;

/** As many chunks as the real store reads at the same time. */
const READ_AHEAD = 4;
const DAMAGED = '{"damaged';
/** The real store sends no put that its caller has abandoned. */
const ABORTED = new TenureError('RequestFailed', 'Request aborted', { details: { name: 'AbortError' } });

export class CellTable {
  readonly log: MemoryLogStore;
  pointer: SnapshotPointer | undefined;
  /** The last slot that any snapshot has covered, whatever has happened to it since. */
  coveredSlot = 0;
  /** When a write last took the ring's last free position. */
  filledAt = Number.NEGATIVE_INFINITY;
  isRepairRequested = false;
  /** Whether a fault has damaged an item. */
  isDamaged = false;
  /** The number of deltas that have become current. */
  deltas = 0;
  /** With 0, the fallback falls behind as it does in a large and busy cell. */
  mostCopiedBytes: number | undefined;
  readonly #parts = new Map<string, Omit<RetainedSnapshot, 'id'> & { readonly texts: string[] }>();
  readonly #presented = new Set<string>();
  readonly #writtenAt = new Map<number, number>();
  /** The slots that a fault has removed from the log. */
  readonly #removed = new Map<number, Slot | undefined>();

  constructor(
    ring: number,
    private readonly now: () => number,
    /** Called for each slot that is written. */
    private readonly wrote: (slot: Slot) => void,
    /** Called with the parts of each snapshot that becomes current. */
    private readonly covered: (slot: number, parts: readonly string[]) => void,
    /** Called for each slot that is trimmed. */
    private readonly trimmed: (slot: number) => void,
  ) {
    this.log = new MemoryLogStore(ring, SLOT_BYTES);
  }

  append(slot: Slot): AppendResult {
    const appended = this.log.append(slot);
    // A late hedge may put a removed slot back exactly as it was, which adds nothing to the log.
    if (appended.applied && !isDeepStrictEqual(appended.found, this.#removed.get(slot.slot))) {
      this.#writtenAt.set(slot.slot, this.now());
      if (slot.slot === this.coveredSlot + this.log.ring) this.filledAt = this.now();
      this.wrote(appended.found!);
    }
    return appended;
  }

  trim(slot: number): void {
    this.log.trim(slot);
    this.trimmed(slot);
  }

  following(slot: number, max: number, isStale: boolean): SlotRange {
    const { slots, ...rest } = this.log.range(slot, max);
    if (!isStale) return { slots, ...rest };
    const isMissing = ({ slot }: Slot) => this.now() - this.#writtenAt.get(slot)! < STALE_MS;
    const end = slots.findIndex(isMissing);
    return { slots: end < 0 ? slots : slots.slice(0, end), lapped: false, isEnd: true };
  }

  putPart({ slot, sources }: NewSnapshot, id: string, place: number, text: string): void {
    const { texts } = this.#parts.get(id) ?? { texts: [] };
    texts[place] = text;
    this.#parts.set(id, { slot, sources, texts });
  }

  parts(id: string): readonly string[] | undefined {
    return this.#parts.get(id)?.texts;
  }

  /** An unfinished snapshot of the real table does not decompress. */
  wasPresented(id: string): boolean {
    return this.#presented.has(id);
  }

  retained(): RetainedSnapshot[] {
    return [...this.#parts].map(([id, { slot, sources }]) => ({ id, slot, sources })).sort((a, b) => b.slot - a.slot);
  }

  /** Deletes a snapshot's parts, or corrupts the last. */
  damageSnapshot(id: string, how: 'delete' | 'corrupt'): void {
    this.isDamaged = true;
    if (how === 'delete') this.#parts.delete(id);
    else this.#parts.get(id)?.texts.push(DAMAGED);
  }

  /** Deletes the item at a slot's position, or rolls it back by a lap. */
  damageSlot(slot: number, how: 'delete' | 'roll back'): void {
    this.isDamaged = true;
    this.#removed.set(slot, this.log.at(slot));
    const before = slotBefore(this.log.ring, this.log.at(slot)?.slot ?? 0);
    this.log.replace(
      slot,
      how === 'delete' || before === undefined ? undefined : { slot: before, by: 'old', body: {} },
    );
  }

  audit(): Audit {
    return { pointer: this.pointer, damage: this.isRepairRequested ? 'It is damaged.' : undefined };
  }

  firstAfter(slot: number): number | undefined {
    const numbers = Array.from(
      { length: Math.min(this.log.ring, 1_000) },
      (_, n) => this.log.at(slot + 1 + n)?.slot ?? 0,
    );
    return numbers.find((number) => number > slot);
  }

  isBlocked(slot: number): boolean {
    return (this.log.at(slot)?.slot ?? 0) < (slotBefore(this.log.ring, slot) ?? 0);
  }

  unblock(slot: number): boolean {
    const isBlocked = this.isBlocked(slot);
    if (isBlocked) this.log.replace(slot, { slot: slot - this.log.ring, by: 'repair', body: TRIMMED });
    return isBlocked;
  }

  /** Makes the snapshot current unless a newer one is, and deletes those that are older than the log. */
  present({ replaces, ...pointer }: SnapshotPointer & NewSnapshot, isRepair = false): void {
    if (pointer.slot <= (this.pointer?.slot ?? 0) - Number(isRepair)) return;
    if (replaces !== undefined && replaces !== this.pointer?.id) return;
    this.pointer = { ...pointer, fallback: pointer.fallback ?? this.#copy(pointer) };
    this.coveredSlot = Math.max(this.coveredSlot, pointer.slot);
    this.isRepairRequested &&= !isRepair;
    this.deltas += Number(pointer.sources !== undefined);
    for (const { id } of expiredSnapshots(this.retained(), pointer.slot - this.log.ring, pointer))
      this.#parts.delete(id);
    // A fault may have damaged a source after the gateway verified it.
    if (!this.#presented.has(pointer.id) && !(this.isDamaged && pointer.sources))
      this.covered(pointer.slot, this.#fullParts(pointer));
    this.#presented.add(pointer.id);
  }

  #copy({ id: original, slot, logBytes, bytes, storedBytes }: SnapshotPointer): SnapshotSource {
    const id = `${original} (copy)`;
    const texts = this.parts(original);
    if (texts !== undefined && !this.#presented.has(id)) this.#parts.set(id, { slot, texts: [...texts] });
    this.#presented.add(id);
    return { id, slot, logBytes, bytes, storedBytes, checksum: id };
  }

  /** A row of a source that is gone is left out. */
  #fullParts({ id, sources }: SnapshotPointer): readonly string[] {
    const texts = this.parts(id) ?? [];
    if (sources === undefined) return texts;
    const rows = sources.map((source) => (this.parts(source.id) ?? []).flatMap((text) => ownRowsOf(JSON.parse(text))));
    return texts.map((text) => {
      const { delta, pieces } = JSON.parse(text);
      if (delta === undefined) return text;
      const list = pieces.flatMap((piece) => piece.rows ?? rows[piece[0]]!.slice(piece[1], piece[1] + piece[2]));
      return JSON.stringify(delta.reduceRight((inner, name) => ({ [name]: inner }), list));
    });
  }
}

/** Sends one request, which may be lost, delayed or duplicated. */
export type Send = <T>(what: string, serve: () => T) => Promise<T>;

export type Stores = Pick<CellEffects, 'snapshots' | 'audit'> & {
  readonly log: LogStore & Required<Pick<LogStore, 'oldSlots' | 'damage'>>;
};

/**
 * The stores through which one gateway reaches the table.
 * @param isStale decides whether an eventually consistent read lags
 */
export function storesOf(table: CellTable, send: Send, isStale: () => boolean, newId: () => string): Stores {
  return {
    audit: () => send('audit', () => table.audit()),
    log: {
      ring: table.log.ring,
      slotBytes: table.log.slotBytes,
      put: (slot, options) =>
        options?.signal?.aborted ? Promise.reject(ABORTED) : send('put', () => table.append(slot)),
      read: (slot) => send('read', () => table.log.at(slot)),
      readOn: (slot, max, { eventual = false } = {}) =>
        send(eventual ? 'follow' : 'read on', () => table.following(slot, max, eventual && isStale())),
      damage: {
        firstAfter: (slot) => send('first after', () => table.firstAfter(slot)),
        isBlocked: (slot) => send('is blocked', () => table.isBlocked(slot)),
        unblock: (slot) => send('unblock', () => table.unblock(slot)),
      },
      oldSlots: {
        findLarge: (from, to, bytes) => send('find large', () => table.log.findLarge(from, to, bytes)),
        trim: (slot) => send('trim', () => table.trim(slot)),
      },
    },
    snapshots: {
      mostCopiedBytes: table.mostCopiedBytes,
      pointer: () => send('pointer', () => table.pointer),
      retained: () =>
        send('retained', () => withSourcesStored(table.retained()).filter(({ id }) => table.wasPresented(id))),
      requestRepair: () => send('request repair', () => void Object.assign(table, { isRepairRequested: true })),
      async *load({ id }, pace = UNPACED) {
        for (let place = 0; ; place += READ_AHEAD) {
          const parts = await pace.run(() => send('load', () => table.parts(id)));
          if (parts === undefined) throw new TenureError('SnapshotGone', 'A newer snapshot has replaced it.');
          for (const text of parts.slice(place, place + READ_AHEAD)) yield JSON.parse(text);
          if (place + READ_AHEAD > parts.length) return;
        }
      },
      async verify({ id }, pace = UNPACED) {
        const parts = await pace.run(() => send('verify', () => table.parts(id)));
        if (parts === undefined) throw new TenureError('SnapshotGone', 'A newer snapshot has replaced it.');
        if (parts.includes(DAMAGED)) throw new TenureError('MalformedRecord', 'Its checksum is wrong.');
      },
      async save(at, parts, pace = UNPACED, isRepair = false) {
        const id = newId();
        let [bytes, places] = [0, 0];
        for await (const part of parts) {
          const [text, place] = [JSON.stringify(part), places];
          places += 1;
          bytes += text.length;
          await pace.run(() => send('save', () => table.putPart(at, id, place, text)), 1);
        }
        const pointer = { ...at, id, bytes, storedBytes: bytes, checksum: id };
        await pace.run(() => send('present', () => table.present(pointer, isRepair)), 1);
        return id;
      },
    },
  };
}
