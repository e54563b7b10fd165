/** The encoded form of large child lists and large data. All readers of an unchanged node share the work and one buffer. */
import { ReadCache } from '../../gateway/read-cache.js';
import type { Sliced } from '../../gateway/slices.js';

const MAX_BYTES = 32 << 20;
/** The bookkeeping of one encoding and its version. */
const ENCODING_BYTES = 100;

/** Fields that are encoded in slices, by whichever reader is being served. */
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

export class EncodedCache {
  readonly #cache = new ReadCache<{ readonly version: string; readonly encoding: Encoding }>(MAX_BYTES);

  /** @param version changes whenever the result of `start` would */
  get(key: string, version: string, start: () => Encoding): Encoding {
    const known = this.#cache.get(key);
    const entry = known?.version === version ? known : { version, encoding: start() };
    // A hit is set again, so that the least recently used entry makes room. The key counts twice, as it may be in UTF-16.
    this.#cache.set(key, entry, ENCODING_BYTES + key.length + entry.encoding.size);
    return entry.encoding;
  }

  clear(): void {
    this.#cache.clear();
  }
}
