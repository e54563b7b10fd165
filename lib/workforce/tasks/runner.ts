/** Polls a worker's lanes for due tasks and runs them, up to its concurrency. */

import { sleep } from '../../base/clock.js';
import { Latch, type ReadonlyLatch } from '../../base/latch.js';
import { Limiter } from '../../base/limiter.js';
import type { Membership } from '../../cluster/membership.js';
import { asTenureError } from '../../election/request.js';
import type { PoolContext } from '../context.js';
import type { HeldLane } from '../lanes/held-lane.js';
import { LaneHolder } from '../lanes/holder.js';
import { expiresAt, type Handler, retryWhileOwned, TaskClaim } from './claim.js';
import { type IndexEntry, isDue, readDue } from './store.js';

/** For how many polls a task is skipped after an unexpected error, which usually needs an operator. */
const POLLS_AFTER_FAULT = 60;

/** A due task in one of this worker's lanes. */
interface DueTask extends IndexEntry {
  readonly lane: HeldLane;
}

/** Names the unit that is processed serially: a task, or a whole ordered group. */
const titleOf = ({ due, group }: IndexEntry): string =>
  group === undefined ? `Task "${readDue(due).key}"` : `Group "${group}"`;

export class TaskRunner {
  readonly holder: LaneHolder;
  readonly #slots: Limiter;
  /**
   * Tasks and groups in progress, or finished so recently that the index still shows them, by title. Entries expire at
   * the monotonic time `until`, because timers would outlive the worker.
   */
  readonly #busy = new Map<string, { readonly lane: number; readonly until: number }>();
  /** Set when a lane is assigned, so that its tasks start without waiting for the next poll. */
  #laneAssigned = new Latch();

  constructor(
    private readonly context: PoolContext,
    member: Membership,
    private readonly handler: Handler,
    concurrency: number,
  ) {
    this.#slots = new Limiter(concurrency);
    // A worker that cannot read tasks must not get lanes, which it would only keep from others.
    const prepare = () => context.tasks.due(0, 0, 1);
    this.holder = new LaneHolder(context, member, () => this.#laneAssigned.set(), prepare);
  }

  /** Runs tasks until `stop` is set. */
  async run(stop: ReadonlyLatch): Promise<void> {
    const { clock, pollMs } = this.context.cluster;
    while (!stop.isSet) {
      this.#laneAssigned = new Latch();
      const found = await this.#due();
      const polledAt = clock.now().mono; // after the query, which may take longer than a poll
      for (const one of found) {
        // The index may show a task twice, at its old and its new position.
        if (!this.#busy.has(titleOf(one))) void this.#process(one, await this.#slots.acquire(1));
        if (clock.now().mono - polledAt > pollMs) break; // more urgent tasks may have arrived
      }
      if (found.length === 0) await sleep(clock, pollMs, stop, this.#laneAssigned);
    }
  }

  /** The due tasks of all lanes, by priority and then by time. */
  async #due(): Promise<DueTask[]> {
    const { tasks, cluster, laneTurns } = this.context;
    const { wall: now, mono } = cluster.clock.now();
    const busyIn = new Map<number, number>();
    for (const [title, { lane, until }] of this.#busy) {
      if (until <= mono) this.#busy.delete(title);
      else busyIn.set(lane, (busyIn.get(lane) ?? 0) + 1);
    }
    const lanes = this.holder.lanes.filter(({ revoked }) => !revoked.isSet);
    let lastPriority = 3;
    const found = lanes.map(async (lane): Promise<DueTask[]> => {
      const wanted = this.#slots.places + (busyIn.get(lane.number) ?? 0); // so that running tasks hide no others
      try {
        const due = await laneTurns.run(async () => (lane.revoked.isSet ? [] : tasks.due(lane.number, now, wanted)));
        // This lane may have more tasks of that priority, so less urgent ones wait for the next poll.
        if (due.length >= wanted) lastPriority = Math.min(lastPriority, readDue(due.at(-1)!.due).priority);
        return due.filter((one) => !this.#busy.has(titleOf(one))).map((one) => ({ lane, ...one }));
      } catch (cause) {
        cluster.emitter.emit('error', asTenureError(cause, 'Polling for tasks'));
        return [];
      }
    });
    const all = (await Promise.all(found)).flat();
    return all.filter(({ due }) => readDue(due).priority <= lastPriority).sort((a, b) => (a.due < b.due ? -1 : 1));
  }

  /**
   * Runs a task, or the successive tasks of a group.
   * @param leave releases its concurrency slot
   */
  async #process(found: DueTask, leave: () => void): Promise<void> {
    const { clock, pollMs, emitter } = this.context.cluster;
    const allSlots = this.#slots.places;
    const { lane, group } = found;
    const title = titleOf(found);
    this.#busy.set(title, { lane: lane.number, until: Number.POSITIVE_INFINITY });
    let polls = 1;
    try {
      for (let { due } = found; ; ) {
        let outcome = await this.#run(lane, due, allSlots === 1);
        if (outcome === 'needs isolation') {
          leave();
          leave = await this.#slots.acquire(allSlots);
          outcome = await this.#run(lane, due, true);
        }
        const next = group && (await this.#advance(lane, group));
        if (!next || next === due || !isDue(next, clock.now().wall)) break;
        // A group continues without the lagging index, but yields to waiting work after each task.
        if (outcome === 'ran' && this.#slots.isWanted) {
          polls = 0;
          break;
        }
        due = next;
      }
    } catch (cause) {
      emitter.emit('error', asTenureError(cause, title));
      polls = POLLS_AFTER_FAULT;
    } finally {
      leave();
      this.#busy.set(title, { lane: lane.number, until: clock.now().mono + polls * pollMs });
    }
  }

  /** Advances a group past its ended tasks. Returns the `due` of its next task, if this worker may run one. */
  async #advance(lane: HeldLane, group: string): Promise<string | undefined> {
    const { groups, cluster } = this.context;
    const step = () => groups.advance(group, expiresAt(cluster.clock.now().wall));
    for (;;) {
      const next = await lane.work(() => retryWhileOwned(this.context, lane, step));
      if (next !== 'again') return next?.due;
    }
  }

  /** Claims and runs a task. Undefined if it could not be claimed. */
  #run(lane: HeldLane, due: string, isAlone: boolean): Promise<'ran' | 'needs isolation' | undefined> {
    return lane.work(async () => {
      const claim = await TaskClaim.take(this.context, lane, { worker: this.holder.name, due, isAlone });
      if (!(claim instanceof TaskClaim)) return claim;
      await claim.run(this.handler);
      return 'ran';
    });
  }
}
