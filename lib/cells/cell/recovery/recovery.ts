/**
 * Loads a cell's state from whatever the table still has: from the current snapshot if it can, or else from another one or
 * from the start of the log. A state counts only if the log continues it without a gap.
 */
import { advisedForCell } from '../../../base/advised-command.js';
import { isTenureError, TenureError } from '../../../base/errors.js';
import type { MachineTypes } from '../machine.js';
import { loadRetained, replay, type Stored } from '../snapshot/load.js';
import type { RetainedSnapshot, SnapshotPointer } from '../snapshot/store.js';
import type { AppliedEntry, ReplicatedState } from '../state/replicated-state.js';
import { type Pace, UNPACED } from '../writing/pace.js';

export interface Recovered<M extends MachineTypes> {
  /** The state that reaches furthest. */
  readonly replicated: ReplicatedState<M>;
  /** When its last slot was written, in epoch ms. */
  readonly at: number | undefined;
  /** Whether it has every slot of the log. */
  readonly isComplete: boolean;
  /** The current snapshot, unless something is damaged. */
  readonly pointer: SnapshotPointer | undefined;
  /** One sentence for each damaged item. */
  readonly damage: readonly string[];
}

export interface RecoveryOptions<M extends MachineTypes> {
  readonly pace?: Pace;
  readonly onApplied?: (entry: AppliedEntry<M['command'], M['event']>) => void;
  /** Returns a copy of a state that the caller has held before. It is the last resort. */
  readonly held?: (() => ReplicatedState<M>) | undefined;
}

/** Whether an error says that a stored item is missing or unreadable. */
export const isDamage = (error: unknown): error is TenureError =>
  isTenureError(error, 'MalformedRecord') || isTenureError(error, 'SnapshotGone');

/** Resolves with undefined if what `read` needs is damaged or gone. */
export async function unlessDamaged<T>(read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (isDamage(error)) return undefined;
    throw error;
  }
}

/** @throws TenureError if a request fails, or `NewerFormat` */
export async function recover<M extends MachineTypes>(
  context: Stored<M>,
  { pace = UNPACED, onApplied, held }: RecoveryOptions<M> = {},
): Promise<Recovered<M>> {
  const { snapshots } = context;
  const damage = new Set<string>();
  const noting = (error: unknown): undefined => {
    if (!isDamage(error)) throw error;
    damage.add(error.message);
  };
  const readPointer = () => pace.run(() => snapshots.pointer()).catch(noting);
  let furthest: ReplicatedState<M> | undefined;
  let at: number | undefined;
  let gap: string | undefined;
  /** Returns whether the state is complete. */
  const tryFrom = async (load: () => Promise<ReplicatedState<M>>, savedAt?: number): Promise<boolean> => {
    const replicated = await load().catch(noting);
    if (replicated === undefined || replicated.slot < (furthest?.slot ?? 0)) return false;
    furthest = replicated;
    gap = await replayAll(context, replicated, pace, onApplied);
    at = replicated.at ?? savedAt;
    return gap === undefined;
  };
  const trySnapshot = (snapshot?: RetainedSnapshot) =>
    tryFrom(() => loadRetained(context, snapshot, pace), snapshot?.at);

  let pointer = await readPointer();
  for (;;) {
    if (damage.size === 0 && (await trySnapshot(pointer)))
      return { replicated: furthest!, at, isComplete: true, pointer, damage: [] };
    const tried = pointer;
    pointer = await readPointer();
    if (pointer?.id === tried?.id) break;
    damage.clear(); // a newer snapshot has replaced it, and may have let the ring wrap
  }
  if (gap !== undefined) damage.add(gap);
  // This includes the current one, because its attempt item may be right where the pointer is wrong.
  const others = (await pace.run(async () => snapshots.retained?.())) ?? [];
  let isComplete = false;
  // The log stops every older state at the same gap.
  for (const snapshot of [...others, undefined])
    if (furthest === undefined || (snapshot?.slot ?? 0) > furthest.slot) isComplete ||= await trySnapshot(snapshot);
  if (!isComplete && held !== undefined) isComplete = await tryFrom(async () => held());
  if (gap !== undefined) damage.add(gap);
  return { replicated: furthest!, at, isComplete, pointer: undefined, damage: [...damage] };
}

/** Applies the log to its end. Returns what is wrong if that is not the end of all slots that were written. */
async function replayAll<M extends MachineTypes>(
  context: Stored<M>,
  replicated: ReplicatedState<M>,
  pace: Pace,
  onApplied: RecoveryOptions<M>['onApplied'],
): Promise<string | undefined> {
  const { log, title } = context;
  const missing = () =>
    `Slot ${replicated.slot + 1} of the log of ${title} is missing, and no snapshot that loads covers it.`;
  const first = replicated.slot + 1;
  try {
    if (!(await replay(context, replicated, pace, undefined, onApplied))) return missing();
    const { damage } = log;
    if (damage === undefined) return undefined;
    const next = replicated.slot + 1;
    const later = await pace.run(() => damage.firstAfter(replicated.slot));
    if (later === undefined) {
      // If nothing follows a snapshot, its own slot shows that the log has not been deleted.
      const isGone = next === first && next > 1 && (await pace.run(() => damage.isBlocked(next - 1 + log.ring)));
      return isGone || (await pace.run(() => damage.isBlocked(next))) ? missing() : undefined;
    }
    // On a busy cell, the next slot has been written meanwhile.
    return (await pace.run(() => log.readOn(next, 1))).slots.length > 0 ? undefined : missing();
  } catch (error) {
    if (!isDamage(error)) throw error;
    return `Slot ${replicated.slot + 1} of the log of ${title} is damaged: ${error.message}`;
  }
}

/** Reports damage that a gateway repairs by itself, and that does not stop it. */
export const repaired = (message: string): TenureError =>
  new TenureError('MalformedRecord', message, { details: { isRepaired: true } });

/** The error for a state that is not complete. */
export const incomplete = <M extends MachineTypes>({ damage, replicated }: Recovered<M>): TenureError =>
  new TenureError(
    'MalformedRecord',
    `${damage.join(' ')} Keep any running gateway, because it still has the data, and run ${advisedForCell('repair')}. If none is ` +
      `running, ${advisedForCell('restore')} says what is lost and can continue without it.`,
    { details: { slot: replicated.slot + 1 } },
  );
