/**
 * Snapshots of a cell: without them its log, which is a ring, could not go on. Any gateway makes one, at any time: it loads the last one
 * into a state apart from the one that serves, applies the log to it, and saves that. Clients are served between its parts.
 */
import { sleep } from '../base/clock.js';
import type { CellContext } from './context.js';
import { Fold } from './replicated-state.js';
import type { Pointer } from './snapshot/store.js';

type Stored<S, C, R, E> = Pick<CellContext<S, C, R, E>, 'title' | 'machine' | 'log' | 'snapshots' | 'clock'>;

/** How many slots are read at a time. */
const PAGE = 16;

/** The state of the last snapshot; an empty one if there is none. Clients are served between two parts. */
export async function lastSnapshot<S, C, R, E>(context: Stored<S, C, R, E>): Promise<Fold<S, C, R, E>> {
  const { title, machine, snapshots, clock } = context;
  const fold = new Fold(title, machine);
  const pointer = await snapshots.pointer();
  if (pointer === undefined) return fold;
  for await (const part of snapshots.load(pointer)) {
    fold.restore(part);
    await sleep(clock, 0);
  }
  return fold;
}

/**
 * Saves the state after this slot. Resolves with the present snapshot, which may be another gateway's by now.
 * @param end a slot that was written. It does not move: a log that is written to without a pause would never be read to its end
 */
export async function makeSnapshot<S, C, R, E>(context: Stored<S, C, R, E>, end: number): Promise<Pointer | undefined> {
  const { log, snapshots, clock } = context;
  const fold = await lastSnapshot(context);
  const from = fold.slot;
  while (fold.slot < end) {
    const { slots, lapped } = await log.readOn(fold.slot + 1, PAGE);
    if (lapped) return snapshots.pointer(); // a newer snapshot has let the log go on
    if (slots.length === 0) break;
    for (const slot of slots) {
      fold.apply(slot, () => {});
      await sleep(clock, 0);
    }
  }
  const at = { slot: fold.slot, logBytes: fold.bytes };
  if (fold.slot > from) await snapshots.save(at, unhurried(fold.save()));
  return snapshots.pointer();

  async function* unhurried(parts: Iterable<unknown>) {
    for (const part of parts) {
      yield part;
      await sleep(clock, 0);
    }
  }
}
