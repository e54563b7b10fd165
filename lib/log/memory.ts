/** An in-memory log for tests and simulations. Slots are frozen, because all readers share them. */
import { setImmediate } from 'node:timers/promises';
import { judgeFound, placeIn, slotBefore } from './ring.js';
import { type Appended, type Following, type LogStore, SLOT_BYTES, type Slot } from './store.js';

export class MemoryLogStore implements LogStore {
  /** Keyed by ring position. */
  readonly #slots = new Map<number, Slot>();
  #dropped = 0;

  constructor(
    readonly ring: number,
    readonly slotBytes = SLOT_BYTES,
  ) {}

  async put(slot: Slot): Promise<Appended> {
    // Yield like a network request, or a client that writes continuously would starve the event loop.
    await setImmediate();
    return this.append(slot);
  }

  async read(slot: number): Promise<Slot | undefined> {
    return this.at(slot);
  }

  async readOn(slot: number, most: number): Promise<Following> {
    return this.following(slot, most);
  }

  /** A synchronous `put`, for simulations that schedule requests themselves. */
  append(slot: Slot): Appended {
    const isNext = this.at(slot.slot)?.slot === slotBefore(this.ring, slot.slot);
    const applied = isNext && slot.slot > this.#dropped;
    // Round-trip through JSON, as the table does.
    if (applied) this.#slots.set(placeIn(this.ring, slot.slot), frozen(JSON.parse(JSON.stringify(slot))));
    return { applied, found: this.at(slot.slot) };
  }

  following(slot: number, most: number): Following {
    const slots: Slot[] = [];
    if (slot <= this.#dropped) return { slots, lapped: true, isEnd: false };
    for (let n = slot; n < slot + most; n += 1) {
      const found = this.at(n);
      const is = judgeFound(n, found?.slot);
      if (is !== 'there') return { slots, lapped: is === 'lapped', isEnd: is === 'not yet' };
      slots.push(found!);
    }
    return { slots, lapped: false, isEnd: false };
  }

  /** Discards slots up to this one, for a log whose ring never fills. Readers see them as overwritten. */
  dropUntil(slot: number): void {
    for (; this.#dropped < slot; this.#dropped += 1) this.#slots.delete(placeIn(this.ring, this.#dropped + 1));
  }

  /** The slot currently at this slot's ring position. */
  at(slot: number): Slot | undefined {
    return this.#slots.get(placeIn(this.ring, slot));
  }
}

/** Deep-freezes a value, so that one reader cannot change what the others see. */
function frozen<T>(json: T): T {
  if (typeof json === 'object' && json !== null) for (const part of Object.values(json)) frozen(part);
  return Object.freeze(json);
}
