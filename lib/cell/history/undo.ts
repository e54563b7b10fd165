/** Reads the items of an earlier moment, and writes them into the running cell. */
import type { Stored } from '../snapshot/load.js';
import { CONFLICT, type Item, type Keyspace, type Step } from './keyspace.js';
import type { Left, Past } from './plan.js';
import { type Moment, stateAt } from './state-at.js';
import { type Point, walk } from './walk.js';

/** Within every protocol's limit for a transaction, and small enough that clients' writes do not wait long. */
const [BATCH_STEPS, BATCH_BYTES] = [100, 100_000];

/** @throws TenureError as `stateAt` does */
export async function readPast<S, C, R, E, I extends Item>(
  stored: Stored<S, C, R, E>,
  keyspace: Keyspace<S, C, R, E, I>,
  prefix: string,
  moment: Moment,
): Promise<Past<I> & Point & { readonly isExact: boolean }> {
  const { replicated, ...point } = await stateAt(stored, moment);
  const items = [...keyspace.items(replicated.state, prefix, stored.clock.now().wall)];
  const counters = new Map(items.map(({ key, counter = 0 }) => [key, counter]));
  // A node may have had more children between the moment and its deletion.
  const note = (state: S, events?: readonly E[]) => {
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

/** A cell that this process has joined. */
export interface Writer<S, C, R> {
  state(): S;
  /** Commands are applied in the order of the calls. */
  run(command: C): Promise<R>;
  now(): number;
  onProgress?(done: number): void;
}

/** Carries out the steps, and returns those that were refused. An item that a client has changed meanwhile stays. */
export async function writeSteps<S, C, R, E, I extends Item>(
  keyspace: Keyspace<S, C, R, E, I>,
  steps: readonly Step<I>[],
  writer: Writer<S, C, R>,
): Promise<Left[]> {
  const refused: Left[] = [];
  /** Sends each group as few writes as possible, and returns the steps that failed. */
  const send = async (groups: readonly (readonly Step<I>[])[]) => {
    const state = writer.state();
    const isAsPlanned = ({ key, current }: Step<I>) => keyspace.stampOf(state, key) === current?.stamp;
    for (const step of groups.flat()) if (!isAsPlanned(step)) refused.push({ key: step.key, reason: CONFLICT });
    const writes = groups
      .map((group) => group.filter(isAsPlanned))
      .flatMap((group) => (group.length === 0 ? [] : keyspace.writes(group, state, writer.now())));
    const failures = writes.map(async (write) => {
      const results = await Promise.all(write.commands.map((command) => writer.run(command)));
      const reason = keyspace.refusalOf(results, write, writer.state());
      return reason === undefined ? [] : write.steps.map((step) => ({ step, reason }));
    });
    return (await Promise.all(failures)).flat();
  };
  let done = 0;
  for (const batch of batchesOf(steps)) {
    const failed = await send([batch]);
    // One step fails its whole transaction, so each gets a try of its own.
    for (const { step, reason } of await send(failed.map(({ step }) => [step])))
      refused.push({ key: step.key, reason });
    done += batch.length;
    writer.onProgress?.(done);
  }
  return refused;
}

function* batchesOf<I extends Item>(steps: readonly Step<I>[]): Generator<Step<I>[]> {
  let [batch, bytes] = [[] as Step<I>[], 0];
  for (const step of steps) {
    const size = step.past?.weight ?? step.key.length;
    if (batch.length === BATCH_STEPS || (batch.length > 0 && bytes + size > BATCH_BYTES)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(step);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}
