/** Reads the checkpoint of an election, only when a page asks for it. */
import { isTenureError, isTransient } from '../base/errors.js';
import { escapeInvisible } from '../base/plain-text.js';
import type { Election } from '../election/election.js';
import { Sample } from './sample.js';

const FRESH_MS = 2_000;

/** The checkpoint as JSON text, or null if there is none to show. */
export type CheckpointText = string | null;

export function checkpointSample(election: Election, describe: (error: unknown) => string): Sample<CheckpointText> {
  return new Sample({ load: () => readText(election), freshMs: () => FRESH_MS, describe });
}

/** @throws TenureError if the table does not answer */
async function readText(election: Election): Promise<CheckpointText> {
  try {
    const { value } = await election.checkpointStatus();
    return value === undefined ? null : escapeInvisible(JSON.stringify(value));
  } catch (error) {
    if (isTransient(error)) throw error;
    return isTenureError(error, 'MalformedRecord') ? 'damaged' : null;
  }
}
