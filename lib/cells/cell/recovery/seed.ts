/** Creates a cell whose first snapshot is a given state. */
import type { Clock } from '../../../base/clock.js';
import { show, TenureError } from '../../../base/errors.js';
import { systemRandom } from '../../../base/random.js';
import { TRIMMED } from '../../../log/store.js';
import type { Machine, MachineTypes } from '../machine.js';
import { snapshotsOf } from '../snapshot/dynamodb.js';
import type { Batch, SlotBody } from '../state/batch.js';
import type { ReplicatedState } from '../state/replicated-state.js';
import { awaitsRepair, type Head, headOf, isRescue, itemsOf, logOf, RING } from '../storage/dynamodb.js';
import { type Identity, identityOf, writeIdentity } from '../storage/identity.js';
import { type CellPlace, checkName, titleOf } from '../storage/place.js';
import { checkTableKind } from '../storage/table-kind.js';
import { type Pace, UNPACED } from '../writing/pace.js';

/**
 * Does to a state what `tenure cell restore` does to a cell: ends its sessions, and advances its counters by `skip`.
 * @throws TenureError `BadOption` if a counter would overflow
 */
export function restoreState<M extends MachineTypes>(replicated: ReplicatedState<M>, skip: number, clock: Clock): void {
  // Only a member can append `restore`.
  const join: Batch = { gateway: 0, seq: 0, bytes: 0, entries: [{ do: 'join', nonce: systemRandom.id(), leaseMs: 0 }] };
  const restore: Batch = { gateway: replicated.index + 1, seq: 1, bytes: 0, entries: [{ do: 'restore', skip }] };
  const at = Math.floor(clock.now().wall);
  const body: SlotBody = { ...join, at, tookMs: 0, digest: replicated.digest, forwarded: [restore] };
  let isRestored = false;
  replicated.apply({ slot: replicated.slot + 1, by: 'seed', body }, ({ entry, outcome }) => {
    isRestored = entry.do === 'restore' && outcome.ok && outcome.value === true;
  });
  if (!isRestored) throw overflow(skip);
}

/**
 * Advances a state's counters by `skip`. Its sessions, leases and watches go on.
 * @throws TenureError `BadOption` if a counter would overflow
 */
export function skipNumbers(replicated: ReplicatedState, machine: Machine, skip: number): void {
  if (machine.skip?.(replicated.state, skip, true) === false) throw overflow(skip);
  replicated.index += skip;
}

/** Warns if a skip leaves the counters less room than one more default skip needs. */
export function warnOfSkip(maxSkip: number | undefined, skip: number, warn: (message: string) => void): void {
  const left = (maxSkip ?? Number.POSITIVE_INFINITY) - skip;
  if (left >= 1_000_000_000) return;
  const outcome = left < 0 ? 'passes that limit' : `leaves only ${left} before that limit`;
  warn(`Sequence numbers end at 2147483647, and skipping ${skip} ${outcome}. A smaller --skip leaves more.`);
}

const overflow = (skip: number): TenureError =>
  new TenureError(
    'BadOption',
    `Sequence numbers end at 2147483647, so they cannot skip ${skip}. Nothing was written. Choose a smaller --skip.`,
  );

export interface SeedOptions {
  readonly clock: Clock;
  readonly pace?: Pace;
  /** For a state that a gateway has saved: where it comes from, and the size of that log. */
  readonly continues?: Identity['continues'] & Pick<Head, 'ring'>;
}

/**
 * The head item is written last, so no gateway starts on a part of the state, and an interrupted call can be repeated.
 * @param replicated loses its gateways, and its slots are numbered anew
 * @throws TenureError `BadOption` if the cell exists, or the table is unsafe
 */
export async function seedCell<M extends MachineTypes>(
  place: CellPlace,
  machine: string,
  replicated: ReplicatedState<M>,
  { clock, pace = UNPACED, continues }: SeedOptions,
): Promise<void> {
  checkName(place.name);
  const head = { machine, incarnation: systemRandom.id(), ring: continues?.ring ?? RING };
  const exists = new TenureError(
    'BadOption',
    `Table ${show(place.tableName)} has ${titleOf(place.name)} already. Choose another name or table.`,
  );
  const items = await pace.run(() => itemsOf(place));
  // An interrupted call leaves only snapshots of slot 1.
  if (items.some((item) => !isRescue(item) && item.slot?.N !== '1')) throw exists;
  if (continues === undefined) {
    if (items.some(isRescue)) throw awaitsRepair(place);
    await checkTableKind(place);
  }
  const snapshots = snapshotsOf(place, head.ring, clock);
  for (const unfinished of await pace.run(() => snapshots.attempts())) await snapshots.remove(unfinished, pace);
  replicated.slot = 1;
  replicated.gateways.clear();
  for (const session of replicated.sessions.values()) Object.assign(session, { gateway: 0, epoch: session.epoch + 1 });
  async function* parts() {
    yield* replicated.save();
  }
  await snapshots.save({ slot: 1, logBytes: replicated.bytes, at: Math.floor(clock.now().wall) }, parts(), pace, true);
  await pace.run(() => logOf(place, head).put({ slot: 1, by: 'seed', body: TRIMMED }), 1);
  if (continues !== undefined)
    await pace.run(async () => writeIdentity(place, { ...(await identityOf(place, head)), continues }), 1);
  if ((await pace.run(() => headOf(place, head), 1)).incarnation !== head.incarnation) throw exists;
}
