/**
 * Checks whether a term is still the latest. The result is stale on arrival, so a write is only safe if its target
 * compares the term atomically.
 */

import { Problem } from './problem.js';
import type { Answer, Asked } from './routes.js';
import type { ApiTable } from './table.js';

export async function fenceCheck(
  table: ApiTable,
  election: string,
  { term, attempt }: Asked<'FenceCheck'>,
): Promise<Answer<'Passed'>> {
  const store = table.store(election);
  const fence = await table.send((o) => store.readFence(o));
  const passes = fence?.term === term && (attempt === undefined || fence.attempt === attempt);
  if (passes) return { election, term, passes };
  const at = fence === undefined ? 'no term has started' : `the fence is at term ${fence.term}`;
  throw new Problem(
    409,
    'LeadershipLost',
    `A write of term ${term} in election "${election}" is not allowed: ${at}, or \`attempt\` does not match. ` +
      'Discard the write.',
    { reason: 'superseded', fenceTerm: fence?.term },
  );
}
