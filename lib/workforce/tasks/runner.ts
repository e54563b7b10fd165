/** Runs tasks: it looks for what is due in its lanes, and begins as many at a time as it may. */

import { sleep } from '../../base/clock.js';
import { Latch, type Once } from '../../base/latch.js';
import { Limiter } from '../../base/limiter.js';
import type { Membership } from '../../cluster/membership.js';
import { asTenureError } from '../../election/request.js';
import type { PoolContext } from '../context.js';
import type { HeldLane } from '../lanes/held-lane.js';
import { LaneHolder } from '../lanes/holder.js';
import { Claim, expiresAt, type Handler, insist } from './claim.js';
import { type Indexed, isDue, readDue } from './store.js';

/** What went wrong with a task is tried again after so many polls: as a rule somebody has to repair it. */
const POLLS_AFTER_FAULT = 60;

/** An open task of a lane that this process has. */
interface Found extends Indexed {
  readonly lane: HeldLane;
}

/** What only one turn attends to at a time: a task, or a whole ordered group. */
const titleOf = ({ due, group }: Indexed): string =>
  group === undefined ? `Task "${readDue(due).key}"` : `Group "${group}"`;

export class TaskRunner {
  readonly holder: LaneHolder;
  readonly #turns: Limiter;
  /**
   * By title, what is attended to, or was a moment ago: the index still shows it. `until` is in monotonic ms, because timers would outlive
   * the worker.
   */
  readonly #busy = new Map<string, { readonly lane: number; readonly until: number }>();
  /** Set when a lane is given to this worker: its tasks have waited long enough. */
  #given = new Latch();

  constructor(
    private readonly context: PoolContext,
    member: Membership,
    private readonly handler: Handler,
    concurrency: number,
  ) {
    this.#turns = new Limiter(concurrency);
    // A worker that cannot read the tasks would only keep its lanes from others.
    const prepare = () => context.tasks.due(0, 0, 1);
    this.holder = new LaneHolder(context, member, () => this.#given.set(), prepare);
  }

  /** Takes tasks until `stop` is set. */
  async run(stop: Once): Promise<void> {
    const { clock, pollMs } = this.context.cluster;
    while (!stop.isSet) {
      this.#given = new Latch();
      const found = await this.#due();
      const lookedAt = clock.now().mono; // after the look, which may itself take longer than a poll
      for (const one of found) {
        // The index may show a task twice: where it was, and where it is.
        if (!this.#busy.has(titleOf(one))) void this.#attend(one, await this.#turns.acquire(1));
        if (clock.now().mono - lookedAt > pollMs) break; // something more urgent may have come
      }
      if (found.length === 0) await sleep(clock, pollMs, stop, this.#given);
    }
  }

  /** What is due in all lanes, by priority and then by time. */
  async #due(): Promise<Found[]> {
    const { tasks, cluster, laneTurns } = this.context;
    const { wall: now, mono } = cluster.clock.now();
    const busyIn = new Map<number, number>();
    for (const [title, { lane, until }] of this.#busy) {
      if (until <= mono) this.#busy.delete(title);
      else busyIn.set(lane, (busyIn.get(lane) ?? 0) + 1);
    }
    const lanes = this.holder.lanes.filter(({ askedBack }) => !askedBack.isSet);
    let lastPriority = 3;
    const found = lanes.map(async (lane): Promise<Found[]> => {
      const least = this.#turns.max + (busyIn.get(lane.number) ?? 0); // so that what is busy hides nothing
      try {
        const due = await laneTurns.run(async () => (lane.askedBack.isSet ? [] : tasks.due(lane.number, now, least)));
        // There may be more of that priority in this lane: what is less urgent waits for the next look.
        if (due.length >= least) lastPriority = Math.min(lastPriority, readDue(due.at(-1)!.due).priority);
        return due.filter((one) => !this.#busy.has(titleOf(one))).map((one) => ({ lane, ...one }));
      } catch (cause) {
        cluster.emitter.emit('error', asTenureError(cause, 'Looking for tasks'));
        return [];
      }
    });
    const all = (await Promise.all(found)).flat();
    return all.filter(({ due }) => readDue(due).priority <= lastPriority).sort((a, b) => (a.due < b.due ? -1 : 1));
  }

  /** @param leave gives its turn back */
  async #attend(found: Found, leave: () => void): Promise<void> {
    const { clock, pollMs, emitter } = this.context.cluster;
    const places = this.#turns.max;
    const { lane, group } = found;
    const title = titleOf(found);
    this.#busy.set(title, { lane: lane.number, until: Number.POSITIVE_INFINITY });
    let polls = 1;
    try {
      for (let { due } = found; ; ) {
        let outcome = await this.#run(lane, due, places === 1);
        if (outcome === 'must be alone') {
          leave();
          leave = await this.#turns.acquire(places);
          outcome = await this.#run(lane, due, true);
        }
        const next = group && (await this.#advance(lane, group));
        if (!next || next === due || !isDue(next, clock.now().wall)) break;
        // A group goes on without the index, which lags. It gives way to other work after each task.
        if (outcome === 'ran' && this.#turns.hasWaiters) {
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

  /** Moves a group past all that has ended. @returns the `due` of its next task, if there is one for this worker */
  async #advance(lane: HeldLane, group: string): Promise<string | undefined> {
    const { groups, cluster } = this.context;
    const step = () => groups.advance(group, expiresAt(cluster.clock.now().wall));
    for (;;) {
      const next = await lane.work(() => insist(this.context, lane, step));
      if (next !== 'again') return next?.due;
    }
  }

  /** Undefined if it was not claimed. */
  #run(lane: HeldLane, due: string, isAlone: boolean): Promise<'ran' | 'must be alone' | undefined> {
    return lane.work(async () => {
      const claim = await Claim.take(this.context, lane, { worker: this.holder.name, due, isAlone });
      if (!(claim instanceof Claim)) return claim;
      await claim.run(this.handler);
      return 'ran';
    });
  }
}
