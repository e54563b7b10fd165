/** Client-side load balancing over a cached member list. */

import { sleep } from '../../base/clock.js';
import { Latch } from '../../base/latch.js';
import { badOption, checkKeys } from '../../base/option-checks.js';
import { asTenureError } from '../../candidate/request.js';
import { type ClusterContext, isSuspectedByPeers } from './context.js';
import { HeartbeatTracker } from './heartbeat-tracker.js';
import { isLive, type Member } from './member.js';
import type { Presence } from './presence.js';
import type { ClusterListing } from './store.js';

/** For how long a member is skipped after a failed request. */
const FAILURE_COOLDOWN_MS = 10_000;
/** After how many missed heartbeats a member is skipped. It may merely be slow. */
const UNRESPONSIVE_PERIODS = 2;
/** For how long a request waits for a refresh before it uses the cached list, which may be very old. */
const REFRESH_WAIT_MS = 250;

/** A member to send a request to. */
export interface Target extends Disposable {
  readonly member: Member;
  /** Reports that the request failed. This process then skips the member for 10 s. */
  failed(): void;
  /**
   * Reports that the request has ended, which `two-choices` requires. `using` and {@link failed} call it. Idempotent.
   */
  done(): void;
}

/** Options of `Cluster.discover`. */
export interface DiscoverOptions {
  /** Prefers members in this zone while any of them is available. Default: no preference. */
  readonly zone?: string | undefined;
  /**
   * The load-balancing policy. `two-choices` picks two random members and takes the one with fewer requests from this
   * process that are not {@link Target.done}, so slow members get fewer. Default `round-robin`.
   */
  readonly by?: 'round-robin' | 'two-choices' | undefined;
}

interface CachedMember {
  readonly member: Member;
  readonly isSilent: boolean;
  /** Whether its lease seems to have run out. */
  readonly isOverdue: boolean;
}

export class Directory {
  #members: readonly CachedMember[] = [];
  #loadedAt = Number.NEGATIVE_INFINITY;
  #refreshing: Promise<void> | undefined;
  /** Round-robin positions, by zone. */
  readonly #positions = new Map<string | undefined, number>();
  /** The monotonic time of each incarnation's last failed request. */
  readonly #failed = new Map<string, number>();
  /** The number of `two-choices` requests in flight, by incarnation. */
  readonly #inFlight = new Map<string, number>();
  readonly #heartbeats: HeartbeatTracker;

  constructor(
    private readonly context: ClusterContext,
    private readonly presence: Presence,
  ) {
    this.#heartbeats = new HeartbeatTracker(context.timings.drift);
  }

  /** Picks a member; undefined if the cluster has none. */
  async next(options: DiscoverOptions): Promise<Target | undefined> {
    checkKeys('discover()', options, ['zone', 'by']);
    const { zone, by = 'round-robin' } = options;
    if (zone !== undefined && typeof zone !== 'string') throw badOption('`zone`', 'a string', zone);
    if (by !== 'round-robin' && by !== 'two-choices') throw badOption('`by`', 'round-robin or two-choices', by);
    const { clock, timings } = this.context;
    if (clock.now().mono - this.#loadedAt >= timings.renewMs) {
      this.#refreshing ??= this.#refresh();
      await this.#refreshing;
    }
    const now = clock.now().mono;
    const all = this.#members.map(({ member }) => member);
    const available = this.#members.filter((seen) => this.#isAvailable(seen, now)).map(({ member }) => member);
    const near = available.filter((member) => zone !== undefined && member.zone === zone);
    const leased = this.#members.filter(({ isOverdue }) => !isOverdue).map(({ member }) => member);
    const choice = [near, available, leased, all].find(({ length }) => length > 0);
    if (choice === undefined) return undefined;
    if (by === 'two-choices') return this.#target(this.#lessBusy(choice), 1);
    const among = choice === near ? zone : undefined;
    const position = this.#positions.get(among) ?? 0;
    this.#positions.set(among, position + 1);
    return this.#target(choice[position % choice.length]!, 0);
  }

  /** The less busy of two random members, which are distinct if possible. */
  #lessBusy(choice: readonly Member[]): Member {
    const draw = (count: number) => Math.floor(this.context.random.unit() * count);
    const first = draw(choice.length);
    const a = choice[first]!;
    const b = choice[(first + 1 + draw(choice.length - 1)) % choice.length]!;
    return this.#inFlightAt(b) < this.#inFlightAt(a) ? b : a;
  }

  #inFlightAt({ incarnation }: Member): number {
    return this.#inFlight.get(incarnation) ?? 0;
  }

  /** @param counts the request's weight until it is done: 0 for round-robin, whose callers need not call `done()` */
  #target(member: Member, counts: 0 | 1): Target {
    const { incarnation } = member;
    this.#inFlight.set(incarnation, this.#inFlightAt(member) + counts);
    let left: number = counts;
    const done = () => {
      if (this.#inFlight.has(incarnation)) this.#inFlight.set(incarnation, this.#inFlightAt(member) - left);
      left = 0;
    };
    const failed = () => {
      done();
      this.#failed.set(incarnation, this.context.clock.now().mono);
    };
    return { member, failed, done, [Symbol.dispose]: done };
  }

  /** Resolves when the list has been reloaded, or after a timeout if a cached list exists. */
  #refresh(): Promise<void> {
    const ended = new Latch();
    const loading = this.#load().finally(() => {
      this.#refreshing = undefined;
      ended.set();
    });
    return this.#members.length === 0 ? loading : sleep(this.context.clock, REFRESH_WAIT_MS, ended);
  }

  #isAvailable({ member, isSilent, isOverdue }: CachedMember, now: number): boolean {
    const failedAt = this.#failed.get(member.incarnation) ?? Number.NEGATIVE_INFINITY;
    const isResponsive = !isSilent && !isOverdue && !isSuspectedByPeers(this.context, member.incarnation);
    return member.status === 'up' && isResponsive && now - failedAt >= FAILURE_COOLDOWN_MS;
  }

  /** Keeps the cached list if the read fails: stale addresses are better than none. */
  async #load(): Promise<void> {
    const { store, clock, emitter } = this.context;
    try {
      const observe = ({ entries }: ClusterListing) => {
        const live = entries.filter(isLive);
        this.#heartbeats.observe(live, clock.now());
        return live;
      };
      let entries = observe(await store.list());
      // Either all are dead, or this machine's clock is ahead. With nobody else to call, it pays to find out.
      if (entries.length > 0 && entries.every((entry) => this.#heartbeats.isOverdue(entry, clock.now())))
        entries = observe(await this.presence.list());
      const now = clock.now();
      this.#loadedAt = now.mono;
      this.#members = entries.map((entry) => ({
        member: entry.member,
        isSilent: this.#heartbeats.unchangedMs(entry, now) >= UNRESPONSIVE_PERIODS * entry.record.renewMs,
        isOverdue: this.#heartbeats.isOverdue(entry, now),
      }));
      const current = new Set(entries.map(({ incarnation }) => incarnation));
      for (const known of [this.#failed, this.#inFlight])
        for (const incarnation of known.keys()) if (!current.has(incarnation)) known.delete(incarnation);
    } catch (cause) {
      const error = asTenureError(cause, 'Listing the members');
      if (this.#loadedAt === Number.NEGATIVE_INFINITY) throw error;
      this.#loadedAt = clock.now().mono; // do not retry on every request
      emitter.emit('error', error);
    }
  }
}
