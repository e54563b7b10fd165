/** Blocks the event loop for longer than the lease. Only heartbeats that the table accepts from the second thread keep it. */
import type { Leadership } from '../../../../lib/index.js';
import { BLOCK_MS } from './timing.js';

export function lead(leadership: Leadership): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BLOCK_MS);
  leadership.assertHeld();
}
