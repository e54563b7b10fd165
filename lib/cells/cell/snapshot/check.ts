/**
 * Keeps a wrong state out of the table. A gateway saves its own state only if another gateway has confirmed its digest, or
 * if it equals the state that the table leads to. The digest covers only results, so the latter is checked regularly.
 */
import { createHash } from 'node:crypto';
import { type Clock, sleep } from '../../../base/clock.js';
import type { StateHash, Verdict } from '../context.js';
import type { MachineTypes } from '../machine.js';
import { unlessDamaged } from '../recovery/recovery.js';
import type { GatewayMember } from '../state/replicated-state.js';
import type { Pace } from '../writing/pace.js';
import { inTimeSlices, loadRetained, replay, type Stored } from './load.js';
import type { Checks, SnapshotPointer } from './store.js';

/** A check takes several times the CPU of a snapshot, and holds the state twice. */
export const CHECK_EVERY = 16;

/** An idle gateway writes three heartbeats in a lease, and two of them confirm. */
const CONFIRM_LEASES = 1.5;
const LOOKS_PER_LEASE = 30;

/** The checks of a snapshot that replaces this one without a check of its own. */
export const uncheckedAfter = ({
  slot = 0,
  unchecked = 0,
  checkedSlot = slot,
}: Partial<SnapshotPointer> = {}): Checks => ({
  unchecked: unchecked + 1,
  checkedSlot,
});

/** The first snapshot is checked, so that there always is one that has passed. */
export const isCheckDue = (current: SnapshotPointer | undefined): boolean =>
  current === undefined || (current.unchecked ?? 0) + 1 >= CHECK_EVERY;

/**
 * Waits until another member has confirmed the digest of the present state, unless there is none. A member stops at a slot whose
 * digest is not its own, and sends a batch only after it has applied the slot with its last one. So two more batches confirm.
 * @param members the live members of the state
 * @param mustGiveUp whether the snapshot cannot wait any longer
 */
export async function isConfirmed(
  members: ReadonlyMap<number, GatewayMember>,
  own: number,
  { clock, leaseMs }: { readonly clock: Clock; readonly leaseMs: number },
  mustGiveUp: () => boolean,
): Promise<boolean> {
  const others = new Map([...members].flatMap(([id, { accepted }]) => (id === own ? [] : [[id, accepted] as const])));
  if (others.size === 0) return true;
  for (const until = clock.now().mono + CONFIRM_LEASES * leaseMs; clock.now().mono < until && !mustGiveUp();) {
    await sleep(clock, leaseMs / LOOKS_PER_LEASE);
    if ([...others].some(([id, before]) => (members.get(id)?.accepted ?? 0) >= before + 2)) return true;
  }
  return false;
}

/** The order of an object's fields is left out, because loading a snapshot drops undefined fields, which can change it. */
export async function hashOfParts(parts: AsyncIterable<unknown>): Promise<string> {
  const hash = createHash('sha256');
  for await (const part of parts) hash.update(JSON.stringify(part, withSortedFields));
  return hash.digest('base64url');
}

function withSortedFields(_: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Builds the state from the current snapshot and the log, and compares it with a gateway's. If they differ, it saves its own, so
 * that the ring has room even if the gateway goes wrong again.
 */
export async function checkState<M extends MachineTypes>(
  context: Stored<M>,
  { end, hash }: StateHash,
  pace: Pace,
): Promise<Verdict> {
  const current = await pace.run(() => context.snapshots.pointer());
  const replicated = await loadRetained(context, current, pace);
  await replay(context, replicated, pace, end);
  if (replicated.slot !== end) return 'unreachable';
  const parts = () => inTimeSlices(replicated.save(), context.clock, pace);
  if ((await hashOfParts(parts())) === hash) return 'same';
  // The earlier snapshot may be the one that is wrong, so this one has not passed.
  await unlessDamaged(() =>
    context.snapshots.save({ ...replicated.position, ...uncheckedAfter(current) }, parts(), pace),
  );
  return 'different';
}
