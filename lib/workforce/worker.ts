/** One worker of a pool, from its first lane to the last. */

import { Latch, type Once } from '../base/latch.js';
import { wholeMs } from '../base/option-checks.js';
import type { Membership } from '../cluster/membership.js';
import { Election } from '../election/election.js';
import { electionPlace } from '../lease/key.js';
import { MAX_LEASE_MS } from '../lease/timing.js';
import type { PoolContext } from './context.js';
import { Dealer } from './lanes/assigner.js';
import type { LaneHolder } from './lanes/holder.js';

/** The leader's lease is no longer than this, in ms: without a leader, no lane moves. */
const LEADER_LEASE_MS = 10_000;

/** The election whose leader deals the lanes of a pool. Every worker stands. */
export const dealerOf = (cluster: string, pool: string): string => `work.${cluster}.${pool}`;

/** This process at work in a pool. Made by `Workforce.work` and `Workforce.own`. */
export class Worker implements AsyncDisposable {
  readonly #stop = new Latch();
  readonly #election: Election;
  readonly #working: Promise<unknown>;
  #closing: Promise<void> | undefined;

  /**
   * @internal Made by a workforce alone.
   * @param run what goes on beside, until it is stopped
   */
  constructor(
    private readonly context: PoolContext,
    member: Membership,
    private readonly holder: LaneHolder,
    run: (stop: Once) => Promise<void>,
    ended: () => void,
  ) {
    this.#election = standForDealing(context, member);
    const holding = holder.run(this.#stop);
    void holding.then(() => this.close()).then(ended); // also where this process is a member no more
    this.#working = Promise.all([holding, run(this.#stop)]);
  }

  /** The numbers of the lanes that this process has now, by its own clock. */
  get lanes(): number[] {
    return this.holder.lanes.map(({ number }) => number);
  }

  /**
   * Begins nothing more, and resolves when what is running has ended and its lanes are given back. Idempotent; never rejects.
   *
   * @param options.graceMs what is still running after that is aborted by its `signal`. A task whose handler then throws is handed
   *   back, as if it had not been begun. Default: it is waited for
   * @throws TenureError `BadOption` for `graceMs`: 0 to 900 000
   * @example process.once('SIGTERM', () => worker.close({ graceMs: 20_000 }));
   */
  close({ graceMs }: { graceMs?: number | undefined } = {}): Promise<void> {
    if (graceMs !== undefined) wholeMs('graceMs', graceMs, 0, MAX_LEASE_MS);
    this.#stop.set();
    if (graceMs !== undefined) {
      const cancel = this.context.cluster.clock.after(graceMs, () => this.holder.abandon());
      void this.#working.then(cancel);
    }
    this.#closing ??= Promise.all([this.#working, this.#election.close()]).then(() => {});
    return this.#closing;
  }

  /** The same as {@link close}, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function standForDealing(context: PoolContext, { id }: Membership): Election {
  const { cluster, pool } = context;
  const { tableName, client, timings, emitter, clock, chance, leaseAt, lent } = cluster;
  const dealer = new Dealer(context);
  const name = dealerOf(cluster.name, pool);
  const leaseMs = Math.min(LEADER_LEASE_MS, timings.leaseMs);
  const healthCheck = () => dealer.isWell();
  const election = new Election(
    { name, tableName, client, id, leaseMs, drift: timings.drift, healthCheck },
    lent === undefined ? { clock, chance, store: leaseAt(electionPlace(name)) } : {}, // as the cluster: simulated, or not
  );
  election.on('error', (error) => emitter.emit('error', error));
  void election.run((leadership) => dealer.run(leadership));
  return election;
}
