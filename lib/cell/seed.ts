/** Creates a cell whose first snapshot is a given state. */
import { show, TenureError } from '../base/errors.js';
import { systemRandom } from '../base/random.js';
import { TRIMMED } from '../log/store.js';
import type { Batch, SlotBody } from './batch.js';
import { headOf, itemsOf, logOf, RING } from './dynamodb.js';
import { type Pace, UNPACED } from './pace.js';
import { type CellPlace, titleOf } from './place.js';
import type { ReplicatedState } from './replicated-state.js';
import { DynamoSnapshots } from './snapshot/dynamodb.js';

/**
 * Does to a state what `tenure cell restore` does to a cell: ends its sessions, and advances its counters by `skip`.
 * @throws TenureError `BadOption` if a counter would overflow
 */
export function restoreState<S, C, R, E>(replicated: ReplicatedState<S, C, R, E>, skip: number): void {
  // Only a member can append `restore`.
  const join: Batch = { gateway: 0, seq: 0, bytes: 0, entries: [{ do: 'join', nonce: systemRandom.id(), leaseMs: 0 }] };
  const restore: Batch = { gateway: replicated.index + 1, seq: 1, bytes: 0, entries: [{ do: 'restore', skip }] };
  const body: SlotBody = { ...join, at: Date.now(), tookMs: 0, digest: replicated.digest, forwarded: [restore] };
  let isRestored = false;
  replicated.apply({ slot: replicated.slot + 1, by: 'seed', body }, ({ entry, outcome }) => {
    isRestored = entry.do === 'restore' && outcome.ok && outcome.value === true;
  });
  if (isRestored) return;
  throw new TenureError(
    'BadOption',
    `Sequence numbers end at 2147483647, so they cannot skip ${skip}. Nothing was written. Choose a smaller --skip.`,
  );
}

/**
 * The head item is written last, so no gateway starts on a part of the state, and an interrupted call can be repeated.
 * @param replicated loses its gateways, and its slots are numbered anew
 * @throws TenureError `BadOption` if the cell exists
 */
export async function seedCell<S, C, R, E>(
  place: CellPlace,
  machine: string,
  replicated: ReplicatedState<S, C, R, E>,
  pace: Pace = UNPACED,
): Promise<void> {
  if (!/^[A-Za-z0-9._-]{1,64}$/.test(place.name)) {
    const expected = '1 to 64 letters, digits, `.`, `_` or `-`';
    throw new TenureError('BadOption', `\`name\` of a cell must be ${expected}, but is ${show(place.name)}.`);
  }
  const head = { machine, incarnation: systemRandom.id(), ring: RING };
  const exists = new TenureError(
    'BadOption',
    `Table ${show(place.tableName)} has ${titleOf(place.name)} already. Choose another name or table.`,
  );
  // An interrupted call leaves only snapshots of slot 1.
  if ((await pace.run(() => itemsOf(place))).some(({ slot }) => slot?.N !== '1')) throw exists;
  const snapshots = new DynamoSnapshots(place, RING, () => systemRandom.id());
  for (const unfinished of await pace.run(() => snapshots.retained())) await snapshots.remove(unfinished, pace);
  replicated.slot = 1;
  replicated.gateways.clear();
  for (const session of replicated.sessions.values()) Object.assign(session, { gateway: 0, epoch: session.epoch + 1 });
  async function* parts() {
    yield* replicated.save();
  }
  await snapshots.save({ slot: 1, logBytes: replicated.bytes, at: Date.now() }, parts(), pace, true);
  await pace.run(() => logOf(place, head).put({ slot: 1, by: 'seed', body: TRIMMED }), 1);
  if ((await pace.run(() => headOf(place, head), 1)).incarnation !== head.incarnation) throw exists;
}
