import type { ReadonlyLatch } from './latch.js';

/** Options of every call to a store. After an abort the caller ignores the response, but a write may still be applied. */
export interface CallOptions {
  /** Aborts the request. Its deadline still applies. */
  readonly signal?: AbortSignal | undefined;
  /**
   * The caller's own deadline, which replaces the client's default. It is set together with `signal`, which is created
   * lazily, and is cheaper for stores that need no `AbortSignal`.
   */
  readonly cutOff?: ReadonlyLatch | undefined;
  /** The deadline of this request, including the whole response. It may be longer than the client's default. */
  readonly timeoutMs?: number | undefined;
}
