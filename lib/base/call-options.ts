import type { ReadonlyLatch } from './latch.js';

/** Options of every call to a store. After an abort the caller ignores the response, but a write may still be applied. */
export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  /** Set together with `signal`, which is created lazily. Cheaper for stores that need no `AbortSignal`. */
  readonly cutOff?: ReadonlyLatch | undefined;
}
