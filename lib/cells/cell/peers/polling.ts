/**
 * Decides when a gateway may poll the log slowly. While one writer puts every member's batches, it sends its followers the
 * slots, and its own puts find any that it has missed. No safety depends on this: the lease bounds how stale a gateway is.
 *
 * A gateway otherwise polls every 250 ms. Gateways need up to 1.8 s to notice a member that writes directly, so the
 * commands of `tenure cell` wait for that before they write.
 */
import { type Clock, sleep } from '../../../base/clock.js';
import type { SlotBody } from '../state/batch.js';
import type { ReplicatedState } from '../state/replicated-state.js';

/**
 * A gateway looks at the end of the log at least this often. That is less than the silence after which the table guard holds
 * requests back, and well within the time for which an answer shows that the table can be reached.
 */
const LOOK_MS = 1_800;
const LOOK_LEASES = 0.6;
/** A writer whose heartbeats look there often enough polls only to learn whether it can read. */
const WRITER_LEASES = 2;
/** A heartbeat that is not seen within this share of its lease is late. Polls resume before the failure detector counts that. */
const LATE_LEASES = 0.4;
const CHECK_MS = 50;

type Members = Pick<ReplicatedState, 'slot' | 'gateways'>;

export class Polling {
  /** Which gateway put each member's last batch, and when this one saw it. */
  readonly #seen = new Map<number, { readonly by: number; readonly at: number }>();

  constructor(
    private readonly clock: Clock,
    private readonly leaseMs: number,
    private readonly replicated: Members,
  ) {}

  onSlot(body: SlotBody<unknown>): void {
    const { gateways } = this.replicated;
    const seen = { by: body.gateway, at: this.clock.now().mono };
    for (const { gateway } of [body, ...(body.forwarded ?? [])]) this.#seen.set(gateway, seen);
    if (this.#seen.size <= gateways.size) return;
    for (const id of this.#seen.keys()) if (!gateways.has(id)) this.#seen.delete(id);
  }

  /**
   * For how long after a read this gateway needs no poll, as far as it knows now.
   * @param writer the gateway to which it forwards, or else itself
   */
  pauseMs(me: number, writer: number): number {
    const now = this.clock.now().mono;
    for (const [id, { leaseMs }] of this.replicated.gateways) {
      const seen = this.#seen.get(id);
      if (seen?.by !== writer || now - seen.at > LATE_LEASES * leaseMs) return 0;
    }
    if (writer === me && this.leaseMs / 3 <= LOOK_MS) return WRITER_LEASES * this.leaseMs;
    return Math.min(LOOK_MS, LOOK_LEASES * this.leaseMs);
  }
}

/**
 * Waits until the members have seen that this one has joined, and so poll quickly. A command that may not reach them calls it
 * before it writes, so that their clients hear of its first writes as soon as of later ones.
 */
export async function untilNoticed(
  member: { readonly gateway: number; readonly replicated: Members },
  clock: Clock,
): Promise<void> {
  const joined = member.replicated.slot;
  const isNoticed = () =>
    [...member.replicated.gateways].every(([id, { slot }]) => id === member.gateway || slot > joined);
  const until = clock.now().mono + LOOK_MS;
  while (!isNoticed() && clock.now().mono < until) await sleep(clock, CHECK_MS);
}
