/**
 * The registrar: the leader of an election that any member may stand for. It expires the silent, and keeps the log of joins
 * and leaves. It holds nothing that another could not read from the table: a new one goes on at the next slot, and the slot's own
 * condition keeps the order, even against a registrar that does not know yet that it leads no more.
 */

import { sleep } from '../base/clock.js';
import { isTenureError, isUnreadable, TenureError } from '../base/errors.js';
import { anySet, Latch } from '../base/latch.js';
import { Election } from '../election/election.js';
import { asTenureError } from '../election/request.js';
import type { Leadership } from '../election/term/leadership.js';
import { findNewest } from '../log/ring.js';
import type { Slot } from '../log/store.js';
import { type Change, changesIn, difference, superseded } from './changes.js';
import { type ClusterContext, registrarOf } from './context.js';
import { Expiry } from './expiry.js';
import type { Member } from './member.js';

/** The registrar's lease is no longer than this, in ms: while there is no registrar, watchers hear of no change. */
const REGISTRAR_LEASE_MS = 10_000;

/** The election whose leader is the registrar, for the candidate of this id. */
export function registrarElection(context: ClusterContext, id: string): Election {
  const { name, tableName, client, timings, emitter, ofElection } = context;
  const leaseMs = Math.min(REGISTRAR_LEASE_MS, timings.leaseMs);
  const options = { name: registrarOf(name), tableName, client, id, leaseMs, drift: timings.drift };
  const election = new Election(options, ofElection);
  election.on('error', (error) => emitter.emit('error', error));
  return election;
}

/** One term of the registrar. */
export class Registrar {
  /** The last slot, once all that it says is noted on the members' items; undefined while that is not known. */
  #noted: number | undefined;
  /** Members that the log has, but that have no item any more, by incarnation. */
  readonly #orphans = new Map<string, Member>();
  readonly #expiry: Expiry;
  /** When items that cannot be read were last reported: monotonic ms. */
  readonly #reportedAt = { log: Number.NEGATIVE_INFINITY, members: Number.NEGATIVE_INFINITY };

  constructor(
    private readonly context: ClusterContext,
    private readonly leadership: Leadership,
  ) {
    this.#expiry = new Expiry(context);
  }

  /**
   * Keeps the cluster until the leadership ends. It also ends when no round was finished for a whole lease, whatever its heartbeats
   * do: a registrar that leads and does nothing would be worse than none.
   */
  async run(): Promise<void> {
    const { clock, timings, emitter, name } = this.context;
    const stuck = new Latch();
    const alarm = () => clock.after(timings.leaseMs, () => stuck.set());
    let cancel = alarm();
    const finished = () => {
      cancel();
      cancel = alarm();
    };
    await Promise.race([this.#rounds(stuck, finished), anySet(stuck, this.leadership.signal)]);
    cancel();
    this.#expiry.end();
    if (!stuck.isSet) return;
    const message = `The registrar of cluster "${name}" has finished no round for ${timings.leaseMs} ms, and resigns.`;
    emitter.emit('error', new TenureError('RequestFailed', message));
  }

  async #rounds(stuck: Latch, finished: () => void): Promise<void> {
    const { clock, emitter } = this.context;
    const { signal } = this.leadership;
    while (!signal.aborted && !stuck.isSet) {
      let isDone = true;
      try {
        isDone = await this.#round();
        finished();
      } catch (cause) {
        if (signal.aborted || isTenureError(cause, 'LeadershipLost')) return;
        emitter.emit('error', asTenureError(cause, 'A round of the registrar'));
      }
      if (isDone) await sleep(clock, this.#expiry.pauseMs(), signal, stuck);
    }
  }

  /** One step forward. True if the next one can wait. */
  async #round(): Promise<boolean> {
    const { store, clock, leaseAt } = this.context;
    this.leadership.assertHeld();
    // Before the members are read: what their items show of the log is complete then.
    const isReadable = await this.#onLog(() => this.#catchUp());
    const { entries, malformed } = await store.list();
    const now = clock.now();
    this.#expiry.look(entries, now);
    this.#report('members', malformed);
    this.leadership.assertHeld();
    const at = Math.round(now.wall);
    const ended = [
      ...superseded(entries).map(({ place, record }) => leaseAt(place).revoke({ seen: record, dead: false, at })),
      ...this.#expiry.due(entries, now).map(({ place, record }) => leaseAt(place).expire({ seen: record, at })),
    ];
    const replies = await Promise.all(ended);
    // A refusal shows that a member lives after all; it is looked at again with the next round.
    if (replies.length > 0) return !replies.every(({ applied }) => applied);
    if (!isReadable) return true;
    const changes = difference(entries, this.#orphans.values());
    if (changes.length > 0) return !(await this.#onLog(() => this.#append(changes)));
    // All is in the log. An item stays for a lease after its end, so that what was sent in its name has landed by then.
    const gone = entries.filter((entry) => entry.record.holder === undefined && this.#expiry.isStill(entry, now));
    await Promise.all(gone.map((entry) => store.remove(entry)));
    return true;
  }

  /** False if a slot cannot be read: the log has to wait until it is repaired, and all else goes on. */
  async #onLog(step: () => Promise<void>): Promise<boolean> {
    try {
      await step();
      return true;
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      this.#report('log', [error]);
      return false;
    }
  }

  /** Notes what is new in the log. A slot that another registrar had sent may land at any time, however late. */
  async #catchUp(): Promise<void> {
    const { log } = this.context;
    if (this.#noted !== undefined) {
      const next = await log.read(this.#noted + 1, { eventual: true });
      if (next?.slot === this.#noted + 1) await this.#note(next);
      return;
    }
    // What the last slot says may not be noted yet: its writer may have died in between.
    const newest = await findNewest(log.ring, async (place) => (await log.read(place + 1))?.slot);
    const slot = newest === 0 ? undefined : await log.read(newest);
    if (slot === undefined) this.#noted = 0;
    else await this.#note(slot);
  }

  /** Whichever registrar has written that slot, what stands there counts. It is noted before anything else is appended. */
  async #append(changes: readonly Change[]): Promise<void> {
    const { log, chance } = this.context;
    const slot = this.#noted! + 1;
    this.#noted = undefined; // where the answer is lost, the end of the log is looked for again
    const { found } = await log.put({ slot, by: chance.attempt(), body: { changes } });
    if (found?.slot === slot) await this.#note(found);
  }

  async #note(slot: Slot): Promise<void> {
    const { store, name } = this.context;
    await Promise.all(
      changesIn(name, slot).map(async (change) => {
        const { what, member } = change;
        const isThere = await store.note(slot.slot, change);
        if (what === 'left') this.#orphans.delete(member.incarnation);
        else if (!isThere) this.#orphans.set(member.incarnation, member);
      }),
    );
    this.#noted = slot.slot;
  }

  /** What cannot be read stays so until somebody repairs it: it is reported once in a lease. */
  #report(what: 'log' | 'members', faults: readonly TenureError[]): void {
    const { clock, emitter, timings } = this.context;
    const { mono } = clock.now();
    if (faults.length === 0 || mono - this.#reportedAt[what] < timings.leaseMs) return;
    this.#reportedAt[what] = mono;
    for (const fault of faults) emitter.emit('error', fault);
  }
}
