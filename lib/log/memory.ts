/** An in-memory log for tests and simulations. Slots are frozen, because all readers share them. */
import { setImmediate } from 'node:timers/promises';
import { positionOf, slotBefore, slotState } from './ring.js';
import {
  type AppendResult,
  type LargeSlots,
  type LogStore,
  SLOT_BYTES,
  type Slot,
  type SlotRange,
  TRIMMED,
} from './store.js';

export class MemoryLogStore implements LogStore {
  /** Keyed by ring position. */
  readonly #slots = new Map<number, Slot>();
  #dropped = 0;
  readonly writeUnitsPerSecond = Number.MAX_SAFE_INTEGER;

  constructor(
    readonly ring: number,
    readonly slotBytes = SLOT_BYTES,
  ) {}

  async put(slot: Slot): Promise<AppendResult> {
    // Yield like a network request, or a client that writes continuously would starve the event loop.
    await setImmediate();
    return this.append(slot);
  }

  async read(slot: number): Promise<Slot | undefined> {
    return this.at(slot);
  }

  async readOn(slot: number, max: number): Promise<SlotRange> {
    return this.range(slot, max);
  }

  /** A synchronous `put`, for simulations that schedule requests themselves. */
  append(slot: Slot): AppendResult {
    const replaced = this.at(slot.slot);
    const isNext = replaced?.slot === slotBefore(this.ring, slot.slot);
    const applied = isNext && slot.slot > this.#dropped;
    // Round-trip through JSON, as the table does.
    if (applied) this.#slots.set(positionOf(this.ring, slot.slot), deepFreeze(JSON.parse(JSON.stringify(slot))));
    const found = this.at(slot.slot);
    return {
      applied,
      found: found?.body === TRIMMED ? undefined : found,
      ...(applied && { replacedBytes: replaced?.bytes }),
    };
  }

  range(slot: number, max: number): SlotRange {
    const slots: Slot[] = [];
    if (slot <= this.#dropped) return { slots, lapped: true, isEnd: false };
    for (let n = slot; n < slot + max; n += 1) {
      const found = this.at(n);
      const is = slotState(n, found?.slot);
      if (is !== 'there') return { slots, lapped: is === 'lapped', isEnd: is === 'not yet' };
      if (found!.body === TRIMMED) return { slots, lapped: true, isEnd: false };
      slots.push(found!);
    }
    return { slots, lapped: false, isEnd: false };
  }

  /** A synchronous `OldSlots.findLarge`. */
  findLarge(from: number, to: number, bytes: number): LargeSlots {
    const large = Array.from({ length: to - from + 1 }, (_, n) => from + n).flatMap((slot) => {
      const found = this.at(slot);
      const size = found?.slot === slot ? (found.bytes ?? JSON.stringify(found.body).length) : 0;
      return size > bytes ? [{ slot, bytes: size }] : [];
    });
    return { large, last: to };
  }

  /** A synchronous `OldSlots.trim`. */
  trim(slot: number): void {
    const found = this.at(slot);
    if (found?.slot === slot) this.#slots.set(positionOf(this.ring, slot), { ...found, body: TRIMMED, bytes: 0 });
  }

  /** Discards slots up to this one, for a log whose ring never fills. Readers see them as overwritten. */
  dropUntil(slot: number): void {
    for (; this.#dropped < slot; this.#dropped += 1) this.#slots.delete(positionOf(this.ring, this.#dropped + 1));
  }

  /** Replaces whatever this slot's position holds, as damage or a repair would. */
  replace(slot: number, by: Slot | undefined): void {
    if (by === undefined) this.#slots.delete(positionOf(this.ring, slot));
    else this.#slots.set(positionOf(this.ring, slot), by);
  }

  /** The slot currently at this slot's ring position. */
  at(slot: number): Slot | undefined {
    return this.#slots.get(positionOf(this.ring, slot));
  }
}

/** Deep-freezes a value, so that one reader cannot change what the others see. */
function deepFreeze<T>(json: T): T {
  if (typeof json === 'object' && json !== null) for (const part of Object.values(json)) deepFreeze(part);
  return Object.freeze(json);
}
