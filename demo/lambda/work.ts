/** The work of the Lambda tour: it counts, and saves each number as the election's checkpoint. */
import { setTimeout as wait } from 'node:timers/promises';
import type { Leadership } from '../../lib/index.js';

const EVERY_MS = 500;

export async function lead({ checkpoint, signal }: Leadership): Promise<void> {
  while (!signal.aborted) {
    const count = ((checkpoint.value as number | undefined) ?? 0) + 1;
    await checkpoint.save(count);
    console.log(`counted to ${count}`);
    await wait(EVERY_MS, undefined, { signal });
  }
}
