/** The smallest work of a heartbeater. Run it with `tenure dev --work`. */
// #region first-work
import { setTimeout as wait } from 'node:timers/promises';
import type { Leadership } from 'tenure';

export async function lead({ term, signal }: Leadership): Promise<void> {
  while (!signal.aborted) {
    console.log(`working in term ${term}`);
    await wait(1_000);
  }
}
// #endregion
