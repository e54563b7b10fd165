/** Client-side load balancing over a cached member list. */

import { sleep } from '../base/clock.js';
import { Latch } from '../base/latch.js';
import { bad, checkKeys } from '../base/option-checks.js';
import { asTenureError } from '../election/request.js';
import { type ClusterContext, isDoubted } from './context.js';
import { Sightings } from './heartbeat-tracker.js';
import { isLive, type Member } from './member.js';

/** For how long a member is skipped after a failed request. */
const FAILED_MS = 10_000;
/** After how many missed heartbeats a member is skipped. It may merely be slow. */
const SILENT_PERIODS = 2;
/** For how long a request waits for a refresh before it uses the cached list, which may be very old. */
const PATIENCE_MS = 250;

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

interface Seen {
  readonly member: Member;
  readonly isSilent: boolean;
}

export class Directory {
  #members: readonly Seen[] = [];
  #lookedAt = Number.NEGATIVE_INFINITY;
  #looking: Promise<void> | undefined;
  /** Round-robin positions, by zone. */
  readonly #turns = new Map<string | undefined, number>();
  /** The monotonic time of each incarnation's last failed request. */
  readonly #failed = new Map<string, number>();
  /** The number of `two-choices` requests in flight, by incarnation. */
  readonly #open = new Map<string, number>();
  readonly #sightings: Sightings;

  constructor(private readonly context: ClusterContext) {
    this.#sightings = new Sightings(context.timings.drift);
  }

  /** Picks a member; undefined if the cluster has none. */
  async next(options: DiscoverOptions): Promise<Target | undefined> {
    checkKeys('discover()', options, ['zone', 'by']);
    const { zone, by = 'round-robin' } = options;
    if (zone !== undefined && typeof zone !== 'string') throw bad('`zone`', 'a string', zone);
    if (by !== 'round-robin' && by !== 'two-choices') throw bad('`by`', 'round-robin or two-choices', by);
    const { clock, timings } = this.context;
    if (clock.now().mono - this.#lookedAt >= timings.renewMs) {
      this.#looking ??= this.#refresh();
      await this.#looking;
    }
    const now = clock.now().mono;
    const all = this.#members.map(({ member }) => member);
    const fit = this.#members.filter((seen) => this.#isFit(seen, now)).map(({ member }) => member);
    const near = fit.filter((member) => zone !== undefined && member.zone === zone);
    const choice = [near, fit, all].find(({ length }) => length > 0);
    if (choice === undefined) return undefined;
    if (by === 'two-choices') return this.#target(this.#lessBusy(choice), 1);
    const among = choice === near ? zone : undefined;
    const turn = this.#turns.get(among) ?? 0;
    this.#turns.set(among, turn + 1);
    return this.#target(choice[turn % choice.length]!, 0);
  }

  /** The less busy of two random members, which are distinct if possible. */
  #lessBusy(choice: readonly Member[]): Member {
    const draw = (count: number) => Math.floor(this.context.chance.unit() * count);
    const first = draw(choice.length);
    const [a, b] = [choice[first]!, choice[(first + 1 + draw(choice.length - 1)) % choice.length]!];
    return this.#openAt(b) < this.#openAt(a) ? b : a;
  }

  #openAt({ incarnation }: Member): number {
    return this.#open.get(incarnation) ?? 0;
  }

  /** @param counts the request's weight until it is done: 0 for round-robin, whose callers need not call `done()` */
  #target(member: Member, counts: 0 | 1): Target {
    const { incarnation } = member;
    this.#open.set(incarnation, this.#openAt(member) + counts);
    let left: number = counts;
    const done = () => {
      if (this.#open.has(incarnation)) this.#open.set(incarnation, this.#openAt(member) - left);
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
    const look = this.#look().finally(() => {
      this.#looking = undefined;
      ended.set();
    });
    return this.#members.length === 0 ? look : sleep(this.context.clock, PATIENCE_MS, ended);
  }

  #isFit({ member, isSilent }: Seen, now: number): boolean {
    const failedAt = this.#failed.get(member.incarnation) ?? Number.NEGATIVE_INFINITY;
    const isWell = !isSilent && !isDoubted(this.context, member.incarnation);
    return member.status === 'up' && isWell && now - failedAt >= FAILED_MS;
  }

  /** Keeps the cached list if the read fails: stale addresses are better than none. */
  async #look(): Promise<void> {
    const { store, clock, emitter } = this.context;
    try {
      const entries = (await store.list()).entries.filter(isLive);
      const now = clock.now();
      this.#sightings.look(entries, now);
      this.#lookedAt = now.mono;
      this.#members = entries.map((entry) => ({
        member: entry.member,
        isSilent: this.#sightings.stillMs(entry, now) >= SILENT_PERIODS * entry.record.renewMs,
      }));
      const there = new Set(entries.map(({ incarnation }) => incarnation));
      for (const known of [this.#failed, this.#open])
        for (const incarnation of known.keys()) if (!there.has(incarnation)) known.delete(incarnation);
    } catch (cause) {
      const error = asTenureError(cause, 'Listing the members');
      if (this.#lookedAt === Number.NEGATIVE_INFINITY) throw error;
      this.#lookedAt = clock.now().mono; // do not retry on every request
      emitter.emit('error', error);
    }
  }
}
