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
import type { LeaseKeys } from '../lease/key.js';
import { type LeaseRecord, versionKey } from '../lease/record.js';
import type { RecipeContext } from './context.js';
import { canExpire, lockTableOf, mayHaveExpired } from './expiry.js';
import { refusedReleases } from './lease.js';
import type { PermitKeys } from './lock-keys.js';
import { type Sighting, sightingsOf } from './sightings.js';
import { pollUntil, type Waiter } from './waiting.js';

/** One permit. Taking it is winning an election, with the same candidate, writes and clocks. */
export class Permit {
  readonly #context: Context;

  constructor(context: RecipeContext, { election, place }: PermitKeys) {
    const { tableName, id, timings, clock, gate: limiter, onError, tableTime } = context;
    const chance = randomOf(context.chance);
    const store = lockTableOf(context).storeAt(place);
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

  /** Reads its lease with strong consistency. There is no record if it was never taken. */
  async read(): Promise<SeenPermit> {
    return this.see(await readNow(this.#context));
  }

  /** Takes note of its lease, which was just read. */
  see(record: LeaseRecord | undefined): SeenPermit {
    const { clock, tableName, place, timings } = this.#context;
    return { permit: this, ...sightingsOf(clock).see(tableName, place, record, timings.drift) };
  }

  /** The term to which the fence was last raised. No write of an earlier term passes it. */
  async fencedTerm(): Promise<number> {
    return (await this.#context.store.readFence())?.term ?? 0;
  }

  /**
   * Frees a held or revoked lease that was observed unchanged for its whole duration. Returns the current record, still
   * held if its holder is alive.
   */
  async expire(seen: LeaseRecord): Promise<LeaseRecord | undefined> {
    const { store, clock } = this.#context;
    const write = { seen, at: Math.round(clock.now().wall) };
    const reply = await (seen.holder === undefined ? store.revoke({ ...write, dead: true }) : store.expire(write));
    return reply.record;
  }

  /**
   * Takes the permit unless another process does so first. Resolves once the lease is stored and the fence is raised.
   */
  async take(seen: Sighting, waiting: Waiter): Promise<Leadership | undefined> {
    const read = seen.record?.holder === undefined ? seen : this.see(await this.expire(seen.record));
    const found = read.record;
    if (found?.holder !== undefined) return undefined;
    const { clock, timings } = this.#context;
    const since = { key: versionKey(found), reservedMs: undefined };
    const giveUp = new Latch();
    const longestMs = Math.max(0, waiting.leftMs()) + tryTimeoutMs(found?.leaseMs ?? 0, timings);
    const cancel = Number.isFinite(longestMs) ? clock.after(longestMs, () => giveUp.set()) : () => {};
    const candidate = new Candidate(this.#context, undefined);
    const won = await candidate.elect({ stop: waiting.stop, keepTrying: false, since, read }, giveUp).finally(cancel);
    waiting.failure = won === undefined ? candidate.failure : undefined;
    if (won !== undefined) this.#watchRelease(won.leadership);
    return won?.leadership;
  }

  /** A revocation or a deletion since the last heartbeat shows only in the response to the release. */
  #watchRelease(leadership: Leadership): void {
    const { emitter, view } = this.#context;
    let firstOutcome: string | undefined;
    const offRequest = emitter.on('request', ({ operation, outcome }) => {
      if (operation === 'resign') firstOutcome ??= outcome;
    });
    const offReleased = emitter.on('released', () => {
      const isOwnRelease = view.latest?.term === leadership.term && view.latest.reason === 'resigned';
      if (firstOutcome === 'refused' && !isOwnRelease) refusedReleases.add(leadership);
      offRequest();
      offReleased();
    });
  }
}

/** Unlike an election's, the tokens of a lock that can expire keep increasing after a deletion. */
const deletedError = ({ title }: LeaseKeys, term: number): TenureError =>
  new TenureError(
    'RecordVanished',
    `The lock item of ${title} was deleted while token ${term} held it. That holder stops at its next heartbeat, and ` +
      'another may start before then. To free a lock safely, use `tenure lock revoke`.',
    { details: { term } },
  );

/** A permit and its lease, as just read. */
export interface SeenPermit extends Sighting {
  readonly permit: Permit;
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
  const { chance } = context;
  return pollUntil(context, waiting, async () => {
    const seen = await poll();
    const free = seen.filter(({ record, hasExpired }) => !isHeld(record) || hasExpired);
    waiting.blockedBy(free.length > 0 ? [] : seen.map(({ record }) => record!));
    // An operator revoked these. A candidate for one first waits for its lease to run out.
    const revoked = seen.filter(({ record }) => record !== undefined && record.holder === undefined);
    const open = free.length > 0 ? free : revoked;
    const choice = open[Math.floor(chance.unit() * open.length)];
    if (choice !== undefined) return (await choice.permit.take(choice, waiting)) ?? 'again';
    return waiting.isOver(seen.map(({ permit, record }) => [permit, record!])) ? undefined : 'wait';
  });
}
