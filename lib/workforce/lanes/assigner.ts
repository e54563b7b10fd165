/**
 * The leader of a pool: it deals the lanes. It holds nothing that another could not read from the table, but for how long it has
 * seen what it has to wait for. Without a leader the workers go on, and no lane moves.
 */

import { sleep } from '../../base/clock.js';
import { isTenureError, type TenureError } from '../../base/errors.js';
import { superseded } from '../../cluster/changes.js';
import { isDoubted } from '../../cluster/context.js';
import { isLive } from '../../cluster/member.js';
import { Sightings } from '../../cluster/sightings.js';
import { asTenureError } from '../../election/request.js';
import type { Leadership } from '../../election/term/leadership.js';
import { Waits } from '../../lease/observed-age.js';
import type { PoolContext } from '../context.js';
import { deal } from './assign.js';
import { isFree } from './free-lane.js';
import { incarnationOf, type Lane, STOPPED } from './plan.js';

/** All workers read the same item. More than these would bring its partition to its limit by reading it five times as often. */
const MOST_QUICK_READERS = 50;

export class Dealer {
  /** When a round was last finished: monotonic ms. */
  #finishedAt = 0;
  /** What is wrong with the words of workers, and was reported: it stays so until somebody repairs it. */
  readonly #reported = new Set<string>();

  constructor(private readonly context: PoolContext) {}

  /**
   * False once no round was finished for a whole lease, whatever the heartbeats do: a leader that deals nothing is worse than none.
   * It is the health check of its election.
   */
  isWell(): boolean {
    const { clock, timings } = this.context.cluster;
    return clock.now().mono - this.#finishedAt < timings.leaseMs;
  }

  /** Deals until the leadership ends. */
  async run(leadership: Leadership): Promise<void> {
    const { clock, pollMs, emitter, timings } = this.context.cluster;
    const waits = new Waits(timings.drift);
    const sightings = new Sightings(timings.drift);
    this.#finishedAt = clock.now().mono;
    while (!leadership.signal.aborted) {
      try {
        await this.#round(leadership, waits, sightings);
        this.#finishedAt = clock.now().mono;
      } catch (cause) {
        if (isTenureError(cause, 'LeadershipLost')) return;
        emitter.emit('error', asTenureError(cause, 'Dealing lanes'));
      }
      await sleep(clock, sightings.pauseMs(clock.now(), pollMs), leadership.signal);
    }
  }

  async #round(leadership: Leadership, waits: Waits, sightings: Sightings): Promise<void> {
    const { plans, cluster } = this.context;
    // The members are read last: a worker that has a lane, or has asked for one, was registered before.
    const { plan, words, malformed } = await plans.look();
    const { entries, malformed: unreadable } = await cluster.store.list();
    const now = cluster.clock.now();
    const waited = waits.look(now);
    sightings.look(entries, now);
    const replaced = new Set(superseded(entries));
    for (const error of malformed) this.#report(error);
    if (plan === undefined) return;
    const members = new Map(entries.map((entry) => [entry.incarnation, entry]));
    const leaseOf = (worker: string) =>
      members.get(incarnationOf(worker))?.record ?? (unreadable.length > 0 ? 'unknown' : 'gone');
    const isLaneFree = (lane: Lane, number: number) => {
      const owner = lane.owner!;
      return isFree(lane, number, { word: words.get(owner), lease: leaseOf(owner) }, plan.leaseMs, waited);
    };
    const isLeaving = (worker: string) => words.get(worker)?.followed === STOPPED;
    const isReady = (worker: string) => {
      const entry = members.get(incarnationOf(worker));
      if (isLeaving(worker) || entry === undefined || !isLive(entry) || entry.member.status !== 'up') return false;
      // The registrar may keep these for a while, with its brake for many leases. Their lanes are asked back, as any others.
      return !sightings.isStill(entry, now) && !replaced.has(entry);
    };
    const ready = [...words.keys()].filter(isReady);
    const isSuspected = (worker: string) => isDoubted(cluster, incarnationOf(worker));
    const lanes = deal(plan.lanes, plan.rev + 1, ready, isLaneFree, isSuspected, isLeaving);
    // Two polls ahead: one may pass until this is written, and one until a worker reads it.
    const isExpiring = ({ owner }: Lane) =>
      owner !== undefined && sightings.isExpiring(incarnationOf(owner), now, 2 * cluster.pollMs);
    const next = { term: leadership.term, lanes: lanes ?? plan.lanes };
    const expiring = words.size <= MOST_QUICK_READERS && next.lanes.some(isExpiring);
    leadership.assertHeld();
    if (lanes !== undefined || expiring !== plan.expiring) await plans.replace(plan, { ...next, expiring });
    const gone = [...words.keys()].filter((worker) => leaseOf(worker) === 'gone');
    await Promise.all(gone.map((worker) => plans.forget(worker)));
  }

  #report(error: TenureError): void {
    if (this.#reported.has(error.message)) return;
    this.#reported.add(error.message);
    this.context.cluster.emitter.emit('error', error);
  }
}
