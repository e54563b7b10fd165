/**
 * The registration of a process: a campaign for a place of its own, by the same candidate that stands for an office. Heartbeats, lost
 * answers, the deadline by its own clock and the resignation are those of a leader.
 */

import { sleep } from '../base/clock.js';
import { isTenureError } from '../base/errors.js';
import { Latch, type Once } from '../base/latch.js';
import { Candidate } from '../election/campaign/candidate.js';
import { contextOf } from '../election/context.js';
import type { Leadership } from '../election/term/leadership.js';
import { memberPlace } from '../lease/key.js';
import { sameVersion } from '../lease/record.js';
import { type ClusterContext, registrarOf } from './context.js';
import { type Entry, isLive, type MemberDetails } from './member.js';
import { Sightings } from './sightings.js';

/** A registration that the table has confirmed twice: created, and renewed. */
export interface Registered {
  readonly leadership: Leadership;
  readonly incarnation: string;
  /** Why it has ended; undefined as long as it has not. */
  readonly over: () => string | undefined;
}

/** Registers one process, each time as a new incarnation. */
export class Registration {
  /** All incarnations that were tried: an item under one of them is this process's own. */
  readonly #own = new Set<string>();

  /** @param details what the member says of itself: each incarnation begins with it */
  constructor(
    private readonly context: ClusterContext,
    readonly id: string,
    public details: MemberDetails,
  ) {}

  /**
   * One incarnation is tried for a lease at most, then another: what was sent for the first may still land, but it is never renewed,
   * and so it never counts as a member.
   *
   * @returns undefined if `stop` was set first
   * @throws TenureError a permanent failure
   */
  async register(stop: Once): Promise<Registered | undefined> {
    while (!stop.isSet) {
      const registered = await this.#tryOnce(stop);
      if (registered !== undefined) return registered;
    }
    return undefined;
  }

  /**
   * Whether another process lives under this id. An item alone does not say so: it may be that of the dead process before this one.
   * So it is watched until it shows a heartbeat, or for its whole lease. False if `stop` was set first.
   */
  async isTaken(stop: Once): Promise<boolean> {
    const { store, clock, timings, pollMs } = this.context;
    const sightings = new Sightings(timings.drift);
    for (let before: readonly Entry[] = []; !stop.isSet; await sleep(clock, pollMs, stop)) {
      const { entries } = await store.list(this.id);
      const now = clock.now();
      const others = entries.filter((entry) => isLive(entry) && !this.#own.has(entry.incarnation));
      const hasBeaten = ({ incarnation, record }: Entry) =>
        before.some((seen) => seen.incarnation === incarnation && !sameVersion(seen.record, record));
      if (others.some(hasBeaten)) return true;
      sightings.look(others, now);
      if (others.every((entry) => sightings.isStill(entry, now))) break;
      before = others;
    }
    return false;
  }

  async #tryOnce(stop: Once): Promise<Registered | undefined> {
    const { name, tableName, timings, clock, chance, leaseAt, lent, emitter } = this.context;
    const value = this.details;
    const incarnation = chance.attempt();
    this.#own.add(incarnation);
    const place = memberPlace(name, this.id, incarnation);
    const options = { name: registrarOf(name), tableName, id: this.id, ...timings, value };
    const base = contextOf(options, { store: leaseAt(place), clock, chance });
    const candidate = new Candidate({ ...base, place, gate: lent?.gate ?? base.gate }, undefined);
    base.emitter.on('error', (error) => emitter.emit('error', error));
    const enough = new Latch();
    const cancel = clock.after(timings.leaseMs, () => enough.set());
    // An incarnation is never acquired a second time: one that was registered and has ended is over.
    base.emitter.on('office', ({ term, holder }) => term > 0 && holder === undefined && enough.set());
    const led = await candidate.elect({ stop, keepTrying: false }, enough).finally(cancel);
    if (led === undefined) return undefined;
    const { leadership, term } = led;
    try {
      await leadership.proclaim(value); // the first heartbeat: until then it does not count as a member
      return { leadership, incarnation, over: () => term.over };
    } catch (error) {
      if (isTenureError(error, 'LeadershipLost')) return undefined;
      await leadership.resign();
      throw error;
    }
  }
}
