/** Logs each run, and lasts long enough for a second delivery to overlap with it. */
import { setTimeout as wait } from 'node:timers/promises';

export async function lead({ checkpoint, signal }, { period }) {
  console.log(`work for ${period.toISOString()} from ${checkpoint.value}`);
  if (process.env.TENURE_ELECTION === 'broken') throw new Error('The printer is out of paper.');
  await wait(1_000, undefined, { signal });
}
