/** The members as this process last saw them, to choose one for a request: to read the table for each request would cost too much. */

import { sleep } from '../base/clock.js';
import { Latch } from '../base/latch.js';
import { bad, checkKeys } from '../base/option-checks.js';
import { asTenureError } from '../election/request.js';
import { type ClusterContext, isDoubted } from './context.js';
import { isLive, type Member } from './member.js';
import { Sightings } from './sightings.js';

/** For so long a member that failed a request gets no other. */
const FAILED_MS = 10_000;
/** After so many heartbeat periods without a change, a member gets no request. That proves nothing: it may be slow. */
const SILENT_PERIODS = 2;
/** For so long requests wait for a new look: what a process knows that seldom asks may be very old. */
const PATIENCE_MS = 250;

/** A member to send a request to. */
export interface Target extends Disposable {
  readonly member: Member;
  /** Call it when the member did not answer: this process then leaves it out for 10 s. */
  failed(): void;
  /** With `two-choices`, call it when the request has ended. `using` does that, and so does {@link failed}. Idempotent. */
  done(): void;
}

/** Which members `Cluster.discover` chooses from. */
export interface DiscoverOptions {
  /** Prefer members of this zone, as long as one of them is up. Default: no preference. */
  readonly zone?: string | undefined;
  /**
   * `round-robin`: each member in turn. `two-choices`: of two at random, the one at which this process has fewer requests that are not
   * {@link Target.done}, so a slow member gets fewer. Default `round-robin`.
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
  /** By the zone that is chosen from. */
  readonly #turns = new Map<string | undefined, number>();
  /** When each member last failed a request, by incarnation: monotonic ms. */
  readonly #failed = new Map<string, number>();
  /** The requests by `two-choices` that have not ended, by incarnation. */
  readonly #open = new Map<string, number>();
  readonly #sightings: Sightings;

  constructor(private readonly context: ClusterContext) {
    this.#sightings = new Sightings(context.timings.drift);
  }

  /** The next member in turn. Undefined if the cluster has none. */
  async next(options: DiscoverOptions): Promise<Target | undefined> {
    checkKeys('discover()', options, ['zone', 'by']);
    const { zone, by = 'round-robin' } = options;
    if (zone !== undefined && typeof zone !== 'string') throw bad('`zone`', 'a text', zone);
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

  /** Of two different members, if there are two. */
  #lessBusy(choice: readonly Member[]): Member {
    const draw = (count: number) => Math.floor(this.context.chance.unit() * count);
    const first = draw(choice.length);
    const [a, b] = [choice[first]!, choice[(first + 1 + draw(choice.length - 1)) % choice.length]!];
    return this.#openAt(b) < this.#openAt(a) ? b : a;
  }

  #openAt({ incarnation }: Member): number {
    return this.#open.get(incarnation) ?? 0;
  }

  /** @param counts how much its request counts until it is done: callers that take turns do not say when that is */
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

  /** Resolves when the look has ended; or, if members are known, when it is late. */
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

  /** A look that fails changes nothing if there was one before: old addresses are better than none. */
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
      const error = asTenureError(cause, 'Looking for members');
      if (this.#lookedAt === Number.NEGATIVE_INFINITY) throw error;
      this.#lookedAt = clock.now().mono; // not again for each request
      emitter.emit('error', error);
    }
  }
}
