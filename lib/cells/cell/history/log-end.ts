/** Reads the end of a cell's log, without loading the state. */

import type { MachineTypes } from '../machine.js';
import { unlessDamaged } from '../recovery/recovery.js';
import type { Stored } from '../snapshot/load.js';
import { bodyOf } from '../state/batch.js';

/** More than a few of the operator's commands write between two heartbeats of a gateway. */
const RECENT_SLOTS = 32;

/** The last slot, found by bisection. It is no older than this call. In a log with a gap, it may be the one before the gap. */
export async function lastSlot<M extends MachineTypes>({ log, snapshots }: Stored<M>): Promise<number> {
  const isWritten = async (slot: number) => ((await unlessDamaged(() => log.read(slot)))?.slot ?? 0) >= slot;
  let last = (await unlessDamaged(() => snapshots.pointer()))?.slot ?? 0;
  let step = 1;
  for (; await isWritten(last + step); step *= 2) last += step;
  for (step /= 2; step >= 1; step /= 2) if (await isWritten(last + step)) last += step;
  return last;
}

/** The lowest write budget in the recent slots. Undefined if none of them has one. */
export async function announcedBudget<M extends MachineTypes>(stored: Stored<M>): Promise<number | undefined> {
  const last = await lastSlot(stored);
  const budgets: number[] = [];
  for (let number = last; number > Math.max(0, last - RECENT_SLOTS); number -= 1) {
    const body = await unlessDamaged(async () => {
      const slot = await stored.log.read(number);
      return slot && bodyOf(stored.title, slot);
    });
    for (const { usage } of body ? [body, ...(body.forwarded ?? [])] : [])
      if (usage?.budget !== undefined) budgets.push(usage.budget);
  }
  return budgets.length === 0 ? undefined : Math.min(...budgets);
}
