/** Permits are exclusive leases. A mutex has one, and a semaphore several. */

import { TenureError } from '../base/errors.js';
import { Latch } from '../base/latch.js';
import { randomOf } from '../base/random.js';
import { Candidate } from '../election/campaign/candidate.js';
import { tryTimeoutMs } from '../election/campaign/try-run.js';
import { type Context, contextOf } from '../election/context.js';
import { readNow } from '../election/request.js';
import { isFree } from '../election/takeover-plan.js';
import type { Leadership } from '../election/term/leadership.js';
import { electionKeys, type LeaseKeys } from '../lease/key.js';
import { type LeaseRecord, versionKey } from '../lease/record.js';
import type { RecipeContext } from './context.js';
import { canExpire, ExpiringLeaseStore, mayHaveExpired } from './expiry.js';
import { pollUntil, type Waiter } from './waiting.js';

/** One permit. Taking it is winning an election, with the same candidate, writes and clocks. */
export class Permit {
  readonly #context: Context;

  /** @param place the key of its lease. Default: the election's, where operators' tools find it */
  constructor(
    context: RecipeContext,
    readonly election: string,
    readonly place: LeaseKeys = electionKeys(election),
  ) {
    const { tableName, id, timings, clock, gate: limiter, onError, tableTime } = context;
    const chance = randomOf(context.chance);
    const store = new ExpiringLeaseStore(context, place);
    const base = contextOf({ name: election, tableName, id, ...timings }, { store, clock, chance });
    // Both the holder's write and the next read find a deleted item.
    let reportedTerm: number | undefined;
    base.emitter.on('error', (error) => {
      if (error.code !== 'RecordVanished') return onError(error);
      const { was, term = was?.term } = error.details as { was?: LeaseRecord; term?: number };
      if (term === reportedTerm || (was !== undefined && mayHaveExpired(was, tableTime()))) return;
      reportedTerm = term;
      onError(canExpire(term!) ? deletedError(place, term!) : error);
    });
    this.#context = { ...base, place, limiter, termFloor: tableTime };
  }

  /** Reads its lease with strong consistency; undefined if it was never taken. */
  read(): Promise<LeaseRecord | undefined> {
    return readNow(this.#context);
  }

  /** The term to which the fence was last raised. No write of an earlier term passes it. */
  async fencedTerm(): Promise<number> {
    return (await this.#context.store.readFence())?.term ?? 0;
  }

  /**
   * Expires a lease that was observed unchanged for its whole duration. Returns the current record, still held if its
   * holder is alive.
   */
  async expire(seen: LeaseRecord): Promise<LeaseRecord | undefined> {
    const { store, clock } = this.#context;
    return (await store.expire({ seen, at: Math.round(clock.now().wall) })).record;
  }

  /**
   * Takes the permit unless another process does so first. Resolves once the lease is stored and the fence is raised.
   */
  async take(seen: LeaseRecord | undefined, waiting: Waiter): Promise<Leadership | undefined> {
    const found = seen?.holder === undefined ? seen : await this.expire(seen);
    if (found?.holder !== undefined) return undefined;
    const { clock, timings } = this.#context;
    const since = { key: versionKey(found), reservedMs: undefined };
    const giveUp = new Latch();
    const longestMs = Math.max(0, waiting.leftMs()) + tryTimeoutMs(found?.leaseMs ?? 0, timings);
    const cancel = Number.isFinite(longestMs) ? clock.after(longestMs, () => giveUp.set()) : () => {};
    const candidate = new Candidate(this.#context, undefined);
    const won = await candidate.elect({ stop: waiting.stop, keepTrying: false, since }, giveUp).finally(cancel);
    waiting.failure = won === undefined ? candidate.failure : undefined;
    return won?.leadership;
  }
}

/** Unlike an election's, the tokens of a lock that can expire keep increasing after a deletion. */
const deletedError = ({ title }: LeaseKeys, term: number): TenureError =>
  new TenureError(
    'RecordVanished',
    `The lock item of ${title} was deleted while token ${term} held it. That holder stops at its next heartbeat, and ` +
      'another may start before then. To free a lock safely, use `tenure revoke`.',
    { details: { term } },
  );

/** A permit and its lease, as just read. */
export interface SeenPermit {
  readonly permit: Permit;
  readonly record: LeaseRecord | undefined;
}

/** Whether a process may still be working under this lease. */
export const isHeld = (record: LeaseRecord | undefined): record is LeaseRecord =>
  record !== undefined && !isFree(record);

/**
 * Takes any one of several permits as soon as one is available.
 * @param poll reads the candidate permits
 * @returns undefined if the wait ends first
 */
export function takeAny(
  context: RecipeContext,
  waiting: Waiter,
  poll: () => Promise<readonly SeenPermit[]>,
): Promise<Leadership | undefined> {
  const { clock, chance } = context;
  return pollUntil(context, waiting, async (waits) => {
    const seen = await poll();
    const waited = waits.beginRead(clock.now());
    const hasDied = ({ permit: { place }, record }: SeenPermit) =>
      record?.holder !== undefined && waited(`${place.pk} ${place.sk} ${versionKey(record)}`, record.leaseMs);
    const free = seen.filter((one) => !isHeld(one.record) || hasDied(one));
    // An operator revoked these. A candidate for one first waits for its lease to run out.
    const revoked = seen.filter(({ record }) => record !== undefined && record.holder === undefined);
    const open = free.length > 0 ? free : revoked;
    const choice = open[Math.floor(chance.unit() * open.length)];
    if (choice !== undefined) return (await choice.permit.take(choice.record, waiting)) ?? 'again';
    return waiting.isOver(seen.map(({ permit, record }) => [permit, record!])) ? undefined : 'wait';
  });
}
