/** The state of a cell at an earlier moment. It only reads the table. */
import { advisedForCell } from '../../../base/advised-command.js';
import { formatTime } from '../../../base/durations.js';
import { TenureError } from '../../../base/errors.js';
import type { MachineTypes } from '../machine.js';
import type { Stored } from '../snapshot/load.js';
import type { ReplicatedState } from '../state/replicated-state.js';
import { type Base, basesOf, type Ending, indexOf, loadBase, readLog } from './sources.js';

/**
 * A time in epoch ms, or the point just before the entry with an index. A time is compared with the clocks of the
 * gateways that wrote the log, and ends before the first later slot. So even if clocks differ, the state is one that
 * the cell really had.
 */
export type Moment = { readonly at: number } | { readonly before: number };

export interface PastState<M extends MachineTypes> {
  /** It may end within a slot, so no further slot can be applied to it. */
  readonly replicated: ReplicatedState<M>;
  /** The index of the last entry that it includes. `{ before: index + 1 }` selects exactly this state again. */
  readonly index: number;
  /** When its last slot was written, if that is known. */
  readonly at: number | undefined;
  /** If false, the log does not cover the moment, and this is the last complete state before it. */
  readonly isExact: boolean;
}

/**
 * @param moment default: now
 * @throws TenureError `BadOption` if nothing is left from before the moment, or the log has not reached the index
 */
export async function stateAt<M extends MachineTypes>(
  stored: Stored<M>,
  moment: Moment = { at: Number.POSITIVE_INFINITY },
): Promise<PastState<M>> {
  const bases = await basesOf(stored);
  for (const base of bases) {
    const replicated = (await precedes(stored, base, moment)) ? await loadBase(stored, base) : undefined;
    if (replicated === undefined) continue;
    const ending = await ('at' in moment
      ? replayUntil(stored, replicated, moment.at)
      : replayBefore(stored, replicated, moment.before));
    if (typeof ending === 'object') return stateAt(stored, ending);
    if (ending === 'gap' && replicated.slot === 0) break;
    const { index, at } = replicated;
    if (ending === 'end' && 'before' in moment) {
      const message = `The log of ${stored.title} ends at index ${index}, so it has no change ${moment.before}.`;
      throw new TenureError('BadOption', `${message} Take an index from ${advisedForCell('changes')}.`);
    }
    return { replicated, index, at, isExact: ending !== 'gap' };
  }
  throw new TenureError(
    'BadOption',
    `Neither the log nor an intact snapshot of ${stored.title} has the state ${describeMoment(moment)}. ` +
      `${advisedForCell('history')} shows how far back the cell reaches.`,
  );
}

/** The state after a slot, or undefined if the log has a gap before it. */
export async function stateAfter<M extends MachineTypes>(
  stored: Stored<M>,
  last: number,
): Promise<ReplicatedState<M> | undefined> {
  for (const base of await basesOf(stored)) {
    const replicated = base.slot <= last ? await loadBase(stored, base) : undefined;
    if (replicated === undefined) continue;
    // Reading one slot further tells the end of the log from a gap.
    const ending = await readLog(stored, replicated.slot, (slot) => {
      if (slot.slot <= last) replicated.apply(slot, () => {});
      return slot.slot <= last;
    });
    return ending === 'gap' ? undefined : replicated;
  }
  return undefined;
}

export const describeMoment = (moment: Moment): string =>
  'before' in moment
    ? `before index ${moment.before}`
    : `as of ${Number.isFinite(moment.at) ? formatTime(moment.at) : 'now'}`;

export async function precedes<M extends MachineTypes>(
  stored: Stored<M>,
  base: Base,
  moment: Moment,
): Promise<boolean> {
  if ('at' in moment) return (base.at ?? Number.POSITIVE_INFINITY) <= moment.at;
  return ((await indexOf(stored, base)) ?? Number.POSITIVE_INFINITY) < moment.before;
}

const replayUntil = <M extends MachineTypes>(stored: Stored<M>, replicated: ReplicatedState<M>, until: number) =>
  readLog(stored, replicated.slot, (slot, at) => {
    if (at <= until) replicated.apply(slot, () => {});
    return at <= until;
  });

/** Interrupts a slot between two entries. */
const REACHED = Symbol('reached');

/** Resolves with another moment to use if one entry, such as a restore, has raised the index past `before`. */
async function replayBefore<M extends MachineTypes>(
  stored: Stored<M>,
  replicated: ReplicatedState<M>,
  before: number,
): Promise<Ending | Moment> {
  let previous = replicated.index;
  if (previous === before - 1) return 'stopped';
  try {
    return await readLog(stored, replicated.slot, (slot) => {
      replicated.apply(slot, ({ index }) => {
        if (index >= before - 1) throw REACHED;
        previous = index;
      });
      return true;
    });
  } catch (error) {
    if (error !== REACHED) throw error;
    return replicated.index < before ? 'stopped' : { before: previous + 1 };
  }
}
