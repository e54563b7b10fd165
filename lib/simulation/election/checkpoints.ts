/** A simulated leader that counts with its checkpoint, and the checks that it counts each number once (S27). */
import type { FenceRecord } from '../../lease/record.js';
import type { CheckpointWrite } from '../../lease/store.js';
import type { ObservedLeadership } from './observed-leadership.js';
import type { Simulation } from './simulation.js';

/** Saves the next number. */
export async function count(
  { table, checker }: Simulation,
  { leadership, attempt }: ObservedLeadership,
): Promise<void> {
  const { checkpoint, term } = leadership;
  const next = Number(checkpoint.value ?? 0) + 1;
  const rewinds = checker.rewinds.count;
  try {
    await checkpoint.save(next);
  } catch {
    const isUndisturbed = checker.rewinds.count + checker.clones.count === 0 && table.fence?.attempt === attempt;
    if (isUndisturbed && leadership.remainingMs() > 0)
      checker.violated(`S27: a save of term ${term} failed, although the term goes on`);
    return;
  }
  if (checker.rewinds.count === rewinds && Number(table.fence?.checkpoint ?? 0) < next)
    checker.violated(`S27: the save of ${next} in term ${term} resolved, but is not stored`);
}

/** Called when the table applies a save. A repeated, late or uninformed one does not continue the count. */
export function checkSave({ checker }: Simulation, was: FenceRecord, { term, change }: CheckpointWrite): void {
  if (checker.begunTerm > term)
    checker.violated(`S27: a save of term ${term} committed after term ${checker.begunTerm} began`);
  const isContinued = ({ checkpoint }: FenceRecord) => Number(change?.json) === Number(checkpoint ?? 0) + 1;
  if (![was, ...checker.rewinds.earlierRaises(was.mark)].some(isContinued))
    checker.violated(`S27: term ${term} saved ${change?.json} over ${was.checkpoint}`);
}
