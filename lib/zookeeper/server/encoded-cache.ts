/** The encoded form of large child lists and large data. All readers of an unchanged node share the work and one buffer. */
import type { Sliced } from '../../gateway/slices.js';

const MAX_BYTES = 32 << 20;
/** The bookkeeping of one entry. */
const ENTRY_BYTES = 300;

/** Fields that are encoded in slices, by whichever reader has its turn. */
export class Encoding {
  #state: Sliced<Buffer> | Buffer;
  #failure: unknown;

  /** @param size about what the work and its result take in memory */
  constructor(
    readonly size: number,
    work: Sliced<Buffer>,
  ) {
    this.#state = work;
  }

  get isDone(): boolean {
    return Buffer.isBuffer(this.#state);
  }

  *bytes(): Sliced<Buffer> {
    while (!Buffer.isBuffer(this.#state)) {
      if (this.#failure !== undefined) throw this.#failure;
      try {
        const next = this.#state.next();
        if (next.done) this.#state = next.value;
      } catch (error) {
        this.#failure = error;
      }
      yield;
    }
    return this.#state;
  }
}

const sizeOf = (key: string, { size }: Encoding): number => ENTRY_BYTES + 2 * key.length + size;

export class EncodedCache {
  /** The least recently used first. */
  readonly #entries = new Map<string, { readonly version: string; readonly encoding: Encoding }>();
  #size = 0;

  /** @param version changes whenever the result of `start` would */
  get(key: string, version: string, start: () => Encoding): Encoding {
    const known = this.#entries.get(key);
    const entry = known?.version === version ? known : { version, encoding: start() };
    if (known !== undefined) this.#delete(key, known.encoding);
    this.#entries.set(key, entry);
    this.#size += sizeOf(key, entry.encoding);
    for (const [oldest, { encoding }] of this.#entries) {
      if (this.#size <= MAX_BYTES || oldest === key) break;
      this.#delete(oldest, encoding);
    }
    return entry.encoding;
  }

  clear(): void {
    this.#entries.clear();
    this.#size = 0;
  }

  #delete(key: string, encoding: Encoding): void {
    this.#entries.delete(key);
    this.#size -= sizeOf(key, encoding);
  }
}
