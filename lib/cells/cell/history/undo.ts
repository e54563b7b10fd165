/**
 * Reads the items of an earlier moment, and writes them into the running cell.
 *
 * A past state is read by replaying the log on the newest intact snapshot before the moment.
 *
 * `tenure cell undo` compares that state with the current one, joins the cell, and writes the difference. It never
 * forwards a write, so it knows the state to which each of its slots would be applied. Before each put it checks that
 * no client has changed one of the batch's keys (`writer.ts`). If one has, it drops the batch, joins under a new id,
 * and writes what still differs.
 */

import type { MachineTypes } from '../machine.js';
import type { Stored } from '../snapshot/load.js';
import { CONFLICT, type Item, type Keyspace, type Step, type Write } from './keyspace.js';
import { differs, type Left, type Past } from './plan.js';
import { type Moment, stateAt } from './state-at.js';
import { type Point, walk } from './walk.js';
import type { Writer } from './writer.js';

/** Within every protocol's limit for a transaction, and small enough that clients' writes do not wait long. */
const BATCH_STEPS = 100;
const BATCH_BYTES = 100_000;

/** @throws TenureError as `stateAt` does */
export async function readPast<M extends MachineTypes, I extends Item>(
  stored: Stored<M>,
  keyspace: Keyspace<M, I>,
  prefix: string,
  moment: Moment,
): Promise<Past<I> & Point & { readonly isExact: boolean }> {
  const { replicated, ...point } = await stateAt(stored, moment);
  const items = [...keyspace.items(replicated.state, prefix, stored.clock.now().wall)];
  const counters = new Map(items.map(({ key, counter = 0 }) => [key, counter]));
  // A node may have had more children between the moment and its deletion.
  const note = (state: M['state'], events?: readonly M['event'][]) => {
    for (const [key, counter] of keyspace.counters!(state, events))
      if (counter > (counters.get(key) ?? counter)) counters.set(key, counter);
  };
  if (keyspace.counters !== undefined) {
    await walk(
      stored,
      { before: point.index + 1 },
      {
        onBase: ({ state }) => note(state),
        onApplied: ({ state }, { entry, events }) => note(state, entry.do === 'restore' ? undefined : events),
      },
    );
  }
  return { ...point, items, counters };
}

interface Progress {
  /** In epoch ms. */
  now(): number;
  onProgress?(done: number): void;
}

/** Carries out the steps, and returns those that were refused. An item that a client has changed meanwhile stays. */
export async function writeSteps<M extends MachineTypes, I extends Item>(
  keyspace: Keyspace<M, I>,
  steps: readonly Step<I>[],
  writer: Writer<M>,
  { now, onProgress }: Progress,
): Promise<Left[]> {
  const refused: Left[] = [];
  const stillToDo = (step: Step<I>): Step<I>[] => {
    const { key, past, current, counter = 0 } = step;
    const item = keyspace.itemAt(writer.state(), key, now());
    if (item?.stamp === current?.stamp) return [step];
    // An attempt that was interrupted may have written it.
    const isAsWanted = item && past ? !item.held && !differs(item, past) : item === past;
    if (!isAsWanted) refused.push({ key, reason: CONFLICT });
    return isAsWanted && (item?.counter ?? 0) < counter ? [{ ...step, current: item }] : [];
  };
  let done = 0;
  for (const batch of batchesOf(steps)) {
    let isEach = false;
    for (let rest = batch.flatMap(stillToDo); rest.length > 0; rest = rest.flatMap(stillToDo)) {
      const groups: Step<I>[][] = isEach ? rest.map((step) => [step]) : [rest];
      const writes = groups.flatMap((group) => keyspace.writes(group, writer.state(), now()));
      const { failed, unfinished } = await send(keyspace, writes, writer);
      if (isEach) refused.push(...failed.map(({ step, reason }) => ({ key: step.key, reason })));
      // One step fails its whole transaction, so each gets a try of its own.
      rest = isEach ? unfinished : [...failed.map(({ step }) => step), ...unfinished];
      isEach ||= failed.length > 0;
    }
    done += batch.length;
    onProgress?.(done);
  }
  return refused;
}

/** Sends the writes for as long as nobody else changes one of their keys. */
async function send<M extends MachineTypes, I extends Item>(
  keyspace: Keyspace<M, I>,
  writes: readonly Write<M, I>[],
  writer: Writer<M>,
) {
  const stampOf = (key: string) => keyspace.itemAt(writer.state(), key, 0)?.stamp;
  const stamps = new Map(writes.flatMap(({ steps }) => steps.map(({ key, current }) => [key, current?.stamp])));
  const pending = new Map(writes.map((write) => [write, [] as M['result'][]]));
  const holds = (write: Write<M, I>) =>
    write.steps.every(({ key }) => stampOf(key) === stamps.get(key)) && write.holds?.(writer.state()) !== false;
  const owners = writes.flatMap((write) => write.commands.map(() => write));
  const failed: { step: Step<I>; reason: string }[] = [];
  await writer.run(
    writes.flatMap(({ commands }) => commands),
    () => [...pending.keys()].every(holds),
    (position, result) => {
      const write = owners[position]!;
      const results = pending.get(write)!;
      for (const { key } of write.steps) stamps.set(key, stampOf(key));
      if (results.push(result) < write.commands.length) return;
      pending.delete(write);
      const reason = keyspace.refusalOf(results, write, writer.state());
      if (reason !== undefined) failed.push(...write.steps.map((step) => ({ step, reason })));
    },
  );
  return { failed, unfinished: [...pending.keys()].flatMap(({ steps }) => steps) };
}

function* batchesOf<I extends Item>(steps: readonly Step<I>[]): Generator<Step<I>[]> {
  let batch: Step<I>[] = [];
  let bytes = 0;
  for (const step of steps) {
    const size = step.past?.weight ?? step.key.length;
    if (batch.length === BATCH_STEPS || (batch.length > 0 && bytes + size > BATCH_BYTES)) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(step);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}
