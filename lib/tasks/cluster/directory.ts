/** Client-side load balancing over the cached members. */

import { badOption, checkKeys } from '../../base/option-checks.js';
import { type ClusterContext, isSuspectedByPeers } from './context.js';
import type { Member } from './member.js';
import { type CachedMember, MemberCache } from './member-cache.js';
import type { Presence } from './presence.js';

/** For how long a member is skipped after a failed request. */
const FAILURE_COOLDOWN_MS = 10_000;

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

const isUp = ({ member, isSilent }: CachedMember): boolean => member.status === 'up' && !isSilent;

export class Directory {
  readonly cache: MemberCache;
  /** Round-robin positions, by zone. */
  readonly #positions = new Map<string | undefined, number>();
  /** The monotonic time of each incarnation's last failed request. */
  readonly #failed = new Map<string, number>();
  /** The number of `two-choices` requests in flight, by incarnation. */
  readonly #inFlight = new Map<string, number>();

  constructor(
    private readonly context: ClusterContext,
    presence: Presence,
  ) {
    this.cache = new MemberCache(context, presence, (members) => this.#forgetAllBut(members));
  }

  /** Picks a member; undefined if the cluster has none that is not `down`. */
  async next(options: DiscoverOptions): Promise<Target | undefined> {
    checkKeys('discover()', options, ['zone', 'by']);
    const { zone, by = 'round-robin' } = options;
    if (zone !== undefined && typeof zone !== 'string') throw badOption('`zone`', 'a string', zone);
    if (by !== 'round-robin' && by !== 'two-choices') throw badOption('`by`', 'round-robin or two-choices', by);
    if (this.cache.isStale) await this.cache.update();
    const members = this.cache.members.filter(({ member }) => member.status !== 'down');
    const now = this.context.clock.now().mono;
    const all = members.map(({ member }) => member);
    const available = members.filter((seen) => this.#isAvailable(seen, now)).map(({ member }) => member);
    const near = available.filter((member) => zone !== undefined && member.zone === zone);
    const leased = members.filter(({ isOverdue }) => !isOverdue).map(({ member }) => member);
    const started = leased.filter(({ status }) => status !== 'starting');
    const choice = [near, available, started, leased, all].find(({ length }) => length > 0);
    if (choice === undefined) return undefined;
    if (by === 'two-choices') return this.#target(this.#lessBusy(choice), 1);
    const among = choice === near ? zone : undefined;
    const position = this.#positions.get(among) ?? 0;
    this.#positions.set(among, position + 1);
    return this.#target(choice[position % choice.length]!, 0);
  }

  /**
   * The members that are up and send heartbeats. Leaving out a live member could give a wrong total, so only heartbeats
   * that this process has seen missing count, and no other machine's clock. So could listing a restarted process twice,
   * until the registrar has revoked its earlier registration.
   */
  async all(): Promise<Target[]> {
    if (this.cache.isStale) await this.cache.update();
    const byId = Map.groupBy(this.cache.members, ({ member }) => member.id);
    const current = [...byId.values()].map((same) => same.find(({ isSuperseded }) => !isSuperseded) ?? same[0]!);
    return current.filter(isUp).map(({ member }) => this.#target(member, 0));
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

  #isAvailable(cached: CachedMember, now: number): boolean {
    const { incarnation } = cached.member;
    const failedAt = this.#failed.get(incarnation) ?? Number.NEGATIVE_INFINITY;
    const isDoubted = cached.isOverdue || isSuspectedByPeers(this.context, incarnation);
    return isUp(cached) && !isDoubted && now - failedAt >= FAILURE_COOLDOWN_MS;
  }

  #forgetAllBut(members: readonly CachedMember[]): void {
    const current = new Set(members.map(({ member }) => member.incarnation));
    for (const known of [this.#failed, this.#inFlight])
      for (const incarnation of known.keys()) if (!current.has(incarnation)) known.delete(incarnation);
  }
}
