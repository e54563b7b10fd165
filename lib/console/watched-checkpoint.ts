/** Watches the checkpoint of an election. */
import { realClock, sleep } from '../base/clock.js';
import { isTenureError, isTransient } from '../base/errors.js';
import { escapeInvisible } from '../base/plain-text.js';
import type { Election } from '../election/election.js';
import type { EmitEvent } from './console-events.js';

const POLL_MS = { withCheckpoint: 2_000, withoutCheckpoint: 15_000 };

export async function watchCheckpoint(election: Election, emit: EmitEvent, stop: AbortSignal): Promise<void> {
  let shown: string | undefined;
  while (!stop.aborted) {
    const value = await readText(election, shown);
    if (value !== shown) emit({ is: 'checkpoint', election: election.name, at: realClock.now().wall, value });
    shown = value;
    await sleep(realClock, shown === undefined ? POLL_MS.withoutCheckpoint : POLL_MS.withCheckpoint, stop);
  }
}

/** @param shown stays while the table does not answer, which the reads of the lease report */
async function readText(election: Election, shown: string | undefined): Promise<string | undefined> {
  try {
    const { value } = await election.checkpointStatus();
    return value === undefined ? undefined : escapeInvisible(JSON.stringify(value));
  } catch (error) {
    if (isTransient(error)) return shown;
    return isTenureError(error, 'MalformedRecord') ? 'damaged' : undefined;
  }
}
