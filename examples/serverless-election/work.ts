/** The smallest work of a heartbeater. Run it with `tenure dev --work`, or deploy it with app.ts. */
// #region first-work
import { type Leadership, type Wait, wait } from 'tenure';

export async function lead({ term, signal }: Leadership, sleep: Wait = wait): Promise<void> {
  while (!signal.aborted) {
    console.log(`working in term ${term}`); // one step of your work
    await sleep(1_000, undefined, { signal }); // rejects on abort, which counts as a clean stop
  }
}
// #endregion
