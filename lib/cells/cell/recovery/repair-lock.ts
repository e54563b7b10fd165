/**
 * Lets one command at a time replace a cell's items. The lock's item also keeps a note for the command that takes over from
 * one that was interrupted.
 */
import { type Clock, type Instant, sleep } from '../../../base/clock.js';
import { TenureError } from '../../../base/errors.js';
import { tryParseJson } from '../../../base/json-text.js';
import { Latch } from '../../../base/latch.js';
import { systemRandom } from '../../../base/random.js';
import { sendUpdate } from '../../../dynamo/conditional-update.js';
import { absent, either, is } from '../../../dynamo/expression.js';
import type { Item } from '../../../dynamo/item.js';
import { elapsedForHolder } from '../../../lease/timing.js';
import { type CellPlace, deleteItem, keyIn, sent, titleOf } from '../storage/place.js';
import type { Pace } from '../writing/pace.js';
import type { Continuation } from './plan.js';

export const LOCK_KEY = 'repairing';

const RENEW_EVERY_MS = 1_000;
/** A request is sent only this soon after a renewal. With its deadline, that is less than the wait for a takeover. */
const HOLD_MS = 3_000;
const TAKE_OVER_MS = 10_000;

type Conditions = Parameters<typeof sendUpdate>[3]['when'];

export class RepairLock {
  /** Sends requests only while the lock is held. */
  readonly pace: Pace;
  readonly #owner = systemRandom.id();
  #renewedAt: Instant | undefined;
  /** The last note of this holder, or of an earlier one that did not finish. */
  note: Continuation | undefined;

  constructor(
    private readonly place: CellPlace,
    private readonly clock: Clock,
    private readonly unlocked: Pace,
  ) {
    const run: Pace['run'] = (request, units) => unlocked.run(() => this.#check().then(request), units);
    this.pace = { stepUnits: unlocked.stepUnits, run };
  }

  async writeNote(note: Continuation): Promise<void> {
    this.note = note;
    await this.unlocked.run(() => this.#renew({ repairNote: JSON.stringify(note) }), 1);
  }

  /** If `work` fails and there is a note, the item stays. */
  async hold<T>(onWait: () => void, work: () => Promise<T>): Promise<T> {
    await this.#acquire(onWait);
    const done = new Latch();
    const renewing = this.#keepRenewing(done);
    let isFinished = false;
    try {
      const result = await work();
      isFinished = true;
      return result;
    } finally {
      done.set();
      await renewing;
      const release = () => this.pace.run(() => deleteItem(this.place, keyIn(this.place, LOCK_KEY)), 1);
      if (isFinished || this.note === undefined) await release().catch(() => {}); // or else it expires
    }
  }

  async #acquire(onWait: () => void): Promise<void> {
    let seen: { by: string; at: number; since: number } | undefined;
    for (;;) {
      const isExpired = seen !== undefined && this.clock.now().mono - seen.since > TAKE_OVER_MS;
      const when = isExpired ? [is('by', seen!.by), is('at', seen!.at)] : [either(absent('pk'), is('by', this.#owner))];
      const item = await this.unlocked.run(() => this.#write(when), 1);
      const [by, at] = [item?.by?.S ?? '', Number(item?.at?.N)];
      if (by === this.#owner) {
        this.note = tryParseJson(item!.repairNote?.S ?? '') as Continuation | undefined;
        return;
      }
      if (seen === undefined) onWait();
      if (seen?.by !== by || seen.at !== at) seen = { by, at, since: this.clock.now().mono };
      await sleep(this.clock, RENEW_EVERY_MS);
    }
  }

  async #keepRenewing(done: Latch): Promise<void> {
    for (;;) {
      await sleep(this.clock, RENEW_EVERY_MS, done);
      if (done.isSet) return;
      await this.#renew().catch(() => {}); // the next request reports it
    }
  }

  async #check(): Promise<void> {
    while (this.#renewedAt === undefined || elapsedForHolder(this.#renewedAt, this.clock.now()) > HOLD_MS)
      await this.#renew();
  }

  async #renew(values: { repairNote?: string } = {}): Promise<void> {
    if ((await this.#write([is('by', this.#owner)], values))?.by?.S === this.#owner) return;
    const message = `Another command has taken over the repair of ${titleOf(this.place.name)}. Run this one again when that has ended.`;
    throw new TenureError('MembershipLost', message);
  }

  async #write(when: Conditions, values: { repairNote?: string } = {}): Promise<Item | undefined> {
    const { place } = this;
    const sentAt = this.clock.now();
    const write = { when, set: { by: this.#owner, at: Math.floor(sentAt.wall), ...values }, remove: [] };
    const { item } = await sent(place, () => sendUpdate(place.client, place.tableName, keyIn(place, LOCK_KEY), write));
    if (item?.by?.S === this.#owner) this.#renewedAt = sentAt;
    return item;
  }
}
