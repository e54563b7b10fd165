/** Keeps encoded data for a while, so that many readers share the work and the memory. The oldest makes room. */
import type { Clock } from '../../base/clock.js';

export class ReadCache<T> {
  /** The oldest first. */
  readonly #entries = new Map<string, { readonly value: T; readonly madeAt: number; readonly bytes: number }>();
  #bytes = 0;

  constructor(
    private readonly clock: Clock,
    private readonly maxBytes: number,
    private readonly maxAgeMs: number,
  ) {}

  get(key: string): T | undefined {
    const known = this.#entries.get(key);
    return known && this.clock.now().mono - known.madeAt < this.maxAgeMs ? known.value : undefined;
  }

  set(key: string, value: T, valueBytes: number): void {
    const now = this.clock.now().mono;
    const bytes = 200 + key.length + valueBytes;
    this.#delete(key);
    for (const [oldest, { madeAt }] of this.#entries) {
      if (this.#bytes + bytes <= this.maxBytes && now - madeAt < this.maxAgeMs) break;
      this.#delete(oldest);
    }
    this.#entries.set(key, { value, madeAt: now, bytes });
    this.#bytes += bytes;
  }

  #delete(key: string): void {
    this.#bytes -= this.#entries.get(key)?.bytes ?? 0;
    this.#entries.delete(key);
  }
}
